//! Finds the secrets that a command of the workstation can read from files, before that command runs.

use std::collections::{HashSet, VecDeque};
use std::path::{Path, PathBuf};

use banquet_system::{Gather, Secrets, dotenv, process, text};

const LARGEST_FILE: u64 = 256 << 10;
/// The number of files that are searched for one command.
const MOST_FILES: usize = 64;
/// Clients read these from the working directory or the home directory without being asked.
const CLIENT_FILES: [&str; 4] = [".my.cnf", ".netrc", ".npmrc", ".pgpass"];
/// Variables that name such a file. Those that end in `_FILE` count too, if the rest names a secret.
const FILE_VARIABLES: [&str; 3] = ["GOOGLE_APPLICATION_CREDENTIALS", "NETRC", "PGPASSFILE"];

/// Searches `.env`, the files of clients, the files that `commands` name, and the files of variables and
/// credentials that those name.
pub(in crate::run) fn gather_from_files(
    found: &mut Gather,
    commands: &[&str],
    directory: &Path,
    root: &Path,
) {
    let mut pending = VecDeque::from([root.join(".env"), directory.join(".env")]);
    for command in commands {
        pending.extend(list_paths(command).map(|word| directory.join(word)));
    }
    let homes = [Some(directory.to_owned()), std::env::home_dir()];
    for home in homes.into_iter().flatten() {
        let files = CLIENT_FILES.iter().map(|name| home.join(name));
        pending.extend(files.filter(|file| file.is_file()));
    }
    for (name, value) in process::variables() {
        pending.extend(names_secret_file(&name).then(|| directory.join(value)));
    }
    let mut seen: HashSet<PathBuf> = HashSet::new();
    while let Some(file) = pending.pop_front()
        && seen.len() < MOST_FILES
    {
        if !file.is_file() || !seen.insert(file.clone()) {
            continue;
        }
        let content = read(&file).unwrap_or_default();
        let is_env_file = has_env_name(&file);
        for (name, value) in dotenv::parse(&content, &|name| std::env::var(name).ok()) {
            if is_env_file || is_constant(&name, &value) {
                found.variable(&name, &value);
            }
            pending.extend(names_secret_file(&name).then(|| directory.join(value)));
        }
        found.file(&file, &content);
        let parent = file.parent().unwrap_or(directory);
        for word in list_loaded_files(&content) {
            // As in `$(dirname "$0")/test.env`.
            let relative = word.trim_start_matches('/');
            pending.extend([directory.join(word), parent.join(relative)]);
        }
    }
}

/// Searches one file, if it can be read.
pub(super) fn gather_from_file(found: &mut Gather, file: &Path) {
    if let Ok(content) = read(file) {
        found.file(file, &content);
    }
}

/// NULs are removed, because a terminal shows a secret in UTF-16 even if no byte order mark announces it.
fn read(file: &Path) -> std::io::Result<String> {
    Ok(text::read_lossy(file, LARGEST_FILE)?.replace('\0', ""))
}

fn list_paths(text: &str) -> impl Iterator<Item = &str> {
    let words =
        text.split(|letter: char| letter.is_whitespace() || "\"'`;&|<>(){}=,".contains(letter));
    let words = words.map(|word| match word.split_once('/') {
        Some((variable, rest)) if variable.starts_with('$') => rest,
        _ => word,
    });
    words.filter(|word| word.len() > 1 && word.contains(['.', '/']))
}

fn list_loaded_files(script: &str) -> impl Iterator<Item = &str> {
    script.lines().flat_map(|line| {
        let is_sourced = line
            .split_whitespace()
            .any(|word| [".", "source"].contains(&word));
        list_paths(line).filter(move |word| {
            is_sourced || has_env_name(Path::new(word)) || has_secret_name(word)
        })
    })
}

fn has_secret_name(path: &str) -> bool {
    let path = path.to_lowercase();
    let parts = [
        ".cnf",
        ".key",
        "credential",
        "netrc",
        "npmrc",
        "pass",
        "secret",
        "token",
    ];
    parts.iter().any(|part| path.contains(part))
}

fn names_secret_file(variable: &str) -> bool {
    let subject = variable.strip_suffix("_FILE");
    FILE_VARIABLES.contains(&variable)
        || subject.is_some_and(|name| Secrets::is_secret(name, "any value"))
}

fn has_env_name(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with(".env") || file.extension().is_some_and(|extension| extension == "env")
}

/// In a program, the right side of `token = login()` is code.
fn is_constant(name: &str, value: &str) -> bool {
    !name.contains(char::is_lowercase) && !value.contains(['(', '[', '`'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_an_env_file_in_utf16_without_a_mark() {
        let root = tempfile::tempdir().unwrap();
        let units = "DB_PASSWORD=in-dotenv\r\n".encode_utf16();
        let bytes: Vec<u8> = units.flat_map(u16::to_le_bytes).collect();
        std::fs::write(root.path().join(".env"), bytes).unwrap();
        let mut found = Gather::default();
        gather_from_files(&mut found, &["cat .env"], root.path(), root.path());
        assert_eq!(Secrets::of(found).mask("in-dotenv"), "******");
    }

    #[test]
    fn follows_a_script_to_its_files_and_ignores_code() {
        let root = tempfile::tempdir().unwrap();
        let script = ". \"$(dirname \"$0\")/settings\"\nAPI_TOKEN=in-script\ntoken=response\nJWT=$(login)\n\
             PGPASSWORD=in-command psql -f \"$(cat keys/db_password)\"\n";
        for (name, content) in [
            (".env", "db_password=in-dotenv\nREGION=north"),
            ("tests/check", script),
            ("tests/settings", "export ADMIN_PASSWORD='in sourced file'"),
            (".netrc", "machine db login ann password in-netrc"),
            ("keys/db_password", "in-file\n"),
            ("ci.env", "LICENCE=declared"),
            ("other.env", "API_TOKEN=unrelated"),
        ] {
            banquet_system::private::replace(&root.path().join(name), content.as_bytes()).unwrap();
        }
        let mut found = Gather::declaring(["LICENCE".into()]);
        gather_from_files(
            &mut found,
            &["tests/check --env-file=ci.env"],
            root.path(),
            root.path(),
        );
        let text = "declared, in sourced file, in-dotenv, in-script, in-command, in-netrc, in-file; north, response, unrelated";
        assert_eq!(
            Secrets::of(found).mask(text),
            format!("{}******; north, response, unrelated", "******, ".repeat(6))
        );
    }
}
