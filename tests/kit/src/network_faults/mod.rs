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

#[cfg(target_os = "linux")]
pub use namespaces::Namespaces;
pub use network::{Arrival, Family, Faults, Flow, Host, Network};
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

/// For each of [`scenarios::changes_of_a_delay`], sends a burst from `sender` into the earlier delay, and then
/// sets the scenario's faults. Panics unless each packet arrives.
#[cfg(target_os = "linux")]
#[track_caller]
pub fn check_waiting_packets<F: Fn(&Faults) + Sync>(network: &mut Namespaces<F>, sender: Host) {
    // Three times the default limit of netem.
    const BURST: usize = 3000;
    let receiver = if sender == Host::Member {
        Host::Peer
    } else {
        Host::Member
    };
    let mut failures = Vec::new();
    for scenario in scenarios::changes_of_a_delay(sender) {
        network.set_faults(Host::Member, &scenario.earlier);
        let socket = network.send_burst(sender, receiver, BURST);
        set_faults(network, &scenario);
        let arrived = network.count_arrivals(&socket);
        if arrived != BURST {
            failures.push(format!("{}: {arrived} of {BURST} arrived", scenario.name));
        }
        network.set_faults(Host::Member, &Faults::default());
        assert!(!network.has_netem(), "{}: a queue is left", scenario.name);
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

fn set_faults(network: &mut impl Network, scenario: &Scenario) {
    for (host, faults) in &scenario.faults {
        let mut faults = faults.clone();
        for rule in &mut faults.peer_rules {
            rule.macs.fill(network.mac_of(Host::Peer));
        }
        network.set_faults(*host, &faults);
    }
}

fn run_scenario(network: &mut impl Network, scenario: &Scenario, family: Family) -> Vec<String> {
    network.set_faults(Host::Member, &scenario.earlier);
    set_faults(network, scenario);
    let mut failures = Vec::new();
    for probe in &scenario.probes {
        failures.extend(probe.run(network, family).err());
    }
    for (host, ..) in &scenario.faults {
        network.set_faults(*host, &Faults::default());
    }
    for probe in &scenario.probes {
        let failure = probe.after_healing().run(network, family).err();
        failures.extend(failure.map(|text| format!("after healing: {text}")));
    }
    failures
}
