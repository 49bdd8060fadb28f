//! The pool, failures and kills, with real dnsmasq and emulated controllers.

use std::process::Stdio;

use banquet_test_kit::serve::eventually;
use banquet_test_kit::stand_ins::lab::{self, Lab};
use banquet_test_kit::{Project, find_processes, needs};
use serde_json::{Value, json};

use super::{Change, assert_nothing_is_left, config, driver, pair};

const CHECK: &str = "{step: exec a, command: ping -c 1 b}";

fn light(options: &str) -> Lab {
    Lab::start(&format!("--light {options}"))
}

fn ipmi(lab: &Lab, words: &str) -> String {
    let line = format!(
        "ipmitool -I lanplus -C 3 -H 127.0.0.1 -p 8002 -U lab -P {} {words}",
        lab::PASSWORD
    );
    String::from_utf8(lab.shell(&line).output().unwrap().stdout).unwrap()
}

#[needs("metal")]
#[test]
fn two_runs_at_once_get_different_hosts_and_a_third_gets_none() {
    let lab = light("4");
    let four = |it: &mut Value| {
        it["hosts"] = (1..=4)
            .map(|number| lab::host(number, &lab.fingerprint))
            .collect();
    };
    let projects = [(); 3].map(|()| pair(&lab, CHECK, four));
    for running in [&projects[0], &projects[1]].map(|it| it.start("create")) {
        running.wait().succeeds();
    }
    assert_eq!(lab.lease_count(), 4);
    projects[2]
        .kitchen("create")
        .exits(20)
        .complains("too few free hosts")
        .complains("r3 is leased by ");
    projects[2].kitchen("destroy").succeeds();
    projects[0]
        .kitchen("exec a-lab -c hostname")
        .succeeds()
        .prints("a-lab");

    let patient = pair(&lab, CHECK, |it| {
        four(it);
        it["lease_timeout"] = "5m".into();
    });
    let waiting = patient.start("test").until("; waiting");
    projects[0].kitchen("destroy").succeeds();
    waiting.wait().succeeds();
    assert_eq!(lab.lease_count(), 2);
}

#[needs("metal")]
#[test]
fn a_host_that_is_on_is_left_alone_unless_it_may_be_taken_over() {
    let lab = light("2");
    ipmi(&lab, "power on");
    let project = pair(&lab, CHECK, |_| {});
    project
        .kitchen("doctor")
        .exits(1)
        .prints("host r2 is switched on, and has no lease");
    project
        .kitchen("test --destroy=always")
        .exits(20)
        .complains("r2 is switched on, and has no lease");
    assert_eq!(
        (ipmi(&lab, "power status").trim(), lab.lease_count()),
        ("Chassis Power is on", 0)
    );

    let project = pair(&lab, CHECK, |it| it["hosts"][1]["take_over"] = true.into());
    project.kitchen("test").succeeds();
    assert_eq!(ipmi(&lab, "power status").trim(), "Chassis Power is off");
}

#[needs("metal")]
#[test]
fn wrong_logins_and_certificates_name_the_host() {
    let lab = light("2");
    for (host, key, value, cause) in [
        (
            0,
            "password",
            json!("wrong-password"),
            "refuses the user lab",
        ),
        (
            1,
            "password",
            json!("wrong-password"),
            "refuses the user lab",
        ),
        (1, "username", json!("nobody"), "refuses the user nobody"),
        (
            0,
            "fingerprint",
            json!(null),
            &format!("fingerprint: {}", lab.fingerprint),
        ),
        (
            0,
            "fingerprint",
            json!("ab".repeat(32)),
            "another fingerprint",
        ),
        (1, "url", json!("ipmi://127.0.0.1:9"), "ipmitool: "),
    ] {
        let project = pair(&lab, CHECK, |it| {
            it["hosts"][host]["bmc"][key] = value;
            it["bmc_timeout"] = if key == "url" { 9 } else { 90 }.into();
        });
        let ran = project
            .kitchen("create")
            .complains(&format!("host r{}, controller", host + 1))
            .complains(cause);
        assert!(ran.code != Some(0) && !ran.transcript().contains("wrong-password"));
        assert!(
            key == "url" || !ran.out.contains("trying again"),
            "{}",
            ran.transcript()
        );
    }
    assert_eq!(lab.lease_count(), 0);
    let project = pair(&lab, CHECK, |it| {
        it["hosts"][0]["bmc"]["fingerprint"] = Value::Null;
        it["hosts"][0]["bmc"]["ca_file"] = json!(lab.directory.join("certificate.pem"));
    });
    project.kitchen("doctor").succeeds();
}

#[needs("metal")]
#[test]
fn a_boot_that_does_not_finish_is_cycled_once_and_names_its_stage() {
    let cases: [(&str, Change, &str); 4] = [
        (
            "2",
            |it| it["hosts"][0]["mac"] = "52:54:00:77:00:77".into(),
            "no DHCP request",
        ),
        ("2 --no-dhcp", |_| {}, "no download"),
        (
            "2",
            |it| it["boot"]["installer"] = true.into(),
            "no report from the installer",
        ),
        ("2", |it| it["boot"]["append"] = "quiet".into(), "no ssh"),
    ];
    for (options, change, stage) in cases {
        let lab = light(options);
        let project = pair(&lab, CHECK, |it| {
            change(it);
            it["boot_timeout"] = 10.into();
        });
        let ran = project.kitchen("create a-lab").exits(20);
        let ran = ran.complains(&format!(
            "host r1 has not booted, also after a power cycle: {stage}"
        ));
        assert_eq!(ran.out.matches("cycling its power").count(), 1);
        assert!(project.read(".kitchen/a-lab.yml").contains("stage: "));
        project.kitchen("destroy").succeeds();
        assert_nothing_is_left(&lab, &project);
    }
}

#[needs("metal")]
#[test]
fn a_port_that_is_in_use_or_forbidden_is_explained() {
    let lab = light("2");
    let script = "$s = IO::Socket::INET->new(LocalPort => 69, Proto => 'udp') or die; $| = 1; print 1; sleep 600";
    let mut command = lab.shell(&format!(
        "exec perl -MIO::Socket::INET -e {}",
        shell_words::quote(script)
    ));
    let mut other = command.stdout(Stdio::piped()).spawn().unwrap();
    std::io::Read::read_exact(other.stdout.as_mut().unwrap(), &mut [0]).unwrap();
    let ran = pair(&lab, CHECK, |_| {}).kitchen("create a-lab");
    other.kill().and_then(|()| other.wait()).unwrap();
    ran.exits(20)
        .complains("host r1: start the boot server on lab0")
        .complains("in use");

    let project =
        pair(&lab, CHECK, |it| it["lease_directory"] = "leases".into()).as_ordinary_user();
    project
        .kitchen("create a-lab")
        .exits(20)
        .complains("host r1")
        .complains("setcap");
}

#[needs("metal")]
#[test]
fn the_host_is_wiped_before_it_returns_to_the_pool() {
    let lab = light("2");
    let project = pair(&lab, "kill a", |it| {
        it["wipe_command"] = "echo wiped $(hostname); false".into();
    });
    project.kitchen("create").succeeds();
    project
        .kitchen("destroy")
        .exits(20)
        .complains("keeps its lease");
    assert_eq!(lab.lease_count(), 2);
    project.write(
        "kitchen.yml",
        &project.read("kitchen.yml").replace("; false", ""),
    );
    project.kitchen("step pair 'kill a'").succeeds();
    project
        .kitchen("destroy")
        .succeeds()
        .prints("wiped a-lab")
        .prints("wiped b-lab");
    assert_nothing_is_left(&lab, &project);
}

#[needs("metal")]
#[test]
fn a_reinstalled_member_keeps_its_new_image_and_is_out_of_service_until_its_converge() {
    let lab = light("2 --no-dhcp");
    let initrd = ["initrd", "release2"].map(|it| lab::fixture().join("images").join(it));
    let steps = format!(
        "{{step: reinstall a, boot: {{initrd: {}}}}}, reboot a, \
         {{step: exec a, command: grep 2 /etc/release && ping -c 1 b}}, \
         {{rolling: {{over: '*', steps: ['reinstall {{{{member.suite}}}}'], min_in_service: 1}}}}",
        json!(initrd)
    );
    let project = pair(&lab, &steps, |it| it["boot"]["dhcp"] = json!({}));
    let ran = project.kitchen("test").exits(10).prints("Finished step 4");
    ran.complains("lack a converge after their reinstall");
}

#[needs("metal")]
#[test]
fn gc_switches_off_a_host_whose_state_is_lost() {
    let lab = light("2");
    let project = pair(&lab, CHECK, |_| {});
    project.kitchen("create").succeeds();
    std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
    project
        .kitchen("gc --yes")
        .succeeds()
        .prints("lease of host r1");
    assert_nothing_is_left(&lab, &project);
}

/// The kills are spread evenly over a test, and every third one loses `.kitchen` too.
#[needs("metal")]
#[test]
fn thirty_kills_leave_no_lease_and_no_process() {
    let lab = light("2");
    let config = config(
        &driver(&lab.fingerprint, |_| {}),
        &format!("reinstall a, kill b, start b, {CHECK}"),
    );
    let project = lab.enter(Project::new().file("kitchen.yml", &config));
    let (whole, kills) = (project.kitchen("test").succeeds().took, 30);
    let (mut hits, mut servers) = (0, 0);
    let boot_servers =
        || find_processes(&format!("--conf-file={}/", project.path().display())).len();
    for round in 0..kills {
        let running = project.start("test");
        std::thread::sleep(whole * (2 * round + 1) / (2 * kills));
        servers += boot_servers();
        hits += u32::from(running.signal("KILL").wait().code.is_none());
        eventually("the end of dnsmasq", || (boot_servers() == 0).then_some(()));
        if round % 3 == 2 {
            std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
        }
        project.kitchen("destroy").succeeds();
        assert_nothing_is_left(&lab, &project);
    }
    println!("{hits} of {kills} kills hit the kitchen, {servers} with a boot server");
    assert!(hits > 0 && servers > 0);
}
