//! Services are not machines.

use super::{multisuite, project, with_keys, with_steps};
use crate::support::needs;

/// Exits with 3 when it finds the file /crash, and removes that file first.
const FRAGILE: &str = "
services:
  app:
    <<: *base
    restart: always
    command: sh -c 'echo running now; until rm /crash 2>/dev/null; do sleep 0.1; done; echo out of luck; exit 3'
  other: *idle";

const CRASH: &str =
    "{step: exec app, command: '(sleep 1; touch /crash) >/dev/null 2>&1 &'}\nsleep 4s";

#[needs("compose")]
#[test]
fn exit_fails_the_step_if_the_policy_lasts_until_healthy() {
    with_keys("restart: until-healthy", FRAGILE, CRASH)
        .kitchen("test --destroy=always")
        .exits(10)
        .complains("the service app has ended with exit code 3")
        .complains("out of luck");
}

#[needs("compose")]
#[test]
fn allow_exit_keeps_the_restart_policy_which_does_not_undo_a_kill() {
    let steps = format!(
        "{CRASH}
         wait app
         kill app
         {{step: wait app, timeout: 3s, expect_failure: true}}
         start app"
    );
    let config = format!(
        "suites: [{{name: app, driver: {{allow_exit: true}}}}]\n{}",
        multisuite(&steps)
    );
    let project = project(FRAGILE, &config);
    project.kitchen("test").succeeds();
    assert_eq!(
        project
            .read(".kitchen/logs/main-app-compose.log")
            .matches("running now")
            .count(),
        3
    );
}

#[needs("compose")]
#[test]
fn output_goes_to_the_log_and_the_report_and_old_lines_do_not_count() {
    let services = "services: {app: {<<: *base, command: \"sh -c '[ -e /ran ] || echo first start >&2; touch /ran; echo listening; sleep 3600'\"}}";
    let steps = "
        {step: wait app, log: {matches: '^first st.rt'}}
        reboot app
        {step: wait app, log: {matches: 'l.stening'}}
        {step: wait app, log: {matches: '^first st.rt'}, timeout: 1s, expect_failure: true}";
    let project = with_steps(services, steps);
    project.kitchen("test").succeeds().prints_no("first start");
    let log = project.read(".kitchen/logs/main-app-compose.log");
    assert_eq!(log.matches("first start").count(), 1, "{log}");
    project
        .kitchen("report --format html")
        .prints("first start");
}

#[needs("compose", "nftables")]
#[test]
fn one_shot_services_take_no_part_in_faults() {
    let services = "
services:
  seed: {<<: *base, command: echo seeded}
  a: *idle
  b: *idle";
    let steps = "
        {step: wait seed, log: {matches: seeded}}
        sleep 1s
        partition a | rest
        {step: exec b, command: ping -c1 -W1 a, expect_failure: {exit_code: 1}}
        heal
        {step: kill seed, for: 100ms}
        {step: exec b, command: ping -c1 -W5 a}";
    let project = with_steps(services, steps);
    project
        .kitchen("test")
        .exits(10)
        .prints("`kill seed` has no effect: the service seed has already ended");
}

#[needs("compose", "nftables", "curl")]
#[test]
fn sidecar_shares_faults_and_restarts_of_its_network() {
    let services = "
services:
  pod: *idle
  web: {<<: *image, command: httpd -f -p 80 -h /etc, network_mode: 'service:pod'}
  client: *idle";
    let answers = "{step: wait client, command: wget -qO- http://pod/passwd}";
    let is_cut_off =
        "{step: exec client, command: ping -c1 -W1 pod, expect_failure: {exit_code: 1}}";
    let steps = format!(
        "{answers}
         partition web | rest
         {is_cut_off}
         {{step: converge pod, environment: {{VERSION: 2}}}}
         {is_cut_off}
         heal
         {answers}
         reboot pod
         {answers}
         {{step: run, command: \"curl -fsS --noproxy '*' http://{{{{peers.web.ports.80}}}}/passwd\"}}"
    );
    with_steps(services, &steps).kitchen("test").succeeds();
}

#[needs("compose")]
#[test]
fn image_without_a_shell_runs_simple_commands() {
    let dockerfile =
        "FROM banquet/busybox:1 AS tools\nFROM scratch\nCOPY --from=tools /bin/busybox /\n";
    let services = "services: {bare: {build: ., command: /busybox sleep 3600}}";
    let steps = "
        {step: exec bare, command: \"/busybox echo 'one; two'\", expect: {contains: one; two}}
        {step: exec bare, command: /busybox false, expect_failure: {exit_code: 1}}
        {step: exec bare, command: /busybox echo | /busybox cat, expect_failure: true}";
    let project = with_steps(services, steps).file("Dockerfile", dockerfile);
    let ran = project.kitchen("test").exits(3);
    ran.prints_in_order(&["Step 2 failed as expected", "the image has no shell"]);
    let ran = project
        .kitchen("step main '{step: pause bare, process: sleep}'")
        .exits(3);
    ran.complains("has no shell");
    project
        .kitchen("step main '{step: kill bare, process: sleep, for: 100ms}'")
        .succeeds()
        .prints("exit code 137");
    project.kitchen("step main 'wait bare'").succeeds();
    project
        .kitchen("gc --yes --all")
        .succeeds()
        .prints("Removed image");
}

#[needs("compose")]
#[test]
fn heartbeat_uses_the_network_that_it_shares_with_its_target() {
    let services = "
services:
  web: {<<: *base, command: httpd -f -p 80 -h /etc, networks: {back: , front: {aliases: [shop]}}}
  inside: {<<: *idle, networks: [back]}
  outside: {<<: *idle, networks: [front]}
networks: {back: , front: }";
    let steps = "
        {step: wait web, port: 80}
        {heartbeat: {http: 'http://web/passwd', from: inside, count: 2}}
        {heartbeat: {http: 'http://shop/passwd', from: outside, count: 2}}
        {step: wait outside, http: 'http://web/passwd', timeout: 10s}
        {heartbeat: {tcp: 'inside:80', from: outside, count: 1}}";
    let ran = with_steps(services, steps).kitchen("test").exits(3);
    ran.prints_in_order(&["Finished step 4", "have no network in common"]);
}

#[needs("compose")]
#[test]
fn sidecar_stays_in_the_old_network_after_a_crash() {
    let services = "
services:
  pod: {<<: *idle, restart: always}
  web: {<<: *image, command: httpd -f -p 80 -h /etc, network_mode: 'service:pod'}
  client: *idle";
    let answers = "{step: wait client, command: wget -qO- http://pod/passwd}";
    let is_refused = "{step: exec client, command: wget -qO- http://pod/passwd, expect_failure: {contains: refused}}";
    let steps = format!(
        "{answers}
         {{step: kill pod, process: true}}
         wait pod
         {is_refused}
         {{step: stop pod, for: 100ms}}
         {answers}
         {{step: kill pod, for: 100ms}}
         {is_refused}
         reboot pod
         {answers}"
    );
    with_steps(services, &steps)
        .kitchen("test")
        .succeeds()
        .prints("web stays in the network that pod had before its crash");
}

mod smoke {
    use super::*;

    #[needs("compose")]
    #[test]
    fn exit_fails_the_test_despite_a_restart_policy() {
        for rest in [
            "",
            "{step: kill app, for: 100ms}",
            "{step: exec app, command: 'false', expect_failure: true}",
        ] {
            let project = with_steps(FRAGILE, &format!("{CRASH}\n{rest}"));
            let ran = project.kitchen("test --destroy=always").exits(10);
            ran.prints("app exited with code 3")
                .prints("no fault explains that");
        }
    }

    #[needs("compose")]
    #[test]
    fn replica_can_join_later_and_leave() {
        let steps = "
            {step: exec web-1, command: ping -c1 -W1 web-2, expect_failure: {exit_code: 1}}
            create web-2
            {step: exec web-1, command: ping -c1 -W5 web-2}
            destroy web-1
            {step: exec web-2, command: ping -c1 -W5 web}";
        with_steps("services: {web: {<<: *idle, scale: 2}}", steps)
            .kitchen("test")
            .succeeds();
    }
}
