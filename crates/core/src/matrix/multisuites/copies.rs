//! Members that are a cluster's own copies of suites, so that several clusters can have the same
//! suite. A copy keeps the name of its suite. Its state, logs and labels follow its instance name.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crate::matrix::model::instance::Instance;
use crate::matrix::names::joined;

/// The driver whose suites are members of every multisuite.
const COMPOSE_DRIVER: &str = "compose";

/// Whether every cluster on its platform has a copy of `instance`.
pub(in crate::matrix) fn joins_every_cluster(instance: &Instance) -> bool {
    // The key `compose` sets `projects`. Without it, the driver is a user's own plugin of that name.
    instance.driver.name == COMPOSE_DRIVER
        && instance.driver.section.values.contains_key("projects")
}

/// The indexes of the instances that join every cluster, by platform.
pub(in crate::matrix) fn common_members(instances: &[Arc<Instance>]) -> HashMap<&str, Vec<usize>> {
    let mut by_platform: HashMap<&str, Vec<usize>> = HashMap::new();
    for (index, instance) in instances.iter().enumerate() {
        if joins_every_cluster(instance) {
            let indexes = by_platform.entry(&instance.platform).or_default();
            indexes.push(index);
        }
    }
    by_platform
}

/// The suites that no multisuite can own, because all their instances join every cluster.
pub(in crate::matrix) fn common_suites(instances: &[Arc<Instance>]) -> HashSet<&str> {
    let mut suites: HashSet<&str> = instances.iter().map(|it| it.suite.as_str()).collect();
    for instance in instances.iter().filter(|it| !joins_every_cluster(it)) {
        suites.remove(instance.suite.as_str());
    }
    suites
}

/// The name of the copy of `original` in the cluster of `multisuite`.
pub(in crate::matrix) fn name_of_copy(original: &Instance, multisuite: &str) -> String {
    let prefix = format!("{multisuite}-{}", original.suite);
    joined(&prefix, &original.platform)
}
