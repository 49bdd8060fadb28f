//! A command behaves as it does in a script, with each transport and in each place of the file.

use super::{GATE, case, cluster};
use crate::support::{Project, needs};

/// Each command passes only if no process has the word NEEDLE, which is also the name of the suite.
const HEAD: &str = "
x-absent: &absent if pgrep -af NEEDLE; then exit 1; fi
provisioner: {name: shell, command: *absent}
verifier: {name: shell, remote_exec: true, command: *absent}
lifecycle: {post_converge: [{remote: *absent}]}
suites: [{name: NEEDLE}]";

const STEPS: &str = r#"
- converge all
- {step: converge all, command_prefix: timeout 60 env -i PATH=/usr/bin:/bin}
- verify all
- {step: wait all, command: *absent, timeout: 20s}
- heartbeat: {exec: *absent, from: NEEDLE, count: 3, every: 10ms, concurrency: 1, timeout: 20s}
- {step: exec all, command: "pgrep -af NEEDLE | cat", expect: 1}
- {step: exec all, command: "pkill -f NEEDLE", expect: 1}
- {step: run, command: "! pgrep -af NEEDLE-local"}
- step: exec all
  command: |
    sh -c 'sleep 30; :' NEEDLE >/dev/null 2>&1 &
    until pgrep -f NEEDLE >/dev/null; do sleep 0.1; done
    until pkill -P $!; do sleep 0.1; done
    wait
- {step: exec all, command: "seq 300000 | grep -q 1; echo -n a | wc -c", expect: {matches: '^1$'}}
- {step: exec all, command: "{ echo a; exit 3; } | grep -q a", expect: 3}
- {step: exec all, command: "python3 -c 'for n in range(300000): print(n)' | grep -q 1"}
- {step: exec all, command: "trap 'echo bye' EXIT; sleep 40 & exit 4", expect: {exit_code: 4, contains: bye}, timeout: 20s}
"#;

fn project_with(plugins: &str) -> Project {
    let needle = format!("worker{:08x}", rand::random::<u32>());
    let head = format!("{plugins}{HEAD}").replace("NEEDLE", &needle);
    cluster(&head, &STEPS.replace("NEEDLE", &needle))
}

#[needs("pgrep", "sandbox")]
#[test]
fn worker_that_never_ran_is_not_found() {
    case("pgrep-finds-its-own-shell")
        .kitchen(GATE)
        .exits(10)
        .complains("exit code 1,");
}

#[needs("pgrep", "python3", "sandbox")]
#[test]
fn in_a_sandbox() {
    project_with("driver: sandbox").kitchen(GATE).succeeds();
}

#[needs("pgrep", "python3")]
#[test]
fn on_the_workstation() {
    project_with("driver: exec").kitchen(GATE).succeeds();
}

#[needs("docker-ssh", "pgrep", "python3")]
#[test]
fn in_a_container() {
    project_with("driver: {name: docker, image: 'banquet/debian-ssh:1'}")
        .kitchen(GATE)
        .succeeds();
}

#[needs("docker-ssh", "pgrep", "python3")]
#[test]
fn over_ssh() {
    let plugins = "driver: {name: docker, image: 'banquet/debian-ssh:1', run_command: /usr/sbin/sshd -D, prepare: false}
transport: {name: ssh, username: kitchen, password: kitchen}";
    project_with(plugins).kitchen(GATE).succeeds();
}

#[needs("pgrep", "python3")]
#[test]
fn with_a_transport_in_another_program() {
    let project = project_with("driver: exec\ntransport: mine");
    project.kitchen("plugin new transport mine").succeeds();
    project.kitchen(GATE).succeeds();
}

#[needs("pgrep", "user-sandbox")]
#[test]
fn sandbox_of_an_ordinary_user_hides_its_name_and_can_still_nest_namespaces() {
    let steps = "- {step: exec worker, command: '! pgrep -af worker'}\n- {step: exec worker, command: unshare -rpf --mount-proc true}";
    cluster("driver: sandbox\nsuites: [{name: worker}]", steps)
        .as_ordinary_user()
        .kitchen(GATE)
        .succeeds();
}
