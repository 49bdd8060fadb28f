//! The record of a cluster's copies, in its stored Compose file.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use banquet_stack::compose::Model;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::policy::{Source, join};

use crate::compose::stored_file::FORMAT_WITH_COPIES;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Copies {
    pub complete: Vec<PrivateCopy>,
    /// The sources that are sockets or devices on the engine's machine.
    pub special: BTreeSet<Source>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PrivateCopy {
    pub source: Source,
    pub place: Place,
    /// The paths in it that are ready to be mounted.
    pub parts: BTreeSet<String>,
    /// A file of the source that has changed since then may be outdated in the copy.
    #[serde(default)]
    pub copied_at: Option<SystemTime>,
}

/// The source of a mount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Place {
    Volume { name: String, subpath: String },
    Path(String),
}

/// Version 1 had all copies below one directory of the engine.
#[derive(Default, Deserialize)]
struct FirstVersion {
    directory: String,
    copied: Vec<Source>,
}

impl Copies {
    pub fn read(model: &Model) -> Self {
        let text = &model.kitchen.copies;
        let mut copies: Self = serde_json::from_str(text).unwrap_or_default();
        let FirstVersion { directory, copied } = serde_json::from_str(text).unwrap_or_default();
        for source in copied {
            let place = Place::Path(match &source {
                Source::Path(path) => join(&format!("{directory}/paths"), path),
                Source::Volume(name) => format!("{directory}/volumes/{name}"),
                Source::Device(key) => format!("{directory}/devices/{key}"),
            });
            copies.complete.push(PrivateCopy {
                source,
                place,
                parts: BTreeSet::new(),
                copied_at: None,
            });
        }
        copies
    }

    pub fn store(&self, model: &mut Model) -> std::io::Result<()> {
        if !self.complete.is_empty() || !self.special.is_empty() {
            model.kitchen.format = FORMAT_WITH_COPIES;
            model.kitchen.copies = serde_json::to_string(self)?;
        }
        Ok(())
    }

    /// The copy that has `source`. An upgrade can add a copy around an earlier one, so the innermost counts.
    pub fn find(&self, source: &Source) -> Option<&PrivateCopy> {
        let around = self
            .complete
            .iter()
            .filter(|copy| copy.source.contains(source));
        around.max_by_key(|copy| &copy.source)
    }

    /// The place of the copy of `source`, which may be a part of a larger one.
    pub fn locate(&self, source: &Source) -> Option<Place> {
        let copy = self.find(source)?;
        Some(copy.place.join(&copy.source.find_part(source)?))
    }
}

impl Place {
    pub fn join(&self, part: &str) -> Self {
        match self {
            Self::Path(path) => Self::Path(join(path, Path::new(part))),
            Self::Volume { name, subpath } => Self::Volume {
                name: name.clone(),
                subpath: format!("{subpath}/{part}").trim_matches('/').into(),
            },
        }
    }

    /// A mount for the engine's API. Unlike a bind of Compose, it never creates its source.
    pub fn describe_mount(&self, target: &str) -> Value {
        match self {
            Self::Path(path) => json!({"Type": "bind", "Source": path, "Target": target}),
            Self::Volume { name, subpath } => json!({
                "Type": "volume", "Source": name, "Target": target,
                "VolumeOptions": {"NoCopy": true, "Subpath": (!subpath.is_empty()).then_some(subpath)},
            }),
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn copies_of_version_1_stay_in_their_place() {
        let stored =
            r#"{"directory":"/v","copied":[{"path":"/shop/app"},{"volume":"db"}],"special":[]}"#;
        let mut model =
            Model::from_json(json!({"x-kitchen": {"format": 1, "copies": stored}})).unwrap();
        Copies::read(&model).store(&mut model).unwrap();
        for (source, path) in [
            (Source::Path("/shop/app/x".into()), "/v/paths/shop/app/x"),
            (Source::Volume("db".into()), "/v/volumes/db"),
        ] {
            assert_eq!(
                Copies::read(&model).locate(&source),
                Some(Place::Path(path.into()))
            );
        }
    }
}
