//! Finds out whether a pattern means the main process of a container. It selects as `signal.sh` does.

use banquet_sdk::main_process::{Process, Role};
use banquet_sdk_tools::shell::container::REAPER;
use fancy_regex::Regex;

/// The stored pattern for `process: true` if the suite has no `process`.
pub(super) const MAIN: &str = "true";
/// Parts of the command lines of the kitchen's own processes.
const OWN: [&str; 4] = [REAPER, "kitchen-fault", "kitchen-workload", "exec 3<&0"];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Selection<'a> {
    /// The main process alone.
    Main(&'a Process),
    /// The main process and others.
    WithMain(&'a Process),
    /// A process whose wrapper may end with it.
    Wrapped,
    /// Other processes, so that process 1 is spared although it matches.
    Workers,
    /// Other processes, or none.
    Others,
}

pub(super) fn select<'a>(processes: &'a [Process], pattern: &str) -> Selection<'a> {
    let is_first = |it: &&Process| matches!(it.role, Role::First | Role::Wrapper);
    let first = processes.iter().find(is_first);
    if pattern == MAIN {
        let child = processes.iter().find(|it| it.role == Role::Main);
        return child.or(first).map_or(Selection::Others, Selection::Main);
    }
    let (Ok(whole), Ok(part)) = (Regex::new(&format!("^(?:{pattern})$")), Regex::new(pattern))
    else {
        return Selection::Others;
    };
    let has_name = |it: &&Process| whole.is_match(&it.name).unwrap_or(false);
    let has_line = |it: &&Process| part.is_match(&it.command_line).unwrap_or(false);
    let others = processes
        .iter()
        .filter(|it| !is_first(it) && !OWN.iter().any(|own| it.command_line.contains(own)));
    let mut matches = Vec::from_iter(others.clone().filter(has_name));
    if matches.is_empty() {
        matches.extend(others.filter(has_line));
    }
    // The command line of a wrapper names programs that may have ended.
    let first = first.filter(|it| has_name(it) || (it.role == Role::First && has_line(it)));
    match (matches.iter().find(|it| it.role == Role::Main), first) {
        (Some(main), _) if matches.len() == 1 => Selection::Main(main),
        (Some(main), _) => Selection::WithMain(main),
        _ if matches.iter().any(|it| it.role == Role::Wrapped) => Selection::Wrapped,
        (_, Some(first)) if matches.is_empty() => Selection::Main(first),
        (_, Some(_)) => Selection::Workers,
        _ => Selection::Others,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process(role: Role, line: &str) -> Process {
        Process {
            id: 0,
            name: line.split(' ').next().unwrap().into(),
            command_line: line.into(),
            role,
        }
    }

    #[test]
    fn first_process_is_selected_only_if_no_other_matches() {
        let all = [
            process(Role::First, "nginx master"),
            process(Role::Other, "nginx worker"),
        ];
        assert_eq!(select(&all, "nginx"), Selection::Workers);
        assert_eq!(select(&all, "worker"), Selection::Others);
        assert_eq!(select(&all, "master"), Selection::Main(&all[0]));
        assert_eq!(select(&all, MAIN), Selection::Main(&all[0]));
    }

    #[test]
    fn wrapper_is_not_selected_for_a_program_that_it_mentions() {
        let all = [
            process(Role::Wrapper, "sh -c db & app"),
            process(Role::Wrapped, "app"),
        ];
        assert_eq!(select(&all, "db"), Selection::Others);
        assert_eq!(select(&all, "app"), Selection::Wrapped);
    }
}
