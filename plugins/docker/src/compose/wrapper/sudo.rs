//! Finds the command that `sudo` would run. `sudo` usually replaces `PATH`, so that command would miss the wrappers.

use std::path::{Path, PathBuf};

use super::arguments::Arguments;

/// With these, `sudo` does not run its operands.
const OTHER_MODES: &str =
    "-e --edit -l --list -v --validate -V --version -K --remove-timestamp --help";
/// These concern only the rights of the command, or the password.
const NEUTRAL_OPTIONS: &str = "-A --askpass -B --bell -E --preserve-env -g --group -H --set-home \
    -k --reset-timestamp -N --no-update -n --non-interactive -P --preserve-groups -p --prompt \
    -S --stdin -u --user";

/// A program with its arguments.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Call {
    /// Without its directory.
    pub name: String,
    pub words: Vec<String>,
    /// The assignments before the name.
    pub variables: Vec<(String, String)>,
    /// From `--chdir`.
    pub directory: Option<PathBuf>,
    /// An option whose effect would be lost if the program ran without `sudo`, such as `sudo -i`.
    pub unsupported_option: Option<String>,
}

/// `None` if `sudo` would run no command.
pub fn find_call(words: &[String]) -> Option<Call> {
    let mut call = Call::default();
    let mut remaining = words.to_vec();
    let mut runner = "sudo";
    loop {
        let arguments = Arguments::parse(runner, &remaining);
        for (option, value) in arguments.options {
            let is_among = |list: &str| list.split(' ').any(|name| name == option);
            match (runner, option.as_str()) {
                ("sudo", "-D") | ("env", "-C") | (_, "--chdir") => {
                    call.directory = Some(call.directory.unwrap_or_default().join(value?));
                }
                ("sudo", _) if is_among(OTHER_MODES) => return None,
                ("sudo", _) if is_among(NEUTRAL_OPTIONS) => {}
                _ => call.unsupported_option = Some(format!("{runner} {option}")),
            }
        }
        let (first, rest) = arguments.operands.split_first()?;
        remaining = rest.to_vec();
        if let Some((name, value)) = first.split_once('=') {
            call.variables.push((name.into(), value.into()));
            continue;
        }
        let name = Path::new(first).file_name()?.to_str()?;
        if name != "env" {
            call.name = name.into();
            call.words = remaining;
            return Some(call);
        }
        runner = "env";
    }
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
            "--user=root --preserve-env=B A=1 -- /usr/bin/docker",
            "-H env A=1 docker",
            "/usr/bin/env A=1 docker",
        ] {
            let expected = Call {
                name: "docker".into(),
                words: split("compose -p b=c down"),
                variables: vec![("A".into(), "1".into())],
                ..Call::default()
            };
            let words = split(&format!("{prefix} compose -p b=c down"));
            assert_eq!(find_call(&words), Some(expected), "{prefix}");
        }
    }

    #[test]
    fn options_choose_the_directory() {
        for prefix in ["-D a/b", "-nDa/b", "--chdir=a/b", "--chdir a env -C b"] {
            let call = find_call(&split(&format!("{prefix} docker ps"))).unwrap();
            assert_eq!(call.directory, Some("a/b".into()), "{prefix}");
            assert_eq!(call.unsupported_option, None, "{prefix}");
        }
    }

    #[test]
    fn an_option_with_another_effect_does_not_hide_the_command() {
        for (prefix, option) in [
            ("-Ei", "sudo -i"),
            ("-T 5", "sudo -T"),
            ("--background", "sudo --background"),
            ("env -u A", "env -u"),
        ] {
            let call = find_call(&split(&format!("{prefix} docker ps"))).unwrap();
            assert_eq!(call.name, "docker", "{prefix}");
            assert_eq!(call.unsupported_option.as_deref(), Some(option));
        }
    }

    #[test]
    fn other_uses_of_sudo_have_no_call() {
        for line in ["-v", "-u", "-u docker", "-l docker", "-nl docker", "env"] {
            assert_eq!(find_call(&split(line)), None, "{line}");
        }
    }
}
