//! A project whose instance is a container, for provisioners that change the whole system.

use std::marker::PhantomData;
use std::ops::Deref;
use std::process::Command;
use std::sync::Arc;

use banquet_sdk::{
    Connection, Context, Converged, Driver, Exec, Peer, Peers, Provisioner, Result, State,
    Transport,
};
use serde_json::{Value, json};

use super::{Fixture, run};

/// A running container, which is removed when this is dropped. `D` and `T` are the driver and the
/// transport of the Docker plugin. The test names them, so that the kit does not depend on it.
pub struct Container<D, T> {
    fixture: Fixture,
    state: State,
    transport: T,
    driver: PhantomData<D>,
}

impl<D: Driver + Default, T: Transport + Default> Container<D, T> {
    /// Starts `banquet/debian-NAME:1`, which must exist.
    pub async fn of(name: &str) -> Self {
        let mut container = Self {
            fixture: Fixture::unique("debian-12"),
            state: State::in_memory(),
            transport: T::default(),
            driver: PhantomData,
        };
        let image = format!("banquet/debian-{name}:1");
        let cx = container.cx(json!({"image": image, "pull": "never"}));
        let created = D::default().create(&cx, &mut container.state).await;
        created.unwrap();
        container
    }

    #[must_use]
    pub fn file(self, path: &str, text: &str) -> Self {
        self.write(path, text);
        self
    }

    /// The context of the suite `web`, with the peers `db` and `web`.
    pub fn cx(&self, values: Value) -> Context {
        let mut cx = self.context(None, "web", values);
        cx.identity.instance = format!("web-{}", self.name);
        let peer = |suite: &str, address: &str| Peer {
            suite: suite.into(),
            instance: format!("{suite}-here"),
            address: Some(address.into()),
            ..Peer::default()
        };
        let peers = vec![peer("db", "10.0.0.2"), peer("web", "10.0.0.3")];
        cx.peers = Arc::new(Peers(peers));
        cx
    }

    pub async fn connection(&self) -> Box<dyn Connection> {
        let cx = self.cx(json!({}));
        self.transport.connect(&cx, &self.state).await.unwrap()
    }

    pub async fn converge(&self, plugin: &dyn Provisioner, values: Value) -> Result<Converged> {
        let connection = self.connection().await;
        let mut state = State::in_memory();
        plugin
            .converge(&self.cx(values), connection.as_ref(), &mut state)
            .await
    }

    /// Returns the standard output of a command in the container, even if it fails.
    pub async fn prints(&self, command: &str) -> String {
        run(&*self.connection().await, &Exec::new(command)).await.1
    }
}

impl<D, T> Deref for Container<D, T> {
    type Target = Fixture;

    fn deref(&self) -> &Fixture {
        &self.fixture
    }
}

impl<D, T> Drop for Container<D, T> {
    fn drop(&mut self) {
        if let Some(id) = self.state.str("container_id") {
            // A panic here would hide why the test failed.
            let _ = Command::new("docker").args(["rm", "-f", "-v", id]).output();
        }
    }
}
