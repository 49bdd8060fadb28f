//! Answers that a real cloud does not give on demand, from a scripted server.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::mpsc::channel;

use banquet_openstack::OpenStack;
use banquet_sdk::{Context, Driver, Identity, Result, State, Status};
use banquet_sdk_testing::settings;
use banquet_sdk_tools::provider::cloud::labels;
use serde_json::json;

const LOGIN: &str = r#"201 Created
X-Subject-Token: token

{"token": {"catalog": [{"type": "compute", "endpoints": [{"interface": "public", "url": "URL"}]}]}}"#;
const NONE: &str = "200 OK\n\n{\"servers\": []}";

/// A context whose cloud gives `answers` in order, and a function that returns the requests.
fn cloud(answers: &[&str]) -> (Context, impl FnOnce() -> Vec<String> + use<>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let answers: Vec<_> = answers
        .iter()
        .map(|it| it.replace("URL", &url).replace('\n', "\r\n"))
        .collect();
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for answer in answers {
            let mut stream = BufReader::new(listener.accept().unwrap().0);
            let head: Vec<_> = stream
                .by_ref()
                .lines()
                .map(|it| it.unwrap())
                .take_while(|it| !it.is_empty())
                .collect();
            let length = head
                .iter()
                .find_map(|it| it.strip_prefix("Content-Length: ")?.parse().ok());
            stream.read_exact(&mut vec![0; length.unwrap()]).unwrap();
            let _ = sender.send(head.join("\n"));
            write!(stream.get_mut(), "HTTP/1.1 {answer}").unwrap();
        }
    });
    let section = json!({"openstack_auth_url": url, "openstack_username": "u", "openstack_api_key": "hush", "openstack_tenant": "p"});
    (
        Context::for_tests(Identity::for_tests(), "/".into(), settings(section)),
        move || requests.try_iter().collect(),
    )
}

async fn status(answers: &[&str]) -> (Result<Status>, Vec<String>) {
    let (cx, requests) = cloud(answers);
    (
        OpenStack::default().status(&cx, &State::in_memory()).await,
        requests(),
    )
}

#[tokio::test]
async fn a_busy_service_or_a_cut_answer_is_asked_again_with_the_microversion() {
    for trouble in [
        "429 Busy\n\n",
        "503 Busy\n\n",
        "429 Busy\nRetry-After: 0\n\n",
        "200 OK\nContent-Length: 99\n\n{",
    ] {
        let (status, requests) = status(&[LOGIN, trouble, NONE]).await;
        assert_eq!((status.unwrap(), requests.len()), (Status::Absent, 3));
        assert!(requests.iter().all(|it| it.contains("compute 2.72")));
    }
}

#[tokio::test]
async fn a_service_that_stays_busy_is_given_up() {
    let (status, requests) = status(&["503 Busy\nRetry-After: 0\n\nno room for hush"; 9]).await;
    assert!(
        status
            .unwrap_err()
            .message
            .ends_with("HTTP 503: no room for ******")
    );
    assert_eq!(requests.len(), 6);
}

#[tokio::test]
async fn a_refused_token_is_replaced_once() {
    let refused = "401 Unauthorized\n\nexpired";
    assert_eq!(
        status(&[LOGIN, refused, LOGIN, NONE]).await.0.unwrap(),
        Status::Absent
    );
    let error = status(&[LOGIN, refused, LOGIN, refused])
        .await
        .0
        .unwrap_err();
    assert!(error.message.ends_with("HTTP 401: expired"), "{error}");
}

#[tokio::test]
async fn a_page_or_other_json_is_not_an_empty_list() {
    for (body, said) in [
        ("<p>Sign in</p>", "is not JSON: Sign in"),
        ("{}", "has no list of servers"),
    ] {
        let error = status(&[LOGIN, &format!("200 OK\n\n{body}")])
            .await
            .0
            .unwrap_err();
        assert!(error.message.ends_with(said), "{error}");
    }
}

#[tokio::test]
async fn servers_of_others_are_passed_over_on_every_page() {
    let page = |status, owner: &Identity| {
        let next = json!([{"rel": "next", "href": "http://elsewhere.invalid/x?marker=1"}]);
        format!(
            "200 OK\n\n{}",
            json!({"servers": [{"status": status, "metadata": labels::of(owner)}], "servers_links": next})
        )
    };
    let other = page(
        "ACTIVE",
        &Identity {
            project: "other".into(),
            ..Identity::for_tests()
        },
    );
    let (status, requests) = status(&[
        LOGIN,
        &other,
        &page("PAUSED", &Identity::for_tests()),
        &other,
        NONE,
    ])
    .await;
    assert_eq!(status.unwrap(), Status::Paused);
    assert!(requests[2].starts_with("GET /servers/detail?marker=1 "));
}

#[tokio::test]
async fn a_catalogue_without_a_network_is_named() {
    let findings = OpenStack::default()
        .doctor(&cloud(&[LOGIN, NONE, NONE]).0)
        .await
        .unwrap();
    assert!(
        findings.iter().any(|it| it
            .message
            .contains("no public address of the service `network`")),
        "{findings:?}"
    );
}
