//! Webhooks, with a local git repository and a scripted server in place of GitHub and GitLab.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use banquet_sdk_tools::encoding::{hex, url_component};
use banquet_test_kit::serve::{Answer, Server, eventually};
use banquet_test_kit::{Project, needs};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};

use super::{shop, shop_config};

const SECRET: &str = "secret-of-the-webhook";

struct Hosting {
    server: Server,
    project: Project,
    /// The head, in lower case, and the body of each accepted status.
    statuses: Receiver<(String, Value)>,
}

/// Answers the first request with 502, and accepts the others.
fn status_server() -> (u16, Receiver<(String, Value)>) {
    let (listener, (sender, receiver)) = (TcpListener::bind("127.0.0.1:0").unwrap(), channel());
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for (index, stream) in listener.incoming().enumerate() {
            let (mut stream, mut head) = (BufReader::new(stream.unwrap()), String::new());
            while stream.read_line(&mut head).unwrap() > 2 {}
            let head = head.to_lowercase();
            let length = head
                .lines()
                .find_map(|it| it.strip_prefix("content-length: "));
            let mut body = vec![0; length.unwrap().parse().unwrap()];
            stream.read_exact(&mut body).unwrap();
            let status = if index == 0 { 502 } else { 201 };
            write!(
                stream.get_mut(),
                "HTTP/1.1 {status} \r\nContent-Length: 0\r\n\r\n"
            )
            .unwrap();
            if index > 0
                && sender
                    .send((head, serde_json::from_slice(&body).unwrap()))
                    .is_err()
            {
                return;
            }
        }
    });
    (port, receiver)
}

impl Hosting {
    fn start(provider: &str) -> Self {
        let (project, (port, statuses)) = (shop("converge db"), status_server());
        project.write(
            "origin/ci/kitchen.yml",
            &shop_config("{step: run, command: grep good ../version}"),
        );
        let webhook = json!({
            "provider": provider, "repository": "acme/shop", "branch": "main", "directory": "ci",
            "secret": SECRET, "token": "token-for-statuses",
            "clone_url": project.path().join("origin"), "api_url": format!("http://127.0.0.1:{port}/api"),
        });
        let name = project.path().file_name().unwrap().to_str().unwrap();
        project.write(
            "home/serve.yml",
            &json!({"projects": {name: {"webhook": webhook}}}).to_string(),
        );
        let server = Server::start(&project, "--config home/serve.yml");
        Self {
            server,
            project,
            statuses,
        }
    }

    fn commit(&self, version: &str) -> String {
        self.project.write("origin/version", version);
        let line = "git init -qb main && git add . && git -c user.name=t -c user.email=t@example.com commit -qm next && git rev-parse HEAD";
        let mut command = Command::new("sh");
        let output = command
            .args(["-c", line])
            .current_dir(self.project.path().join("origin"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().into()
    }

    fn github(&self, event: &str, id: &str, secret: &str, body: &str) -> Answer {
        let mac = Hmac::<sha2::Sha256>::new_from_slice(secret.as_bytes()).unwrap();
        let signature = format!(
            "sha256={}",
            hex(&mac.chain_update(body).finalize().into_bytes())
        );
        let headers = [
            ("Authorization", ""),
            ("X-GitHub-Event", event),
            ("X-GitHub-Delivery", id),
            ("X-Hub-Signature-256", &signature),
        ];
        self.server.send("POST", "webhook", &headers, body)
    }

    /// The first status that is not that of a waiting or running test.
    fn result(&self) -> (String, Value) {
        let next = || {
            self.statuses
                .recv_timeout(Duration::from_secs(120))
                .unwrap()
        };
        std::iter::repeat_with(next)
            .find(|(_, it)| it["state"] != "pending" && it["state"] != "running")
            .unwrap()
    }
}

fn push(commit: &str) -> String {
    let (repository, project) = (
        json!({"full_name": "acme/shop"}),
        json!({"path_with_namespace": "acme/shop"}),
    );
    json!({"ref": "refs/heads/main", "after": commit, "repository": repository, "project": project})
        .to_string()
}

#[test]
fn a_push_to_github_tests_exactly_its_commit_and_reports_the_status() {
    if !needs("git") {
        return;
    }
    let hosting = Hosting::start("github");
    let (good, bad) = (hosting.commit("good"), hosting.commit("bad"));
    let as_form = format!("payload={}", url_component(&push(&bad)));
    let unknown = "1".repeat(40);
    for (commit, body, state) in [
        (&good, push(&good), "success"),
        (&bad, as_form, "failure"),
        (&unknown, push(&unknown), "failure"),
    ] {
        let id = hosting.github("push", commit, SECRET, &body).json(202)["id"].take();
        let (head, status) = hosting.result();
        assert!(
            head.starts_with(&format!("post /api/repos/acme/shop/statuses/{commit} ")),
            "{head}"
        );
        assert!(head.contains("authorization: bearer token-for-statuses"));
        assert_eq!(status["state"], state);
        assert!(
            status["target_url"]
                .as_str()
                .unwrap()
                .ends_with(id.as_str().unwrap())
        );
    }
    let runs = hosting.server.get("runs").json(200)["runs"].take();
    assert!(
        runs[0]["error"]
            .as_str()
            .unwrap()
            .contains("check out 1111"),
        "{runs}"
    );
    assert_eq!(
        (&runs[2]["commit"], &runs[2]["tests"]["passed"]),
        (&json!(good), &json!(1))
    );
    let checkouts = hosting.project.path().join(".kitchen/serve/checkouts");
    eventually("the removal of the checkouts", || {
        (checkouts.read_dir().unwrap().count() == 0).then_some(())
    });
    assert!(!hosting.server.log().contains("token-for-statuses"));
}

#[test]
fn forged_repeated_and_foreign_deliveries_start_nothing() {
    if !needs("git") {
        return;
    }
    let mut hosting = Hosting::start("github");
    let body = push(&hosting.commit("good"));
    hosting.github("push", "1", "guess", &body).json(401);
    hosting
        .server
        .send("POST", "webhook", &[("X-Gitlab-Token", SECRET)], &body)
        .json(401);
    hosting
        .github("push", "1", SECRET, &push("--upload-pack=touch pwned"))
        .json(400);
    hosting.github("push", "1", SECRET, &body).json(202);
    hosting.result();
    hosting.server.signal("KILL");
    hosting.server.wait();
    hosting.server = Server::start(&hosting.project, "--config home/serve.yml");
    for (event, id, body, reason) in [
        ("push", "1", format!("{body} "), "received before"),
        ("push", "2", body.clone(), "received before"),
        ("pull_request", "3", body.clone(), "only pushes"),
        (
            "push",
            "4",
            body.replace("acme", "fork"),
            "another repository",
        ),
        (
            "push",
            "5",
            body.replace("heads", "tags"),
            "configured branch",
        ),
        ("push", "6", push(&"0".repeat(40)), "deleted"),
    ] {
        let receipt = hosting.github(event, id, SECRET, &body).json(200);
        assert!(
            receipt["ignored"].as_str().unwrap().contains(reason),
            "{receipt}"
        );
    }
    assert_eq!(hosting.server.get("runs").json(200)["total"], 1);
}

#[test]
fn a_push_to_gitlab_needs_its_token_and_reports_the_status() {
    if !needs("git") {
        return;
    }
    let hosting = Hosting::start("gitlab");
    let commit = hosting.commit("bad");
    let deliver = |token| {
        let headers = [("X-Gitlab-Event", "Push Hook"), ("X-Gitlab-Token", token)];
        hosting
            .server
            .send("POST", "webhook", &headers, &push(&commit))
            .status
    };
    assert_eq!(
        ["guess", "", SECRET, SECRET].map(deliver),
        [401, 401, 202, 200]
    );
    let (head, status) = hosting.result();
    assert!(
        head.starts_with(&format!(
            "post /api/projects/acme%2fshop/statuses/{commit} "
        )),
        "{head}"
    );
    assert!(head.contains("private-token: token-for-statuses"));
    assert_eq!(
        (&status["state"], &status["ref"]),
        (&json!("failed"), &json!("main"))
    );
}
