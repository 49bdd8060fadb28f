//! Keeps the meaning of shortened commands. clap accepts a prefix that is unique today. This module
//! expands a prefix that was unique in a release, although commands were added since.

use std::ffi::OsString;

/// The commands and aliases that each release added, oldest first. Append a list for a new release,
/// and never change an old one.
const RELEASES: &[&[&str]] = &[
    // 20f5c1f
    &[
        "completions",
        "console",
        "converge",
        "create",
        "destroy",
        "diagnose",
        "doctor",
        "exec",
        "gc",
        "heal",
        "help",
        "init",
        "list",
        "login",
        "logs",
        "man",
        "migrate",
        "package",
        "plan",
        "plugin",
        "plugin check",
        "plugin list",
        "plugin new",
        "report",
        "runs",
        "schema",
        "setup",
        "sink",
        "status",
        "test",
        "validate",
        "verify",
        "version",
    ],
    // f80f04d
    &[
        "restore",
        "snapshot",
        "snapshot create",
        "snapshot list",
        "snapshot load",
        "snapshot rm",
        "snapshot save",
        "watch",
    ],
    // e52765d
    &["check", "serve", "step"],
    // d0ead41
    &["explore"],
];

/// Options that may stand before a command and take the next word as their value.
const GLOBAL_OPTIONS: [&str; 3] = ["-C", "--directory", "--ci"];

/// The position of the first word from `start` on that is neither an option nor its value.
pub fn command_position(arguments: &[OsString], start: usize) -> Option<usize> {
    let mut position = start;
    loop {
        let word = arguments.get(position)?.to_string_lossy();
        if word == "--" {
            return None;
        }
        if !word.starts_with('-') {
            return Some(position);
        }
        position += 1 + usize::from(GLOBAL_OPTIONS.contains(&&*word));
    }
}

/// Writes out the command and the subcommand in `arguments`, which begin with the program's name.
pub fn expand_commands(arguments: &mut [OsString]) {
    let (mut start, mut parent) = (1, "");
    while let Some(position) = command_position(arguments, start) {
        let word = arguments[position].to_str();
        let Some(name) = word.and_then(|word| released_meaning(parent, word)) else {
            return;
        };
        arguments[position] = name.into();
        (start, parent) = (position + 1, name);
    }
}

/// The command below `parent` that `prefix` stood for in the first release that knew such a command.
fn released_meaning(parent: &str, prefix: &str) -> Option<&'static str> {
    let candidates = |release: &&[&'static str]| {
        let paths = release.iter();
        let paths = paths.map(|&path| path.split_once(' ').unwrap_or(("", path)));
        let found = paths.filter(|(above, name)| *above == parent && name.starts_with(prefix));
        found.map(|(_, name)| name).collect::<Vec<_>>()
    };
    match RELEASES.iter().map(candidates).find(|it| !it.is_empty())?[..] {
        [name] => Some(name),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;

    use clap::CommandFactory;

    use super::*;
    use crate::cli::command::Arguments;

    fn expanded(line: &str) -> Vec<OsString> {
        let mut words: Vec<OsString> = line.split(' ').map(Into::into).collect();
        expand_commands(&mut words);
        words
    }

    #[test]
    fn only_commands_are_expanded() {
        for (line, expected) in [
            ("kitchen re", "kitchen report"),
            ("kitchen res se", "kitchen restore se"),
            (
                "kitchen -C se --ci none se se",
                "kitchen -C se --ci none setup se",
            ),
            ("kitchen plu -C l l l", "kitchen plugin -C l list l"),
            ("kitchen sn s s", "kitchen snapshot save s"),
            ("kitchen con", "kitchen con"),
            ("kitchen st", "kitchen status"),
            ("kitchen ste", "kitchen step"),
            ("kitchen -- se", "kitchen -- se"),
            ("kitchen -C", "kitchen -C"),
        ] {
            assert_eq!(expanded(line).join(OsStr::new(" ")), expected);
        }
    }

    #[test]
    fn a_new_command_does_not_take_a_released_prefix() {
        for (line, expected) in [("kitchen se", "setup"), ("kitchen ser", "serve")] {
            let command = Arguments::command();
            let matches = command.try_get_matches_from(expanded(line)).expect(line);
            assert_eq!(matches.subcommand_name(), Some(expected));
        }
    }

    #[test]
    fn no_command_is_named_like_a_released_prefix_of_another() {
        let mut root = Arguments::command();
        root.build();
        let parents = root.get_subcommands().map(|it| (it.get_name(), it));
        for (parent, command) in parents.chain([("", &root)]) {
            for name in command.get_subcommands().map(clap::Command::get_name) {
                assert_eq!(released_meaning(parent, name).unwrap_or(name), name);
            }
        }
    }
}
