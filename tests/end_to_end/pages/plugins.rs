//! The examples on the pages of plugins work as they stand.
//!
//! The example `shell-2` is the second block of `yaml` in `plugins/shell/README.md`. The directory
//! `tests/data/plugin-pages/shell-2` has the files that the example names. Its `local.yml` is the
//! `kitchen.local.yml` (Git ignores that name), which adds a machine and a check.
#![cfg(target_os = "linux")]

use std::collections::BTreeSet;
use std::path::Path;

use regex::Regex;

use super::manual::{pages, root, split, text};
use crate::support::{Project, needs};

/// Makes a test of each line `example => exit code, output;`, and lists them in `RUN`.
macro_rules! examples {
    ($($(#[$attribute:meta])* $name:ident => $code:literal, $output:literal;)*) => {
        const RUN: &[&str] = &[$(stringify!($name)),*];
        $(
            $(#[$attribute])*
            #[test]
            fn $name() {
                run(stringify!($name), $code, $output);
            }
        )*
    };
}

examples! {
    #[needs("ansible", "docker-ssh")]
    ansible_1 => 0, "hello from the role";
    #[needs("ansible", "docker-ansible")]
    ansible_2 => 0, "the first member wrote the token of the second once";
    #[needs("docker-tests")]
    bats_1 => 0, "ok: the user exists";
    #[needs("docker-ssh")]
    busser_1 => 0, "tested as kitchen";
    #[needs("docker")]
    docker_1 => 0, "db runs on the built image";
    #[needs("docker")]
    docker_2 => 0, "version 2, 4096 files";
    #[needs("docker-systemd")]
    docker_4 => 0, "the target is active";
    #[needs("docker")]
    docker_6 => 0, "app in /srv";
    dummy_1 => 11, "up for a day";
    exec_1 => 0, "the workstation is clean";
    external_1 => 0, "installs from the stable channel";
    #[needs("make", "sandbox")]
    make_1 => 0, "installs into /usr/local";
    proxy_1 => 0, "the host is reset";
    proxy_2 => 0, "tester@lab1.example.com";
    #[needs("docker-puppet")]
    puppet_1 => 0, "hello in red";
    #[needs("docker", "python3")]
    pyunit_1 => 0, "ok: test_site.Site.test_the_page";
    #[needs("docker-salt")]
    salt_1 => 0, "listen 8080";
    #[needs("sandbox", "root")]
    sandbox_1 => 0, "nobody has a default route";
    #[needs("docker-tests")]
    serverspec_1 => 0, "1 example, 0 failures";
    #[needs("sandbox")]
    shell_1 => 0, "hello with --port 8080";
    #[needs("testinfra")]
    shell_2 => 0, "test_the_instance PASSED";
    #[needs("docker-ssh")]
    ssh_1 => 0, "ubuntu on port 22";
    #[needs("docker", "testinfra")]
    testinfra_1 => 0, "2 passed";
    #[needs("vagrant")]
    vagrant_2 => 0, "logged in as vagrant";
}

/// The examples that do not run, and what each one needs.
const NOT_RUN: &[(&str, &str)] = &[
    ("chef-1", "Cinc, from the internet"),
    ("docker-3", "Redis: docker/power.rs has the same keys"),
    ("docker-5", "the image of Chef, from the internet"),
    ("ec2-1", "an account of AWS"),
    ("goss-1", "Goss"),
    ("inspec-1", "InSpec, and a profile from the internet"),
    ("kubernetes-1", "Kubernetes: a test of the plugin runs it"),
    ("metal-1", "servers: the fixture has the same keys"),
    ("openstack-1", "a cloud: openstack.rs runs it"),
    ("pester-1", "Windows: windows/plugins.rs runs it"),
    ("winrm-1", "a host with Windows"),
    ("process-1", "etcd on the workstation"),
    ("proxy-3", "hosts that ipmitool can switch"),
    (
        "terraform-1",
        "InSpec: terraform/verifier.rs has the same keys",
    ),
    (
        "terraform-3",
        "OpenTofu: fixtures/terraform-cluster has the same keys",
    ),
    (
        "terraform-4",
        "OpenTofu: terraform/outputs.rs has the same steps",
    ),
    (
        "terraform-2",
        "OpenTofu: terraform/workspaces.rs has the same keys",
    ),
    ("qemu-1", "the image of Debian, from the internet"),
    ("qemu-2", "QEMU: qemu/power.rs has the same key"),
    ("sandbox-2", "a workstation with the address 192.168.7.5"),
    ("vagrant-1", "VirtualBox, and a box from the internet"),
];

/// The texts of the blocks of a page in one language.
pub fn blocks(page: &Path, language: &str) -> Vec<String> {
    let all = split(&text(page)).0.into_iter();
    let found = all.filter(|block| block.info == language);
    found.map(|block| block.text).collect()
}

fn run(test: &str, code: i32, output: &str) {
    let (plugin, number) = test.rsplit_once('_').expect("a plugin and a number");
    let number: usize = number.parse().expect("a number");
    let directory = root().join("plugins").join(plugin);
    let page = directory.join("README.md");
    let path = std::env::var("PATH").expect("a PATH");
    let project = Project::copy_of(&format!("tests/data/plugin-pages/{plugin}-{number}"))
        .file("kitchen.yml", &blocks(&page, "yaml")[number - 1])
        .env("KITCHEN_LOCAL_YAML", "local.yml")
        // The example of `external` passes this variable on.
        .env("LICENSE_KEY", "0123-4567")
        // A plugin that is an executable is beside its page.
        .env("PATH", &format!("{}:{path}", directory.display()));
    // A block of Python can name its file in the first line.
    for block in blocks(&page, "python") {
        if let Some(file) = block.lines().next().and_then(|it| it.strip_prefix("# ")) {
            project.write(file, &block);
        }
    }
    project.kitchen("test").exits(code).prints(output);
}

#[test]
fn every_example_runs_or_has_a_reason() {
    let mut found = BTreeSet::new();
    for page in pages() {
        let name = page.to_str().and_then(|it| it.strip_prefix("plugins/"));
        if let Some(plugin) = name.and_then(|it| it.strip_suffix("/README.md")) {
            let numbers = 1..=blocks(&page, "yaml").len();
            found.extend(numbers.map(|number| format!("{plugin}-{number}")));
        }
    }
    let mut listed: BTreeSet<_> = RUN.iter().map(|test| test.replace('_', "-")).collect();
    listed.extend(NOT_RUN.iter().map(|&(name, _)| name.to_owned()));
    let wrong: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(wrong.is_empty(), "only on a page, or only here: {wrong:?}");
}

#[needs("python3")]
#[test]
fn the_messages_on_the_page_about_the_protocol_are_those_of_a_real_run() {
    let page = Path::new("docs/reference/plugin-protocol.md");
    let config = "driver: dummy\nprovisioner: dummy\nverifier: {name: port, port: 80}\n\
                  transport: {name: dummy, exec: {match: nc -z, exit_code: 1}}\n\
                  platforms: [{name: p}]\nsuites: [{name: a}]\n";
    let recorder = "#!/bin/sh\ntee received | python3 port.py | tee sent\n";
    let project = Project::new()
        .file("kitchen.yml", config)
        .file("port.py", &blocks(page, "python")[0])
        .script("kitchen-plugins/kitchen-verifier-port", recorder);
    project.kitchen("verify").exits(10);
    let shown = blocks(page, "text").concat().replace(' ', "");
    for (arrow, file) in [('→', "received"), ('←', "sent")] {
        let lines = shown.lines().filter_map(|line| line.strip_prefix(arrow));
        let pattern: String = lines.map(|line| regex::escape(line) + "\n").collect();
        let pattern = format!("^{}$", pattern.replace('…', ".*"));
        let real = project.read(file).replace(' ', "");
        let is_same = Regex::new(&pattern).expect("a pattern").is_match(&real);
        assert!(is_same, "{real}");
    }
}
