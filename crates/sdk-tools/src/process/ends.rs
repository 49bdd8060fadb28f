//! Which processes end with the kitchen.

/// What ends with a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ends {
    /// Its process group: what it starts in a session of its own is to outlive it.
    Group,
    /// Its group and all that descends from it: some tools give each of their workers a session.
    Family,
}

/// Kills the process group that `id` leads, and what else ends with it.
pub fn kill(id: u32, ends: Ends) {
    if ends == Ends::Group {
        return kill_group(id);
    }
    #[cfg(unix)]
    {
        use rustix::process::{Pid, Signal, kill_process};
        let family = crate::procfs::descendants(id);
        kill_group(id);
        let pids = family.into_iter();
        for pid in pids.filter_map(|id| Pid::from_raw(id.cast_signed())) {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

/// Kills the process group that `id` leads or led.
pub fn kill_group(id: u32) {
    #[cfg(unix)]
    {
        use rustix::process::{Pid, Signal, kill_process_group};
        // Already gone is what is wanted.
        let _ = Pid::from_raw(id.cast_signed()).map(|pid| kill_process_group(pid, Signal::KILL));
    }
}
