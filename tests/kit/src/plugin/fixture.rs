//! A project directory that makes contexts for a plugin, and records their output.

use std::path::Path;
use std::sync::Arc;

use banquet_sdk::{Connection, Context, Identity, State, Stream, Transport};
use banquet_sdk_testing::{settings, unique};
use serde_json::{Value, json};

use super::Lines;
use crate::Directory;

/// The instance `SUITE-PLATFORM` of the project `project`, in the run `run`.
pub fn identity(cluster: Option<&str>, suite: &str, platform: &str) -> Identity {
    Identity {
        project: "project".into(),
        cluster: cluster.map(Into::into),
        instance: format!("{suite}-{platform}"),
        suite: suite.into(),
        platform: platform.into(),
        run: "run".into(),
    }
}

/// Merges two JSON objects at the top level. The keys of `overrides` win.
pub fn merged(defaults: Value, overrides: Value) -> Value {
    let mut values = settings(defaults).values;
    values.extend(settings(overrides).values);
    Value::Object(values)
}

/// A project with one platform. All contexts that it makes write to `output`.
pub struct Fixture {
    pub root: Directory,
    /// The name of the project, as in the labels of its machines.
    pub name: String,
    pub run: String,
    pub output: Arc<Lines>,
    platform: String,
}

impl Fixture {
    /// With the fixed names of [`identity`].
    pub fn new(platform: &str) -> Self {
        Self {
            root: Directory::default(),
            name: "project".into(),
            run: "run".into(),
            output: Arc::default(),
            platform: platform.into(),
        }
    }

    /// With unique names of the project and the run, for an engine that other tests use too.
    pub fn unique(platform: &str) -> Self {
        Self {
            name: unique(),
            run: unique(),
            ..Self::new(platform)
        }
    }

    /// The context of one instance, with `values` as the plugin's settings.
    pub fn context(&self, cluster: Option<&str>, suite: &str, values: Value) -> Context {
        let identity = Identity {
            project: self.name.clone(),
            run: self.run.clone(),
            ..identity(cluster, suite, &self.platform)
        };
        let mut cx = Context::for_tests(identity, self.root().into(), settings(values));
        cx.output = self.output.clone();
        cx
    }

    pub fn root(&self) -> &Path {
        self.root.path()
    }

    /// The absolute path of a file of the project, as text for settings.
    pub fn path(&self, path: &str) -> String {
        self.root().join(path).display().to_string()
    }

    pub fn write(&self, path: &str, text: &str) {
        self.root.write(path, text);
    }

    pub fn read(&self, path: &str) -> String {
        self.root.read(path)
    }

    pub fn has(&self, path: &str) -> bool {
        self.root.has(path)
    }

    /// Connects with a transport that needs neither settings nor state, such as `exec`.
    pub async fn connect(&self, transport: &dyn Transport) -> Box<dyn Connection> {
        let cx = self.context(None, "web", json!({}));
        transport.connect(&cx, &State::in_memory()).await.unwrap()
    }

    /// The recorded lines of all streams.
    pub fn printed(&self) -> String {
        self.output.text()
    }

    /// The recorded standard output.
    pub fn out(&self) -> String {
        self.output.text_of(Stream::Out)
    }

    /// The recorded notes of the plugin.
    pub fn notes(&self) -> String {
        self.output.text_of(Stream::Note)
    }
}
