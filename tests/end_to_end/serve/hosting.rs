//! A stand-in for GitHub and GitLab. It gives private repositories to the real git, and takes statuses.

use std::io::{self, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use banquet_test_kit::Project;
use banquet_test_kit::serve::{Answer, Server, eventually};
use base64::Engine;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};

use super::wire::listen;
use super::{commit_all, run_in, shop, shop_config};

pub const SECRET: &str = "secret-of-the-webhook";
pub const TOKEN: &str = "token-for-statuses";

#[derive(Default)]
pub struct Script {
    /// Status lines, with any headers, for the next commit statuses. The last comes first.
    pub refusals: Vec<&'static str>,
    pub is_git_down: bool,
    pub is_public: bool,
    /// The URL to which `/acme/shop.git` has moved.
    pub moved_to: Option<String>,
    pub has_seen_credentials: bool,
    /// The head, in lower case, and the body of each accepted status that no test has taken.
    pub statuses: Vec<(String, Value)>,
}

pub struct Forge {
    pub url: String,
    script: Arc<Mutex<Script>>,
}

impl Forge {
    /// The repository `/OWNER/NAME.git` is the directory NAME in `root`.
    pub fn start(root: PathBuf) -> Self {
        let script = Arc::default();
        let shared = Arc::clone(&script);
        let url = listen(move |head, body, stream| answer(head, body, stream, &root, &shared));
        Self { url, script }
    }

    pub fn script(&self) -> MutexGuard<'_, Script> {
        self.script.lock().unwrap()
    }
}

fn answer(
    head: &str,
    body: &[u8],
    mut stream: TcpStream,
    root: &Path,
    script: &Mutex<Script>,
) -> io::Result<()> {
    let lower = head.to_lowercase();
    let mut script = script.lock().unwrap();
    script.has_seen_credentials |= lower.contains("authorization:");
    let (status, content) = if !head.starts_with("POST") {
        answer_git(head, root, &script)
            .map_or_else(|it| (it, Vec::new()), |it| ("200 OK".into(), it))
    } else if let Some(refusal) = script.refusals.pop() {
        (refusal.into(), Vec::new())
    } else {
        script.statuses.push((lower, serde_json::from_slice(body)?));
        ("201 Created".into(), Vec::new())
    };
    let head = format!(
        "HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n",
        content.len()
    );
    stream.write_all(&[head.as_bytes(), &content].concat())
}

fn answer_git(head: &str, root: &Path, script: &Script) -> Result<Vec<u8>, String> {
    let target = head.split(' ').nth(1).and_then(|it| it.split_once(".git/"));
    let (repository, file) = target.ok_or("404 Not Found")?;
    let encode = |user| base64::engine::general_purpose::STANDARD.encode(format!("{user}:{TOKEN}"));
    if script.is_git_down {
        return Err("503 Unavailable".into());
    }
    if let Some(url) = script
        .moved_to
        .as_ref()
        .filter(|_| repository == "/acme/shop")
    {
        return Err(format!("301 Moved\r\nLocation: {url}/{file}"));
    }
    if !script.is_public
        && !["x-access-token", "oauth2"]
            .iter()
            .any(|it| head.contains(&encode(it)))
    {
        return Err("401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"git\"".into());
    }
    let directory = root
        .join(repository.rsplit('/').next().unwrap())
        .join(".git");
    std::fs::read(directory.join(file.split('?').next().unwrap()))
        .map_err(|_| "404 Not Found".into())
}

pub struct Hosting {
    pub server: Server,
    pub project: Project,
    pub forge: Forge,
    /// Has the repositories.
    pub sources: Project,
}

const ARGUMENTS: &str = "--config home/serve.yml --max-queued 1";

impl Hosting {
    pub fn start(provider: &str) -> Self {
        Self::start_with(provider, |it| it)
    }

    /// GitHub gets only its `clone_url`, and GitLab only its `api_url`. A wrong default for the other would
    /// end at the proxy, which is the stand-in.
    pub fn start_with(provider: &str, adapt: fn(Project) -> Project) -> Self {
        let config = shop_config("{step: run, command: grep good ../version}");
        let sources = Project::new().file("shop/ci/kitchen.yml", &config);
        let forge = Forge::start(sources.path().into());
        let project = shop("converge db")
            .env("https_proxy", &forge.url)
            .env("HTTPS_PROXY", &forge.url);
        let (key, path) = if provider == "github" {
            ("clone_url", "acme/shop.git")
        } else {
            ("api_url", "api/v4")
        };
        let webhook = json!({
            "provider": provider, "repository": "acme/shop", "branch": "main", "directory": "ci",
            "secret": SECRET, "token": TOKEN, key: format!("{}/{path}", forge.url),
        });
        let name = project.path().file_name().unwrap().to_str().unwrap();
        project.write(
            "home/serve.yml",
            &json!({"projects": {name: {"webhook": webhook}}}).to_string(),
        );
        let project = adapt(project);
        Self {
            server: Server::start(&project, ARGUMENTS),
            project,
            forge,
            sources,
        }
    }

    pub fn restart(&mut self, signal: &str) {
        self.server.signal(signal);
        self.server.wait();
        self.server = Server::start(&self.project, ARGUMENTS);
    }

    pub fn commit(&self, version: &str) -> String {
        self.commit_file("shop", "version", version)
    }

    pub fn commit_config(&self, config: &str) -> String {
        self.commit_file("shop", "ci/kitchen.yml", config)
    }

    pub fn commit_file(&self, repository: &str, name: &str, text: &str) -> String {
        self.sources.write(&format!("{repository}/{name}"), text);
        let directory = self.sources.path().join(repository);
        let commit = commit_all(&directory);
        run_in(&directory, "git update-server-info");
        commit
    }

    pub fn github(&self, event: &str, id: &str, secret: &str, body: &str) -> Answer {
        let mac = Hmac::<sha2::Sha256>::new_from_slice(secret.as_bytes()).unwrap();
        let signature = format!(
            "sha256={}",
            hex::encode(mac.chain_update(body).finalize().into_bytes())
        );
        let headers = [
            ("Authorization", ""),
            ("X-GitHub-Event", event),
            ("X-GitHub-Delivery", id),
            ("X-Hub-Signature-256", &signature),
        ];
        self.server.send("POST", "webhook", &headers, body)
    }

    /// Delivers the push of `commit`, and returns the path of its run.
    #[track_caller]
    pub fn deliver(&self, commit: &str) -> String {
        run_path(&self.github("push", commit, SECRET, &push(commit)))
    }

    /// Takes the statuses up to the first that `wanted` accepts.
    #[track_caller]
    pub fn await_status(&self, wanted: impl Fn(&Value) -> bool) -> (String, Value) {
        eventually("a commit status", || {
            let statuses = &mut self.forge.script().statuses;
            let position = statuses.iter().position(|it| wanted(&it.1))?;
            statuses.drain(..=position).next_back()
        })
    }

    /// The next status that is not that of a waiting or running test.
    #[track_caller]
    pub fn result(&self) -> (String, Value) {
        self.await_status(|it| it["state"] != "pending" && it["state"] != "running")
    }

    #[track_caller]
    pub fn await_cleanup(&self) {
        let checkouts = self.project.path().join(".kitchen/serve/checkouts");
        eventually("the removal of the checkouts", || {
            (checkouts.read_dir().unwrap().count() == 0).then_some(())
        });
    }
}

/// The path of the run that a request has queued.
#[track_caller]
pub fn run_path(answer: &Answer) -> String {
    format!("runs/{}", answer.json(202)["id"].as_str().unwrap())
}

pub fn push(commit: &str) -> String {
    let (repository, project) = (
        json!({"full_name": "acme/shop"}),
        json!({"path_with_namespace": "acme/shop"}),
    );
    json!({"ref": "refs/heads/main", "after": commit, "repository": repository, "project": project})
        .to_string()
}
