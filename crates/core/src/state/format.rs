//! The versions of the files in `.kitchen`, and the refusal of files that a newer kitchen wrote.
//! docs/reference/record.md lists them.

use std::path::Path;

use serde::Serialize;
use serde::de::{DeserializeOwned, Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;

use super::{Error, NewerFormat, read_if_there};

/// The format of one kind of file. A file without a version has format 1.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// The top-level key that holds the version.
    pub(super) key: &'static str,
    /// The version that this program writes, and the newest that it reads.
    pub version: u32,
}

impl Format {
    /// `runs/RUN/events.ndjson`, `verdict.json` and the report in JSON.
    pub const RECORD: Self = Self::new("record", 1);
    /// `INSTANCE.yml`. Its other keys belong to Test Kitchen and to plugins, so this one has a prefix.
    pub(crate) const STATE: Self = Self::new("banquet_format", 1);
    /// `clusters/CLUSTER.yml`.
    pub(crate) const CLUSTER: Self = Self::new("format", 2);
    /// `clusters/CLUSTER/held.json`.
    pub(crate) const HELD_FAULTS: Self = Self::new("format", 1);
    /// `clusters/CLUSTER/resume.inputs`.
    pub(crate) const RESUME_INPUTS: Self = Self::new("format", 2);
    /// `reuse/SUBJECT.json`, `reuse/SUBJECT.failed`, and `point.json` of a checkpoint.
    pub(crate) const REUSE: Self = Self::new("format", 1);
    /// `snapshot.json`, and the disks beside it.
    pub(crate) const SNAPSHOT: Self = Self::new("format", 1);
    /// `plugins.json`.
    pub(crate) const PLUGINS: Self = Self::new("format", 1);
    /// `project`.
    pub(crate) const PROJECT: Self = Self::new("format", 1);
    /// `serve/requests/RUN.json`.
    pub const REQUEST: Self = Self::new("format", 1);
    /// `runs/RUN/exploration.json` and `explore/last.json`.
    pub(crate) const EXPLORATION: Self = Self::new("format", 1);
    /// `kitchen-findings/NAME.json` of the project.
    pub(crate) const ACCEPTED_FINDING: Self = Self::new("format", 1);

    const fn new(key: &'static str, version: u32) -> Self {
        Self { key, version }
    }

    /// Fails unless `found`, the value of the version key, is absent or a known version.
    pub fn check(self, found: Option<&Value>) -> Result<(), NewerFormat> {
        let found = match found {
            None | Some(Value::Null) => return Ok(()),
            Some(Value::String(text)) => text.clone(),
            Some(other) => other.to_string(),
        };
        match found.parse::<u32>() {
            Ok(version) if version <= self.version => Ok(()),
            _ => Err(NewerFormat {
                found: found.chars().take(40).collect(),
                known: self.version,
            }),
        }
    }

    /// Checks the version of a JSON object, whatever its other keys hold. Other text has no version.
    pub fn check_json(self, json: &[u8]) -> Result<(), NewerFormat> {
        let mut found = None;
        let finder = VersionFinder {
            key: self.key,
            found: &mut found,
        };
        // A syntax error after the version does not change the version.
        let _ = serde_json::Deserializer::from_slice(json).deserialize_map(finder);
        self.check(found.as_ref())
    }

    /// Checks a top-level line `KEY: VERSION`. The rest need not be YAML that this program can read.
    fn check_lines(self, text: &str) -> Result<(), NewerFormat> {
        let found = text.lines().find_map(|line| {
            let value = line.trim_start_matches(':').strip_prefix(self.key)?;
            let value = value.strip_prefix(": ")?;
            let number = value.parse::<u32>().ok().map(Value::from);
            number.or_else(|| banquet_yaml::generated::from_str(value).ok())
        });
        self.check(found.as_ref())
    }

    /// Fails if the file at `path` has a newer format. A missing or unreadable file passes.
    pub(crate) fn check_file(self, path: &Path) -> Result<(), Error> {
        let Ok(Some(text)) = read_if_there(path) else {
            return Ok(());
        };
        self.check_text(&text).map_err(|newer| newer.in_file(path))
    }

    /// Checks JSON or YAML.
    pub(super) fn check_text(self, text: &str) -> Result<(), NewerFormat> {
        self.check_json(text.as_bytes())?;
        self.check_lines(text)
    }

    /// Reads a JSON file. None if it is missing or damaged, or has a newer format.
    pub(crate) fn read_json<T: DeserializeOwned>(self, path: &Path) -> Option<T> {
        let json = std::fs::read(path).ok()?;
        self.check_json(&json).ok()?;
        serde_json::from_slice(&json).ok()
    }

    /// `content`, which must be a struct or a map, as JSON with the version as its first key.
    pub(crate) fn to_json(self, content: &impl Serialize) -> serde_json::Result<Vec<u8>> {
        #[derive(Serialize)]
        struct Versioned<'a, T> {
            #[serde(flatten)]
            version: std::collections::BTreeMap<&'static str, u32>,
            #[serde(flatten)]
            content: &'a T,
        }
        let version = [(self.key, self.version)].into();
        serde_json::to_vec(&Versioned { version, content })
    }
}

/// Reads a JSON object up to its version.
struct VersionFinder<'a> {
    key: &'static str,
    found: &'a mut Option<Value>,
}

impl<'de> Visitor<'de> for VersionFinder<'_> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(key) = map.next_key::<String>()? {
            if key == self.key {
                *self.found = Some(map.next_value()?);
                break;
            }
            map.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn known_and_missing_versions_pass() {
        for text in [
            "",
            "not a map",
            "[2]",
            r#"{"format": 1}"#,
            r#"{"inner": {"format": 2}}"#,
            "---\nformat: '1'\n",
            "---\ninner:\n  format: 2\nformatted: 3\n",
        ] {
            assert_eq!(Format::CLUSTER.check_text(text), Ok(()), "{text}");
        }
    }

    #[test]
    fn newer_versions_are_found_whatever_else_the_file_holds() {
        for (text, found) in [
            (r#"{"steps": {"a": []}, "format": 2}"#, "2"),
            (r#"{"format": 99999999999, "rest": ?"#, "99999999999"),
            (r#"{"format": "2.0"}"#, "2.0"),
            ("---\r\nformat: 2 # new\r\nsteps: [cut", "2"),
            ("---\n:format: \"3\"\n", "3"),
        ] {
            let error = Format::REUSE.check_text(text).unwrap_err();
            assert_eq!((error.found.as_str(), error.known), (found, 1), "{text}");
        }
    }

    #[test]
    fn json_is_written_with_its_version_first() {
        let json = Format::REUSE.to_json(&json!({"stages": []})).unwrap();
        assert_eq!(json, br#"{"format":1,"stages":[]}"#);
    }
}
