//! Sandboxes on Debian's kernel, which has netem, and can be given fewer modules.
#![cfg(target_os = "linux")]

use banquet_test_kit::{kitchen_path, stock_kernel};

const ROOT: u32 = 0;
const NOBODY: u32 = 65534;

const CLUSTER: &str = "
driver: sandbox
provisioner: dummy
platforms: [{name: host}]
suites: [{name: app}, {name: db}]
multisuites:
- name: main
  steps:
  - create app db";

/// The receiver's kernel counts the datagrams for its closed port.
const BURST: &str = r#"
  - {step: drop app, percent: 30, for: 1ms}
  - {step: delay app, by: 10s}
  - {step: exec app, command: tc qdisc}
  - step: exec app
    command: >-
      perl -MSocket -e 'socket S, AF_INET, SOCK_DGRAM, 0;
      $db = sockaddr_in 9, inet_aton "{{peers.db.address}}"; send S, "x", 0, $db for 1..3000'
  - {step: dns app db, for: 1ms}
  - heal
  - {step: wait db, command: 'grep "^Udp: [0-9]* 3000 " /proc/net/snmp', timeout: 2m}"#;

/// Returns the output of `kitchen test`, which must end with `exit_code`.
fn test_cluster(user: u32, missing_modules: &[&str], steps: &str, exit_code: u8) -> String {
    // The checkout may be closed to the user.
    let script = format!(
        r#"cd && printf %s "$1" >kitchen.yml && touch kitchen && mount --bind "$0" kitchen || exit
        setpriv --reuid {user} --regid {user} --clear-groups ./kitchen test
        [ $? = {exit_code} ]"#
    );
    let kitchen = kitchen_path().display().to_string();
    let config = format!("{CLUSTER}{steps}");
    stock_kernel::run(&["sh", "-c", &script, &kitchen, &config], missing_modules)
}

#[test]
#[ignore = "needs stock-kernel"]
fn holders_deliver_a_burst_with_the_queue_of_nftables() {
    let printed = test_cluster(ROOT, &["nft_compat"], BURST, 0);
    assert!(!printed.contains("qdisc netem"));
}

#[test]
#[ignore = "needs stock-kernel"]
fn netem_delivers_a_burst_without_nfqueue() {
    let printed = test_cluster(ROOT, &["xt_NFQUEUE", "nft_queue"], BURST, 0);
    assert!(printed.contains("qdisc netem"));
}

#[test]
#[ignore = "needs stock-kernel"]
fn ordinary_user_gets_netem_and_the_name_of_a_missing_module() {
    // One guest serves both, because its start takes most of the time.
    let steps = format!("{BURST}\n  - {{step: limit app, rate: 4096}}");
    let printed = test_cluster(NOBODY, &["nft_limit"], &steps, 20);
    assert!(printed.contains("qdisc netem"));
    assert!(printed.contains("nft_limit") && !printed.contains("needs root"));
}
