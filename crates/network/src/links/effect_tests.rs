//! Runs the shared test of effects on the script.

use std::process::Command;

use banquet_test_kit::network_faults::{
    Faults, Host, Namespaces, check, check_waiting_packets, scenarios,
};
use banquet_test_kit::stock_kernel;

use super::rules::derive_rules;
use super::script::render_script;

/// `prelude` runs before each script.
fn create_network(prelude: &'static str) -> Namespaces<impl Fn(&Faults) + Sync> {
    Namespaces::new(move |faults| {
        let script = format!(
            "{prelude}\n{}",
            render_script(&derive_rules(&faults.links, &faults.limits, &[]))
        );
        let ended = Command::new("sh").args(["-c", &script]).output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
    })
}

#[banquet_test_kit::needs("nftables", "root")]
#[test]
fn nft_loses_and_filters_packets() {
    // The fallback would hide a table that nft refuses.
    let mut network = create_network("iptables() { return 1; }");
    check(&mut network, &scenarios::losses());
    check(&mut network, &scenarios::filters());
    check(&mut network, &scenarios::loopback());
}

#[banquet_test_kit::needs("iptables", "root")]
#[test]
fn iptables_loses_packets_if_nft_fails() {
    check(
        &mut create_network("nft() { return 1; }"),
        &scenarios::losses(),
    );
}

#[banquet_test_kit::needs("nftables", "netem", "root")]
#[test]
fn netem_disturbs_packets() {
    check(&mut create_network(""), &scenarios::queues());
}

#[banquet_test_kit::needs("nftables", "netem", "root")]
#[test]
fn netem_loses_no_waiting_packet() {
    check_waiting_packets(&mut create_network(""), Host::Member);
}

#[banquet_test_kit::needs("stock-kernel")]
#[test]
fn stock_kernel_has_the_same_effects() {
    stock_kernel::run_tests("links::effect_tests::");
}
