//! Settings of a run that its caller provides in addition to the options.

use std::any::Any;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::Output;
use banquet_sdk::names::RunId;

use super::engine::hold::prompt::Hold;
use super::mutation::MutatedRun;
use super::search_cache::SearchCache;
use crate::event::{Decision, Shard};

/// For [`Session::start_controlled`](crate::Session::start_controlled).
#[derive(Clone, Default)]
pub struct Control {
    /// The id of the run. The default is a new one.
    pub id: Option<RunId>,
    /// Where the timeline and the collected files go. The default is `.kitchen/runs/ID`.
    pub record_directory: Option<std::path::PathBuf>,
    /// Answers the steps `approve`. Without one they fail.
    pub approver: Option<Arc<dyn Approver>>,
    /// Set if the run waits at its first failure.
    pub hold: Option<Hold>,
    /// Set if the run is one of several that share a selection.
    pub shard: Option<Shard>,
    /// Whether signals stop the run. They can reach its commands first, so its first failure then
    /// waits a moment, and counts as an interruption if the run is stopped meanwhile.
    pub is_stopped_by_signals: bool,
    /// Whether the signal can come seconds after those for the commands, as on Jenkins and GitLab.
    pub is_signalled_last: bool,
    /// Set if the plan is one task with a [`Mutation`](crate::plan::Mutation).
    pub mutated_run: Option<MutatedRun>,
    /// Whether the host ports of services lead to the cluster only for the commands of this run.
    pub(crate) has_private_ports: bool,
    /// Whether a later run will upgrade the cluster with the project's own command.
    pub(crate) expects_upgrade_command: bool,
    /// Whether services may be down, because the run tries to cure a damaged cluster.
    pub(crate) expects_exits: bool,
    /// Set for an experiment of a search. All other runs, reproducers too, learn for themselves.
    pub(crate) search_cache: Option<SearchCache>,
    /// The work that earlier experiments have written to the cluster. The engine must not know its type.
    pub(crate) work_memory: Option<Arc<dyn Any + Send + Sync>>,
    pub(crate) timeline_listener: Option<crate::timeline::Listener>,
}

impl Control {
    /// Whether the run belongs to `kitchen explore`, the only listener of a timeline.
    pub(crate) fn is_exploration(&self) -> bool {
        self.timeline_listener.is_some()
    }
}

/// A way to ask a person.
#[async_trait]
pub trait Approver: Send + Sync {
    /// Waits for the answer to `prompt`. `approval` counts the questions of the run from 1. Lines
    /// for `output` appear in the step's output. The future is dropped if the step's time is over.
    async fn ask(&self, approval: u32, prompt: &str, output: &dyn Output) -> Decision;
}
