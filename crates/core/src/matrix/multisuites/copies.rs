//! Members that are a cluster's own copies of suites, so that several clusters can have the same
//! suite. A copy keeps the name of its suite. Its state, logs and labels follow its instance name.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crate::matrix::model::instance::Instance;
use crate::matrix::names::joined;
use crate::matrix::placement::Placement;

/// The indexes of the Compose services, which join every cluster, by platform.
pub(in crate::matrix) fn common_members(instances: &[Arc<Instance>]) -> HashMap<&str, Vec<usize>> {
    let mut by_platform: HashMap<&str, Vec<usize>> = HashMap::new();
    for (index, instance) in instances.iter().enumerate() {
        if instance.is_compose_service() {
            let indexes = by_platform.entry(&instance.platform).or_default();
            indexes.push(index);
        }
    }
    by_platform
}

/// The suites that no multisuite can own, because all their instances join every cluster.
pub(in crate::matrix) fn common_suites(instances: &[Arc<Instance>]) -> HashSet<&str> {
    let mut suites: HashSet<&str> = instances.iter().map(|it| it.suite.as_str()).collect();
    for instance in instances.iter().filter(|it| !it.is_compose_service()) {
        suites.remove(instance.suite.as_str());
    }
    suites
}

/// The name of the copy of `original` in the cluster of `multisuite` with this placement.
pub(in crate::matrix) fn name_of_copy(
    original: &Instance,
    multisuite: &str,
    placement: &Placement,
) -> String {
    let suite = &original.suite;
    let prefix = match placement.single_platform() {
        Some(_) => format!("{multisuite}-{suite}"),
        // The name of a combination has suites too, so the member's own stands apart.
        None => format!("{suite}-in-{multisuite}"),
    };
    joined(&prefix, &placement.name)
}
