//! What is particular to containers: networks, names, adoption, addresses, labels, images.

use std::time::{Duration, Instant};

use crate::support::{self, Machine, Project};
use banquet_sdk::{Driver, Error, ErrorKind, Exec, ExitStatus, Power, State, Status};
use banquet_test_kit::needs;
use bollard::query_parameters::{ListNetworksOptionsBuilder, RemoveContainerOptionsBuilder};
use serde_json::json;

/// The networks of a project, as the engine lists them.
async fn networks(project: &Project) -> usize {
    let label = format!("org.banquet.project={}", project.name);
    let filters = std::collections::HashMap::from([("label".to_owned(), vec![label])]);
    let options = ListNetworksOptionsBuilder::default()
        .filters(&filters)
        .build();
    let found = support::engine().await.list_networks(Some(options)).await;
    found.unwrap().len()
}

async fn create_all(machines: &mut [Machine<'_>]) {
    for machine in machines.iter_mut() {
        machine.gossip().await;
    }
    let created = futures::future::join_all(machines.iter_mut().map(Machine::create)).await;
    created
        .into_iter()
        .collect::<Result<Vec<()>, Error>>()
        .unwrap();
}

#[needs("docker")]
#[tokio::test]
async fn options_for_dockers_command_line_hold() {
    let project = Project::new();
    let mut machine = project.machine(
        "web",
        json!({"run_options": {
            "tmpfs": "/scratch:size=1m", "ulimit": "nofile=100:200", "env": ["A=one", "B=two"],
            "user": 7, "sysctl": "net.ipv4.ip_unprivileged_port_start=81", "label": "mine=yes",
            "mount": "type=tmpfs,target=/more", "hostname": "lab.test",
        }}),
    );
    machine.create().await.unwrap();
    let asked = "ulimit -Hn; id -u; echo $A $B; hostname; \
                 cat /proc/sys/net/ipv4/ip_unprivileged_port_start; \
                 cut -d ' ' -f 2,3 /proc/mounts | grep -E '^/(scratch|more) '";
    let said = machine.says(asked).await;
    let (values, mounts) = said.split_once("81\n").unwrap();
    assert_eq!(values, "200\n7\none two\nlab.test\n");
    assert!(mounts.contains("/scratch tmpfs") && mounts.contains("/more tmpfs"));
    let found = support::engine().await;
    let found = found.inspect_container(&machine.container(), None).await;
    let found = found.unwrap();
    // Some engines raise the soft limit of commands to the hard one.
    let limits = found.host_config.unwrap().ulimits.unwrap();
    assert_eq!((limits[0].soft, limits[0].hard), (Some(100), Some(200)));
    let labels = found.config.unwrap().labels.unwrap();
    assert_eq!(labels["mine"], "yes");
    machine.destroy().await;
}

/// The recipe of the README: what is uploaded at once is still there, and the bus answers.
#[needs("docker-systemd")]
#[tokio::test]
async fn systemd_is_up_when_its_machine_is_made() {
    let image = "banquet/debian-systemd:1";
    let project = Project::new();
    // With cgroup v2, the capability alone does not let systemd write to its cgroup.
    let is_v2 =
        banquet_test_kit::ask_docker(&["info", "--format", "{{.CgroupVersion}}"]).trim() == "2";
    let mut machine = project.machine(
        "web",
        json!({
            "image": image, "run_command": "/sbin/init", "cap_add": "SYS_ADMIN", "systemd": is_v2,
            "tmpfs": ["/run", "/tmp:exec"], "cgroupns": "private", "stop_signal": "SIGRTMIN+3",
        }),
    );
    for power in [None, Some(Power::Reboot)] {
        match power {
            None => machine.create().await.unwrap(),
            Some(power) => machine.power(power).await,
        }
        let connection = machine.connect().await;
        let file = project.root.path().join("page");
        std::fs::write(&file, "hello").unwrap();
        connection.upload(&[&file], "/tmp/kitchen").await.unwrap();
        let state = machine
            .says(
                "systemctl is-system-running || :; busctl list >/dev/null && cat /tmp/kitchen/page",
            )
            .await;
        let is_up = ["running\nhello", "degraded\nhello"].contains(&state.as_str());
        assert!(is_up, "{state}");
    }
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_container_that_others_killed_or_removed_is_back_with_the_command_that_is_reported() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({}));
    machine.create().await.unwrap();
    let (engine, id) = (support::engine().await, machine.container());
    engine.kill_container(&id, None).await.unwrap();
    let error = machine.connect_with(json!({})).await.err().unwrap();
    assert!(error.hints[0].starts_with("`kitchen create web-busybox` starts it again"));
    machine.create().await.unwrap();
    assert_eq!(
        (machine.container(), machine.says("echo on").await),
        (id.clone(), "on".into())
    );
    let force = RemoveContainerOptionsBuilder::default().force(true).build();
    engine.remove_container(&id, Some(force)).await.unwrap();
    let error = machine.connect_with(json!({})).await.err().unwrap();
    assert_eq!(error.hints, ["Run kitchen destroy, then create."]);
    machine.destroy().await;
    machine.create().await.unwrap();
    assert_eq!(machine.says("echo new").await, "new");
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_later_member_joins_the_network_that_is_there() {
    let project = Project::new();
    let mut first = [project.member(Some("web"), "db", json!({}))];
    create_all(&mut first).await;
    let mut later_run = Project::new();
    later_run.fixture.name.clone_from(&project.name);
    let mut later = [later_run.member(Some("web"), "web1", json!({}))];
    create_all(&mut later).await;
    assert_eq!(networks(&project).await, 1);
    later[0].says("ping -c1 -W5 db").await;
    later[0].destroy().await;
    first[0].destroy().await;
    first[0].dissolve().await;
    assert_eq!(networks(&project).await, 0);
}

#[needs("docker")]
#[tokio::test]
async fn a_container_of_a_lost_state_is_adopted_in_its_run() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({}));
    machine.create().await.unwrap();
    let id = machine.container();
    machine.state = State::in_memory();
    machine.create().await.unwrap();
    assert_eq!(machine.container(), id);
    machine.destroy().await;
    assert_eq!(machine.status().await, Status::Absent);
}

#[needs("docker")]
#[tokio::test]
async fn a_missing_image_says_how_to_get_one() {
    let project = Project::new();
    let image = format!("localhost:1/missing-{}:1", project.name);
    let mut machine = project.machine("web", json!({"image": image, "pull": "never"}));
    let error = machine.create().await.unwrap_err();
    assert_eq!(error.kind, ErrorKind::Config);
    assert!(error.message.contains(&image), "{error}");
    assert!(error.hints[0].contains("docker build"), "{:?}", error.hints);
    let mut machine = project.machine("web", json!({"image": image}));
    let error = machine.create().await.unwrap_err();
    assert!(
        error
            .message
            .starts_with(&format!("pull the image {image}")),
        "{error}"
    );
    assert!(!error.hints.is_empty());
    let started = Instant::now();
    machine.destroy().await;
    assert!(
        started.elapsed() < Duration::from_secs(2),
        "nothing was made: nothing to wait for"
    );
}

#[needs("docker")]
#[tokio::test]
async fn the_sections_settings_reach_the_container() {
    let project = Project::new();
    let mut machine = project.machine(
        "web",
        json!({
            "env": {"COLOUR": "blue"}, "tmpfs": ["/fast:size=1m"], "volume": "/data",
            "cap_drop": "CHOWN", "memory": "64m", "init": true, "add_host": "far:192.0.2.7",
        }),
    );
    machine.create().await.unwrap();
    assert_eq!(machine.says("echo $COLOUR").await, "blue");
    assert!(machine.says("mount").await.contains("tmpfs on /fast"));
    assert!(
        machine
            .says("grep far /etc/hosts")
            .await
            .contains("192.0.2.7")
    );
    let (status, ..) = machine.sh("touch /x && chown 1:1 /x").await;
    assert_ne!(status, ExitStatus(0));
    let found = support::engine()
        .await
        .inspect_container(&machine.container(), None)
        .await;
    if support::engine().await.info().await.unwrap().memory_limit == Some(true) {
        assert_eq!(found.unwrap().host_config.unwrap().memory, Some(64 << 20));
    }
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn files_reach_directories_in_memory() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({"tmpfs": "/fast"}));
    machine.create().await.unwrap();
    let file = project.root.path().join("note");
    std::fs::write(&file, "kept").unwrap();
    let connection = machine.connect().await;
    connection.upload(&[&file], "/fast/deep/er").await.unwrap();
    assert_eq!(machine.says("cat /fast/deep/er/note").await, "kept");
    let back = project.root.path().join("back");
    connection.download(&["/fast/deep"], &back).await.unwrap();
    assert_eq!(
        std::fs::read_to_string(back.join("deep/er/note")).unwrap(),
        "kept"
    );
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn commands_run_as_the_user_and_in_the_directory_that_the_transport_names() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({}));
    machine.create().await.unwrap();
    let section = json!({"username": "guest", "working_dir": "/etc", "env_variables": ["A=1"]});
    let connection = machine.connect_with(section).await.unwrap();
    let whole = Exec::new("id -un; pwd; echo $A");
    assert_eq!(
        support::run(&*connection, &whole).await.1,
        "guest\n/etc\n1\n"
    );
    let root = Exec {
        user: Some("root".into()),
        ..Exec::new("id -un")
    };
    assert_eq!(support::run(&*connection, &root).await.1, "root\n");
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_dropped_command_takes_what_it_started_but_spares_daemons() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({}));
    machine.create().await.unwrap();
    let connection = machine.connect().await;
    let command = "setsid sleep 5001 & sleep 5002 & touch /up; timeout 600 sleep 5003";
    let (exec, output) = (Exec::new(command), banquet_sdk::Discard);
    let running = connection.exec(&exec, &output);
    let seen = async { while machine.sh("test -e /up && pidof sleep").await.0 != ExitStatus(0) {} };
    tokio::select! {
        ended = running => panic!("{ended:?}"),
        () = seen => {}
    }
    let sleepers = "ps -o args | grep '^sleep 500' | sort | tr '\\n' ,";
    let deadline = Instant::now() + Duration::from_secs(20);
    loop {
        let left = machine.says(sleepers).await;
        if left == "sleep 5001," {
            break;
        }
        assert!(Instant::now() < deadline, "still there: {left}");
    }
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_container_that_ends_at_once_is_reported_with_its_last_words() {
    let project = Project::new();
    let command = "sh -c 'echo no such luck; exit 3'";
    let mut machine = project.machine("web", json!({"run_command": command}));
    machine.create().await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(20);
    let error = loop {
        // Until it has ended it can be reached.
        match machine.connect_with(json!({})).await {
            Err(error) => break error,
            Ok(_) => assert!(Instant::now() < deadline, "it never ends"),
        }
    };
    assert!(
        error.message.contains("exit code 3") && error.message.contains("no such luck"),
        "{error}"
    );
    machine.destroy().await;
}

#[needs("docker")]
#[tokio::test]
async fn a_container_is_saved_as_an_image() {
    let project = Project::new();
    let mut machine = project.machine("web", json!({}));
    machine.create().await.unwrap();
    machine.says("echo saved > /mark").await;
    let driver = &project.driver;
    let image = driver
        .package(&machine.cx, &mut machine.state)
        .await
        .unwrap();
    machine.destroy().await;
    let image = image.as_str();
    // What somebody makes from it is theirs.
    let engine = support::engine().await;
    let saved = engine.inspect_image(image).await.unwrap();
    let labels = saved.config.and_then(|config| config.labels);
    let ours = labels.unwrap_or_default().into_iter();
    let mut ours = ours.filter(|(_, value)| *value == project.name);
    assert_eq!(ours.next(), None);
    let mut copy = project.machine("copy", json!({"image": image, "pull": "never"}));
    copy.create().await.unwrap();
    assert_eq!(copy.says("cat /mark").await, "saved");
    copy.destroy().await;
    let options = bollard::query_parameters::RemoveImageOptions::default();
    engine
        .remove_image(image, Some(options), None)
        .await
        .unwrap();
}

#[tokio::test]
async fn an_engine_that_is_not_there_is_named() {
    let project = Project::new();
    let socket = format!("unix://{}/none.sock", project.root.path().display());
    let mut machine = project.machine("web", json!({"socket": socket}));
    let error = machine.create().await.unwrap_err();
    assert!(error.message.contains(&socket), "{error}");
    let findings = project.driver.doctor(&machine.cx).await.unwrap();
    assert!(findings[0].advice.starts_with("Start "), "{findings:?}");
}

mod smoke {
    use super::*;

    #[needs("docker")]
    #[tokio::test]
    async fn a_name_in_use_by_another_is_an_error_and_the_other_stays() {
        let project = Project::new();
        let other = Project::new();
        let mut theirs = other.machine(
            "web",
            json!({"instance_name": format!("bq-{}", other.name)}),
        );
        theirs.create().await.unwrap();
        let name = json!({"instance_name": format!("bq-{}", other.name)});
        let mut ours = project.machine("web", name);
        let error = ours.create().await.unwrap_err();
        assert!(error.message.contains("already in use"), "{error}");
        assert_eq!(error.key.as_deref(), Some("/instance_name"));
        ours.destroy().await;
        assert_eq!(theirs.status().await, Status::Running);
        theirs.destroy().await;
    }

    #[needs("docker")]
    #[tokio::test]
    async fn a_started_container_is_reached_at_its_new_address() {
        let project = Project::new();
        let mut machine = project.machine("web", json!({}));
        machine.create().await.unwrap();
        machine.power(Power::Stop).await;
        machine.power(Power::Stop).await;
        // Somebody else takes the address meanwhile.
        let mut other = project.machine("other", json!({}));
        other.create().await.unwrap();
        machine.power(Power::Start).await;
        let address = machine.says("hostname -i").await;
        assert_eq!(machine.state.str("address"), Some(address.as_str()));
        let connection = machine.connect().await;
        machine
            .says("nc -ll -p 7001 -e echo >/dev/null 2>&1 &")
            .await;
        let deadline = Instant::now() + Duration::from_secs(20);
        while let Err(error) = connection.dial(7001).await {
            assert!(Instant::now() < deadline, "{error}");
        }
        machine.destroy().await;
        other.destroy().await;
    }

    #[needs("docker")]
    #[tokio::test]
    async fn files_reach_images_without_tar() {
        let project = Project::new();
        let mut machine = project.machine(
            "web",
            json!({"provision_command": "rm /bin/tar", "remove_images": true}),
        );
        machine.create().await.unwrap();
        let file = project.root.path().join("note");
        std::fs::write(&file, "kept").unwrap();
        let connection = machine.connect().await;
        connection.upload(&[&file], "/var/deep").await.unwrap();
        assert_eq!(machine.says("cat /var/deep/note").await, "kept");
        let back = project.root.path().join("back");
        connection.download(&["/var/deep"], &back).await.unwrap();
        assert_eq!(
            std::fs::read_to_string(back.join("deep/note")).unwrap(),
            "kept"
        );
        machine.destroy().await;
    }

    #[needs("docker")]
    #[tokio::test]
    async fn members_of_a_cluster_resolve_each_others_names_on_one_network() {
        let project = Project::new();
        let mut members = [
            project.member(Some("web"), "db", json!({"hostname": "db.local"})),
            project.member(Some("web"), "web1", json!({"hostname_aliases": "www"})),
            project.member(Some("web"), "web2", json!({})),
        ];
        create_all(&mut members).await;
        assert_eq!(networks(&project).await, 1);
        for (from, to) in [(1, 0), (0, 1), (2, 1)] {
            let address = members[to].state.str("address").unwrap();
            let suite = &members[to].cx.identity.suite;
            let instance = &members[to].cx.identity.instance;
            for name in [suite, instance] {
                let resolved = members[from]
                    .says(&format!("ping -c1 -W5 {name} | head -1"))
                    .await;
                assert!(
                    resolved.contains(address),
                    "{name}: {resolved}, not {address}"
                );
            }
        }
        for name in ["db.local", "www"] {
            members[2].says(&format!("ping -c1 -W5 {name}")).await;
        }
        assert_eq!(members[0].says("hostname").await, "db.local");
        assert_eq!(members[1].says("hostname").await, "web1-busybox");
        for member in &mut members {
            member.destroy().await;
        }
        members[0].dissolve().await;
        members[0].dissolve().await;
        assert_eq!(networks(&project).await, 0);
    }
}
