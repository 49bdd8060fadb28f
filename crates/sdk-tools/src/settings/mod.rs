//! What is wrong with a plugin's settings before anything runs: values that its types do not take, and
//! files of the workstation that are named ([`PluginInfo::paths`]) and missing.

pub mod weaker;

use std::path::Path;

use banquet_sdk::{Context, Error, LocalPath, PathKind, PluginInfo, Result, Section, lenient};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::settings::weaker::{escaped, values};

/// Deserializes a value, or none where it is `false`, as Ruby has it.
pub fn or_false<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::Null | Value::Bool(false) => Ok(None),
        value => lenient::from_value(value)
            .map(Some)
            .map_err(serde::de::Error::custom),
    }
}

/// Declares a struct and its [`Default`], so that each setting is written once. A field without
/// `= value` gets the default of its type.
#[macro_export]
macro_rules! with_defaults {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$meta:meta])* $access:vis $field:ident: $type:ty $(= $value:expr)?,)*
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $($(#[$meta])* $access $field: $type,)*
        }

        impl Default for $name {
            fn default() -> Self {
                Self { $($field: $crate::with_defaults!(@value $($value)?),)* }
            }
        }
    };
    (@value) => { Default::default() };
    (@value $value:expr) => { $value };
}

/// A duration in whole seconds, for the default of a setting.
pub const fn seconds(count: u64) -> lenient::Seconds {
    lenient::Seconds(std::time::Duration::from_secs(count))
}

/// The first thing that is wrong with the settings of `cx` by the plugin's types and its paths.
pub fn check(info: &PluginInfo, cx: &Context) -> Result<()> {
    let wrong = info.type_errors(&cx.section).into_iter();
    let missing = missing_of(&info.paths, &cx.section, &cx.root);
    wrong.chain(missing).next().map_or(Ok(()), Err)
}

/// What it names in `section` and is not there, below the project's directory `root`.
fn missing_at(setting: &LocalPath, section: &Section, root: &Path) -> Vec<Error> {
    let at = |pointer: &str| values(section, pointer).into_iter().next().map(|it| it.1);
    if let Some(when) = &setting.when
        && at(&when.at)
            .and_then(lenient::as_bool)
            .unwrap_or(when.default)
            != when.is
    {
        return Vec::new();
    }
    let directory = match setting.within.as_ref().and_then(|within| at(within)) {
        None => root.to_path_buf(),
        Some(within) => match within.as_str().map(|text| root.join(text)) {
            // What is wrong with that is reported there.
            Some(directory) if directory.is_dir() => directory,
            _ => return Vec::new(),
        },
    };
    let named = named(setting, section).into_iter();
    named
        .filter_map(|(pointer, text)| {
            let reason = match setting.is {
                PathKind::Command => missing_program(&text, &directory)?,
                _ => missing(&text, &directory, setting.is)?,
            };
            let from = match setting.within {
                Some(_) => directory.display().to_string(),
                None => "the directory of the configuration".to_owned(),
            };
            let hint = format!("Relative paths count from {from}.");
            Some(Error::missing(pointer, reason).hint(hint))
        })
        .collect()
}

/// The texts at its pointer, each with its own pointer.
fn named(setting: &LocalPath, section: &Section) -> Vec<(String, String)> {
    if let Some(map) = setting.at.strip_suffix("/#") {
        let maps = values(section, map).into_iter();
        let keys = maps.filter_map(|(at, value)| Some((at, value.as_object()?.keys())));
        return keys
            .flat_map(|(at, keys)| {
                keys.map(move |key| {
                    let pointer = format!("{at}/{}", escaped(key));
                    (pointer, key.clone())
                })
            })
            .collect();
    }
    let texts = values(section, &setting.at).into_iter();
    texts
        .filter_map(|(at, value)| Some((at, value.as_str()?.to_owned())))
        .collect()
}

/// The files and directories that the settings of `cx` name by [`PluginInfo::paths`].
pub fn paths_of(info: &PluginInfo, cx: &Context) -> Vec<std::path::PathBuf> {
    let settings = info.paths.iter().filter(|it| it.is != PathKind::Command);
    settings
        .flat_map(|it| named(it, &cx.section))
        .map(|(_, text)| cx.root.join(text))
        .collect()
}

/// What `paths` name in `section` and is not there, each with the setting's pointer.
pub fn missing_of(paths: &[LocalPath], section: &Section, root: &Path) -> Vec<Error> {
    let mut all = Vec::new();
    for path in paths {
        all.extend(missing_at(path, section, root));
    }
    all
}

/// Why `text` names no file or directory of the workstation, as a clause; none where it does, or
/// where that cannot be said: an address, an expression, a path of the user's home or of the
/// kitchen's own directory.
pub fn missing(text: &str, directory: &Path, named: PathKind) -> Option<String> {
    let open = text.is_empty() || text.contains("{{") || text.contains("://");
    if open
        || text.starts_with(['~', '$'])
        || text.trim_start_matches("./").starts_with(".kitchen/")
    {
        return None;
    }
    let path = directory.join(text.trim_start_matches("./"));
    let shown = path.display();
    match named {
        PathKind::File if path.is_dir() => Some(format!("{shown} is a directory, and no file")),
        PathKind::Directory if path.is_file() => Some(format!("{shown} is no directory")),
        // A device or a pipe is no file, and can be read.
        _ if path.exists() => None,
        PathKind::File => Some(format!("{shown}: no such file")),
        PathKind::Directory => Some(format!("{shown}: no such directory")),
        PathKind::Any | PathKind::Command => Some(format!("{shown}: no such file or directory")),
    }
}

/// Why a shell of the workstation in `directory` cannot run `command`, as a clause: its first word
/// is a path of the project that is no file. None where that is not sure: a line of several commands
/// may end well whatever its first one does, and programs elsewhere are the workstation's.
pub fn missing_program(command: &str, directory: &Path) -> Option<String> {
    let command = command.trim();
    let certain = command.replace("&&", "");
    if certain.contains(['\n', ';', '|', '&', '`', '#']) || command.contains("{{") {
        return None;
    }
    let is_variable = |word: &&str| {
        word.split_once('=').is_some_and(|(name, _)| {
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        })
    };
    let first = command.split_whitespace().find(|word| !is_variable(word))?;
    let plain = |c: char| c.is_alphanumeric() || "/._-+@%".contains(c);
    if !first.contains('/') || first.starts_with('/') || !first.chars().all(plain) {
        return None;
    }
    let path = directory.join(first.trim_start_matches("./"));
    if path.is_file() {
        None
    } else {
        Some(format!("{}: no such file", path.display()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn section(values: Value) -> Section {
        let Value::Object(values) = values else {
            panic!("no map");
        };
        Section {
            values,
            ..Section::default()
        }
    }

    #[test]
    fn what_settings_name_and_is_not_there_is_reported_by_pointer() {
        let root = tempfile::tempdir().expect("a directory");
        std::fs::create_dir(root.path().join("there")).expect("a directory");
        std::fs::write(root.path().join("there/run.sh"), "").expect("a file");
        let paths = [
            LocalPath::file("/file"),
            LocalPath::directory("/options/cwd"),
            LocalPath::any("/list/*"),
            LocalPath::any("/uploads/#"),
            LocalPath::command("/command")
                .within("/options/cwd")
                .when("/remote", false, false),
        ];
        let keys = |values: Value| -> Vec<String> {
            let found = missing_of(&paths, &section(values), root.path()).into_iter();
            found
                .inspect(|error| assert!(error.missing, "{error}"))
                .filter_map(|error| error.key)
                .collect()
        };
        for (values, expected) in [
            (json!({"file": "there/run.sh", "list": ["there"]}), vec![]),
            (json!({"file": "there"}), vec!["/file"]),
            (
                json!({"file": "gone", "list": ["there", "no"]}),
                vec!["/file", "/list/1"],
            ),
            (json!({"list": "no"}), vec!["/list"]),
            (json!({"uploads": {"a/b": "/tmp"}}), vec!["/uploads/a~1b"]),
            (
                json!({"file": "{{peers.a.address}}", "list": "https://x"}),
                vec![],
            ),
            (json!({"file": "~/x", "list": ".kitchen/key"}), vec![]),
            (json!({"file": false, "options": true}), vec![]),
            (
                json!({"options": {"cwd": "gone"}, "command": "./run.sh"}),
                vec!["/options/cwd"],
            ),
            (
                json!({"options": {"cwd": "there"}, "command": "./run.sh"}),
                vec![],
            ),
            (json!({"command": "./run.sh"}), vec!["/command"]),
            (json!({"command": "./run.sh", "remote": true}), vec![]),
        ] {
            assert_eq!(keys(values.clone()), expected, "{values}");
        }
    }

    #[test]
    fn only_a_command_that_surely_fails_is_reported() {
        let root = tempfile::tempdir().expect("a directory");
        std::fs::write(root.path().join("run.sh"), "").expect("a file");
        for (command, missing) in [
            ("./run.sh a", false),
            ("./gone.sh a", true),
            ("A=b C='d' ./gone.sh", true),
            ("./gone.sh && ./run.sh", true),
            ("bin/gone", true),
            ("./gone.sh || true", false),
            ("./gone.sh; true", false),
            ("make ./gone.sh", false),
            ("/opt/gone", false),
            ("$HOME/gone", false),
            ("{{peers.a.address}}/gone", false),
            ("", false),
        ] {
            let message = missing_program(command, root.path());
            assert_eq!(message.is_some(), missing, "{command}: {message:?}");
        }
    }
}
