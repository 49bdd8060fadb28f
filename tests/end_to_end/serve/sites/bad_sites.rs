//! Sites with wrong settings, and stand-ins that answer badly.

use std::io::{self, BufRead, Write};
use std::net::TcpStream;
use std::time::Duration;

use banquet_test_kit::needs;
use banquet_test_kit::serve::Server;
use serde_json::{Value, json};

use super::{Central, await_site, entry};
use crate::serve::wire::listen;
use crate::serve::{run_in, shop};

const TOKEN: &str = "token<of>the&stand-in";
const MARKUP: &str = "\"><img src=x onerror=alert(1)>";

fn stand_in(answer: impl Fn(&str, TcpStream) -> io::Result<()> + Send + Sync + 'static) -> Value {
    let url = listen(move |head, _, stream| {
        answer(head.split([' ', '?']).nth(1).unwrap_or_default(), stream)
    });
    json!({"url": url, "token": TOKEN})
}

fn reply(mut stream: &TcpStream, status: &str, media: &str, body: &str) -> io::Result<()> {
    write!(
        stream,
        "HTTP/1.0 {status}\r\nContent-Type: {media}\r\nSet-Cookie: a=b\r\n\r\n{body}"
    )
}

fn reply_json(stream: &TcpStream, body: &Value) -> io::Result<()> {
    reply(stream, "200 OK", "application/json", &body.to_string())
}

fn reply_projects(stream: &TcpStream, names: &[&str]) -> io::Result<()> {
    let server = json!({"version": "1", "read_only": false, "projects": names});
    reply_json(stream, &server)
}

fn reply_endlessly(
    mut stream: &TcpStream,
    media: &str,
    bytes: usize,
    pause: Duration,
) -> io::Result<()> {
    reply(stream, "200 OK", media, "[")?;
    loop {
        stream.write_all(&vec![b' '; bytes])?;
        std::thread::sleep(pause);
    }
}

#[needs("time")]
#[test]
fn each_bad_site_gets_its_reason_and_the_good_one_works() {
    let project = shop("verify db");
    let site = Server::start(&project, "");
    let moved = format!(
        "307 Moved\r\nLocation: http://{}/api/v1/server",
        site.address
    );
    let central = Central::start(&json!({
        "lab": entry(&site),
        "token": {"url": entry(&site)["url"], "token": TOKEN},
        "silent": stand_in(|_, mut it| io::copy(&mut it, &mut io::sink()).map(drop)),
        "slow": stand_in(|_, it| reply_endlessly(&it, "application/json", 1, Duration::from_millis(200))),
        "endless": stand_in(|_, it| reply_endlessly(&it, "application/json", 1 << 16, Duration::ZERO)),
        "markup": stand_in(|_, it| reply(&it, "200 OK", "text/html", MARKUP)),
        "moved": stand_in(move |_, it| reply(&it, &moved, "text/html", "")),
        "many": stand_in(|_, it| reply_projects(&it, &["a"; 501])),
    }));
    let server = &central.server;
    assert_eq!(server.await_end(&server.queue("test"))["status"], "passed");
    for (name, reason) in [
        ("token", "refuses the `token`"),
        ("silent", "no complete answer within"),
        ("slow", "no complete answer within"),
        ("endless", "longer than 1 MiB"),
        ("markup", "not one of `kitchen serve`"),
        ("moved", "answers 307"),
        ("many", "more than 500"),
    ] {
        await_site(server, name, Some(reason));
        let answer = server
            .get(&format!("/api/v1/projects/shop@{name}/runs"))
            .json(503);
        assert!(
            answer["error"].as_str().unwrap().contains(reason),
            "{answer}"
        );
    }
}

#[needs("time")]
#[test]
fn endless_answer_of_a_reachable_site_is_cut_off() {
    let central = Central::start(&json!({"lab": stand_in(|path, it| match path {
        "/api/v1/server" => reply_projects(&it, &["shop"]),
        "/api/v1/projects" => reply_json(&it, &json!([{"name": "shop"}])),
        _ => reply_endlessly(&it, "text/event-stream", 1 << 16, Duration::ZERO),
    })}));
    assert!(
        central.server.get("runs").json(502)["error"]
            .to_string()
            .contains("longer than 128 MiB")
    );
    assert_eq!(central.server.get("runs/a/events").body, "");
}

#[test]
fn neither_markup_nor_the_token_of_a_site_reaches_a_browser() {
    let text = format!("{MARKUP} {TOKEN}");
    let project = shop("{step: run, name: TEXT, command: echo TEXT; false}");
    let site = Server::start(&project, "");
    let route = site.queue("test");
    let escaped = text.replace('"', "\\\"");
    let events = site
        .get(&format!("{route}/events"))
        .body
        .replace("TEXT", &escaped)
        .replace("-host", &escaped);
    let clusters = site
        .get("clusters")
        .body
        .replace("not_created", &escaped)
        .replace("-host", &escaped);
    let mut run = site.await_end(&route);
    for key in ["by", "error", "command", "commit", "repeats"] {
        run[key] = text.as_str().into();
    }
    let central = Central::start(
        &json!({"lab": stand_in(move |path, it| match path.rsplit('/').next().unwrap() {
            "server" => reply_json(&it, &json!({"version": text, "read_only": false, "projects": ["shop", text]})),
            "runs" => reply_json(&it, &json!({"runs": [run], "total": 1})),
            "clusters" => reply(&it, "200 OK", "application/json", &clusters),
            "events" => reply(&it, "200 OK", "text/event-stream", &events),
            "logs" | "html" | "page.html" => reply(&it, "200 OK", "text/html", &text),
            "files" => reply(&it, "200 OK", "application/json", &text),
            "timeline" => reply_json(&it, &json!({"text": "", "next": 0})),
            "missing" => reply(&it, "404 Not Found", "text/html", &json!({"error": text}).to_string()),
            _ => reply_json(&it, &run),
        })}),
    );
    let server = &central.server;
    let mut bodies = vec![
        central.await_view("", "&lt;img"),
        central.await_view(&route, "What failed"),
        central.await_view(&format!("{route}&file=page.html"), "Download"),
    ];
    for (path, status) in [
        ("/view", 200),
        ("/api/v1/sites", 200),
        ("RUN", 200),
        ("RUN/logs", 502),
        ("RUN/files", 502),
        ("runs/missing", 404),
    ] {
        let answer = server.get(&path.replace("RUN", &route));
        assert_eq!(answer.status, status, "{path}");
        bodies.push(answer.head + &answer.body);
    }
    for body in bodies {
        assert!(
            ["<img", "stand-in", "set-cookie"]
                .iter()
                .all(|it| !body.contains(it)),
            "{body}"
        );
    }
    assert!(
        server
            .get(&format!("{route}/reports/html"))
            .head
            .contains("policy: sandbox; default-src 'none'")
    );
    assert!(
        !server
            .get(&format!("{route}/events"))
            .body
            .contains("stand-in")
    );
}

#[needs("openssl")]
#[test]
fn certificate_must_fit_the_ca_and_the_host() {
    let project = shop("verify db");
    let new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab -addext subjectAltName=IP:127.0.0.1";
    run_in(
        project.path(),
        &format!("{new} -keyout key -out other && {new} -keyout key -out cert"),
    );
    let site = Server::start(&project, "--tls-cert cert --tls-key key");
    let entry = |host: &str, ca: Option<&str>| {
        let url = format!("https://{}", site.address.replace("127.0.0.1", host));
        json!({"url": url, "token": site.token, "ca": ca.map(|it| project.path().join(it))})
    };
    let central = Central::start(&json!({
        "lab": entry("127.0.0.1", Some("cert")),
        "other": entry("127.0.0.1", Some("other")),
        "system": entry("127.0.0.1", None),
        "name": entry("localhost", Some("cert")),
    }));
    central.server.get("clusters").json(200);
    for name in ["other", "system", "name"] {
        await_site(&central.server, name, Some("certificate is not trusted"));
    }
}

#[needs("time")]
#[test]
fn earlier_state_of_a_run_is_not_shown_as_the_current_one() {
    let project = shop("sleep 20ms, approve go on?");
    let site = Server::start(&project, "");
    let route = site.queue("test");
    site.await_event(&route, "approval_requested");
    let run = site.get(&route).json(200);
    let events = site
        .open("GET", &format!("{route}/events"), &[], "")
        .lines()
        .map_while(Result::ok);
    let beginning = Vec::from_iter(events.skip_while(|it| it != "id: 1").take(9)).join("\n") + "\n";
    let central = Central::start(
        &json!({"lab": stand_in(move |path, it| match path.rsplit('/').next().unwrap() {
            "server" => reply_projects(&it, &["shop"]),
            "events" => reply(&it, "200 OK", "text/event-stream", &beginning),
            _ => reply_json(&it, &run),
        })}),
    );
    let view = central.await_view(&route, "data-events=\"3\"");
    assert!(
        view.contains("only the beginning") && !view.contains("id=\"now\""),
        "{view}"
    );
}
