//! A stand-in for an empty engine that is newer than this program, on a processor without a helper.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::mpsc::{Receiver, Sender, channel};

use crate::support::Project;

/// Also returns the first lines of the requests.
fn project(step: &str) -> (Project, Receiver<String>) {
    let text = format!(
        "driver: {{name: docker, image: any}}\nprovisioner: dummy\nplatforms: [{{name: host}}]\nsuites: [{{name: web}}]\n\
         multisuites: [{{name: shop, steps: [converge web, {step}]}}]\n"
    );
    let project = Project::new().file("kitchen.yml", &text);
    let socket = project.path().join("engine");
    let (listener, (sender, requests)) = (UnixListener::bind(&socket).unwrap(), channel());
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let sender = sender.clone();
            std::thread::spawn(move || answer(&stream, &sender));
        }
    });
    (
        project.env("DOCKER_HOST", &format!("unix://{}", socket.display())),
        requests,
    )
}

fn answer(mut stream: &UnixStream, requests: &Sender<String>) {
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    let request = lines.next().unwrap_or_default();
    lines.find(String::is_empty);
    let _ = requests.send(request.clone());
    let (status, body) = match request.split([' ', '?']).nth(1).unwrap_or_default() {
        path if path.ends_with("/events") => return lines.for_each(drop),
        path if path.ends_with("/version") => (
            200,
            r#"{"ApiVersion": "1.99", "Os": "linux", "Arch": "s390x"}"#,
        ),
        path if path.ends_with("/_ping") || path.ends_with("/volumes") => (200, "{}"),
        path if path.ends_with("s/json") || path.ends_with("/networks") => (200, "[]"),
        _ => (404, r#"{"message": "not found"}"#),
    };
    let length = body.len();
    let _ = write!(
        stream,
        "HTTP/1.1 {status} \r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
    );
}

#[test]
fn step_that_needs_the_missing_helper_stops_before_any_machine() {
    for step in [
        "{step: wait web, port: 80}",
        "{step: wait web, http: /health}",
        "{heartbeat: {tcp: '{{peers.web.address}}:80', count: 1}}",
        "{heartbeat: {http: 'http://{{peers.web.ports.80}}/', count: 1}}",
    ] {
        let (project, requests) = project(step);
        project
            .kitchen("test")
            .exits(3)
            .complains("no helper program for an engine on s390x");
        assert_eq!(requests.try_iter().find(|it| it.starts_with("POST")), None);
    }
}

#[test]
fn other_steps_get_a_warning_and_go_on() {
    let (project, requests) = project("{step: exec web, command: id}");
    let printed = project.kitchen("test").transcript();
    assert!(
        printed.contains("ports of members are out of reach"),
        "{printed}"
    );
    assert!(requests.try_iter().any(|it| it.starts_with("POST")));
}

#[test]
fn requests_name_a_version_that_this_program_knows() {
    let (project, requests) = project("{step: wait web, port: 80}");
    project.kitchen("test").exits(3);
    let requests = Vec::from_iter(requests.try_iter().filter(|it| it.contains("/containers/")));
    let is_pinned = |it: &String| it.contains(" /v1.") && !it.contains("/v1.99/");
    assert!(
        !requests.is_empty() && requests.iter().all(is_pinned),
        "{requests:?}"
    );
}
