//! The contract of a driver whose machines end with their main process, as containers do.

use std::net::IpAddr;

use crate::{Context, Result, State, async_trait};

/// What the end of a process means for its machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// Process 1, if it is the service itself.
    First,
    /// Process 1, if it is a shell or a small init that runs the service.
    Wrapper,
    /// The only child of such an init. The machine ends with it.
    Main,
    /// A process below wrappers, which may end with it.
    Wrapped,
    /// Any other process, such as a worker.
    #[default]
    Other,
}

/// A process of a machine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Process {
    /// The driver's number for it, which may differ from that inside the machine.
    pub id: u32,
    /// The name that the kernel has for it.
    pub name: String,
    /// Its arguments, with spaces between them.
    pub command_line: String,
    /// What its end means.
    pub role: Role,
}

/// Whether the main process runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// It runs or is paused.
    #[default]
    Running,
    /// It has ended, and its restart policy will start it again.
    Restarting,
    /// It has ended, and stays down.
    Ended,
}

/// The latest start of the main process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Launch {
    /// Differs for each start.
    pub id: String,
    /// Whether it still runs.
    pub phase: Phase,
}

/// See [`Driver::main_process`](crate::Driver::main_process).
#[async_trait]
pub trait MainProcess: Send + Sync {
    /// Whether these settings give the machine a main process that does more than keep it running.
    /// It must not contact a machine.
    fn has_main_process(&self, cx: &Context) -> bool;

    /// Whether it has a restart policy that stays on at all times.
    fn keeps_restart_policy(&self, _cx: &Context) -> bool {
        false
    }

    /// The addresses that a machine which is off may get when it starts. Nothing has them now.
    async fn possible_addresses(&self, _cx: &Context, _state: &State) -> Result<Vec<IpAddr>> {
        Ok(Vec::new())
    }

    /// The processes of the running machine. It needs no programs there.
    async fn processes(&self, cx: &Context, state: &State) -> Result<Vec<Process>>;

    /// Sends a signal such as `KILL` to one of them, so that a restart policy takes its end for a crash.
    async fn signal(&self, cx: &Context, state: &State, process: u32, signal: &str) -> Result<()>;

    /// The latest start.
    async fn launch(&self, cx: &Context, state: &State) -> Result<Launch>;

    /// The exit code at the latest end, even if a restart has followed. `None` if it is not known.
    async fn last_exit_code(&self, cx: &Context, state: &State) -> Result<Option<i64>>;

    /// Turns the machine's restart policy on or off, if the driver otherwise keeps it off.
    async fn allow_restarts(&self, cx: &Context, state: &State, is_allowed: bool) -> Result<()>;

    /// Does what follows [`Power::Start`](crate::Power::Start) for a machine that its policy has started.
    async fn adopt_restart(&self, cx: &Context, state: &mut State) -> Result<()>;
}
