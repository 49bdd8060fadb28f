//! The contract of a driver that switches its machines.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Context, Result, State, async_trait};

/// A change of the power of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Power {
    /// The machine shuts down in order, and keeps its disk.
    Stop,
    /// A machine that is off starts.
    Start,
    /// The machine loses its power, without a shutdown.
    Kill,
    /// The machine shuts down and starts again.
    Reboot,
    /// All processes of the machine stop where they are.
    Pause,
    /// The processes of a paused machine go on.
    Resume,
}

impl Power {
    /// All power actions.
    pub const ALL: [Self; 6] = [
        Self::Stop,
        Self::Start,
        Self::Kill,
        Self::Reboot,
        Self::Pause,
        Self::Resume,
    ];
}

/// A request to change the power of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Switch {
    /// An action without options. The plugin protocol has only these.
    Plain(Power),
    /// Like [`Power::Stop`], and reports how the machine ended. With a time limit, it uses force
    /// after that time, whatever the settings say.
    ShutDown(Option<Duration>),
    /// Like [`Power::Kill`], but no packet tells the peers, such as a FIN or RST.
    SilentKill,
    /// Starts a machine that is off at another address in each of its networks, and updates the state.
    /// No member gets the old addresses.
    StartAtNewAddress,
    /// The start in the reboot of a service, which runs fewer hooks than a plain one.
    Restart,
    /// Replaces a machine that is off by a running one from its image, with the same volumes. A second
    /// call finishes an interrupted one, even if the machine is absent or runs.
    Recreate {
        /// Whether volumes without a name start anew.
        drops_anonymous_volumes: bool,
    },
}

impl Switch {
    /// The plain action with the same effect on the machine's power.
    pub fn power(self) -> Power {
        match self {
            Self::Plain(power) => power,
            Self::ShutDown(_) => Power::Stop,
            Self::SilentKill => Power::Kill,
            Self::StartAtNewAddress | Self::Restart | Self::Recreate { .. } => Power::Start,
        }
    }
}

/// How a machine or its main process ended after it was asked to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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

/// See [`Driver::power`](crate::Driver::power).
#[async_trait]
pub trait PowerControl: Send + Sync {
    /// Whether the driver can do this with suitable settings. By default, it has all plain actions.
    fn supports(&self, switch: Switch) -> bool {
        matches!(switch, Switch::Plain(_))
    }

    /// Switches the machine. The kitchen asks only for what the driver [supports](Self::supports).
    /// Only [`Switch::ShutDown`] of a machine that was on returns a value.
    ///
    /// If a call is interrupted, [`Power::Start`] must give a working machine again, and
    /// [`Driver::destroy`](crate::Driver::destroy) must leave nothing.
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>>;

    /// Whether writes that were not synced survive a kill, because the host's kernel has them. `None`
    /// if that depends on the machine.
    fn keeps_unsynced_writes(&self) -> Option<bool> {
        None
    }
}
