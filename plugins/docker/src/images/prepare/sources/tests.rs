//! The files are stand-ins with the lines of the official images. No archive is asked.

use std::process::Command;

use super::*;

/// Runs the script twice on a tree with one file, and returns that file and the options of apt.
fn rewritten(release: &str, path: &str, text: &str, argument: &str) -> (String, bool) {
    let root = tempfile::tempdir().unwrap();
    let file = root.path().join(path);
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(&file, text).unwrap();
    if let Some((id, version)) = release.split_once('-') {
        let lines = format!("ID=\"{id}\"\nVERSION_ID=\"{version}\"\n");
        std::fs::write(root.path().join("etc/os-release"), lines).unwrap();
    }
    let code = format!(
        "{SCRIPT}uname() {{ echo x86_64; }}\n\
         set -e; use_archive \"$0\" $1; test -z \"$(use_archive \"$0\" $1)\""
    );
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", &code]).arg(root.path()).arg(argument);
    let output = output.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let has_option = root.path().join("etc/apt/apt.conf.d/90archive").exists();
    (std::fs::read_to_string(file).unwrap(), has_option)
}

const YUM: &str = "etc/yum.repos.d/CentOS-Base.repo";
const APT: &str = "etc/apt/sources.list";

#[test]
fn centos_gets_the_vault() {
    for (release, path) in [
        ("", "centos/$releasever/os/$basearch/"),
        ("centos-7", "centos/$releasever/os/$basearch/"),
        ("centos-8", "$contentdir/$stream/BaseOS/$basearch/os/"),
    ] {
        let list = "mirrorlist=http://mirrorlist.centos.org/?release=$releasever&repo=os";
        let text =
            format!("[base]\n{list}\n#baseurl=http://mirror.centos.org/{path}\ngpgcheck=1\n");
        let expected =
            format!("[base]\n#{list}\nbaseurl=https://vault.centos.org/{path}\ngpgcheck=1\n");
        assert_eq!(rewritten(release, YUM, &text, "").0, expected);
    }
}

#[test]
fn old_debian_gets_the_archive() {
    let text = "\
# deb http://deb.debian.org/debian stretch-backports main
deb http://deb.debian.org/debian stretch main
deb http://security.debian.org stretch/updates main
deb http://security.debian.org/debian-security/ stretch/updates contrib
deb http://deb.debian.org/debian stretch-updates main
deb http://mirror.example.com/debian stretch-updates main
deb http://deb.debian.org/debian bookworm main
";
    let expected = "\
# deb http://deb.debian.org/debian stretch-backports main
deb http://archive.debian.org/debian stretch main
deb http://archive.debian.org/debian-security stretch/updates main
deb http://archive.debian.org/debian-security stretch/updates contrib
# deb http://archive.debian.org/debian stretch-updates main
deb http://mirror.example.com/debian stretch-updates main
deb http://deb.debian.org/debian bookworm main
";
    assert_eq!(
        rewritten("debian-9", APT, text, ""),
        (expected.into(), true)
    );
}

#[test]
fn interim_ubuntu_gets_the_old_releases() {
    let text =
        "URIs: http://archive.ubuntu.com/ubuntu/\nURIs: http://ports.ubuntu.com/ubuntu-ports\n";
    let expected = "URIs: http://old-releases.ubuntu.com/ubuntu/\nURIs: http://old-releases.ubuntu.com/ubuntu\n";
    let path = "etc/apt/sources.list.d/ubuntu.sources";
    assert_eq!(rewritten("ubuntu-24.10", path, text, "").0, expected);
    assert_eq!(rewritten("ubuntu-31.10", path, text, "moved").0, expected);
}

#[test]
fn current_releases_and_private_mirrors_stay() {
    for (release, path, text) in [
        (
            "debian-12",
            APT,
            "deb http://deb.debian.org/debian bookworm main\n",
        ),
        (
            "debian-10",
            APT,
            "deb http://mirror.example.com/debian buster main\n",
        ),
        (
            "ubuntu-18.04",
            APT,
            "deb http://archive.ubuntu.com/ubuntu bionic main\n",
        ),
        (
            "centos-9",
            YUM,
            "mirrorlist=http://mirrorlist.centos.org/?repo=os\n",
        ),
        (
            "centos-7",
            YUM,
            "baseurl=http://mirror.example.com/7\n#baseurl=http://mirror.centos.org/centos/7/\n",
        ),
    ] {
        assert_eq!(rewritten(release, path, text, ""), (text.into(), false));
    }
}

#[test]
fn names_suggest_an_old_release() {
    for (platform, image, expected) in [
        ("centos-7", "example.com/base", true),
        ("old", "quay.io/centos/centos:stream8", true),
        ("debian-10", "debian:10", true),
        ("debian-11", "debian:11", false),
        ("db", "postgres:12-buster", true),
        ("ubuntu-23.10", "ubuntu:23.10", true),
        ("ubuntu-22.04", "ubuntu:22.04", false),
        ("debian-12", "banquet/debian:1", false),
        ("cache", "redis:7", false),
    ] {
        assert_eq!(may_have_moved(platform, image), expected, "{image}");
    }
}
