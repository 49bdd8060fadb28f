//! Shortened commands. clap accepts a unique prefix. This module adds the prefixes that are unique
//! only among Test Kitchen's commands, and refuses the other ambiguous ones.

use std::ffi::OsString;

use clap::error::ErrorKind;

/// The commands and aliases of Test Kitchen, without the hidden `sink`.
const TEST_KITCHEN_COMMANDS: [&str; 18] = [
    "console", "converge", "create", "destroy", "diagnose", "doctor", "exec", "help", "init",
    "list", "login", "logs", "package", "setup", "status", "test", "verify", "version",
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

/// Writes out the command in `arguments`, which begin with the program's name, as Test Kitchen does.
pub fn expand_command(arguments: &mut [OsString]) {
    let Some(position) = command_position(arguments, 1) else {
        return;
    };
    let prefix = arguments[position].to_string_lossy();
    let matching: Vec<&str> = TEST_KITCHEN_COMMANDS
        .into_iter()
        .filter(|name| name.starts_with(&*prefix))
        .collect();
    if let [name] = matching[..] {
        arguments[position] = name.into();
    }
}

/// The error for a command or subcommand in `arguments` with which several names begin.
pub fn find_ambiguity(mut command: clap::Command, arguments: &[OsString]) -> Option<clap::Error> {
    command.build();
    let mut position = 0;
    loop {
        position = command_position(arguments, position + 1)?;
        let prefix = arguments[position].to_str()?;
        let mut names: Vec<&str> = command
            .get_subcommands()
            .filter(|it| !it.is_hide_set())
            .flat_map(|it| it.get_all_aliases().chain([it.get_name()]))
            .filter(|name| name.starts_with(prefix))
            .collect();
        if names.len() > 1 && !names.contains(&prefix) {
            names.sort_unstable();
            let names = names.join(", ");
            let message = format!("the command '{prefix}' is ambiguous. Write one of: {names}");
            return Some(command.error(ErrorKind::InvalidSubcommand, message));
        }
        let name = names.into_iter().min_by_key(|name| name.len())?;
        command = command.find_subcommand(name)?.clone();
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
        expand_command(&mut words);
        words
    }

    #[test]
    fn prefixes_of_test_kitchen_win_over_further_commands() {
        for (line, expected) in [
            ("kitchen e", "kitchen exec"),
            ("kitchen h", "kitchen help"),
            ("kitchen p", "kitchen package"),
            ("kitchen st", "kitchen status"),
            (
                "kitchen -C se --ci none se se",
                "kitchen -C se --ci none setup se",
            ),
            ("kitchen con", "kitchen con"),
            ("kitchen ste", "kitchen ste"),
            ("kitchen -- se", "kitchen -- se"),
            ("kitchen -C", "kitchen -C"),
        ] {
            assert_eq!(expanded(line).join(OsStr::new(" ")), expected);
        }
    }

    #[test]
    fn ambiguous_prefix_lists_its_commands() {
        let refusal = |line| find_ambiguity(Arguments::command(), &expanded(line));
        for (line, names) in [
            ("kitchen re", "report, restore"),
            ("kitchen -C web con", "console, converge"),
            ("kitchen sn l", "list, load"),
        ] {
            let message = refusal(line).expect(line).to_string();
            let expected = format!("is ambiguous. Write one of: {names}\n");
            assert!(message.contains(&expected), "{message}");
        }
        for line in ["kitchen nonsense", "kitchen rep re", "kitchen se"] {
            assert!(refusal(line).is_none(), "{line}");
        }
    }

    #[test]
    fn no_command_is_named_like_a_prefix_of_test_kitchen() {
        for command in Arguments::command().get_subcommands() {
            let name = command.get_name();
            assert_eq!(expanded(&format!("kitchen {name}"))[1], name);
        }
    }
}
