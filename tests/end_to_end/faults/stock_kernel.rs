//! Sandboxes on Debian's kernel, which has netem, and can be given fewer modules.
#![cfg(target_os = "linux")]

use banquet_test_kit::{kitchen_path, needs, stock_kernel};

const ROOT: u32 = 0;
const NOBODY: u32 = 65534;

const CLUSTER: &str = "
provisioner: dummy
platforms: [{name: host}]
suites: [{name: app}, {name: db}]
multisuites:
- name: main
  steps:
  - create app db";

/// The holders read nothing during the burst, as on a busy machine. The receiver's kernel counts the datagrams
/// for its closed port.
const BURST: &str = r#"
  - {step: drop app, percent: 30, for: 1ms}
  - {step: delay app, by: DELAY}
  - {step: run, command: '{ pgrep -f " hol[d] --project" || true; } | tee holders | xargs -r kill -STOP'}
  - step: exec app
    command: >-
      tc qdisc; perl -MSocket -e 'socket S, AF_INET, SOCK_DGRAM, 0;
      $db = sockaddr_in 9, inet_aton "{{peers.db.address}}"; send S, "x", 0, $db for 1..3000'
  - {step: run, command: xargs -r kill -CONT <holders}
  - {step: dns app db, for: 1ms}"#;
const NONE_HAS_ARRIVED: &str = r#"
  - {step: exec db, command: 'grep "^Udp: [0-9]* 0 " /proc/net/snmp'}"#;
const ALL_ARRIVE_AFTER_HEAL: &str = r#"
  - heal
  - {step: wait db, command: 'grep "^Udp: [0-9]* 3000 " /proc/net/snmp', timeout: 2m}"#;

/// Returns the output of `kitchen test`, which must end with `exit_code`.
fn test_cluster(user: u32, missing_modules: &[&str], steps: &str, exit_code: u8) -> String {
    // The checkout may be closed to the user. Netem can release a burst faster than a bridge takes it.
    let script = format!(
        r#"cd && printf %s "$1" >kitchen.yml && touch kitchen && mount --bind "$0" kitchen || exit
        [ {user} != {ROOT} ] || sysctl net.core.netdev_max_backlog=10000
        setpriv --reuid {user} --regid {user} --clear-groups ./kitchen test
        [ $? = {exit_code} ]"#
    );
    let kitchen = kitchen_path().display().to_string();
    // The guest's root is an overlay, so `host` would make root search all of this machine for private files.
    let rootfs = if user == ROOT { "/" } else { "host" };
    let config = format!("driver: {{name: sandbox, rootfs: {rootfs}}}{CLUSTER}{steps}");
    stock_kernel::run(&["sh", "-c", &script, &kitchen, &config], missing_modules)
}

/// One guest serves both checks, because its start takes most of the time.
#[needs("stock-kernel")]
#[test]
fn ordinary_user_loses_no_packet_and_is_told_of_a_missing_module() {
    let burst = BURST.replace("DELAY", "1h");
    let limit = "\n  - {step: limit app, rate: 4096}";
    let steps = [&burst, NONE_HAS_ARRIVED, ALL_ARRIVE_AFTER_HEAL, limit].concat();
    // The table of effects has nft_compat, so this covers the other way to a queue.
    let printed = test_cluster(NOBODY, &["nft_compat", "nft_limit"], &steps, 20);
    assert!(!printed.contains("qdisc netem"));
    assert!(printed.contains("nft_limit") && !printed.contains("needs root"));
}

#[needs("stock-kernel")]
#[test]
fn netem_takes_over_without_nfqueue() {
    let steps = BURST.replace("DELAY", "10s") + ALL_ARRIVE_AFTER_HEAL;
    let printed = test_cluster(ROOT, &["xt_NFQUEUE", "nft_queue"], &steps, 0);
    assert!(printed.contains("qdisc netem"));
}
