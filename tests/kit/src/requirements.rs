//! The requirements that tests can name, and how each one is checked.

use std::path::PathBuf;
use std::process::Command;

use crate::basics;
use crate::directory::repository;
use crate::process::check_command;
use crate::stand_ins::{remote_engine, sshd};

const NATS_RECIPE: &str = "fixtures/known-failures/unsynced-writes";

/// Fails the test unless this machine meets the requirement. The attribute [`needs`](crate::needs) calls it.
#[doc(hidden)]
#[track_caller]
pub fn require(need: &str) {
    if let Err(reason) = check_requirement(need) {
        panic!("this test needs {need}: {reason}");
    }
}

/// Whether a benchmark can run. If not, it prints the reason, or panics if `BANQUET_REQUIRE` names `need`.
pub fn is_available(need: &str) -> bool {
    banquet_sdk_testing::requires_with(need, || check_requirement(need)).is_some()
}

/// `install_requirement` in .ci/install.sh installs them.
fn check_requirement(need: &str) -> Result<(), String> {
    match need {
        basic if basics::NAMES.contains(&basic) => {
            basics::check(basic).map_err(|error| error.to_string())
        }

        "apparmor" => check_script("apparmor_parser --version | grep 'version [4-9]'"),
        "ansible" => check_command("ansible-playbook", &["--version"]),
        "buildx" => check_command("docker", &["buildx", "version"]),
        "chromium" => crate::chromium::is_there(),
        "iptables" => check_script("iptables -V && ip6tables -V && ip -V"),
        "netem" => check_fixture("tests/kit/has-netem", &[]),
        "nextest" => check_command("cargo", &["nextest", "--version"]),
        "nftables" => check_script("nft --version && ip -V"),
        "nginx" => check_command("/usr/sbin/nginx", &["-v"]),
        "ntfs-3g" => check_command("lowntfs-3g", &["--version"]),
        "opentofu" => check_command("tofu", &["version"]),
        "registry" => check_command("docker-registry", &["--version"]),
        "route" => check_script("ip route show default | grep ."),
        "serverspec" => check_command("ruby", &["-e", "require 'serverspec'"]),
        "testcontainers" => check_script("testcontainers-python -c 'import testcontainers'"),
        "testinfra" => check_command("pytest", &["--ssh-identity-file=/", "--version"]),
        "uidmap" => check_script("command -v newuidmap && command -v newgidmap"),

        "docker" => check_images(&["busybox"]),
        "docker-debian" => check_images(&["debian"]),
        "compose" => check_images(&["busybox"]).and_then(|()| compose_command().map(drop)),
        "current-engine" => check_script(
            "docker info --format 'v{{.CgroupVersion}} {{.DriverStatus}}' | grep '^v2 .*snapshotter'",
        ),
        "openstack" => check_images(&["debian-openstack"]),
        "remote-engine" => remote_engine::check_programs(),
        "vagrant" => check_program("vagrant").and_then(|()| check_images(&["debian-vagrant"])),
        image if image.starts_with("service-") => check_images(&[image]),
        // An image on top of Debian, with what the need is named after: `docker-ssh`.
        image if image.starts_with("docker-") => {
            check_images(&[&image.replace("docker", "debian")])
        }

        "qemu" => check_script("qemu-system-x86_64 --version && qemu-img --version")
            .and_then(|()| small_guest().map(drop)),
        "qemu-nats" => check_guest(NATS_RECIPE),
        "stock-kernel" => check_guest("fixtures/stock-kernel"),
        "metal" => crate::stand_ins::lab::check(),
        "kubernetes" => check_fixture("fixtures/kubernetes/cluster", &["programs"]),
        "providers" => crate::opentofu::providers().and_then(|_| check_requirement("opentofu")),
        "sshd" => sshd::check_programs(),
        "winrm" => check_script(r#""${BANQUET_WINRM:-python3}" -c 'import spnego, winrm'"#)
            .and_then(|()| check_program("pwsh")),
        "moto" => check_script(r#""${BANQUET_MOTO:-python3}" -c 'import moto'"#),

        "corpus" | "compose-corpus" => check_variable(&corpus_variable(need)),
        "hosts" => check_variable("BANQUET_HOSTS_DOCKER"),
        "released-kitchen" => check_variable("BANQUET_RELEASES"),
        program => check_program(program),
    }
}

fn check_program(name: &str) -> Result<(), String> {
    match banquet_system::os::on_path(name) {
        Some(_) => Ok(()),
        None => Err(format!("there is no `{name}` on the PATH")),
    }
}

fn check_script(script: &str) -> Result<(), String> {
    check_command("sh", &["-c", script])
}

/// Unlike `check_command`, this keeps the home directory, in whose cache a fixture has its programs.
fn check_fixture(path: &str, arguments: &[&str]) -> Result<(), String> {
    let mut command = Command::new(repository().join(path));
    match command.args(arguments).output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        Err(error) => Err(format!("{path}: {error}")),
    }
}

fn check_guest(fixture: &str) -> Result<(), String> {
    if !repository().join(fixture).join("images/version").exists() {
        return Err(format!("run {fixture}/build"));
    }
    check_program("qemu-system-x86_64")
}

fn check_variable(name: &str) -> Result<(), String> {
    match std::env::var_os(name) {
        Some(_) => Ok(()),
        None => Err(format!("{name} is not set")),
    }
}

fn corpus_variable(need: &str) -> String {
    format!("BANQUET_{}", need.to_uppercase().replace('-', "_"))
}

/// Whether Docker has these images of `fixtures/images`.
pub fn check_images(names: &[&str]) -> Result<(), String> {
    names.iter().try_for_each(|name| {
        let image = format!("banquet/{name}:1");
        check_command("docker", &["image", "inspect", &image])
    })
}

/// The folder of public files for the requirement `corpus` or `compose-corpus`, which `BANQUET_CORPUS` or
/// `BANQUET_COMPOSE_CORPUS` names. The files are not part of the project.
pub fn corpus(need: &str) -> PathBuf {
    let variable = corpus_variable(need);
    let folder = repository().join(std::env::var_os(&variable).expect(&variable));
    assert!(folder.is_dir(), "{variable} does not name a folder");
    folder
}

/// The directory with the images that `fixtures/qemu-cluster/guest/build` has built.
pub fn small_guest() -> Result<PathBuf, String> {
    let directory = repository().join("fixtures/qemu-cluster/images");
    if directory.join("version").exists() {
        Ok(directory)
    } else {
        Err("run fixtures/qemu-cluster/guest/build".into())
    }
}

/// The words that call Compose of version 2 or later. Version 1 has no command `ls`.
pub fn compose_command() -> Result<&'static [&'static str], String> {
    let candidates: [&[&str]; 2] = [&["docker", "compose"], &["docker-compose"]];
    let works = |words: &&[&str]| check_command(words[0], &[&words[1..], &["ls"]].concat()).is_ok();
    let found = candidates.into_iter().find(works);
    found.ok_or_else(|| "Docker Compose 2 is not installed".into())
}

/// Whether Docker has the containerd image store. It keeps all platforms of a name, and the kitchen builds with
/// BuildKit there, which leaves no images of stages or of unfinished builds.
pub fn has_containerd_store() -> bool {
    crate::process::ask_docker(&["info", "--format", "{{.DriverStatus}}"]).contains("snapshotter")
}
