//! What the caller of a run provides for a hold, and what it learns of one.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use banquet_macros::async_trait;

use crate::event::Failure;

/// Lets a run wait at its first failure, before any fault is undone.
#[derive(Clone)]
pub struct Hold {
    pub(super) limit: Duration,
    pub(super) prompt: Arc<dyn HoldPrompt>,
    /// Whether a subject has used it. A run holds only once.
    pub(super) is_taken: Arc<AtomicBool>,
}

impl Hold {
    /// The run goes on by itself after `limit`.
    pub fn new(limit: Duration, prompt: Arc<dyn HoldPrompt>) -> Self {
        Self {
            limit,
            prompt,
            is_taken: Arc::default(),
        }
    }
}

/// Tells a person about a hold.
#[async_trait]
pub trait HoldPrompt: Send + Sync {
    /// Returns when the person lets the run go on. The future is dropped if the hold ends otherwise.
    async fn wait(&self, held: &HeldFailure);

    /// The run goes on.
    fn ended(&self, end: HoldEnd);
}

/// The moment at which a run holds. Secrets are masked.
#[derive(Clone, Debug)]
pub struct HeldFailure {
    /// The cluster, or the instance that is tested by itself.
    pub subject: String,
    /// The path and the title of the step that has failed, if it was one.
    pub step: Option<(Vec<usize>, String)>,
    /// It may lack hints that the final report has.
    pub failure: Failure,
    /// The faults in force, in words.
    pub faults: Vec<String>,
    /// The ports of members that the workstation can reach.
    pub ports: Vec<OpenPort>,
    /// An instance that can take commands: that of the step, if it runs.
    pub instance: Option<String>,
    /// The longest time for which the run waits.
    pub limit: Duration,
}

/// A way from the workstation to a member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpenPort {
    /// The suite of the member.
    pub suite: String,
    /// The member's own port, unless only its driver knows it.
    pub port: Option<u16>,
    /// `HOST:PORT`, for programs of the workstation.
    pub address: String,
}

/// Why a hold has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldEnd {
    /// By the prompt, or by `kitchen heal`.
    Released,
    /// Its time is over.
    Expired,
    /// The run was asked to stop.
    Interrupted,
}
