//! A Compose project as `docker compose config` prints it.
//!
//! Each type has fields for the keys that the kitchen reads or changes, and carries all others in `other`. Texts have
//! their real values: only [`Model::from_json`] and [`Model::to_json`] know that a file writes `$` as `$$`.

/// Declares a map of the file. A key that is missing, null or empty has its default, which is not written.
macro_rules! keys {
    ($(#[$doc:meta])* $name:ident { $($(#[$attribute:meta])* $field:ident: $kind:ty,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
        #[serde(default)]
        pub struct $name {
            $(
                $(#[$attribute])*
                #[serde(skip_serializing_if = "super::is_default", deserialize_with = "super::null_as_default")]
                pub $field: $kind,
            )*
            #[serde(flatten)]
            pub other: serde_json::Map<String, serde_json::Value>,
        }
    };
}

mod build;
mod files;
mod images;
mod mounts;
mod project;
mod service;

use serde::{Deserialize, Deserializer};

pub use build::Build;
pub use mounts::{BindOptions, FileKind, FileSource, FileUse, Mount, VolumeOptions};
pub use project::{Extension, Model, Resource};
pub use service::{Definition, Edge, HealthCheck, Hook, PortMapping};

/// A map in the order of the file.
pub type Named<T> = indexmap::IndexMap<String, T>;

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn null_as_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Default + Deserialize<'de>,
{
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}
