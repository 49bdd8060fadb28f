//! Passes the wrappers and the guard on to a command behind `sudo`, which drops most variables.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::{env, io, iter};

use banquet_sdk::releases::COMMAND_VARIABLE;

use super::arguments::Arguments;

/// With these options, `sudo` does not run its operands.
const OTHER_MODES: [&str; 11] = [
    "-e",
    "--edit",
    "-l",
    "--list",
    "-v",
    "--validate",
    "-V",
    "--version",
    "-K",
    "--remove-timestamp",
    "--help",
];
/// `kitchen step` finds the running kitchen through the last three. None is a secret, so `sudo` may log them.
const PASSED_VARIABLES: [&str; 5] = [
    "DOCKER_HOST",
    COMMAND_VARIABLE,
    "KITCHEN_CLUSTER",
    "KITCHEN_PROGRAM",
    "KITCHEN_STEP_SOCKET",
];
const PROGRAMS_OF_ROOT: [&str; 3] = ["/usr/local/sbin", "/usr/sbin", "/sbin"];

/// Inserts a call of `env` before the program in the `arguments` of `sudo`. `path` is the `PATH` without wrappers.
pub fn add_variables(
    arguments: &[OsString],
    wrappers: &Path,
    path: &OsStr,
) -> io::Result<Vec<OsString>> {
    let words: Vec<String> = arguments
        .iter()
        .map(|argument| argument.to_string_lossy().into_owned())
        .collect();
    let Some(position) = find_program(&words) else {
        return Ok(arguments.into());
    };
    let directories = iter::once(wrappers.to_path_buf())
        .chain(env::split_paths(path))
        .chain(PROGRAMS_OF_ROOT.map(PathBuf::from));
    let path = env::join_paths(directories).map_err(io::Error::other)?;
    let variables = PASSED_VARIABLES
        .into_iter()
        .filter_map(|name| Some((name, env::var_os(name)?)));
    let mut changed = arguments[..position].to_vec();
    changed.push("env".into());
    for (name, value) in variables.chain([("PATH", path)]) {
        let prefix = format!("{name}=");
        if !words[..position]
            .iter()
            .any(|word| word.starts_with(&prefix))
        {
            let mut assignment = OsString::from(prefix);
            assignment.push(value);
            changed.push(assignment);
        }
    }
    changed.extend_from_slice(&arguments[position..]);
    Ok(changed)
}

/// The position of the program that `sudo` would run, after its options and assignments.
fn find_program(words: &[String]) -> Option<usize> {
    let mut position = 0;
    loop {
        let arguments = Arguments::parse("sudo", &words[position..]);
        if arguments.has(&OTHER_MODES) {
            return None;
        }
        position = words.len() - arguments.operands.len();
        if !words.get(position)?.contains('=') {
            return Some(position);
        }
        position += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn program_follows_options_and_assignments() {
        for (line, position) in [
            ("./backup -u x", Some(0)),
            ("-nE -u root A=1 docker ps", Some(4)),
            ("A=1 -g docker docker", Some(3)),
            ("--user=root --preserve-env -- /usr/bin/docker", Some(3)),
            ("-v", None),
            ("-u docker", None),
            ("-nl docker", None),
        ] {
            let words: Vec<String> = line.split(' ').map(String::from).collect();
            assert_eq!(find_program(&words), position, "{line}");
        }
    }
}
