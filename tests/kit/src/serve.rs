//! A running `kitchen serve`, and a client that sends exactly what a test writes.

use std::fs::File;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::{Project, send_signal};

const DEADLINE: Duration = Duration::from_secs(120);

/// Repeats `find` until it returns a value.
#[track_caller]
pub fn eventually<T>(what: &str, mut find: impl FnMut() -> Option<T>) -> T {
    let started = Instant::now();
    loop {
        if let Some(found) = find() {
            return found;
        }
        assert!(started.elapsed() < DEADLINE, "gave up waiting for {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// It is killed when this is dropped.
pub struct Server {
    child: Child,
    log: PathBuf,
    /// As the server has printed it.
    pub link: String,
    /// `HOST:PORT`.
    pub address: String,
    /// That of the link, unless the test sets another.
    pub token: String,
    /// The path of the routes of the project in whose directory the server runs.
    pub project: String,
}

pub struct Answer {
    pub status: u16,
    /// In lower case.
    pub head: String,
    pub body: String,
}

impl Answer {
    /// The body as JSON, if the status is `expected`.
    #[track_caller]
    pub fn json(&self, expected: u16) -> Value {
        assert_eq!(self.status, expected, "{}", self.body);
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.body))
    }
}

impl Server {
    /// Starts the server on a free port, with more `arguments`.
    #[track_caller]
    pub fn start(project: &Project, arguments: &str) -> Self {
        let log = project.path().join("home/serve.log");
        let file = File::create(&log).expect("a log");
        let mut command = project.command(&format!("serve --listen 127.0.0.1:0 {arguments}"));
        command
            .stdin(Stdio::null())
            .stdout(file.try_clone().expect("a log"))
            .stderr(file);
        let mut child = command.spawn().expect("the server starts");
        let link = eventually("the link", || {
            let text = std::fs::read_to_string(&log).expect("the log");
            assert!(
                child.try_wait().expect("a status").is_none(),
                "the server has ended: {text}"
            );
            Some(text.split_once(" at ")?.1.split_once('\n')?.0.to_owned())
        });
        let name = project.path().file_name().expect("a name").display();
        Self {
            address: link.split('/').nth(2).expect("an address").into(),
            token: link.split_once("#token=").map_or("", |it| it.1).into(),
            project: format!("/api/v1/projects/{name}"),
            child,
            log,
            link,
        }
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// All that it has printed.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).expect("the log")
    }

    pub fn signal(&self, name: &str) {
        send_signal(name, &[self.id()]);
    }

    /// Waits for its end, and returns its exit code.
    pub fn wait(&mut self) -> Option<i32> {
        eventually("the end of the server", || {
            self.child.try_wait().expect("a status")
        })
        .code()
    }

    /// Sends a request, and returns the unread answer. A `path` without a leading slash is below the
    /// project. `headers` replace the token and the host, and an empty value removes one.
    pub fn open(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> BufReader<TcpStream> {
        let prefix = if path.starts_with('/') {
            String::new()
        } else {
            format!("{}/", self.project)
        };
        let (bearer, length) = (format!("Bearer {}", self.token), body.len().to_string());
        let usual = [
            ("Host", &*self.address),
            ("Authorization", &bearer),
            ("Content-Length", &length),
        ];
        let usual = usual
            .iter()
            .filter(|(name, _)| headers.iter().all(|it| it.0 != *name));
        let lines = usual.chain(headers).filter(|it| !it.1.is_empty());
        let lines: String = lines
            .map(|(name, value)| format!("{name}: {value}\r\n"))
            .collect();
        let mut stream = TcpStream::connect(&self.address).expect("a connection");
        stream.set_read_timeout(Some(DEADLINE)).expect("a deadline");
        // In HTTP/1.0, a body has no chunks, and ends with the connection.
        let request = format!("{method} {prefix}{path} HTTP/1.0\r\n{lines}\r\n{body}");
        stream
            .write_all(request.as_bytes())
            .expect("the server reads");
        BufReader::new(stream)
    }

    /// Like [`Server::open`], and reads the answer.
    pub fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let mut text = String::new();
        self.open(method, path, headers, body)
            .read_to_string(&mut text)
            .expect("an answer");
        let (head, body) = text.split_once("\r\n\r\n").expect("a head");
        Answer {
            status: head[9..12].parse().expect("a status"),
            head: head.to_lowercase(),
            body: body.into(),
        }
    }

    pub fn get(&self, path: &str) -> Answer {
        self.send("GET", path, &[], "")
    }

    pub fn post(&self, path: &str, body: &Value) -> Answer {
        self.send("POST", path, &[], &body.to_string())
    }

    /// Queues `command` for all clusters, and returns the path of the run.
    #[track_caller]
    pub fn queue(&self, command: &str) -> String {
        let run = self.post("runs", &json!({"command": command})).json(202);
        format!("runs/{}", run["id"].as_str().expect("an id"))
    }

    /// Waits until `run` has ended, and returns it.
    #[track_caller]
    pub fn await_end(&self, run: &str) -> Value {
        let has_ended = |it: &Value| it["status"] != "queued" && it["status"] != "running";
        eventually("the end of the run", || {
            Some(self.get(run).json(200)).filter(has_ended)
        })
    }

    /// Reads the events of `run` up to the first that has `text`.
    #[track_caller]
    pub fn await_event(&self, run: &str, text: &str) {
        let mut lines = self.open("GET", &format!("{run}/events"), &[], "").lines();
        let is_found = lines.any(|line| line.expect("an event").contains(text));
        assert!(is_found, "no event has {text}: {}", self.get(run).body);
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            eprintln!("the log of the server:\n{}", self.log());
        }
    }
}
