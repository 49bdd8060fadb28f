//! The test of effects that every back end of network faults must pass.
//!
//! [`scenarios`] has the table. [`check`] sets each scenario on a [`Network`], sends the packets of
//! `probe`, and compares what arrives. Back ends that configure a kernel use `Namespaces` as their
//! network.

#[cfg(target_os = "linux")]
mod namespaces;
mod network;
mod probe;
pub mod scenarios;

use banquet_sdk::Links;

#[cfg(target_os = "linux")]
pub use namespaces::Namespaces;
pub use network::{Arrival, Family, Flow, Host, Network};
use scenarios::Scenario;

/// Runs each scenario with IPv4 and IPv6. Panics with the list of all wrong effects.
#[track_caller]
pub fn check(network: &mut impl Network, scenarios: &[Scenario]) {
    let mut failures = Vec::new();
    for scenario in scenarios {
        for family in [Family::V4, Family::V6] {
            for failure in run_scenario(network, scenario, family) {
                failures.push(format!("{}, {family:?}: {failure}", scenario.name));
            }
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

fn run_scenario(network: &mut impl Network, scenario: &Scenario, family: Family) -> Vec<String> {
    // The scenario's faults must replace this one.
    let earlier = Links {
        cut: [Host::Peer.addresses(), Host::Bystander.addresses()].concat(),
        ..Links::default()
    };
    network.set_faults(Host::Member, &earlier, &[]);
    for (host, links, limits) in &scenario.faults {
        network.set_faults(*host, links, limits);
    }
    let mut failures = Vec::new();
    for probe in &scenario.probes {
        failures.extend(probe.run(network, family).err());
    }
    for (host, ..) in &scenario.faults {
        network.set_faults(*host, &Links::default(), &[]);
    }
    for probe in &scenario.probes {
        let failure = probe.after_healing().run(network, family).err();
        failures.extend(failure.map(|text| format!("after healing: {text}")));
    }
    failures
}
