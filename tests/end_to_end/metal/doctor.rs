//! `doctor` with a stand-in for ipmitool, which contacts nothing.

use std::net::UdpSocket;

use banquet_test_kit::Project;

/// One suite for each of the YAML `logins`. The sockets reserve the hosts' ports, which refuse all packets.
fn project(logins: &[&str], ipmitool: &str) -> (Project, Vec<UdpSocket>) {
    let (mut hosts, mut suites, mut sockets) = (Vec::new(), Vec::new(), Vec::new());
    for (login, n) in logins.iter().zip(10..) {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        socket.connect(address).unwrap();
        sockets.push(socket);
        hosts.push(format!("{{name: r{n}, mac: '52:54:00:00:00:{n}', address: 192.0.2.{n}, bmc: {{url: 'ipmi://{address}', {login}}}}}"));
        suites.push(format!("{{name: s{n}, driver: {{host: r{n}}}}}"));
    }
    let (hosts, suites) = (hosts.join(", "), suites.join(", "));
    let config = format!(
        "x-login: &login {{username: 007, password: 0x1F}}\nplatforms: [{{name: lab}}]\nsuites: [{suites}]\n\
         driver: {{name: metal, lease_directory: leases, boot: {{interface: lab0, kernel: k}}, hosts: [{hosts}]}}\n"
    );
    let project = Project::new().file("kitchen.yml", &config);
    project.write_script(
        "bin/ipmitool",
        &format!("#!/bin/sh\necho \"$IPMITOOL_PASSWORD\" >>\"$0.log\"\n{ipmitool}\n"),
    );
    let path = format!("{}/bin:/usr/bin:/bin", project.path().display());
    (project.env("PATH", &path), sockets)
}

#[test]
fn logins_in_the_configuration_keep_their_spelling() {
    let logins = [
        "username: 1, password: 0755",
        "username: no, password: yes",
        "username: u, password: 1.10",
        "username: u, password: 1_000",
        "username: u, password: '0755'",
        "<<: *login",
    ];
    let (project, _sockets) = project(&logins, "echo Chassis Power is off");
    project.kitchen("doctor --all").prints("host r15 is off");
    let log = project.read("bin/ipmitool.log");
    let mut passwords = Vec::from_iter(log.lines());
    passwords.dedup();
    assert_eq!(passwords, ["0755", "yes", "1.10", "1_000", "0755", "0x1F"]);
}

#[test]
fn closed_ipmi_ports_wait_for_ipmitool_only_once() {
    let (project, _sockets) = project(&["<<: *login"; 20], "exec sleep 60");
    let ran = project
        .kitchen("doctor --all")
        .exits(1)
        .prints_no("trying again");
    assert_eq!(ran.out.matches("Connection refused").count(), 20);
    assert_eq!(project.read("bin/ipmitool.log").lines().count(), 1);
}
