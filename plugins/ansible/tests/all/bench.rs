//! Ansible's settings and peers, with the workstation as the instance.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use banquet_ansible::Ansible;
use banquet_exec::transport;
use banquet_sdk::{
    Connection, Context, Converged, Peer, Peers, Provisioner, Result, State, Target,
};
use banquet_test_kit::Fixture;
use serde_json::{Value, json};

pub struct Bench(Fixture);

impl Deref for Bench {
    type Target = Fixture;

    fn deref(&self) -> &Fixture {
        &self.0
    }
}

impl Bench {
    pub fn new() -> Self {
        Self(Fixture::new("here"))
    }

    /// `ROOT` in the text is replaced by the project's directory.
    pub fn file(self, name: &str, text: &str) -> Self {
        self.write(name, &text.replace("ROOT", &self.path("")));
        self
    }

    pub fn with(&self, mut values: Value) -> Value {
        values["sudo"] = json!(false);
        values["root_path"] = json!(self.path("kitchen"));
        values
    }

    pub fn cx(&self, values: Value) -> Context {
        let mut cx = self.context(Some("app-here"), "web", self.with(values));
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
        cx
    }

    pub async fn connection(&self) -> Box<dyn Connection> {
        self.connect(&transport::Exec).await
    }

    pub async fn converge(&self, plugin: Ansible, values: Value) -> Result<Converged> {
        let connection = self.connection().await;
        let mut state = State::in_memory();
        plugin
            .converge(&self.cx(values), connection.as_ref(), &mut state)
            .await
    }
}
