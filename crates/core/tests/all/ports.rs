//! Commands of the workstation if the driver says that there is no route to its machines.

use std::path::Path;

use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Cause, EventKind, Failure, Outcome, RunHandle};
use banquet_dummy::driver::Dummy;
use banquet_sdk::{
    Capabilities, Context, Driver, Error, PluginInfo, Result, Routes, State, Status, async_trait,
};
use banquet_test_kit::needs;

use crate::support::{Project, open_session};

/// A dummy without a route. Its engine is broken if the project has a file `broken`.
struct Far;

#[async_trait]
impl Driver for Far {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<banquet_dummy::driver::Config>("far", "machines without a route")
    }

    fn capabilities(&self) -> Capabilities {
        Dummy.capabilities()
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        Dummy.create(cx, state).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        Dummy.destroy(cx, state).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        Dummy.status(cx, state).await
    }

    async fn check_infrastructure(&self, cx: &Context, _state: &State) -> Result<()> {
        if cx.root.join("broken").exists() {
            return Err(Error::machine("the engine restarted"));
        }
        Ok(())
    }

    fn routes(&self) -> &dyn Routes {
        self
    }
}

#[async_trait]
impl Routes for Far {
    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(Some(false))
    }
}

/// The warnings and the failure of a test with this step.
async fn test(step: &str, prepare: impl FnOnce(&Path)) -> (String, Option<Failure>) {
    let project = Project::with_whole_file(&format!(
        "driver: far\ntransport: dummy\nprovisioner: dummy\nplatforms: [{{name: host}}]\n\
         suites: [{{name: web}}]\nmultisuites: [{{name: app, steps: [converge web, {step}]}}]\n"
    ));
    prepare(project.directory.path());
    let session = open_session(project.directory.path(), |it| it.add_driver(Far));
    let selection = session.matrix().select(None).unwrap();
    let plan = session.plan(&selection, Command::Test, &plan::Options::default());
    let RunHandle {
        mut events, run, ..
    } = session.start(plan.unwrap(), run::Options::default());
    let reading = async {
        let mut warnings = String::new();
        while let Some(event) = events.recv().await {
            if let EventKind::Warned { message, .. } = event.kind {
                warnings += &message;
            }
        }
        warnings
    };
    let (mut summary, warnings) = tokio::join!(run, reading);
    match summary.subjects.remove(0).outcome {
        Outcome::Failed(failure) => (warnings, Some(failure)),
        _ => (warnings, None),
    }
}

#[tokio::test]
async fn unreachable_address_warns_and_the_command_still_runs() {
    let step = "{step: run, command: 'echo {{peers.web.address}}:80'}";
    let (warnings, failure) = test(step, |_| {}).await;
    assert!(
        warnings.contains("Write `{{peers.web.ports.80}}`"),
        "{warnings}"
    );
    assert_eq!(failure, None);
}

#[tokio::test]
async fn failure_with_an_unreachable_address_is_not_a_verdict() {
    for step in [
        "{step: run, command: 'false {{peers.web.address}}'}",
        "{step: run, command: 'false $KITCHEN_WEB_ADDRESS', expect_failure: true}",
        "{step: run, command: 'sh check', allow_failure: true}",
        "{heartbeat: {exec: 'false {{peers.web.address}}', count: 1}}",
    ] {
        let script =
            |root: &Path| std::fs::write(root.join("check"), "false $KITCHEN_WEB_ADDRESS").unwrap();
        let failure = test(step, script).await.1.expect(step);
        assert_eq!(failure.cause, Cause::Config, "{step}");
        assert!(
            failure.hints[0].contains("{{peers.web.ports.PORT}}"),
            "{failure:?}"
        );
    }
}

#[needs("bash")]
#[tokio::test]
async fn broken_engine_is_not_an_outage_of_the_service() {
    let step = "{step: run, command: 'bash connect {{peers.web.ports.80}}', expect_failure: true}";
    let script = |root: &Path| {
        std::fs::write(root.join("connect"), "read line < /dev/tcp/${1/://}").unwrap();
    };
    assert_eq!(test(step, script).await.1, None);
    let broken = |root: &Path| {
        script(root);
        std::fs::write(root.join("broken"), "").unwrap();
    };
    let failure = test(step, broken).await.1.unwrap();
    assert_eq!(failure.cause, Cause::Infrastructure);
    assert!(
        failure.message.contains("the engine restarted"),
        "{failure:?}"
    );
}
