//! Finds the credentials in the text of a file. The name of the file says in which format they are.

use std::path::Path;

use super::embedded::{self, Syntax};
use super::names;
use super::shapes::KeyBlock;

/// The extensions of files whose lines are settings.
const SETTINGS_EXTENSIONS: [&str; 10] = [
    "cfg",
    "cnf",
    "conf",
    "config",
    "ini",
    "properties",
    "tfvars",
    "toml",
    "yaml",
    "yml",
];
/// The names of other such files.
const SETTINGS_FILES: [&str; 7] = [
    ".npmrc",
    ".pypirc",
    ".s3cfg",
    ".wgetrc",
    "config",
    "credentials",
    "kubeconfig",
];

pub(super) fn find_credentials(path: &Path, text: &str) -> Vec<String> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let extension = path.extension().unwrap_or_default().to_string_lossy();
    let has_settings =
        SETTINGS_EXTENSIONS.contains(&&*extension) || SETTINGS_FILES.contains(&&*name);
    let syntax = if has_settings {
        Syntax::Plain
    } else {
        Syntax::Code
    };
    let format = Format::from_path(path);
    let mut found = format.map_or_else(Vec::new, |format| format.find_credentials(text));
    let mut key = KeyBlock::default();
    for line in text.lines() {
        found.extend(key.locate(line).map(|span| line[span].to_owned()));
        // A comment may name an option, and is not printed when the file is used.
        let start = line.trim_start();
        if start.starts_with('#') || start.starts_with("// ") {
            continue;
        }
        found.extend(embedded::find_credentials(line, syntax));
        if has_settings {
            found.extend(embedded::find_setting(line).map(String::from));
        }
    }
    found
}

/// A format in which no `NAME=` points to the credentials.
#[derive(Clone, Copy, Debug)]
pub(super) enum Format {
    Netrc,
    Pgpass,
    /// The file is the secret, as `db_password.txt` or `master.key`.
    Bare,
}

impl Format {
    pub fn from_path(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_string_lossy();
        let stem = name.strip_suffix(".txt").unwrap_or(&name);
        if name.contains("netrc") {
            Some(Self::Netrc)
        } else if name.contains("pgpass") {
            Some(Self::Pgpass)
        } else {
            (stem != "passwd" && names::is_credential(stem, "any value")).then_some(Self::Bare)
        }
    }

    pub fn find_credentials(self, text: &str) -> Vec<String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        match self {
            Self::Netrc => {
                let pairs = words.windows(2).filter(|pair| pair[0] == "password");
                pairs
                    .map(|pair| pair[1].trim_matches('"').to_owned())
                    .collect()
            }
            Self::Pgpass => text.lines().filter_map(find_in_pgpass).collect(),
            Self::Bare if words.len() == 1 => vec![words[0].to_owned()],
            Self::Bare => Vec::new(),
        }
    }
}

/// A line is `host:port:database:user:password`, and a backslash escapes the next character.
fn find_in_pgpass(line: &str) -> Option<String> {
    let fields: Vec<&str> = line.splitn(5, ':').collect();
    match fields[..] {
        [host, _, _, user, password] if user != password && !host.starts_with('#') => {
            Some(password.replace("\\:", ":").replace("\\\\", "\\"))
        }
        _ => None,
    }
}
