//! Verifier `awspec`: `serverspec` on the workstation, with the keys of kitchen-verifier-awspec.

use std::sync::Arc;

use banquet_sdk::{
    Connection, Context, Finding, Placement, PluginInfo, Result, Section, State, TestCase, Tests,
    Verifier, async_trait,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{Config, Serverspec};

/// The keys that have `serverspec` in their name there.
const RENAMED: [&str; 4] = [
    "custom_serverspec_command",
    "serverspec_command",
    "additional_serverspec_command",
    "test_serverspec_installed",
];

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
struct RenamedKeys {
    /// Command that runs the tests instead of `rspec`.
    custom_awspec_command: Option<String>,
    /// Another name of `custom_awspec_command`, which wins.
    awspec_command: Option<String>,
    /// Command that runs before the tests.
    additional_awspec_command: Option<String>,
    /// Without effect: the kitchen installs only what you ask for.
    test_awspec_installed: Option<bool>,
}

/// Runs RSpec on the workstation, where the gem awspec must be installed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Awspec;

fn serverspec() -> Serverspec {
    Serverspec::of("awspec")
}

fn serverspec_context(cx: &Context) -> Context {
    let mut section = Section::clone(&cx.section);
    for key in RENAMED {
        if let Some(value) = section.values.remove(&key.replace("serverspec", "awspec")) {
            section.values.insert(key.into(), value);
        }
    }
    section.values.insert("remote_exec".into(), false.into());
    let mut cx = cx.clone();
    cx.section = Arc::new(section);
    cx
}

#[async_trait]
impl Verifier for Awspec {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("awspec", "RSpec with awspec, on the workstation")
            .without(
                [
                    &RENAMED[..],
                    &["remote_exec", "require_runner", "runner_url"],
                ]
                .concat(),
            )
            .with::<RenamedKeys>()
            .placement(|_| Placement::LocalTool)
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        serverspec().tests(&serverspec_context(cx))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        serverspec().check(&serverspec_context(cx))
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        serverspec().check_workstation(&serverspec_context(cx))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<()> {
        serverspec()
            .setup(&serverspec_context(cx), connection, state)
            .await
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        serverspec()
            .verify(&serverspec_context(cx), connection, state)
            .await
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        serverspec().doctor(&serverspec_context(cx)).await
    }
}
