//! What the tests with a real engine share.

use std::ops::Deref;

use banquet_docker::{Docker, DockerTransport};
use banquet_test_kit::Fixture;
pub use banquet_test_kit::run;
use serde_json::{Value, json};

pub type Machine<'a> = banquet_test_kit::Machine<'a, Docker>;

/// Made by `fixtures/images/build busybox`.
pub const IMAGE: &str = "banquet/busybox:1";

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
