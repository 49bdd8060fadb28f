//! Finds members of a cluster that cannot reach each other's address. A driver sees the settings of
//! one member at a time, so it cannot tell.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use banquet_sdk::{Error, NetworkScope};

use crate::matrix::{Instance, Kind};
use crate::plan::Task;
use crate::plan::obstacle::Obstacle;
use crate::plan::planner::Planner;

/// Stands for the network that the driver creates for the cluster.
const CLUSTER_NETWORK: &str = "";

/// A member, and the network that its driver gives it.
struct Attachment<'a> {
    member: &'a Instance,
    scope: NetworkScope,
}

impl Attachment<'_> {
    fn is_like(&self, other: &Self) -> bool {
        self.scope == other.scope && self.member.driver.name == other.member.driver.name
    }
}

impl Planner<'_> {
    pub(in crate::plan) fn network_warnings(&self, task: &Task) -> Vec<Obstacle> {
        let members = task.cluster.iter().flat_map(|it| &it.members);
        let members: Vec<&Instance> = members.map(AsRef::as_ref).collect();
        let mut warnings = separate_networks(&members, |member| {
            let info = self.registry.builtin_driver(&member.driver.name)?.info();
            (info.networks)(&member.driver.section)
        });
        warnings.extend(self.workstation_among_machines(&members));
        warnings
    }

    /// The first two members whose drivers put them on networks without a way between them.
    pub(in crate::plan) fn unreachable_members(&self, task: &Task) -> Option<Obstacle> {
        let cluster = task.cluster.as_ref()?;
        let mut sections = HashSet::new();
        let mut earlier: Vec<Attachment<'_>> = Vec::new();
        for member in &cluster.members {
            if !sections.insert((&member.driver.name, Arc::as_ptr(&member.driver.section))) {
                continue;
            }
            let Some(own) = self
                .attachment(member)
                .filter(|own| !earlier.iter().any(|other| other.is_like(own)))
            else {
                continue;
            };
            for other in &earlier {
                if let Some(reason) = find_gap(other, &own).or_else(|| find_gap(&own, other)) {
                    return Some(refuse_members(other.member, member, &reason));
                }
            }
            earlier.push(own);
        }
        None
    }

    /// `None` for a member that needs no route: the workstation gets forwarded ports, and a module may have no machine.
    fn attachment<'m>(&self, member: &'m Instance) -> Option<Attachment<'m>> {
        let driver = self.registry.driver(&member.driver.name).ok()?;
        let needs_route = !member.is_workstation(&*driver)
            && driver.modules().is_none()
            && !self.registry.is_simulated(Kind::Driver, &member.driver);
        needs_route.then(|| Attachment {
            member,
            scope: driver.network_scope(&member.driver.section),
        })
    }

    fn workstation_among_machines(&self, members: &[&Instance]) -> Option<Obstacle> {
        let has_workstation_driver = |member: &Instance| {
            let driver = self.registry.driver(&member.driver.name).ok()?;
            Some(driver.capabilities().workstation)
        };
        let mut members = members.iter();
        let local = members
            .clone()
            .find(|it| has_workstation_driver(it) == Some(true))?;
        let machine = members.find(|it| {
            let driver = self.registry.driver(&it.driver.name);
            !self.registry.is_simulated(Kind::Driver, &it.driver)
                && driver.is_ok_and(|driver| !it.is_workstation(&*driver))
        })?;
        let (suite, peer) = (&local.suite, &machine.suite);
        let message = format!(
            "{suite} is the workstation: {peer} cannot reach it at its address \
             127.0.0.1, and it does not resolve the names of members"
        );
        let hint = format!("Use `{{{{peers.{peer}.address}}}}` on {suite}, or give it a machine.");
        let warning = Error::config("/name", message).hint(hint);
        Some(Obstacle::of(Kind::Driver, &local.driver, warning))
    }
}

/// Why the network of `own` keeps it from `peer`.
fn find_gap(own: &Attachment<'_>, peer: &Attachment<'_>) -> Option<String> {
    let (suite, driver) = (&own.member.suite, &own.member.driver.name);
    let (peer_suite, peer_driver) = (&peer.member.suite, &peer.member.driver.name);
    match (&own.scope, &peer.scope) {
        (NetworkScope::Closed, _) if driver != peer_driver => Some(format!(
            "driver {driver} puts {suite} on a network that has only its own machines, and {peer_suite} has driver {peer_driver}"
        )),
        (NetworkScope::Engine(network), NetworkScope::Engine(other)) if network != other => Some(
            format!("{suite} is on {network}, and {peer_suite} is on {other}"),
        ),
        (NetworkScope::Engine(network), NetworkScope::Cloud) => Some(format!(
            "{suite} is on {network}, to which the machines of driver {peer_driver} have no route"
        )),
        _ => None,
    }
}

fn refuse_members(first: &Instance, second: &Instance, reason: &str) -> Obstacle {
    let describe = |member: &Instance| format!("{} on {}", member.suite, member.platform);
    let message = format!(
        "{} and {} cannot reach each other: {reason}",
        describe(first),
        describe(second)
    );
    let mut hints = vec![
        "Give both the same driver, or put them on a network that they share. Containers join one with the key `network`.".to_owned(),
    ];
    if first.platform != second.platform {
        hints.push("`excludes` of the multisuite can leave this combination out.".into());
    }
    let at = second
        .driver
        .section
        .origin("/name")
        .or(second.origin.as_ref());
    Obstacle::new(message, hints).in_files_at(at.cloned())
}

/// One warning for each network that has the address of a member, and that another member is not on.
fn separate_networks(
    members: &[&Instance],
    networks_of: impl Fn(&Instance) -> Option<Vec<&str>>,
) -> Vec<Obstacle> {
    let mut by_networks: BTreeMap<Vec<&str>, &Instance> = BTreeMap::new();
    for member in members {
        if let Some(networks) = networks_of(member).filter(|it| !it.is_empty()) {
            by_networks.entry(networks).or_insert(member);
        }
    }
    let mut seen = BTreeSet::new();
    let mut warnings = Vec::new();
    for (networks, member) in &by_networks {
        let first = networks[0];
        let outside = by_networks.iter().find(|it| !it.0.contains(&first));
        let Some((_, peer)) = outside.filter(|_| seen.insert(first)) else {
            continue;
        };
        let (network, blamed) = match first {
            CLUSTER_NETWORK => ("the network of the cluster".into(), peer),
            name => (format!("the network {name}"), member),
        };
        let message = format!(
            "the name and the address of {} lead to {network}, which {} is not on",
            member.suite, peer.suite
        );
        let hint = "Give the members the same `network`, and name further ones in `networks`.";
        let warning = Error::config("/network", message).hint(hint);
        warnings.push(Obstacle::of(Kind::Driver, &blamed.driver, warning));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::{Matrix, NoPlugins};

    fn warnings(a: &str, b: &str) -> Vec<String> {
        let text = format!(
            "driver: {{name: docker}}\nplatforms: [{{name: host}}]\n\
             suites: [{{name: a, driver: {{nets: '{a}'}}}}, {{name: b, driver: {{nets: '{b}'}}}}]\n"
        );
        let config = crate::matrix::tests::load(&text).unwrap();
        let matrix = Matrix::build(&config, &NoPlugins).unwrap();
        let members: Vec<&Instance> = matrix.instances.iter().map(AsRef::as_ref).collect();
        let warnings = separate_networks(&members, |it| {
            let names = it.driver.section.values["nets"]
                .as_str()
                .filter(|it| *it != "?")?;
            Some(names.split(',').collect())
        })
        .into_iter();
        warnings.map(|it| it.message).collect()
    }

    #[test]
    fn only_an_address_that_a_member_cannot_reach_is_reported() {
        for (a, b, count) in [
            ("", ",back", 0),
            ("lan", "lan", 0),
            ("lan", "?", 0),
            ("lan", "", 2),
            ("front,back", "back", 1),
        ] {
            assert_eq!(warnings(a, b).len(), count, "{a} | {b}");
        }
        let found = warnings("front,back", "back");
        let expected = "of a lead to the network front, which b is not on";
        assert!(found[0].ends_with(expected), "{found:?}");
    }
}
