//! What the tests with a real engine share.

use std::ops::Deref;

use banquet_docker::{Docker, DockerTransport};
use banquet_test_kit::Fixture;
pub use banquet_test_kit::run;
use serde_json::{Value, json};

pub type Machine<'a> = banquet_test_kit::Machine<'a, Docker>;

/// Made by `fixtures/images/build busybox`.
pub const IMAGE: &str = "banquet/busybox:1";

pub async fn require_docker() {
    banquet_test_kit::require_with("docker", engine_with_image("busybox").await);
}

/// The image `banquet/debian-NAME:1`, which must exist.
pub async fn debian(name: &str) -> String {
    let found = engine_with_image(&format!("debian-{name}")).await;
    banquet_test_kit::require_with(&format!("docker-{name}"), found);
    format!("banquet/debian-{name}:1")
}

async fn engine_with_image(name: &str) -> Result<(), String> {
    let engine = bollard::Docker::connect_with_defaults().map_err(|error| error.to_string())?;
    let engine = engine
        .negotiate_version()
        .await
        .map_err(|error| error.to_string())?;
    let found = engine.inspect_image(&format!("banquet/{name}:1")).await;
    found
        .map(|_| ())
        .map_err(|error| format!("{error}: fixtures/images/build {name} makes the image"))
}

/// The engine itself, for a look behind the driver's back.
pub async fn engine() -> bollard::Docker {
    let engine = bollard::Docker::connect_with_defaults().unwrap();
    engine.negotiate_version().await.unwrap()
}

/// A project of its own; one driver for all of its machines, as in the kitchen.
pub struct Project {
    pub fixture: Fixture,
    pub driver: Docker,
    pub transport: DockerTransport,
}

impl Deref for Project {
    type Target = Fixture;

    fn deref(&self) -> &Fixture {
        &self.fixture
    }
}

impl Project {
    pub fn new() -> Self {
        Self {
            fixture: Fixture::unique("busybox"),
            driver: Docker::default(),
            transport: DockerTransport::default(),
        }
    }

    pub fn machine(&self, suite: &str, section: Value) -> Machine<'_> {
        self.member(None, suite, section)
    }

    pub fn member(&self, cluster: Option<&str>, suite: &str, mut section: Value) -> Machine<'_> {
        let defaults = section.as_object_mut().unwrap();
        defaults.entry("image").or_insert(json!(IMAGE));
        let cx = self.context(cluster, suite, section);
        Machine::new(&self.driver, cx).with_transport(&self.transport)
    }
}
