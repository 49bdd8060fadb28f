//! Runs the shared test of effects on the script.

use std::process::Command;

use banquet_test_kit::network_faults::{Namespaces, Network, check, scenarios};
use banquet_test_kit::require;

use super::rules::derive_rules;
use super::script::render_script;

/// `prelude` runs before each script.
fn create_network(prelude: &'static str) -> impl Network {
    Namespaces::new(move |faults| {
        let script = format!(
            "{prelude}\n{}",
            render_script(&derive_rules(&faults.links, &faults.limits))
        );
        let ended = Command::new("sh").args(["-c", &script]).output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
    })
}

#[test]
#[ignore = "needs nftables, root"]
fn nft_loses_and_filters_packets() {
    require("root");
    require("nftables");
    // The fallback would hide a table that nft refuses.
    let mut network = create_network("iptables() { return 1; }");
    check(&mut network, &scenarios::losses());
    check(&mut network, &scenarios::filters());
    check(&mut network, &scenarios::loopback());
}

#[test]
#[ignore = "needs iptables, root"]
fn iptables_loses_packets_if_nft_fails() {
    require("root");
    require("iptables");
    check(
        &mut create_network("nft() { return 1; }"),
        &scenarios::losses(),
    );
}

#[test]
#[ignore = "needs nftables, netem, root"]
fn netem_disturbs_packets() {
    require("root");
    require("nftables");
    require("netem");
    check(&mut create_network(""), &scenarios::queues());
}
