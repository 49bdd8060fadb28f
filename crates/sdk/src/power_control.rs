//! The contract of a driver that switches machines in more ways than [`Power`](crate::Power) names.

use std::time::Duration;

use crate::main_process::MainProcess;
use crate::{Context, Error, Result, State, async_trait};

/// A call of [`PowerControl`] that settings can rule out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PowerFeature {
    /// [`PowerControl::kill_silently`].
    SilentKill,
    /// [`PowerControl::start_at_new_address`].
    NewAddress,
    /// [`PowerControl::recreate`].
    Recreate,
}

/// How a machine or its main process ended after it was asked to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Shutdown {
    /// The request, such as `SIGTERM` or `the power button`.
    pub request: String,
    /// The time from the request to the end.
    pub took: Duration,
    /// The exit code of the main process, if the machine has one.
    pub exit_code: Option<i64>,
    /// The means that ended it if the request did not, such as `SIGKILL` or `a power cut`.
    pub forced_by: Option<String>,
    /// The names of the processes that were ended by force, if they are known.
    pub forced_processes: Vec<String>,
}

/// See [`Driver::as_power_control`](crate::Driver::as_power_control).
///
/// If a call is interrupted, [`Power::Start`](crate::Power::Start) must give a working machine again,
/// and [`Driver::destroy`](crate::Driver::destroy) must leave nothing.
#[async_trait]
pub trait PowerControl: Send + Sync {
    /// Why these settings rule the feature out. It must not contact a machine.
    fn lacks_feature(&self, _cx: &Context, _feature: PowerFeature) -> Option<Error> {
        None
    }

    /// Access to the main process, if the driver's machines end with one.
    fn as_main_process(&self) -> Option<&dyn MainProcess> {
        None
    }

    /// Whether writes that were not synced survive a kill, because the host's kernel has them.
    fn keeps_unsynced_writes(&self) -> bool;

    /// Like [`Power::Stop`](crate::Power::Stop). Returns `None` if the machine was off already.
    async fn shut_down(&self, cx: &Context, state: &mut State) -> Result<Option<Shutdown>>;

    /// Whether it implements [`PowerControl::shut_down_within`].
    fn accepts_stop_timeout(&self) -> bool {
        false
    }

    /// Like [`PowerControl::shut_down`], but it uses force after `limit`, whatever the settings say.
    async fn shut_down_within(
        &self,
        _cx: &Context,
        _state: &mut State,
        _limit: Duration,
    ) -> Result<Option<Shutdown>> {
        Err(Error::unsupported(
            "the driver takes no time limit for one shutdown",
        ))
    }

    /// Like [`Power::Kill`](crate::Power::Kill), but no packet tells the peers, such as a FIN or RST.
    async fn kill_silently(&self, cx: &Context, state: &mut State) -> Result<()>;

    /// Starts a machine that is off at another address in each of its networks, and updates the state.
    /// No member gets the old addresses.
    async fn start_at_new_address(&self, cx: &Context, state: &mut State) -> Result<()>;

    /// Replaces a machine that is off by a running one from its image, with the same volumes. A second
    /// call finishes an interrupted one, even if the machine is absent or runs.
    async fn recreate(&self, cx: &Context, state: &mut State) -> Result<()>;

    /// Like [`PowerControl::recreate`], but volumes without a name start anew. The default suits a
    /// driver that has no such volumes.
    async fn recreate_without_anonymous_volumes(
        &self,
        cx: &Context,
        state: &mut State,
    ) -> Result<()> {
        self.recreate(cx, state).await
    }
}
