//! The contract of a verifier, which runs the tests of a machine.

use std::path::PathBuf;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lenient::Seconds;
use crate::{Batch, Connection, Context, PluginInfo, Result, State, async_trait};

/// How one test ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CaseStatus {
    /// The test ran, and its checks hold.
    Passed,
    /// A check of the test does not hold, or the test is broken.
    Failed,
    /// The test did not run.
    Skipped,
}

/// A reason for skipping a test that affects the verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SkipReason {
    /// It ran but cannot fail, such as a task that only prints. If a batch has no other test, its
    /// verify is a weak pass instead of a failure.
    ChecksNothing,
    /// The user expects it to run, so its verify is a weak pass.
    LeftOut {
        /// Why it did not run, in one line.
        reason: String,
        /// What to do.
        remedy: String,
    },
}

/// One test as the verifier's tool counts them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TestCase {
    /// The name that the tool gives to the test.
    pub name: String,
    /// Whether the test passed, failed or was skipped.
    pub status: CaseStatus,
    /// How long it took, where the tool reports it; written as seconds.
    #[serde(default, with = "seconds")]
    #[schemars(with = "Option<f64>")]
    pub duration: Option<Duration>,
    /// The message of the tool, such as the reason of a failure.
    pub message: Option<String>,
    /// Whether it failed because the test or its tool does not work (a file that cannot be loaded,
    /// a crash), and not because of what it checks. `expect_failure` does not accept such a test.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub broken: bool,
    /// The exit code of a failed test that was a single command, for `expect_failure`. It is not stored.
    #[serde(skip)]
    pub exit_code: Option<i32>,
    /// Set by [`TestCase::skip`]. It is not stored.
    #[serde(skip)]
    pub skip_reason: Option<SkipReason>,
}

impl TestCase {
    /// A test that has only a name and a status.
    pub fn new(name: impl Into<String>, status: CaseStatus) -> Self {
        Self {
            name: name.into(),
            status,
            duration: None,
            message: None,
            broken: false,
            exit_code: None,
            skip_reason: None,
        }
    }

    /// One passed test that stands for the whole run of a verifier whose tool reports no single
    /// tests.
    pub fn whole(verifier: &str) -> Self {
        Self::new(verifier, CaseStatus::Passed)
    }

    /// A test that failed, and what the tool said.
    pub fn failed(name: impl Into<String>, message: impl Into<String>) -> Self {
        let mut case = Self::new(name, CaseStatus::Failed);
        case.message = Some(message.into());
        case
    }

    /// A test that failed before it could check anything, and what the tool said.
    pub fn broken(name: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            broken: true,
            ..Self::failed(name, message)
        }
    }

    /// Marks it as skipped, with a message that gives the reason.
    pub fn skip(&mut self, reason: SkipReason) {
        self.status = CaseStatus::Skipped;
        self.message = Some(match &reason {
            SkipReason::ChecksNothing => "it ran, but checks nothing".into(),
            SkipReason::LeftOut { reason, remedy } => format!("left out: {reason}\n{remedy}"),
        });
        self.skip_reason = Some(reason);
    }

    /// Whether it ran, even if it is skipped because it checks nothing.
    pub fn has_run(&self) -> bool {
        self.status != CaseStatus::Skipped || self.skip_reason == Some(SkipReason::ChecksNothing)
    }
}

/// A duration as seconds with a fraction, to the microsecond.
mod seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<S: Serializer>(
        duration: &Option<Duration>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let seconds = duration.map(|it| it.as_micros() as f64 / 1e6);
        seconds.serialize(serializer)
    }

    /// Fails below zero, and where there are more seconds than a duration holds.
    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Duration>, D::Error> {
        let seconds = Option::<f64>::deserialize(deserializer)?;
        let duration = seconds.map(Duration::try_from_secs_f64).transpose();
        duration.map_err(serde::de::Error::custom)
    }
}

/// What a verifier would run of the directory [`Context::tests`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "in", rename_all = "snake_case")]
pub enum Tests {
    /// The verifier looks into no directory: settings name its tests, or a command gives the verdict.
    #[default]
    Settings,
    /// Files of a directory.
    Directory {
        /// The directory that was looked into; it need not exist.
        directory: PathBuf,
        /// Which of its files are tests, for people (`*.bats`).
        pattern: String,
        /// The test files that exist, sorted.
        files: Vec<PathBuf>,
    },
}

impl Tests {
    /// The files; none where no directory is looked into.
    pub fn files(&self) -> &[PathBuf] {
        match self {
            Self::Settings => &[],
            Self::Directory { files, .. } => files,
        }
    }
}

/// The keys of every verifier, which the kitchen itself reads and obeys.
#[derive(Clone, Copy, Debug, Default, Deserialize, schemars::JsonSchema)]
#[serde(default)]
pub struct VerifierKeys {
    /// Time limit for the tests, in seconds. It also ends them on the machine; default: no limit.
    pub timeout: Option<Seconds>,
    /// Whether a verify without tests fails; default: yes in a cluster, otherwise no, with a
    /// warning.
    pub require_tests: Option<bool>,
}

/// Runs tests on a machine, or from the workstation against it.
#[async_trait]
pub trait Verifier: Send + Sync {
    /// The name of the plugin, and the keys of its settings.
    fn info(&self) -> PluginInfo;

    /// The tests that the verifier would run in [`Context::tests`]. The kitchen asks about several
    /// directories, and takes the first that has tests. It must not contact a machine.
    fn tests(&self, _cx: &Context) -> Result<Tests> {
        Ok(Tests::Settings)
    }

    /// Checks the settings before anything runs, and that a tool here can run the tests. It must
    /// not contact a machine. An address that is not known yet is no error.
    fn check(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Settings that are accepted but lack their expected effect, each with its key. `validate`,
    /// `plan` and the run show them as warnings. It must not contact a machine.
    fn warnings(&self, _cx: &Context) -> Vec<crate::Error> {
        Vec::new()
    }

    /// Checks that the workstation has the required tools. An error stops a run before a machine is
    /// created, but does not fail `validate`. It must be quick, and must not contact a machine.
    fn check_workstation(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// As [`Provisioner::inputs`](crate::Provisioner::inputs), for the tests. Here [`Context::root`]
    /// includes them.
    fn inputs(&self, _cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        Ok(None)
    }

    /// Prepares the machine (installs the tool). Called once, before the first verify.
    async fn setup(
        &self,
        _cx: &Context,
        _connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<()> {
        Ok(())
    }

    /// Runs the tests. Failed tests are cases; the kitchen fails the step for them. An error means
    /// that the tests could not be run. A verifier whose tool reports no cases of its own reports one
    /// for all that it ran ([`TestCase::whole`]). No case at all, or none but skipped ones, means
    /// that no test ran: in a cluster the step has failed, elsewhere the kitchen warns.
    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>>;

    /// If this returns a value, the kitchen calls it once for all members of a step, instead of
    /// [`verify`](Self::verify) for each.
    fn as_batch(&self) -> Option<&dyn BatchVerifier> {
        None
    }

    /// Checks what it needs on the workstation.
    async fn doctor(&self, _cx: &Context) -> Result<Vec<crate::Finding>> {
        Ok(Vec::new())
    }

    /// Lists the tools that a new machine lacks and that the verifier will not install. The kitchen
    /// shows them as warnings before the first converge, which may still install them.
    async fn missing_tools(
        &self,
        _cx: &Context,
        _connection: &dyn Connection,
    ) -> Result<Vec<crate::Finding>> {
        Ok(Vec::new())
    }

    /// Checks what it needs on a machine that is there.
    async fn examine(
        &self,
        _cx: &Context,
        _connection: &dyn Connection,
    ) -> Result<Vec<crate::Finding>> {
        Ok(Vec::new())
    }
}

/// See [`Verifier::as_batch`].
#[async_trait]
pub trait BatchVerifier: Send + Sync {
    /// Tests the members, and returns one result for each, in order. A member without test cases
    /// passes with a warning if another member has run a test.
    async fn verify_batch(&self, batch: &Batch<'_>) -> Vec<Result<Vec<TestCase>>>;
}
