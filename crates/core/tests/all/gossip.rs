//! Members learn of their peers while actions run on them.

use std::sync::Arc;
use std::time::Duration;

use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Outcome, RunHandle};
use banquet_dummy::driver::Dummy;
use banquet_sdk::{
    Capabilities, Context, Driver, MemoryStore, Peers, PluginInfo, Result, State, StateStore,
    Status, async_trait,
};

use crate::support::{Project, open_session};

const KITCHEN_YML: &str = "
driver: slow
transport: dummy
provisioner: {name: dummy, sleep: SECONDS}
platforms: [{name: host}]
suites: [{name: web}, {name: db}]
multisuites: [{name: app, steps: [converge db, {concurrent: [destroy db, converge web]}]}]
";

/// A dummy whose late gossip takes five seconds.
#[derive(Clone, Default)]
struct SlowGossip {
    last_state_of_web: Arc<MemoryStore>,
}

#[derive(serde::Deserialize, schemars::JsonSchema)]
struct NoSettings {}

#[async_trait]
impl Driver for SlowGossip {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<NoSettings>("slow", "machines that learn slowly of their peers")
    }

    fn capabilities(&self) -> Capabilities {
        Dummy.capabilities()
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        Dummy.create(cx, state).await
    }

    async fn late_gossip(&self, _: &Context, _: &Peers, state: &mut State) -> Result<()> {
        tokio::time::sleep(Duration::from_secs(5)).await;
        state.set("gossips", state.u64("gossips").unwrap_or(0) + 1);
        Ok(())
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        if cx.identity.instance == "web-host" {
            self.last_state_of_web.save(state.values())?;
        }
        Dummy.destroy(cx, state).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        Dummy.status(cx, state).await
    }
}

#[tokio::test(start_paused = true)]
async fn converge_that_ends_during_gossip_stays_in_the_state() {
    assert_state_has_converge_and_gossip("1").await;
}

#[tokio::test(start_paused = true)]
async fn gossip_that_ends_during_a_converge_stays_in_the_state() {
    assert_state_has_converge_and_gossip("10").await;
}

async fn assert_state_has_converge_and_gossip(seconds_of_converge: &str) {
    let project = Project::with_whole_file(&KITCHEN_YML.replace("SECONDS", seconds_of_converge));
    let driver = SlowGossip::default();
    let session = open_session(project.directory.path(), |registry| {
        registry.add_driver(driver.clone());
    });
    let selection = session.matrix().select(None).unwrap();
    let plan = session.plan(&selection, Command::Test, &plan::Options::default());
    let RunHandle {
        mut events, run, ..
    } = session.start(plan.unwrap(), run::Options::default());
    let drain = async { while events.recv().await.is_some() {} };
    let (summary, ()) = tokio::join!(run, drain);

    assert_eq!(summary.subjects[0].outcome, Outcome::Passed);
    let state = driver.last_state_of_web.0.lock().unwrap();
    assert_eq!(state["last_action"], "converge");
    assert_eq!(state["gossips"], 2);
}
