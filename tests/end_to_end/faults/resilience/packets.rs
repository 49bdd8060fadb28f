//! Faults of some packets.

use super::trio::{TEST, trio};
use crate::commands::snapshots::DOCKER;
use crate::support::needs;

#[needs("docker")]
#[test]
fn filters_hit_only_their_packets_and_survive_a_reboot() {
    let pings = |count| {
        format!(
            "awk ''/^Icmp: [0-9]/ {{ exit $column != {count} }} {{ for (i = 1; i < NF; i++) if ($i == \"InEchos\") column = i }}'' /proc/net/snmp"
        )
    };
    let (none, one) = (pings(0), pings(1));
    let steps = format!(
        "
        partition a > b
        reboot b
        {{step: exec a, command: '! ping -c1 -W1 b && ping -c1 c'}}
        {{step: exec b, command: '! ping -c1 -W1 a && {none}'}}
        {{step: exec a, command: '{one}'}}
        heal
        {{step: drop a | b, percent: 100}}
        {{step: exec a, command: '! ping -c1 -W1 b && ping -c1 c'}}
        heal
        {{step: exec b, command: 'truncate -s 5M /big; httpd -h /; httpd -h / -p 53'}}
        reset b
        {{step: exec a, command: 'ping -c1 b && (wget -O /x b/big 2>&1 || true) | grep refused'}}
        heal
        {{step: limit b, rate: 100KB}}
        {{step: exec a, command: '! timeout 3 wget -qO /x b/big && test -s /x'}}
        heal
        dns a
        {{step: exec a, command: 'wget -qO /x b/big && ! timeout 1 wget -qO /x b:53/etc/hosts'}}
        heal
        {{step: exec a, command: 'wget -qO /x b:53/etc/hosts'}}"
    );
    trio(&format!("driver: {DOCKER}"), "", &steps)
        .kitchen(TEST)
        .succeeds();
}
