//! Releases of the user's project, and the contract of a driver that moves services between them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Context, Result, Section, State, Status, async_trait};

/// Key of the state: the [words](Release::words) of the member's release. Without it, that is the working tree.
pub const RELEASE_KEY: &str = "kitchen_release";

/// Set for a project's own upgrade command.
pub const COMMAND_VARIABLE: &str = "KITCHEN_IS_UPGRADE";

/// Set in the driver's [`Context::environment`] if the project's own command will upgrade the cluster.
pub const HAS_COMMAND: &str = "KITCHEN_HAS_UPGRADE_COMMAND";

/// The change of a service that gets another image.
pub const IMAGE: &str = "image";

/// The word for the working tree.
pub const WORKING_TREE: &str = ".";

/// Begins the change of a service whose mount has other files. The target of the mount follows.
pub const MOUNTED_CODE: &str = "code in ";

/// Begins the change of a service whose config or secret has another content. Its kind and its name follow.
pub const FILE_CONTENT: &str = "content of ";

/// Whether `docker compose up` overlooks this change of a service, so that a deployment must restart that itself.
pub fn is_change_of_files(change: &str) -> bool {
    change.starts_with(MOUNTED_CODE) || change.starts_with(FILE_CONTENT)
}

/// The files and variables of one version of the project.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// The ref or directory and the `NAME=VALUE` pairs that the user gave. Empty for the working tree.
    pub words: Vec<String>,
    /// The counterpart of the project's directory.
    pub root: PathBuf,
    /// The `NAME=VALUE` pairs of the words.
    pub variables: BTreeMap<String, String>,
    /// For a commit: the directory that has its whole repository.
    pub export: Option<PathBuf>,
}

impl Release {
    /// The files of the project in `root` as they are now.
    pub fn working_tree(root: &Path) -> Self {
        Self {
            root: root.into(),
            ..Self::default()
        }
    }

    /// The words that [`RELEASE_KEY`] has in `state`.
    pub fn read_words(state: &State) -> Vec<String> {
        let stored = state.get(RELEASE_KEY).cloned().unwrap_or_default();
        serde_json::from_value(stored).unwrap_or_default()
    }

    /// Removes the word for the working tree, so that one release has one list of words.
    pub fn normalize_words(mut words: Vec<String>) -> Vec<String> {
        words.retain(|word| word != WORKING_TREE);
        words
    }

    /// The name of the release with these words, for a sentence.
    pub fn describe_words(words: &[String]) -> String {
        if words.is_empty() {
            "the working tree".into()
        } else {
            words.join(" ")
        }
    }

    /// Its name, for a sentence.
    pub fn name(&self) -> String {
        Self::describe_words(&self.words)
    }
}

/// A member as one release defines it.
#[derive(Clone, Debug, Default)]
pub struct Definition {
    /// The suite of the member.
    pub suite: String,
    /// The members that it needs, also through others.
    pub dependencies: Vec<String>,
}

/// The members of a cluster in one release.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    /// All members that the release has.
    pub members: Vec<Definition>,
    /// See [`Services::variables`](crate::Services::variables).
    pub variables: Value,
}

/// A member that takes part in an upgrade.
pub struct Participant {
    /// The driver's context for this member.
    pub cx: Context,
    /// The member's state, which the driver updates.
    pub state: State,
    /// Its differences from the release. If it has any, it gets a new container. Otherwise it is only started, if it
    /// is off. [`Releases::follow_command`] removes those that have arrived.
    pub changes: Vec<String>,
    /// Set by the driver, also after a failure: it was stopped, started or replaced.
    pub is_touched: bool,
    /// The driver's name for the last run of its container that it has seen.
    pub launch: String,
    /// The driver's name for the image that it had before the command.
    pub image: String,
    /// Set by the driver: it has another image than before the command.
    pub has_new_image: bool,
    /// Set by the driver: the state of its container.
    pub status: Status,
}

impl Participant {
    /// A member that the driver has not looked at yet.
    pub fn new(cx: Context, state: State, changes: Vec<String>) -> Self {
        Self {
            cx,
            state,
            changes,
            is_touched: false,
            launch: String::new(),
            image: String::new(),
            has_new_image: false,
            status: Status::Absent,
        }
    }
}

/// The progress of a project's own upgrade command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandPhase {
    /// Containers may still change.
    Running,
    /// The driver waits until the members that the command has started are ready.
    Succeeded,
    /// The driver fails if a service is the cause.
    Failed,
}

/// For [`Releases::deploy`].
#[derive(Clone, Copy, Debug, Default)]
pub struct DeployOptions {
    /// Whether the call waits until the members are ready.
    pub waits: bool,
    /// The jobs start when the members that do not wait for them are healthy, or else after this time.
    pub job_delay: Option<Duration>,
    /// Each job is killed after this time, then after twice that, and so on, and then at each reply. Unless the
    /// call `waits`, a job that has not succeeded by then stays off.
    pub interruption: Option<Duration>,
}

/// See [`Services::as_releases`](crate::Services::as_releases).
#[async_trait]
pub trait Releases: Send + Sync {
    /// The members that this one needs in the working tree, also through others. It must not contact a machine.
    fn list_dependencies(&self, cx: &Context) -> Vec<String>;

    /// Reads the files of `release`. The other calls use what this one has read.
    async fn read_layout(&self, cx: &Context, release: &Release) -> Result<Layout>;

    /// Builds the images of `suites`, and lists for each what differs from its container.
    async fn compare(
        &self,
        cx: &Context,
        state: &State,
        release: &Release,
        suites: &[String],
    ) -> Result<BTreeMap<String, Vec<String>>>;

    /// Stores the definitions and the code of `suites`, and leaves their containers alone.
    async fn stage(
        &self,
        cx: &Context,
        state: &mut State,
        release: &Release,
        suites: &[String],
    ) -> Result<()>;

    /// Replaces and starts `members` in the order of their dependencies. The changed ones must be staged. A new
    /// member must have had its `gossip`, and its `create` then only completes its state.
    async fn deploy(
        &self,
        release: &Release,
        members: &mut [Participant],
        options: DeployOptions,
    ) -> Result<()>;

    /// Gives the local commands with [`COMMAND_VARIABLE`] the files of `release`. `members` are all services that
    /// exist, or that the release has. A new member must have had its `gossip`.
    async fn prepare_command(&self, release: &Release, members: &mut [Participant]) -> Result<()>;

    /// Learns from the engine what has happened to the same `members` since the last call, and updates their states.
    async fn follow_command(
        &self,
        release: &Release,
        members: &mut [Participant],
        phase: CommandPhase,
    ) -> Result<()>;

    /// Sentences about all that has stayed old, although the member was just converged with the
    /// provisioner's `settings`, or else recreated.
    async fn list_outdated(
        &self,
        cx: &Context,
        state: &State,
        settings: Option<&Section>,
    ) -> Result<Vec<Outdated>>;
}

/// A part of an upgrade that has not happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outdated {
    /// What is still as in the earlier release.
    pub message: String,
    /// What to do.
    pub help: String,
    /// False if it only looks so.
    pub is_certain: bool,
}
