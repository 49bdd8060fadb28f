//! What a run must not show: it is looked for in all that the run knows of.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use banquet_sdk::Section;
use banquet_system::{Gather, Secrets};
use serde_json::{Map, Value};

use super::local_secrets::gather_from_file;
use crate::matrix::{Instance, Kind, each};
use crate::plan::Task;
use crate::run::kitchen::Kitchen;

/// What must not be shown: what the caller knows, and what the settings of all that is worked on
/// and the workstation's environment hold under names of secrets.
pub(crate) fn secrets(tasks: &[Task], kitchen: &Kitchen) -> Secrets {
    let mut found = Gather::default();
    let mut seen = HashSet::new();
    let mut scripts = BTreeSet::new();
    let mut add = |section: &Arc<Section>, found: &mut Gather| {
        if seen.insert(Arc::as_ptr(section)) {
            found.tree(&Value::Object(section.values.clone()));
            scripts.extend(
                section
                    .values
                    .get("script")
                    .and_then(Value::as_str)
                    .map(String::from),
            );
        }
    };
    for task in tasks {
        let others = task.cluster.iter().flat_map(|cluster| &cluster.members);
        for member in task.subject.members().iter().chain(others) {
            sections(member).for_each(|section| add(section, &mut found));
        }
        for node in task.cluster.iter().flat_map(|cluster| &cluster.steps) {
            each(node, &mut |step| add(&step.overrides, &mut found));
        }
    }
    // A machine that runs a script can print its credentials.
    for script in scripts {
        gather_from_file(&mut found, &kitchen.project.root.join(script));
    }
    for (name, value) in &kitchen.environment.variables {
        found.variable(name, value);
    }
    kitchen.secrets.learn(found);
    kitchen.secrets.clone()
}

/// Masks from now on also the secrets in the state of an instance. Those of `learned` are masked
/// already.
pub(crate) fn learn_state(
    secrets: &Secrets,
    state: &Map<String, Value>,
    learned: &Map<String, Value>,
) {
    let mut found = Gather::default();
    found.changes(state, learned);
    secrets.learn(found);
}

fn sections(member: &Instance) -> impl Iterator<Item = &Arc<Section>> {
    Kind::ALL
        .into_iter()
        .map(|kind| &*member.plugin(kind).section)
        .chain([&member.lifecycle])
}
