//! The verifier `playbooks`, which tests all members of a step at once, as Ansible does.

use banquet_sdk::{
    Batch, BatchVerifier, Connection, Context, PluginInfo, Result, SkipReason, State, TestCase,
    Verifier, async_trait,
};

pub struct Playbooks;

#[derive(serde::Deserialize, schemars::JsonSchema)]
struct Settings {
    /// `SUITE.yml` tests that suite, and `debug.yml` only prints.
    playbook: String,
}

fn run_playbook(cx: &Context) -> Result<Vec<TestCase>> {
    let Settings { playbook } = cx.config()?;
    Ok(match playbook.trim_end_matches(".yml") {
        "debug" => {
            let mut case = TestCase::whole("debug");
            case.skip(SkipReason::ChecksNothing);
            vec![case]
        }
        suite if suite == cx.identity.suite => vec![TestCase::whole(&playbook)],
        _ => Vec::new(),
    })
}

#[async_trait]
impl Verifier for Playbooks {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("playbooks", "simulated playbooks")
    }

    async fn verify(
        &self,
        cx: &Context,
        _: &dyn Connection,
        _: &mut State,
    ) -> Result<Vec<TestCase>> {
        run_playbook(cx)
    }

    fn as_batch(&self) -> Option<&dyn BatchVerifier> {
        Some(self)
    }
}

#[async_trait]
impl BatchVerifier for Playbooks {
    async fn verify_batch(&self, batch: &Batch<'_>) -> Vec<Result<Vec<TestCase>>> {
        batch.members.iter().map(run_playbook).collect()
    }
}
