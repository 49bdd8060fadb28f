//! The requirements that tests can name, and how each one is checked.

use std::path::PathBuf;

use crate::directory::repository;
use crate::environment::ORDINARY;
use crate::process::{check_command, is_root};
use crate::stand_ins::remote_engine;

const NATS_RECIPE: &str = "fixtures/known-failures/unsynced-writes";

/// Whether this machine meets a requirement. If not, the test is reported as skipped with the
/// reason, or fails if `BANQUET_REQUIRE` names the requirement.
pub fn needs(need: &str) -> bool {
    banquet_sdk_testing::requires_with(need, || check_requirement(need)).is_some()
}

fn check_requirement(need: &str) -> Result<(), String> {
    match need {
        "sandbox" => check_sandbox(),
        "user-sandbox" if is_root() => check_user_namespaces(&format!(
            "setpriv --reuid {ORDINARY} --regid {ORDINARY} --clear-groups"
        )),
        "user-sandbox" => check_sandbox(),
        // Only root mounts what all processes see.
        "root" if is_root() => check_command("unshare", &["-m", "true"]),
        "root" => Err("the tests are not run by root".into()),
        "xmllint" => check_command("xmllint", &["--version"]),
        "terminal" => check_command("script", &["--version"]),
        "rake" => check_command("rake", &["--version"]),
        "ruby" => check_command("ruby", &["--version"]),
        "ordinary-user" => check_command("setpriv", &["--version"])
            .and_then(|()| check_command("perl", &["-e", "1"])),
        "uidmap" => check_command(
            "sh",
            &["-c", "command -v newuidmap && command -v newgidmap"],
        ),
        "nginx" => check_command("/usr/sbin/nginx", &["-v"]),
        "bats" => check_command("bats", &["--version"]),
        "testinfra" => check_command("pytest", &["--ssh-identity-file=/", "--version"]),
        "serverspec" => check_command("rspec", &["--version"]),
        "python3" => check_command("python3", &["--version"]),
        "nftables" => {
            check_command("nft", &["--version"]).and_then(|()| check_command("ip", &["-V"]))
        }
        "iptables" => check_command("sh", &["-c", "iptables -V && ip6tables -V && ip -V"]),
        "netem" => check_command(&repository().join("tests/kit/has-netem").to_string_lossy(), &[]),
        "pgrep" => check_command("pgrep", &["--version"]),
        "ps" => check_command("ps", &["-o", "pid="]),
        "strace" => check_command("strace", &["-f", "-c", "-o", "/dev/null", "true"]),
        // A library of glibc that counts allocations.
        "memusage" => check_command(
            "sh",
            &[
                "-c",
                "LD_PRELOAD=libmemusage.so /bin/true 2>&1 | grep -q 'total calls'",
            ],
        ),
        "bash" => check_command("bash", &["--version"]),
        "jq" => check_command("jq", &["--version"]),
        "curl" => check_command("curl", &["--version"]),
        "git" => check_command("git", &["--version"]),
        "openssl" => check_command("openssl", &["version"]),
        "schemathesis" => check_command("schemathesis", &["--version"]),
        "make" => check_command("make", &["--version"]),
        "podman" => check_command("podman", &["--version"]),
        "registry" => check_command("docker-registry", &["--version"]),
        "nextest" => check_command("cargo", &["nextest", "--version"]),
        "sshpass" => check_command("sshpass", &["-V"]),
        "docker" => check_images(&["busybox"]),
        "current-engine" => check_command(
            "sh",
            &["-c", "docker info --format 'v{{.CgroupVersion}} {{.DriverStatus}}' | grep '^v2 .*snapshotter'"],
        )
        .and_then(|()| check_images(&["busybox"])),
        "apparmor" => check_command("sh", &["-c", "apparmor_parser --version | grep 'version [4-9]'"]),
        "docker-debian" => check_images(&["debian"]),
        "compose" => check_images(&["busybox"]).and_then(|()| compose_command().map(drop)),
        "remote-engine" => remote_engine::check_programs(),
        "ansible" => check_command("ansible-playbook", &["--version"]),
        "vagrant" => check_command("vagrant", &["--version"])
            .and_then(|()| check_images(&["debian-vagrant"])),
        "qemu" => check_command("qemu-system-x86_64", &["--version"])
            .and_then(|()| check_command("qemu-img", &["--version"]))
            .and_then(|()| small_guest().map(drop)),
        "qemu-nats" if repository().join(NATS_RECIPE).join("images/version").exists() => check_requirement("qemu"),
        "qemu-nats" => Err(format!("run {NATS_RECIPE}/build")),
        "opentofu" => check_command("tofu", &["version"]),
        "providers" => crate::opentofu::providers().and_then(|_| check_requirement("opentofu")),
        "metal" => crate::stand_ins::lab::check(),
        "openstack" => check_images(&["debian-openstack"]),
        // An image on top of Debian, with what the need is named after: `docker-ssh`.
        image if image.starts_with("docker-") => {
            check_images(&[&image.replace("docker", "debian")])
        }
        other => panic!("{other} is not a requirement that the test kit knows"),
    }
}

/// Does not ask the driver, because a fault in the driver must fail its tests instead of skipping them.
fn check_sandbox() -> Result<(), String> {
    check_user_namespaces("")?;
    if is_root() {
        check_command("unshare", &["--net", "--mount", "true"])?;
    }
    Ok(())
}

/// Creates the namespaces of a sandbox, behind the command `prefix`.
fn check_user_namespaces(prefix: &str) -> Result<(), String> {
    let line = format!("{prefix} unshare --map-root-user --net --pid --fork --mount-proc true");
    let words: Vec<&str> = line.split_whitespace().collect();
    check_command(words[0], &words[1..])
        .map_err(|reason| format!("{reason}. `kitchen -C fixtures/hello-db doctor` has the remedy"))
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
pub fn corpus(need: &str) -> Option<PathBuf> {
    let variable = format!("BANQUET_{}", need.to_uppercase().replace('-', "_"));
    banquet_sdk_testing::requires_with(need, || {
        let folder = std::env::var_os(&variable).ok_or(format!("{variable} is not set"))?;
        let folder = repository().join(folder);
        assert!(folder.is_dir(), "{variable} does not name a folder");
        Ok::<_, String>(folder)
    })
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
