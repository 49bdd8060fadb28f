//! Decides how a command behind `sudo` reaches the wrappers. `sudo` usually replaces `PATH`, which hides them.

use std::path::Path;

use super::arguments::Arguments;

const DOCKER_PROGRAMS: [&str; 2] = ["docker", "docker-compose"];
/// Programs that run their arguments.
const RUNNERS: &str =
    "bash dash flock ionice nice nohup setsid sh stdbuf sudo taskset time timeout xargs zsh";
/// With these options, `sudo` does not run its operands.
const OTHER_MODES: &str =
    "-e --edit -l --list -v --validate -V --version -K --remove-timestamp --help";
/// These options leave the input, directory and variables of the command alone.
const NEUTRAL_OPTIONS: &str = "-A --askpass -B --bell -g --group -H --set-home \
    -k --reset-timestamp -N --no-update -n --non-interactive -P --preserve-groups -p --prompt \
    -u --user";

/// A program with its arguments.
#[derive(Debug, PartialEq, Eq)]
pub struct Call<'a> {
    /// Without its directory.
    pub name: &'a str,
    pub words: &'a [String],
    /// The assignments before the name.
    pub variables: Vec<(String, String)>,
    /// Whether the program gets the caller's variables. Without `-E`, `sudo` drops most of them.
    pub inherits_variables: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Route<'a> {
    /// The command does not use Docker.
    Unchanged,
    /// The wrapper can judge this call itself. That works even if `sudo` allows nothing but Docker.
    Direct(Call<'a>),
    /// Only `sudo` knows the directory, variables or input of the command. So `sudo` runs it, with the
    /// wrappers in its `PATH`, and with `program` in place of the word at `position`.
    ThroughSudo { position: usize, program: &'a str },
}

pub fn choose_route(words: &[String]) -> Route<'_> {
    let Some((call, is_neutral)) = find_call(words) else {
        return Route::Unchanged;
    };
    let position = words.len() - call.words.len() - 1;
    let mentions_docker = call.words.iter().any(|word| word.contains("docker"));
    if DOCKER_PROGRAMS.contains(&call.name) {
        if is_neutral {
            return Route::Direct(call);
        }
        let program = call.name;
        Route::ThroughSudo { position, program }
    } else if is_listed(call.name, RUNNERS) && mentions_docker {
        let program = &words[position];
        Route::ThroughSudo { position, program }
    } else {
        Route::Unchanged
    }
}

/// The command that `sudo` would run, and whether all options before it are neutral.
fn find_call(mut words: &[String]) -> Option<(Call<'_>, bool)> {
    let mut variables = Vec::new();
    let mut inherits_variables = false;
    let mut is_neutral = true;
    let mut runner = "sudo";
    loop {
        let arguments = Arguments::parse(runner, words);
        for (option, value) in &arguments.options {
            if runner == "sudo" && is_listed(option, OTHER_MODES) {
                return None;
            }
            let keeps_all = is_listed(option, "-E --preserve-env") && value.is_none();
            inherits_variables |= keeps_all;
            is_neutral &= runner == "sudo" && (keeps_all || is_listed(option, NEUTRAL_OPTIONS));
        }
        let operands = &words[words.len() - arguments.operands.len()..];
        let (first, rest) = operands.split_first()?;
        words = rest;
        if let Some((name, value)) = first.split_once('=') {
            variables.push((name.into(), value.into()));
            continue;
        }
        let name = Path::new(first).file_name()?.to_str()?;
        if name != "env" {
            let call = Call {
                name,
                words,
                variables,
                inherits_variables,
            };
            return Some((call, is_neutral));
        }
        runner = "env";
    }
}

fn is_listed(word: &str, list: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(line: &str) -> Vec<String> {
        line.split(' ').map(String::from).collect()
    }

    #[test]
    fn options_and_assignments_precede_the_command() {
        for prefix in [
            "A=1 docker",
            "-nE -u root A=1 docker",
            "-uroot A=1 docker",
            "-Eu root A=1 docker",
            "A=1 -g docker docker",
            "--user=root --preserve-env A=1 -- /usr/bin/docker",
            "-H env A=1 docker",
            "/usr/bin/env A=1 docker",
        ] {
            let words = split(&format!("{prefix} compose -p b=c down"));
            let expected = Call {
                name: "docker",
                words: &split("compose -p b=c down"),
                variables: vec![("A".into(), "1".into())],
                inherits_variables: prefix.contains('E') || prefix.contains("preserve"),
            };
            let route = choose_route(&words);
            assert_eq!(route, Route::Direct(expected), "{prefix}");
        }
    }

    #[test]
    fn sudo_runs_what_the_wrapper_cannot_judge() {
        for (line, position, program) in [
            ("-Ei docker ps", 1, "docker"),
            ("-D /srv /usr/bin/docker ps", 2, "docker"),
            ("-S A=1 docker-compose ps", 2, "docker-compose"),
            ("--preserve-env=A docker ps", 1, "docker"),
            ("env -u A docker ps", 3, "docker"),
            ("-E timeout 5 docker ps", 1, "timeout"),
            ("/bin/sh -c docker-compose", 0, "/bin/sh"),
        ] {
            let expected = Route::ThroughSudo { position, program };
            assert_eq!(choose_route(&split(line)), expected, "{line}");
        }
    }

    #[test]
    fn other_uses_of_sudo_are_unchanged() {
        for line in [
            "-v",
            "-u",
            "-u docker",
            "-nl docker",
            "env",
            "systemctl restart docker",
            "-g docker sh -c id",
        ] {
            assert_eq!(choose_route(&split(line)), Route::Unchanged, "{line}");
        }
    }
}
