//! Finds the files that a newer version wrote. Commands skip them, and name them in a warning.

use crate::Session;
use crate::state::{self, Format};

impl Session {
    /// The refusal of the plugin cache, if it has a newer format. Each plugin is then asked again.
    pub fn newer_plugin_cache(&self) -> Option<state::Error> {
        let path = self.project().kitchen().join("plugins.json");
        Format::PLUGINS.check_file(&path).err()
    }

    /// The refusals of newer states whose instances are not in the configuration.
    pub fn newer_unconfigured_states(&self) -> Vec<state::Error> {
        let mut states = self.project().newer_states();
        states.retain(|name, _| self.matrix().instances.iter().all(|it| it.name != *name));
        states.into_values().collect()
    }

    /// A message for each newer file that describes machines or snapshots.
    pub fn newer_files(&self) -> Vec<String> {
        let (project, store) = (self.project(), self.snapshots());
        let states = project.newer_states().into_values();
        let files = states.chain(project.newer_clusters().into_values());
        let files = files.chain(project.check_format().err());
        let snapshots = store
            .subjects()
            .into_iter()
            .flat_map(|it| store.refusals(&it));
        let messages = files.map(|it| it.to_string());
        messages.chain(snapshots.map(|it| it.to_string())).collect()
    }
}
