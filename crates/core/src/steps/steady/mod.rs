//! The rule `steady` of workloads and heartbeats: no member uses more and more under steady work.
//!
//! A `watch` samples the members into `tracks`, and `trend` tells growth from noise.

mod tracks;
mod trend;
pub(crate) mod watch;

use std::time::Duration;

use banquet_sdk::monitor::Monitoring;

use crate::matrix::Cluster;
use crate::step::*;
use crate::steps::taps::network::{find_suites, require_members};

pub(crate) const STEADY: Key = key! {
    /// Whether it fails if the memory, open files, threads or connections of a member grow in line with its work.
    steady: Either(&[Flag, Object(keys! {
        /// The members that are measured.
        members: NAMES, default "all";
        /// The members whose memory may grow with their data.
        stores: NAMES, default "those that have clients, and use no other member";
        /// For a workload with `write` that has no end of its own: the longest time for which it follows a growth.
        within: DURATION, default "150s";
    })]), default "false"
};

#[derive(Clone, PartialEq, Serialize)]
pub(crate) struct Steady {
    /// Empty for all.
    members: Vec<String>,
    stores: Option<Vec<String>>,
    pub within: Duration,
}

impl Steady {
    pub fn read(fields: &mut Fields<'_, '_>) -> Option<Self> {
        let mut steady = Self {
            members: Vec::new(),
            stores: None,
            within: Duration::from_secs(150),
        };
        let node = fields.take("steady")?;
        if node.to_json().is_boolean() {
            return fields.flag("steady").then_some(steady);
        } else if node.as_map().is_none() {
            return fields.wrong("steady", node, "`true`, or a map such as `{members: web}`");
        }
        let mut inner = fields.inner("steady")?;
        steady.members = inner.words("members").unwrap_or_default();
        steady.stores = inner.words("stores");
        steady.within = inner.span("within").unwrap_or(steady.within);
        inner.finish("`steady`");
        Some(steady)
    }

    fn list_members<'c>(&self, cluster: &'c Cluster) -> Vec<&'c Instance> {
        let chosen = resolve(&self.members, cluster);
        let members = cluster.members.iter().map(AsRef::as_ref);
        members
            .filter(|member: &&Instance| chosen.is_empty() || chosen.contains(&member.suite))
            .collect()
    }

    pub fn require(&self, requirements: &mut Requirements<'_>) {
        let Some(cluster) = requirements.cluster() else {
            return requirements.refuse_file(
                "`steady` needs a cluster".into(),
                "Write this step in a multisuite.",
            );
        };
        let names = [
            &self.members[..],
            self.stores.as_deref().unwrap_or_default(),
        ]
        .concat();
        if !require_members(requirements, STEADY.name, &names, &cluster.replicas) {
            return;
        }
        for member in self.list_members(cluster) {
            let name = &member.driver.name;
            if let Ok(driver) = requirements.registry().driver(name)
                && !driver.monitoring().is_some_and(Monitoring::measures_usage)
            {
                let error = Error::unsupported(format!(
                    "`steady`: driver {name} cannot measure what a member uses"
                ));
                requirements.refuse(error.hint("Use the driver sandbox, docker or compose, or name only such members in `members`."));
            }
        }
    }
}

/// The suites of these suites, patterns and roles.
fn resolve(names: &[String], cluster: &Cluster) -> Vec<String> {
    let members: Vec<&Instance> = cluster.members.iter().map(AsRef::as_ref).collect();
    names
        .iter()
        .flat_map(|name| find_suites(name, &members, &cluster.replicas))
        .collect()
}
