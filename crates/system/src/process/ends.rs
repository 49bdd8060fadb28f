//! Which processes end with the kitchen.

/// What ends with a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ends {
    /// Its process group: what it starts in a session of its own is to outlive it.
    Group,
    /// Its group and all that descends from it: some tools give each of their workers a session.
    Family,
}

/// Kills the process group that `id` leads or led.
pub fn kill_group(id: u32) {
    crate::os::kill(id, Ends::Group);
}
