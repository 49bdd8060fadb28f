//! A quick test that spares `validate` the plan of an instance with which nothing is wrong.
//!
//! It must cover every check of `check.rs` that can find a mistake in the files for an instance
//! outside of clusters. It may doubt too much, because the plan then decides.

use std::collections::HashMap;
use std::sync::Arc;

use banquet_sdk::{Driver, Provisioner, Section, Transport, Verifier};
use banquet_sdk_tools::settings::missing_of;

use crate::matrix::{Instance, Kind};
use crate::plan::context::plugin_context;
use crate::plan::planner::Planner;

struct Plugins {
    driver: Arc<dyn Driver>,
    transport: Arc<dyn Transport>,
    provisioner: Arc<dyn Provisioner>,
    verifier: Arc<dyn Verifier>,
}

impl Planner<'_> {
    /// Those of `instances` whose plans may show a mistake in the files.
    pub(crate) fn suspect_instances<'i>(
        &self,
        instances: impl Iterator<Item = &'i Arc<Instance>>,
    ) -> impl Iterator<Item = &'i Arc<Instance>> {
        // Most instances share their sections, whose types and paths need only one check.
        let mut checked = HashMap::<[*const Section; 4], _>::new();
        instances.filter(move |instance| {
            let key = Kind::ALL.map(|kind| Arc::as_ptr(&instance.plugin(kind).section));
            let plugins = checked.entry(key);
            let plugins = plugins.or_insert_with(|| self.plugins_if_valid(instance));
            let has_hooks = !instance.lifecycle.values.is_empty();
            has_hooks || !plugins.as_ref().is_some_and(|it| self.accept(it, instance))
        })
    }

    /// None if a plugin is unknown, or a setting has the wrong type or names a missing path.
    fn plugins_if_valid(&self, instance: &Instance) -> Option<Plugins> {
        for kind in Kind::ALL {
            let used = instance.plugin(kind);
            let info = self.registry.info(kind, &used.name)?;
            let missing = missing_of(&info.paths, &used.section, &self.project.root);
            if !missing.is_empty() || !info.type_errors(&used.section).is_empty() {
                return None;
            }
        }
        Some(Plugins {
            driver: self.registry.driver(&instance.driver.name).ok()?,
            transport: self.registry.transport(&instance.transport.name).ok()?,
            provisioner: self.registry.provisioner(&instance.provisioner.name).ok()?,
            verifier: self.registry.verifier(&instance.verifier.name).ok()?,
        })
    }

    /// Whether no plugin has an error or a warning. These can depend on the suite and its files.
    fn accept(&self, plugins: &Plugins, instance: &Instance) -> bool {
        let Plugins {
            driver,
            transport,
            provisioner,
            verifier,
        } = plugins;
        let mut cx = plugin_context(self.project, instance, Kind::Driver, "");
        Kind::ALL.into_iter().all(|kind| {
            cx.section = instance.plugin(kind).section.shared();
            let (checked, warnings) = match kind {
                Kind::Driver => (driver.check(&cx), driver.warnings(&cx)),
                Kind::Transport => (transport.check(&cx), transport.warnings(&cx)),
                Kind::Provisioner => (provisioner.check(&cx), provisioner.warnings(&cx)),
                Kind::Verifier => (
                    verifier.tests(&cx).and(verifier.check(&cx)),
                    verifier.warnings(&cx),
                ),
            };
            checked.is_ok() && warnings.is_empty()
        })
    }
}
