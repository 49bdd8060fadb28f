//! The cluster of a round of faults, and its steps. Each member serves a file from a volume.

use std::{fs, io};

use crate::config::IMAGE;
use crate::place::Place;
use crate::plan::Driver;

pub const MEMBERS: [&str; 3] = ["a", "b", "c"];

const DELAY: &str = "{step: delay a > b, by: 50ms, port: 80}";
const DUPLICATE: &str = "{step: duplicate a, percent: 50}";

/// A sandbox has perl, but perhaps no BusyBox.
const SANDBOX: &str = r#"
driver: {name: sandbox, volumes: [/data], stop_timeout: 1}
platforms: [{name: host}]
provisioner:
  name: shell
  command: &serve |
    perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1) or die;
      $SIG{PIPE} = "IGNORE"; while ($c = $s->accept) { print $c qx(cat /data/name); close $c }' serves-TOKEN >/dev/null 2>&1 &
suites:
- &member {name: a, start: *serve, ready: {port: 80}}
- {<<: *member, name: b}
- {<<: *member, name: c}
"#;

const DOCKER: &str = "
driver:
  name: docker
  image: IMAGE
  pull: never
  dns: [127.0.0.1]
  volume: /data
  run_command: [httpd, -f, -h, /data, -r, serves-TOKEN]
  run_options: --restart always
  stop_signal: SIGKILL
platforms: [{name: host}]
provisioner: {name: shell, command: 'true'}
suites: [{name: a, ready: {port: 80}}, {name: b, ready: {port: 80}}, {name: c, ready: {port: 80}}]
";

const SERVICES: &str = "
services:
  a: &member
    image: IMAGE
    pull_policy: never
    dns: 127.0.0.1
    volumes: [/data]
    command: httpd -f -h /data -r serves-TOKEN
    restart: always
    stop_grace_period: 1s
  b: {<<: *member, volumes: [/data, 'named-TOKEN:/named']}
  c: *member
volumes: {named-TOKEN: }
";

pub fn write(place: &Place, driver: Driver, token: &str) -> io::Result<()> {
    let fill = |text: &str| text.replace("IMAGE", IMAGE).replace("TOKEN", token);
    let top = match driver {
        Driver::Sandbox => SANDBOX,
        Driver::Compose => {
            fs::write(place.project().join("compose.yaml"), fill(SERVICES))?;
            "compose: compose.yaml\n"
        }
        _ => DOCKER,
    };
    let steps = "[converge a b c, {step: wait a b c, port: 80}]";
    place.configure(&fill(&format!(
        "{top}multisuites: [{{name: trio-TOKEN, steps: {steps}}}]\n"
    )))
}

/// The step of the round with this index. It leaves no fault in force.
pub fn fault_step(driver: Driver, index: u32) -> String {
    let server = if driver == Driver::Sandbox {
        "perl"
    } else {
        "httpd"
    };
    let crash = format!("{{step: kill b, process: {server}, for: 50ms}}");
    let steps = [
        (
            "partition a | b c",
            "{step: kill b, silent: true, for: 50ms}",
        ),
        (DELAY, "{step: recreate b, anonymous_volumes: keep}"),
        (
            "reset a | b",
            "{step: kill b, silent: true, new_address: true, for: 50ms}",
        ),
        (DUPLICATE, &crash),
        (DELAY, "{step: reboot b, new_address: true}"),
        (
            &format!("[{DELAY}, {DUPLICATE}, reset b | c, partition a | c]"),
            "sleep 50ms",
        ),
        (
            "partition b | c",
            "{step: recreate a b, anonymous_volumes: keep}",
        ),
    ];
    let (network, inner) = steps[index as usize % steps.len()];
    format!("{{during: {network}, steps: [{inner}]}}")
}

pub fn marking_step() -> String {
    let steps = MEMBERS.map(|it| format!("{{step: exec {it}, command: echo {it} >/data/name}}"));
    format!("{{concurrent: [{}]}}", steps.join(", "))
}

/// Passes if each member reaches each one by its name, and gets the file of [`marking_step`].
pub fn checking_step(driver: Driver) -> String {
    let fetch = match driver {
        Driver::Sandbox => {
            "perl -MIO::Socket::INET -e 'print readline IO::Socket::INET->new(shift)' $peer:80"
        }
        _ => "wget -qO- http://$peer/name",
    };
    let command = format!(
        r#"for peer in a b c; do [ "$(timeout 5 {fetch})" = $peer ] || {{ echo no $peer; exit 1; }}; done"#
    );
    format!("{{step: wait a b c, command: {command:?}, timeout: 30s}}")
}
