//! One release changes each part of the file, each in a service of its own. Plain Compose, the step `upgrade` and a
//! command for an upgrade must replace the same services.

use std::collections::BTreeMap;

use banquet_test_kit::compose_command;

use super::{
    ANCHORS, Cleanup, assert_nothing_is_left, compose, free_port, multisuite, unique_name,
};
use crate::support::{Project, ask_docker, needs};

/// `@` becomes 1 in the old release, and 2 in the new one.
const SERVICES: &str = "
x-seen: &seen {<<: *base, init: true, command: [sh, -c, 'echo started >> /starts; exec sleep 3600']}
x-built: &built {init: true, dns: 127.0.0.1, command: [sh, -c, 'echo started >> /starts; exec sleep 3600']}
services:
  same: {<<: *seen, volumes: ['./same:/same:ro'], configs: [same]}
  environment: {<<: *seen, environment: {A: '@'}}
  env-file: {<<: *seen, env_file: ./variables}
  label: {<<: *seen, labels: {a: '@'}}
  extension: {<<: *seen, x-note: '@'}
  host-port: {<<: *seen, ports: ['127.0.0.1:PORT_@:80']}
  image-name: {<<: *seen, image: 'UNIQUE:@'}
  same-build: {<<: *built, build: same}
  build: {<<: *built, build: build}
  image-label: {<<: *built, build: labelled}
  network: {<<: *seen, networks: [changed]}
  renamed-volume: {<<: *seen, volumes: ['data-@:/data']}
  follower: {<<: *seen, depends_on: {environment: {condition: service_started, restart: true}}}
  new-follower: {<<: *seen, depends_on: {environment: {condition: service_started, restart: IS_NEW}}}
  dependent: {<<: *seen, depends_on: [environment]}
  sidecar: {<<: *image, init: true, command: [sh, -c, 'echo started >> /starts; exec sleep 3600'], network_mode: 'service:label'}
  mounted: {<<: *seen, volumes: ['./code:/code:ro']}
  config-file: {<<: *seen, configs: [file]}
  config-text: {<<: *seen, configs: [text]}
  secret-file: {<<: *seen, secrets: [file]}
  secret-variable: {<<: *seen, secrets: [variable]}
networks: {changed: {labels: {a: '@'}}}
volumes: {data-@: }
configs: {same: {file: ./same/Dockerfile}, file: {file: ./settings}, text: {content: '@'}}
secrets: {file: {file: ./key}, variable: {environment: TOKEN}}";

const FILES: [(&str, &str); 8] = [
    (
        ".env",
        "COMPOSE_PROJECT_NAME=UNIQUE\nTOKEN=token-of-release-@",
    ),
    ("variables", "A=@"),
    ("settings", "@"),
    ("key", "key-of-release-@"),
    ("code/file", "@"),
    ("same/Dockerfile", "FROM banquet/busybox:1"),
    ("build/Dockerfile", "FROM banquet/busybox:1\nENV A=@"),
    ("labelled/Dockerfile", "FROM banquet/busybox:1\nLABEL a=@"),
];

/// Compose overlooks these changes. The step replaces the services, and says so.
const FILE_CHANGES: [&str; 5] = [
    "config-file",
    "config-text",
    "mounted",
    "secret-file",
    "secret-variable",
];

const MARK: &str = "for id in $($COMPOSE ps -q); do docker exec $id touch /old; done";
const OBSERVE: &str = r#"for name in $($COMPOSE ps --services); do
    echo "$name $($COMPOSE exec -T $name sh -c 'ls /old >/dev/null 2>&1 && echo "has $(wc -l </starts) starts" || echo replaced')"
done >observed"#;

fn write_release(project: &Project, directory: &str, number: usize, ports: [u16; 2]) {
    let services = format!("{ANCHORS}{SERVICES}");
    for (name, text) in FILES.into_iter().chain([("compose.yaml", &*services)]) {
        let text = text
            .replace("PORT_@", &ports[number - 1].to_string())
            .replace('@', &number.to_string())
            .replace("IS_NEW", &(number == 2).to_string())
            .replace("UNIQUE", &unique_name(project));
        project.write(&format!("{directory}/{name}"), &text);
    }
}

/// Returns what has happened to each service. Without a `step`, plain Compose does the upgrade.
fn upgrade(step: Option<&str>) -> (BTreeMap<String, String>, String) {
    let words = compose_command().unwrap().join(" ");
    let project = Project::new()
        .env("COMPOSE", &words)
        .file("mark", MARK)
        .file("observe", OBSERVE);
    let tags = [1, 2].map(|number| format!("{}:{number}", unique_name(&project)));
    for tag in &tags {
        ask_docker(&["tag", "banquet/busybox:1", tag]);
    }
    let _tags = Cleanup(|| drop(ask_docker(&["rmi", &tags[0], &tags[1]])));
    let ports = [free_port(), free_port()];
    let mut output = String::new();
    if let Some(step) = step {
        let steps =
            format!("{{step: run, command: sh mark}}\n{step}\n{{step: run, command: sh observe}}");
        project.write(
            "kitchen.yml",
            &format!(
                "compose: compose.yaml\n{}  release: old\n",
                multisuite(&steps)
            ),
        );
        write_release(&project, "old", 1, ports);
        write_release(&project, ".", 2, ports);
        let ran = project.kitchen("test --destroy=always");
        project.kitchen("gc --yes --all").succeeds();
        output = format!("{}{}", ran.out, ran.err);
        ran.succeeds();
        assert_nothing_is_left(&project);
    } else {
        let run = |script: &str| {
            let status = project
                .other_command("sh")
                .arg(script)
                .env("COMPOSE", &words)
                .status();
            assert!(status.unwrap().success());
        };
        let old_volume = format!("{}_data-1", unique_name(&project));
        let _volume = Cleanup(|| drop(ask_docker(&["volume", "rm", "--force", &old_volume])));
        let _down = Cleanup(|| drop(compose(&project, &["down", "--volumes", "--rmi=local"])));
        write_release(&project, ".", 1, ports);
        compose(&project, &["up", "--detach", "--build"]).unwrap();
        run("mark");
        write_release(&project, ".", 2, ports);
        compose(&project, &["up", "--detach", "--build"]).unwrap();
        run("observe");
    }
    let observed = project.read("observed");
    let pairs = observed.lines().map(|line| line.split_once(' ').unwrap());
    (
        pairs
            .map(|(name, result)| (name.into(), result.into()))
            .collect(),
        output,
    )
}

#[needs("compose")]
#[test]
fn step_and_command_replace_the_services_that_compose_replaces() {
    let (mut expected, _) = upgrade(None);
    println!("{expected:#?}");
    assert_eq!(expected["same"], "has 1 starts");
    assert_eq!(expected["build"], "replaced");

    let (found, output) = upgrade(Some("{step: upgrade all, command: $COMPOSE up -d --build}"));
    assert_eq!(found, expected);
    let warning = format!("the command has not restarted {}", FILE_CHANGES.join(", "));
    assert!(output.contains(&warning), "{output}");

    let (found, output) = upgrade(Some("upgrade all"));
    for service in FILE_CHANGES {
        assert_eq!(
            expected.insert(service.into(), "replaced".into()).unwrap(),
            "has 1 starts"
        );
        let mut lines = output
            .lines()
            .filter(|line| line.contains(&format!(" {service} changes: ")));
        assert!(
            lines.any(|line| line.contains("your deployment must restart it")),
            "{output}"
        );
    }
    assert_eq!(found, expected);
}
