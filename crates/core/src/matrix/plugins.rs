//! What the matrix asks about the plugins of this build.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::Driver;

use super::Kind;

/// Knows plugins by name.
pub trait Plugins {
    /// The transport that reaches this driver's machines where the configuration names none.
    fn own_transport(&self, driver: &str) -> Option<String>;

    /// The keys that a plugin knows; none where the plugin or its keys are unknown.
    fn keys(&self, kind: Kind, name: &str) -> Option<Vec<String>>;

    /// The JSON Schema of a plugin's settings; none if the plugin is unknown.
    fn settings_schema(&self, _kind: Kind, _name: &str) -> Option<Arc<serde_json::Value>> {
        None
    }

    /// The settings of a plugin that replace each other.
    fn alternatives(&self, _kind: Kind, _name: &str) -> &'static [banquet_sdk::Alternative] {
        &[]
    }

    /// Whether a provisioner or verifier runs once for all members of a step.
    fn takes_batches(&self, _kind: Kind, _name: &str) -> bool {
        false
    }

    /// The drivers in this process, by name. Only they declare types and conditional defaults.
    fn builtin_drivers(&self) -> Option<&BTreeMap<String, Arc<dyn Driver>>> {
        None
    }

    /// Whether an executable of the user replaces the built-in plugin of this kind and name.
    fn is_replaced(&self, _kind: Kind, _name: &str) -> bool {
        false
    }
}

/// A build without plugins.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoPlugins;

impl Plugins for NoPlugins {
    fn own_transport(&self, _driver: &str) -> Option<String> {
        None
    }

    fn keys(&self, _kind: Kind, _name: &str) -> Option<Vec<String>> {
        None
    }
}
