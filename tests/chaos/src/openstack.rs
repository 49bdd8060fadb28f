//! A real OpenStack, which `fixtures/openstack-cluster/cloud` runs. `curl` asks it what it has.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

const SCRIPT: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../fixtures/openstack-cluster/cloud"
);

/// The port and path of each list, and its key.
const LISTS: [(&str, &str); 6] = [
    ("8774/v2.1/servers/detail", "servers"),
    ("8774/v2.1/os-keypairs", "keypairs"),
    ("8774/v2.1/os-server-groups", "server_groups"),
    ("9696/v2.0/ports", "ports"),
    ("9696/v2.0/floatingips", "floatingips"),
    ("9696/v2.0/security-groups", "security_groups"),
];

/// The cloud ends when this is dropped, or when the process ends.
pub struct OpenStack {
    /// `None` if another process runs the cloud.
    process: Option<Child>,
    /// `OS_AUTH_URL`.
    pub url: String,
}

impl OpenStack {
    /// The running cloud whose address is in `BANQUET_OPENSTACK`, or else a new one.
    pub fn shared() -> Result<Self, String> {
        match std::env::var("BANQUET_OPENSTACK") {
            Ok(url) => Ok(Self { process: None, url }),
            Err(_) => Self::start(),
        }
    }

    /// Returns when the cloud is ready.
    pub fn start() -> Result<Self, String> {
        let started = Command::new(SCRIPT)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn();
        let mut process = started.map_err(|error| format!("{SCRIPT}: {error}"))?;
        let url = process
            .stdout
            .take()
            .and_then(|out| BufReader::new(out).lines().next()?.ok());
        Ok(Self {
            url: url.ok_or("the cloud has not started")?,
            process: Some(process),
        })
    }

    /// The variables with which the user `demo` logs in.
    pub fn variables(&self) -> [(&str, &str); 4] {
        [
            ("OS_AUTH_URL", &self.url),
            ("OS_USERNAME", "demo"),
            ("OS_PASSWORD", "secret-of-demo"),
            ("OS_PROJECT_NAME", "demo"),
        ]
    }

    /// A request of `demo`, written as `GET 9696/v2.0/ports`.
    pub fn ask(&self, request: &str, body: &Value) -> Result<Value, String> {
        self.ask_with(&self.token("demo", "secret-of-demo")?, request, body)
    }

    /// A token of `user` for the project of the same name.
    pub fn token(&self, user: &str, password: &str) -> Result<String, String> {
        let domain = json!({"id": "default"});
        let identity = json!({"methods": ["password"], "password": {"user": {"name": user, "password": password, "domain": domain}}});
        let body = json!({"auth": {"identity": identity, "scope": {"project": {"name": user, "domain": domain}}}});
        self.curl(
            &["-o/dev/null", "-w%header{x-subject-token}"],
            "POST 5000/v3/auth/tokens",
            &body,
        )
    }

    /// As [`OpenStack::ask`], for the owner of `token`.
    pub fn ask_with(&self, token: &str, request: &str, body: &Value) -> Result<Value, String> {
        let headers = ["Auth", "Subject"].map(|name| format!("-HX-{name}-Token: {token}"));
        Ok(
            serde_json::from_str(&self.curl(&[&headers[0], &headers[1]], request, body)?)
                .unwrap_or_default(),
        )
    }

    fn curl(&self, options: &[&str], request: &str, body: &Value) -> Result<String, String> {
        let (method, path) = request
            .split_once(' ')
            .ok_or("a request without a method")?;
        let mut curl = Command::new("curl");
        curl.args([
            "-sS",
            "-m120",
            "--fail-with-body",
            "--noproxy",
            "*",
            "-HOpenStack-API-Version: compute 2.72",
            "-X",
            method,
        ]);
        if !body.is_null() {
            curl.args(["--json", &body.to_string()]);
        }
        let output = curl
            .args(options)
            .arg(self.url.replace("5000/v3", path))
            .output()
            .map_err(|error| format!("curl: {error}"))?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() {
            Ok(text)
        } else {
            Err(format!("{request}: {text}"))
        }
    }

    /// The kind and the id of each resource of `demo` that has `word` anywhere in it.
    pub fn named(&self, word: &str) -> Result<Vec<String>, String> {
        let (token, mut found) = (self.token("demo", "secret-of-demo")?, Vec::new());
        for (path, key) in LISTS {
            let list = self.ask_with(&token, &format!("GET {path}"), &Value::Null)?;
            let all = list[key]
                .as_array()
                .ok_or(format!("no list of {key}"))?
                .iter();
            let id =
                |it: &Value| format!("{key} {}", it.get("id").unwrap_or(&it["keypair"]["name"]));
            found.extend(all.filter(|it| it.to_string().contains(word)).map(id));
        }
        Ok(found)
    }
}

impl Drop for OpenStack {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            // This closes its input first.
            let _ = process.wait();
        }
    }
}
