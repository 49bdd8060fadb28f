//! A project in which a test converges.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use banquet_ansible::Ansible;
use banquet_exec::transport;
use banquet_sdk::{
    Connection, Context, Converged, Identity, Line, Output, Peer, Peers, Provisioner, Result,
    State, Target, Transport, async_trait,
};
use banquet_sdk_testing::settings;
use serde_json::{Value, json};

/// A project directory, and what was printed.
pub struct Bench {
    directory: tempfile::TempDir,
    lines: Arc<Lines>,
}

#[derive(Default)]
struct Lines(Mutex<String>);

#[async_trait]
impl Output for Lines {
    async fn line(&self, line: Line) {
        let mut text = self.0.lock().unwrap();
        text.push_str(&line.text);
        text.push('\n');
    }
}

impl Bench {
    pub fn new() -> Self {
        Self {
            directory: tempfile::tempdir().unwrap(),
            lines: Arc::default(),
        }
    }

    pub fn root(&self) -> &Path {
        self.directory.path()
    }

    pub fn path(&self, name: &str) -> String {
        self.root().join(name).display().to_string()
    }

    pub fn file(self, name: &str, text: &str) -> Self {
        let path = self.root().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text.replace("ROOT", &self.path(""))).unwrap();
        self
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.root().join(name)).unwrap()
    }

    pub fn with(&self, mut values: Value) -> Value {
        values["sudo"] = json!(false);
        values["root_path"] = json!(self.path("kitchen"));
        values
    }

    pub fn cx(&self, values: Value) -> Context {
        let identity = Identity {
            project: "project".into(),
            cluster: Some("app-here".into()),
            instance: "web-here".into(),
            suite: "web".into(),
            platform: "here".into(),
            run: "run".into(),
        };
        let mut cx = Context::for_tests(identity, self.root().into(), settings(self.with(values)));
        let peer = |suite: &str, address: &str, role: &str| Peer {
            suite: suite.into(),
            instance: format!("{suite}-here"),
            address: Some(address.into()),
            roles: vec![role.into()],
            ..Peer::default()
        };
        let peers = vec![
            peer("db", "10.0.0.2", "store"),
            peer("web", "10.0.0.3", "front"),
        ];
        cx.peers = Arc::new(Peers(peers));
        cx.targets = Arc::new(BTreeMap::from([("web".to_string(), Target::Local)]));
        cx.output = self.lines.clone();
        cx
    }

    pub async fn connection(&self) -> Box<dyn Connection> {
        let cx = self.cx(json!({}));
        transport::Exec
            .connect(&cx, &State::in_memory())
            .await
            .unwrap()
    }

    pub async fn converge(&self, plugin: Ansible, values: Value) -> Result<Converged> {
        let connection = self.connection().await;
        let mut state = State::in_memory();
        plugin
            .converge(&self.cx(values), connection.as_ref(), &mut state)
            .await
    }

    pub fn printed(&self) -> String {
        self.lines.0.lock().unwrap().clone()
    }
}
