//! Faults of one link or port, which need a third member to show what they spare.

use serde_json::json;

use super::with_config;
use crate::support::needs;

const CLUSTER: &str = r#"
platforms: [{name: vm}]
suites: [{name: a}, {name: b}, {name: c}]
multisuites:
- name: trio
  steps:
  - concurrent: [converge a, converge b, converge c]
  - {step: exec a b c, command: 'hostname >/srv/index.html && httpd -p 80 -h /srv && httpd -p 81 -h /srv'}

  - {step: exec a, command: ip addr add 10.78.0.200/24 dev eth0}
  - {step: exec c, command: wget -qO- 10.78.0.200 | grep a-vm}
  - during: partition a | rest
    steps:
    - {step: exec c, command: arping -c 2 -w 2 -I eth0 10.78.0.200, expect: {exit_code: 1}}
    - {step: exec b, command: ip addr add 10.78.0.200/24 dev eth0}
    - {step: exec b, command: arping -U -c 2 -I eth0 10.78.0.200}
    - {step: exec a, command: arping -U -c 2 -I eth0 10.78.0.200}
    - {step: exec c, command: timeout 60 wget -qO- 10.78.0.200 | grep b-vm}
    - {step: exec a, command: ip addr add 10.78.0.201/24 dev eth0 && ! ping -c 1 -W 2 -I 10.78.0.201 c}
  - {step: wait a, command: ping -c 1 -I 10.78.0.201 c && ping -c 1 b}

  - during: {step: delay a > b, by: 2s, port: 80}
    steps:
    - {step: exec a, command: 's=$(date +%s); wget -qO- b && [ $(($(date +%s) - s)) -ge 4 ]'}
    - {step: wait a, command: timeout 2 wget -qO- b:81 && timeout 2 wget -qO- c}
    - {step: wait c, command: timeout 2 wget -qO- b}

  - during: reset a | b
    steps:
    - {step: exec a, command: wget -qO- b, expect_failure: {contains: Connection refused}}
    - {step: exec b, command: wget -qO- a, expect_failure: {contains: Connection refused}}
    - {step: exec a b, command: wget -qO- c}
  - {step: exec a, command: wget -qO- b}
"#;

#[needs("qemu")]
#[test]
fn a_floating_address_moves_in_a_partition_and_faults_hit_one_edge_or_port() {
    let project = with_config(&json!({"boot_cache": false}), CLUSTER);
    project.kitchen("test --gate").succeeds();
}
