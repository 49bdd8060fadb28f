//! Real containers, with an engine at a TCP address.

use banquet_test_kit::needs;

use crate::support::{LIMIT, Project, Watcher, assert_has};

/// The address of the engine, such as `tcp://127.0.0.1:2375`.
fn engine() -> String {
    std::env::var("BANQUET_HOSTS_DOCKER").expect("BANQUET_HOSTS_DOCKER, which `.ci/run hosts` sets")
}

/// A cluster `pair-p` of two BusyBox containers, in which `web` serves the directory `site`.
fn pair(engine: &str, steps: &str) -> Project {
    let steps: String = steps.lines().map(|it| format!("  - {it}\n")).collect();
    let config = format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', pull: never}}\n\
         provisioner: {{name: shell, script: start.sh, data_path: site}}\n\
         platforms: [{{name: p}}]\nsuites: [{{name: web}}, {{name: app}}]\n\
         multisuites:\n- name: pair\n  steps:\n  - concurrent: [converge web, create app]\n{steps}"
    );
    Project::new(&config)
        .env("DOCKER_HOST", engine)
        .file("start.sh", "httpd -p 8080 -h /tmp/kitchen/data\r\n")
        .file("site/pages/hello", "hello world")
}

#[needs("hosts")]
#[test]
fn a_docker_cluster_is_converged_partitioned_and_verified() {
    let engine = engine();
    let ask = "timeout 2 wget -qO- http://web:8080/pages/hello";
    let steps = format!(
        "{{step: wait web, http: ':8080/pages/hello'}}\n\
         {{step: exec app, command: '{ask}'}}\n\
         partition app | web\n\
         {{step: exec app, command: '{ask} || exit 9', expect_failure: {{exit_code: 9}}}}\n\
         heal\n\
         {{heartbeat: {{http: 'http://web:8080/pages/hello', every: 50ms, count: 3, timeout: 20s}}}}"
    );
    assert_has(&pair(&engine, &steps).kitchen(&["test"], 0), "hello world");
}

#[needs("hosts")]
#[test]
fn downloaded_files_keep_their_contents_whatever_their_names() {
    let engine = engine();
    let steps = "{step: exec app, command: 'mkdir /out; cd /out; for name in Log log 12:00 nul log\\\\x; do printf \"%s\\n\" $name >$name; done'}\n\
                 {step: fetch app, path: /out}";
    let project = pair(&engine, steps);
    project.kitchen(&["test"], 0);
    let files = banquet_system::files::walk(project.path(), |_| true).map(Result::unwrap);
    let files = files.filter(|it| it.path().parent().unwrap().ends_with("out"));
    let mut contents: Vec<_> = files
        .map(|it| std::fs::read_to_string(it.path()).unwrap())
        .collect();
    contents.sort();
    assert_eq!(contents, ["12:00\n", "Log\n", "log\n", "log\\x\n", "nul\n"]);
}

#[needs("hosts")]
#[test]
fn destroy_after_a_kill_removes_the_containers() {
    let engine = engine();
    let watcher = Watcher::new();
    let project = pair(&engine, &watcher.step("wait-for-holder"));
    let mut kitchen = project.start_test();
    let mut holder = watcher.wait_for_start();
    let state = project.read(".kitchen/web-p.yml");
    let id = state
        .lines()
        .find_map(|it| it.strip_prefix("container_id: "))
        .unwrap();
    kitchen.kill().unwrap();
    kitchen.wait().unwrap();
    assert!(holder.ends_within(LIMIT));
    assert!(has_container(&engine, id));
    project.kitchen(&["destroy"], 0);
    assert!(!has_container(&engine, id));
}

fn has_container(engine: &str, id: &str) -> bool {
    use std::io::{Read, Write};
    let mut stream = std::net::TcpStream::connect(engine.trim_start_matches("tcp://")).unwrap();
    stream.set_read_timeout(Some(LIMIT)).unwrap();
    write!(
        stream,
        "GET /containers/{}/json HTTP/1.0\r\n\r\n",
        id.trim_matches(['"', '\''])
    )
    .unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).unwrap();
    assert!(
        status.ends_with(b"200") || status.ends_with(b"404"),
        "{status:?}"
    );
    status.ends_with(b"200")
}

#[needs("hosts")]
#[test]
fn a_converge_over_ssh_uploads_files_with_sensible_modes() {
    let engine = engine();
    let config = "driver: {name: docker, image: 'banquet/debian-ssh:1', pull: never, run_command: ''}\n\
                  transport: {name: ssh, username: kitchen, password: kitchen}\n\
                  provisioner: {name: shell, script: converge.sh, data_path: data}\n\
                  platforms: [{name: p}]\nsuites: [{name: web}]";
    let script = "cd /tmp/kitchen/data\r\n./bin/tool\r\nstat -c '%n %a' bin bin/tool site.conf\r\n";
    let project = Project::new(config)
        .env("DOCKER_HOST", &engine)
        .file("converge.sh", script)
        .file("data/bin/tool", "#!/bin/sh\necho run by $(id -un)\n")
        .file("data/site.conf", "port 80");
    for (name, mode) in [
        ("data/bin", 0o755),
        ("data/bin/tool", 0o755),
        ("data/site.conf", 0o644),
    ] {
        banquet_system::os::set_mode(&project.path().join(name), mode).unwrap();
    }
    let output = project.kitchen(&["converge"], 0);
    for line in ["run by ", "bin 755", "bin/tool 755", "site.conf 644"] {
        assert_has(&output, line);
    }
}

#[needs("hosts")]
#[test]
#[cfg(windows)]
fn the_engine_is_reached_through_a_named_pipe() {
    let engine = engine();
    let pipe = format!(r"\\.\pipe\banquet-test-{}", std::process::id());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.spawn(relay_pipe(pipe.clone(), engine));
    let project = pair(
        &pipe,
        "{step: exec web, command: cat /tmp/kitchen/data/pages/hello}",
    );
    assert_has(&project.kitchen(&["test"], 0), "hello world");
}

/// Stands in for the pipe of Docker Desktop, on which an empty message ends the input.
#[cfg(windows)]
async fn relay_pipe(pipe: String, engine: String) -> std::io::Result<()> {
    use tokio::io::{AsyncWriteExt, copy, split};
    use tokio::net::windows::named_pipe::{PipeMode, ServerOptions};

    let listen = || {
        ServerOptions::new()
            .pipe_mode(PipeMode::Message)
            .create(&pipe)
    };
    let mut next = listen()?;
    loop {
        next.connect().await?;
        let (mut requests, mut answers) = split(std::mem::replace(&mut next, listen()?));
        let server = tokio::net::TcpStream::connect(engine.trim_start_matches("tcp://")).await?;
        let (mut from_engine, mut to_engine) = server.into_split();
        let forwarding = tokio::spawn(async move {
            let copied = copy(&mut requests, &mut to_engine).await;
            copied.and(to_engine.shutdown().await)
        });
        tokio::spawn(async move {
            let _ = copy(&mut from_engine, &mut answers).await;
            forwarding.abort();
        });
    }
}
