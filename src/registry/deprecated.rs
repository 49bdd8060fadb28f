//! The type `Registry` of version 0.1.0, whose constructors name the plugins of this build.
#![expect(deprecated)]

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::sync::Arc;

use banquet_core::matrix::{Kind, Plugins};
use banquet_core::registry;
use banquet_sdk::{Alternative, Driver};

/// A [`registry::Registry`] with the constructors that the library cannot have.
#[deprecated(
    since = "0.2.0",
    note = "use `kitchen::registry::builtin()` or `of_project(root)`, which return `banquet_core::registry::Registry`"
)]
#[derive(Clone, Debug, Default)]
pub struct Registry(pub registry::Registry);

impl Registry {
    /// See [`builtin`](super::builtin()).
    pub fn builtin() -> Self {
        Self(super::builtin::builtin())
    }

    /// See [`of_project`](super::of_project).
    pub fn of_project(root: &Path) -> Self {
        Self(super::builtin::of_project(root))
    }
}

impl Deref for Registry {
    type Target = registry::Registry;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Registry {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Plugins for Registry {
    fn own_transport(&self, driver: &str) -> Option<String> {
        Plugins::own_transport(&self.0, driver)
    }

    fn keys(&self, kind: Kind, name: &str) -> Option<Vec<String>> {
        Plugins::keys(&self.0, kind, name)
    }

    fn alternatives(&self, kind: Kind, name: &str) -> &'static [Alternative] {
        Plugins::alternatives(&self.0, kind, name)
    }

    fn takes_batches(&self, kind: Kind, name: &str) -> bool {
        Plugins::takes_batches(&self.0, kind, name)
    }

    fn builtin_drivers(&self) -> Option<&BTreeMap<String, Arc<dyn Driver>>> {
        Plugins::builtin_drivers(&self.0)
    }

    fn is_replaced(&self, kind: Kind, name: &str) -> bool {
        self.0.is_replaced(kind, name)
    }
}
