//! What a user asks for, and why that may have no plan.

/// What a person asks for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Command {
    /// Make the machines.
    Create,
    Converge,
    /// Prepare them for their tests.
    Setup,
    /// Run their tests.
    Verify,
    Destroy,
    /// All of it, from the beginning.
    #[default]
    Test,
    /// Undo what an earlier run broke.
    Heal,
    /// Save the disks under the name [`Options::snapshot`].
    Snapshot,
    /// Bring them back.
    Restore,
}

impl Command {
    /// The word on the command line.
    pub fn word(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Converge => "converge",
            Self::Setup => "setup",
            Self::Verify => "verify",
            Self::Destroy => "destroy",
            Self::Test => "test",
            Self::Heal => "heal",
            Self::Snapshot => "snapshot",
            Self::Restore => "restore",
        }
    }
}

/// What to do at the end of a `test`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DestroyPolicy {
    /// Destroy where all steps passed.
    #[default]
    Passing,
    /// Destroy in any case.
    Always,
    Never,
}

/// How `test` is meant.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Begin at this step, a number or a name; keeps the machines that are there.
    pub from: Option<String>,
    /// End after this step, a number or a name.
    pub until: Option<String>,
    /// Begin at the first step that has not passed; keeps the machines that are there.
    pub resume: bool,
    /// Keep the machines that are there.
    pub no_recreate: bool,
    /// What to do at the end.
    pub destroy: DestroyPolicy,
    /// Run only the step that failed; keeps the machines that are there.
    pub failed: bool,
    /// Whether what is still valid is not done again; none: as the configuration says.
    pub reuse: Option<bool>,
    /// The name for the commands `snapshot` and `restore`.
    pub snapshot: String,
    /// Makes the run a release gate: each warning fails it, and nothing is reused. A test is also a
    /// gate if the file says so.
    pub gate: bool,
    /// Ignores `gate` of the file.
    pub no_gate: bool,
    /// For a caller that judges the timeline itself: no warning fails the run.
    pub only_warns: bool,
}

impl Options {
    pub(super) fn keeps_machines(&self) -> bool {
        self.no_recreate || self.resume || self.failed || self.from.is_some()
    }
}

/// A request that no plan can be made of.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// `--from` or `--until` names no step.
    #[error("{cluster} has no step {step:?}; it has\n{}", steps.join("\n"))]
    UnknownStep {
        cluster: String,
        /// What was asked for.
        step: String,
        /// Number and text of each step.
        steps: Vec<String>,
    },
    /// `--until` is before `--from`.
    #[error("{cluster}: nothing is left between --from {from} and --until {until}")]
    NoSteps {
        cluster: String,
        /// Number of the first step.
        from: usize,
        /// Number of the last one.
        until: usize,
    },
    /// A gate was asked to leave out a part of the test.
    #[error("a gate runs all steps on new machines; set `no_gate` to run a part of the test")]
    PartialGate,
    /// `--failed` has nothing to run.
    #[error(
        "no failed step is known for the machines that exist: run `kitchen test` without `--failed`"
    )]
    NothingFailed,
    /// Steps were asked of an instance.
    #[error("{0} is an instance: only a cluster has steps")]
    NotACluster(String),
    /// The steps that ran are no longer those of the configuration.
    #[error(
        "{cluster} cannot be resumed: its step {number} was {was:?} when it ran, and is {is:?} now"
    )]
    Changed {
        cluster: String,
        /// Number of the step.
        number: usize,
        /// Its text in the record.
        was: String,
        /// Its text now.
        is: String,
    },
    /// A step that ran has other settings now.
    #[error(
        "{cluster} cannot be resumed: step {number} ({is}) passed with other settings than it has now"
    )]
    OtherInputs {
        cluster: String,
        /// Number of the step.
        number: usize,
        is: String,
    },
}
