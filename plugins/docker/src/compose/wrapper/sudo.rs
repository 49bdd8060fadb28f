//! Finds the command that `sudo` would run. `sudo` usually replaces `PATH`, so that command would miss the wrappers.

use std::path::Path;

/// Options without a value that change neither the command nor its directory.
const FLAGS: &str = "ABEHPSkn";
const LONG_FLAGS: [&str; 7] = [
    "--",
    "--askpass",
    "--non-interactive",
    "--preserve-env",
    "--preserve-groups",
    "--set-home",
    "--stdin",
];
const OPTIONS_WITH_VALUE: [&str; 6] = ["-g", "-p", "-u", "--group", "--prompt", "--user"];

/// A program with its arguments.
#[derive(Debug, PartialEq, Eq)]
pub struct Call<'a> {
    /// Without its directory.
    pub name: &'a str,
    pub words: &'a [String],
    /// The assignments before the name.
    pub variables: Vec<(String, String)>,
}

/// `None` if there is no command, or if an option such as `--chdir` or `--list` changes its meaning.
pub fn find_call(mut words: &[String]) -> Option<Call<'_>> {
    let mut variables = Vec::new();
    loop {
        let (word, rest) = words.split_first()?;
        words = rest;
        if OPTIONS_WITH_VALUE.contains(&word.as_str()) {
            words = words.get(1..)?;
        } else if word.starts_with('-') {
            if !is_neutral_option(word) {
                return None;
            }
        } else if let Some((name, value)) = word.split_once('=') {
            variables.push((name.into(), value.into()));
        } else if word != "env" {
            return Some(Call {
                name: Path::new(word).file_name()?.to_str()?,
                words,
                variables,
            });
        }
    }
}

fn is_neutral_option(word: &str) -> bool {
    if word.starts_with("--") {
        let name = word.split_once('=').map_or(word, |(name, _)| name);
        return LONG_FLAGS.contains(&name) || OPTIONS_WITH_VALUE.contains(&name);
    }
    word.len() > 1 && word.chars().skip(1).all(|letter| FLAGS.contains(letter))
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
            "--user=root --preserve-env=B A=1 -- /usr/bin/docker",
            "-H env A=1 docker",
        ] {
            let words = split(&format!("{prefix} compose -p b=c down"));
            let expected = Call {
                name: "docker",
                words: &split("compose -p b=c down"),
                variables: vec![("A".into(), "1".into())],
            };
            assert_eq!(find_call(&words), Some(expected), "{prefix}");
        }
    }

    #[test]
    fn other_uses_of_sudo_have_no_call() {
        for line in ["-v", "-u", "-l docker", "-D /srv docker", "-Ei docker"] {
            assert_eq!(find_call(&split(line)), None, "{line}");
        }
    }
}
