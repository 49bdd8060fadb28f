//! The settings of the shell plugins, with the workstation as the instance.

use std::ops::Deref;

use banquet_exec::transport;
use banquet_sdk::{Connection, Context, Converged, Provisioner, Result, State, TestCase, Verifier};
use banquet_shell::{provisioner, verifier};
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

    pub fn file(self, path: &str, text: &str) -> Self {
        self.write(path, text);
        self
    }

    /// Settings that keep to this directory, and to this user unless they say otherwise.
    pub fn with(&self, mut values: Value) -> Value {
        if values.get("sudo").is_none() {
            values["sudo"] = json!(false);
        }
        values["root_path"] = json!(self.path("kitchen"));
        values
    }

    pub fn cx(&self, values: Value) -> Context {
        let mut cx = self.context(None, "web", values);
        cx.environment.insert("KITCHEN_SUITE", "web");
        cx
    }

    pub async fn connection(&self) -> Box<dyn Connection> {
        self.connect(&transport::Exec).await
    }

    pub async fn converge(&self, values: Value) -> Result<Converged> {
        let cx = self.cx(self.with(values));
        let connection = self.connection().await;
        let mut state = State::in_memory();
        provisioner::Shell
            .converge(&cx, connection.as_ref(), &mut state)
            .await
    }

    pub async fn verify(&self, values: Value, state: &mut State) -> Result<Vec<TestCase>> {
        let cx = self.cx(values);
        let connection = self.connection().await;
        verifier::Shell
            .verify(&cx, connection.as_ref(), state)
            .await
    }
}
