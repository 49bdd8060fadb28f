//! Windows and two kinds of Linux in one multisuite. The stand-in has its own address on their network,
//! so the rules of the Linux members act on real packets. Its own firewall only stores rules.

use std::process::Command;

use banquet_test_kit::stand_ins::windows::StandIn;

use crate::support::{Project, ask_docker, needs};

/// A network, and a container that lends its address to the stand-in. Both have this name.
struct Lab(String);

impl Lab {
    fn create() -> Self {
        let lab = Self(format!("banquet-test-{:08x}", rand::random::<u32>()));
        let name = &lab.0;
        ask_docker(&["network", "create", name]);
        ask_docker(&[
            "run",
            "-d",
            "--name",
            name,
            "--network",
            name,
            "banquet/busybox:1",
            "sleep",
            "1800",
        ]);
        lab
    }

    fn inspect(&self, format: &str) -> String {
        let found = ask_docker(&["container", "inspect", "--format", format, &self.0]);
        found.trim().to_owned()
    }

    fn start_windows(&self) -> StandIn {
        let address = self.inspect("{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}");
        StandIn::start_in_namespace(&self.inspect("{{.State.Pid}}"), &address)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        for words in [&["rm", "-f"][..], &["network", "rm"]] {
            let _ = Command::new("docker").args(words).arg(&self.0).output();
        }
    }
}

/// The fixture `client-server` with a third platform for its client.
fn project(network: &str, windows: &StandIn, steps: &str) -> Project {
    let local = format!(
        "driver: {{network: {network}}}
platforms:
- {{name: busybox, driver: {{image: 'banquet/busybox:1'}}}}
- {{name: debian-12, driver: {{image: 'banquet/debian:1'}}}}
- {{name: windows-2022, driver: {{name: proxy, host: {host}}}, transport: {transport}}}
multisuites:
- name: acceptance
  platforms: {{server: [busybox, debian-12], client: all}}
  steps:
  - converge server
  - wait server
{steps}",
        host = windows.variables["WINDOWS_HOST"],
        transport = windows.settings(),
    );
    Project::copy_of("fixtures/client-server")
        .file("kitchen.local.yml", &local)
        .env("no_proxy", "*")
}

const REQUEST: &str =
    "(Invoke-WebRequest -TimeoutSec 3 -NoProxy http://{{peers.server.address}}/).RawContent";

#[needs("docker", "docker-debian", "nsenter", "root", "winrm")]
#[test]
fn each_client_reaches_each_server() {
    let lab = Lab::create();
    let windows = lab.start_windows();
    let steps = format!(
        r#"
  - {{step: converge client, excludes: [windows-2022]}}
  - {{step: exec client, command: greet server, expect: &hello {{contains: "hello from {{{{peers.server.platform}}}}"}}, excludes: [windows-2022]}}
  - {{step: exec client, command: "{REQUEST}", expect: *hello, includes: [windows-2022]}}
  - {{step: exec server, command: grep -w client /etc/hosts, expect: {{contains: "{{{{peers.client.address}}}}"}}}}
  - step: exec client
    command: Get-Content C:\Windows\System32\drivers\etc\hosts
    expect: {{contains: "{{{{peers.server.address}}}} server"}}
    includes: [windows-2022]
"#
    );
    project(&lab.0, &windows, &steps)
        .kitchen("test")
        .succeeds()
        .prints_in_order(&[
            r"server \ client  busybox  debian-12  windows-2022",
            "busybox          passed   passed     passed",
            "debian-12        passed   passed     passed",
        ]);
}

#[needs("docker", "docker-debian", "nftables", "nsenter", "root", "winrm")]
#[test]
fn network_faults_act_between_windows_and_linux() {
    let lab = Lab::create();
    let windows = lab.start_windows();
    let request = format!("step: exec client, command: \"{REQUEST}\"");
    let mut steps = String::new();
    for fault in [
        "partition server | client",
        "partition server > client",
        "partition client > server",
        "partition server | client, port: 80",
        "drop client, percent: 100",
        "drop server, percent: 100",
        "reset server | client",
        "delay client > server, by: 5s",
    ] {
        steps += &format!(
            "  - {{step: {fault}}}\n  - {{{request}, expect_failure: true}}\n  - heal\n  - {{{request}}}\n"
        );
    }
    project(&lab.0, &windows, &steps)
        .kitchen("test --gate server-debian-12-client-windows")
        .succeeds();
    let chaos = "  - chaos: {faults: [{fault: delay client > server, by: 1s}], for: 2m}";
    project(&lab.0, &windows, chaos).kitchen("plan").succeeds();
    project(
        &lab.0,
        &windows,
        "  - {step: delay server > client, by: 1s}",
    )
    .kitchen("test")
    .exits(3)
    .complains("client has Windows");
}
