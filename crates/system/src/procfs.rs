//! Reads Linux's `/proc`. On other systems, every function finds nothing.

use std::fs;

/// Some fields of `/proc/PID/stat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stat {
    /// One letter: R, S, D, T (stopped), Z, …
    pub state: char,
    /// The id of the parent process.
    pub parent: u32,
    /// The id of the session.
    pub session: u32,
    /// Clock ticks from the boot to the start of the process.
    pub start: u64,
}

/// The ids of all processes.
pub fn process_ids() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The status of a process, or `None` if it is gone.
pub fn stat_of(pid: u32) -> Option<Stat> {
    parse_stat(&fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
}

/// Parses the content of `/proc/PID/stat`.
pub fn parse_stat(line: &str) -> Option<Stat> {
    // The command's name is in parentheses and may itself contain some.
    let fields: Vec<&str> = line.rsplit_once(')')?.1.split_whitespace().collect();
    Some(Stat {
        state: fields.first()?.chars().next()?,
        parent: fields.get(1)?.parse().ok()?,
        session: fields.get(3)?.parse().ok()?,
        start: fields.get(19)?.parse().ok()?,
    })
}

/// Whether this process has all capabilities in the bit mask `wanted`.
pub fn has_capabilities(wanted: u64) -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let effective = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
    let effective = effective.and_then(|bits| u64::from_str_radix(bits.trim(), 16).ok());
    effective.is_some_and(|bits| bits & wanted == wanted)
}

/// The interface, network and mask of each route in `/proc/net/route`, except for default routes.
pub fn parse_routes(table: &str) -> impl Iterator<Item = (&str, u32, u32)> {
    let number = |text: &str| u32::from_str_radix(text, 16).ok().map(u32::swap_bytes);
    table.lines().skip(1).filter_map(move |line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let (network, mask) = (number(fields.get(1)?)?, number(fields.get(7)?)?);
        (mask != 0).then_some((fields[0], network, mask))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_name_may_contain_parentheses() {
        let line = "42 (a) S 1 (b)) T 7 42 40 0 -1 4194560 0 0 0 0 0 0 0 0 20 0 1 0 8899 0 0";
        let stat = parse_stat(line).unwrap();
        assert_eq!((stat.state, stat.parent), ('T', 7));
        assert_eq!((stat.session, stat.start), (40, 8899));
    }
}
