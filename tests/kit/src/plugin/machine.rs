//! One instance of a driver under test.

use banquet_sdk::power_control::Switch;
use banquet_sdk::{
    Connection, Context, Driver, Exec, ExitStatus, Peer, Peers, Power, Result, State, Status,
    Transport,
};
use banquet_sdk_testing::settings;
use serde_json::{Value, json};

use super::{answer, run};

/// The context and the state of an instance. Methods without a `Result` panic if the driver fails.
pub struct Machine<'a, D> {
    pub driver: &'a D,
    pub cx: Context,
    pub state: State,
    transport: Option<&'a dyn Transport>,
}

impl<'a, D: Driver> Machine<'a, D> {
    /// An instance that is not created yet.
    pub fn new(driver: &'a D, cx: Context) -> Self {
        Self {
            driver,
            cx,
            state: State::in_memory(),
            transport: None,
        }
    }

    /// Sets the transport, which connections and commands need.
    #[must_use]
    pub fn with_transport(mut self, transport: &'a dyn Transport) -> Self {
        self.transport = Some(transport);
        self
    }

    /// The instance as other members know it before it has an address.
    pub fn peer(&self) -> Peer {
        Peer {
            suite: self.cx.identity.suite.clone(),
            instance: self.cx.identity.instance.clone(),
            ..Peer::default()
        }
    }

    /// Gossips without any peers.
    pub async fn gossip(&mut self) {
        let peers = Peers::default();
        let result = self.driver.gossip(&self.cx, &peers, &mut self.state).await;
        result.unwrap();
    }

    pub async fn create(&mut self) -> Result<()> {
        self.driver.create(&self.cx, &mut self.state).await
    }

    pub async fn destroy(&mut self) {
        let result = self.driver.destroy(&self.cx, &mut self.state).await;
        result.unwrap();
    }

    pub async fn dissolve(&self) {
        self.driver.dissolve(&self.cx).await.unwrap();
    }

    pub async fn power(&mut self, power: Power) {
        let driver: &dyn Driver = self.driver;
        let result = driver
            .switch(&self.cx, &mut self.state, Switch::Plain(power))
            .await;
        result.unwrap();
    }

    pub async fn status(&self) -> Status {
        self.driver.status(&self.cx, &self.state).await.unwrap()
    }

    /// Connects with `values` as the transport's settings.
    pub async fn connect_with(&self, values: Value) -> Result<Box<dyn Connection>> {
        let transport = self.transport.expect("a call of `with_transport`");
        let root = self.cx.root.clone();
        let cx = Context::for_tests(self.cx.identity.clone(), root, settings(values));
        transport.connect(&cx, &self.state).await
    }

    pub async fn connect(&self) -> Box<dyn Connection> {
        self.connect_with(json!({})).await.unwrap()
    }

    /// Returns the exit status, standard output and standard error of a command.
    pub async fn sh(&self, command: &str) -> (ExitStatus, String, String) {
        run(&*self.connect().await, &Exec::new(command)).await
    }

    /// Returns the standard output of a command that must succeed.
    pub async fn says(&self, command: &str) -> String {
        answer(&*self.connect().await, command).await
    }

    /// The id that a driver of containers has stored.
    pub fn container(&self) -> String {
        self.state.str("container_id").unwrap().to_owned()
    }
}
