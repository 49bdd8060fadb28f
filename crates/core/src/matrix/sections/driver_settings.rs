//! Adapts the merged settings of an instance to its driver: sets aside values that were written for
//! another driver, and adds the defaults that depend on the project.

use std::cell::OnceCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use banquet_sdk::{Driver, Section};

use super::extensions::{is_test_kitchen_project, plugin_name};
use crate::config::tree::{has_multisuites, levels};
use crate::config::{Config, Problem};
use crate::matrix::model::settings::{Adaptation, Settings};
use crate::matrix::plugins::Plugins;
use crate::matrix::{Kind, PluginUse};

pub(in crate::matrix) struct DriverSettings<'a> {
    config: &'a Config,
    plugins: &'a dyn Plugins,
    is_test_kitchen_project: bool,
    named_drivers: OnceCell<HashSet<&'a str>>,
    /// By the address of the original section and the platform.
    by_platform: HashMap<(*const Section, String), Settings>,
    /// By the address of the original section and the defaults: platforms with the same defaults
    /// share their settings.
    by_defaults: HashMap<(*const Section, String), Settings>,
    pub warnings: Vec<Problem>,
}

impl<'a> DriverSettings<'a> {
    pub fn new(config: &'a Config, plugins: &'a dyn Plugins) -> Self {
        Self {
            config,
            plugins,
            is_test_kitchen_project: is_test_kitchen_project(config),
            named_drivers: OnceCell::new(),
            by_platform: HashMap::new(),
            by_defaults: HashMap::new(),
            warnings: Vec::new(),
        }
    }

    fn builtin_driver(&self, name: &str) -> Option<&'a Arc<dyn Driver>> {
        let driver = self.plugins.builtin_drivers()?.get(name);
        driver.filter(|_| !self.plugins.is_replaced(Kind::Driver, name))
    }

    /// Adapts `used` to `platform`. The caller keeps the original settings alive.
    pub fn adapt(&mut self, mut used: PluginUse, platform: &str) -> PluginUse {
        let Some(driver) = self.builtin_driver(&used.name) else {
            return used;
        };
        let address = Arc::as_ptr(&used.section);
        let key = (address, platform.to_owned());
        if let Some(known) = self.by_platform.get(&key) {
            used.section = known.clone();
            return used;
        }
        let section = &used.section;
        let adaptation = Adaptation {
            defaults: driver.conditional_defaults(section, platform, self.is_test_kitchen_project),
            platform_defaults: driver.platform_defaults(section, platform),
            has_multisuites: has_multisuites(&self.config.tree),
            has_outputs: driver.modules().is_some(),
        };
        let shared = (address, serde_json::json!(adaptation).to_string());
        used.section = if let Some(known) = self.by_defaults.get(&shared) {
            known.clone()
        } else {
            let ignored = self.keys_of_other_drivers(&**driver, &used);
            let adapted = used.section.adapted(&ignored, adaptation);
            self.by_defaults.insert(shared, adapted.clone());
            adapted
        };
        self.by_platform.insert(key, used.section.clone());
        used
    }

    /// The keys whose values `driver` cannot read because they are meant for another driver.
    fn keys_of_other_drivers(&mut self, driver: &dyn Driver, used: &PluginUse) -> Vec<String> {
        let errors = driver.info().type_errors(&used.section);
        let keys = errors
            .iter()
            .filter_map(|error| error.key.as_deref()?.split('/').nth(1));
        keys.filter(|key| self.is_for_other_driver(used, key))
            .map(str::to_owned)
            .collect()
    }

    fn is_for_other_driver(&mut self, used: &PluginUse, key: &str) -> bool {
        if used.section.foreign().contains(key) {
            return true;
        }
        let Some(value) = used.section.values.get(key) else {
            return false;
        };
        let alone = Section {
            values: [(key.to_owned(), value.clone())].into_iter().collect(),
            ..Section::default()
        };
        let drivers = self.plugins.builtin_drivers();
        let readers: Vec<&str> = (drivers.into_iter().flatten())
            .filter(|(name, driver)| **name != used.name && reads(driver.as_ref(), key, &alone))
            .map(|(name, _)| name.as_str())
            .filter(|name| self.builtin_driver(name).is_some())
            .collect();
        let named = self
            .named_drivers
            .get_or_init(|| named_drivers(self.config));
        if readers.iter().any(|name| named.contains(name)) {
            return true;
        }
        // A driver that this build lacks may take any value. Without a named driver, only a list
        // or a map is evidence: a wrong word or number is more likely a mistake.
        let is_unknown = |name: &&str| drivers.is_some() && self.builtin_driver(name).is_none();
        let is_structured = value.is_array() || value.is_object();
        let owner = readers.first().copied().filter(|_| is_structured);
        let Some(owner) = owner.or_else(|| named.iter().copied().filter(is_unknown).min()) else {
            return false;
        };
        self.warn(used, key, owner);
        true
    }

    fn warn(&mut self, used: &PluginUse, key: &str, owner: &str) {
        let name = &used.name;
        let message = format!("driver {name} ignores `{key}`: it cannot read this value");
        if self.warnings.iter().any(|it| it.message == message) {
            return;
        }
        let mut problem = Problem::warning(message).help(format!(
            "It seems to be meant for driver {owner}. `kitchen help {name}` shows what {name} takes."
        ));
        if let Some(origin) = used.section.origin(&format!("/{key}")) {
            problem = problem.at_origin(&self.config.sources, origin, "ignored");
        }
        self.warnings.push(problem);
    }
}

fn reads(driver: &dyn Driver, key: &str, section: &Section) -> bool {
    let info = driver.info();
    info.type_errors(section).is_empty() && info.keys().iter().any(|known| known == key)
}

/// The drivers that any file names, including those that a stronger file replaces.
fn named_drivers(config: &Config) -> HashSet<&str> {
    let files = config.raw.iter().filter_map(|(_, tree)| tree.as_map());
    files
        .flat_map(levels)
        .filter_map(|level| {
            plugin_name(level, Kind::Driver).or_else(|| level.get("driver_plugin")?.node.as_str())
        })
        .collect()
}
