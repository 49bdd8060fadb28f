//! What differs on Docker 28 with the containerd image store and cgroup v2. `.ci/current-engine` starts one.
#![cfg(target_os = "linux")]

use std::process::Command;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::support::registry::Registry;
use crate::support::{Project, ask_docker, needs};

fn project(driver: &str, command: &str) -> Project {
    let text = format!(
        "driver: {{name: docker, prepare: false, remove_images: true, {driver}}}\n\
         verifier: {{name: shell, remote_exec: true, command: {command}}}\n\
         platforms: [{{name: linux}}]\nsuites: [{{name: one}}]\n"
    );
    Project::new().file("kitchen.yml", &text)
}

type Archive = tar::Builder<Vec<u8>>;

fn append(archive: &mut Archive, path: &str, content: &[u8]) {
    let mut header = tar::Header::new_gnu();
    header.set_size(content.len() as u64);
    header.set_mode(0o644);
    archive.append_data(&mut header, path, content).unwrap();
}

/// Returns its descriptor.
fn append_blob(archive: &mut Archive, kind: &str, content: &[u8]) -> Value {
    let digest = hex::encode(Sha256::digest(content));
    append(archive, &format!("blobs/sha256/{digest}"), content);
    json!({"mediaType": format!("application/vnd.oci.image.{kind}"), "digest": format!("sha256:{digest}"), "size": content.len()})
}

/// Loads BusyBox as an image for two processors. Both have this machine's programs, and name their
/// processor in the file /variant.
fn load_two_variants(name: &str) {
    let container = ask_docker(&["create", "banquet/busybox:1", "true"]);
    let root = Command::new("docker")
        .args(["export", container.trim()])
        .output()
        .unwrap();
    ask_docker(&["rm", container.trim()]);
    let mut image = Archive::new(Vec::new());
    let base = append_blob(&mut image, "layer.v1.tar", &root.stdout);
    let manifests = ["amd64", "arm64"].map(|processor| {
        let mut layer = Archive::new(Vec::new());
        append(&mut layer, "variant", processor.as_bytes());
        let layer = append_blob(&mut image, "layer.v1.tar", &layer.into_inner().unwrap());
        let platform = json!({"os": "linux", "architecture": processor});
        let mut config = platform.clone();
        config["rootfs"] = json!({"type": "layers", "diff_ids": [base["digest"], layer["digest"]]});
        let config = append_blob(&mut image, "config.v1+json", config.to_string().as_bytes());
        let manifest = json!({"schemaVersion": 2, "config": config, "layers": [base, layer]});
        let mut manifest = append_blob(
            &mut image,
            "manifest.v1+json",
            manifest.to_string().as_bytes(),
        );
        manifest["platform"] = platform;
        manifest
    });
    let index =
        |manifests: &[Value]| json!({"schemaVersion": 2, "manifests": manifests}).to_string();
    let mut list = append_blob(&mut image, "index.v1+json", index(&manifests).as_bytes());
    list["annotations"] = json!({"io.containerd.image.name": format!("docker.io/{name}")});
    append(&mut image, "index.json", index(&[list]).as_bytes());
    append(
        &mut image,
        "oci-layout",
        br#"{"imageLayoutVersion": "1.0.0"}"#,
    );
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, image.into_inner().unwrap()).unwrap();
    ask_docker(&["load", "--input", file.path().to_str().unwrap()]);
}

#[needs("current-engine")]
#[test]
fn every_way_to_name_another_processor_gets_it() {
    let name = "banquet/two-variants:test";
    load_two_variants(name);
    let build = "provision_command: [touch /built]";
    for (keys, variable, code) in [
        (format!("platform: linux/arm64, {build}"), "linux/amd64", 0),
        (build.to_owned(), "linux/arm64", 0),
        (String::new(), "linux/arm64", 0),
        (String::new(), "linux/amd64", 10),
        ("dockerfile: Dockerfile".into(), "", 0),
        ("dockerfile: Dockerfile, build_network: own".into(), "", 3),
    ] {
        project(
            &format!("pull: never, image: '{name}', {keys}"),
            "grep arm64 /variant",
        )
        .file(
            "Dockerfile",
            &format!("FROM --platform=linux/arm64 {name}\nRUN touch /built\n"),
        )
        .env("DOCKER_DEFAULT_PLATFORM", variable)
        .kitchen("test --destroy=always")
        .exits(code);
    }
    ask_docker(&["rmi", name]);
}

#[needs("current-engine", "docker-systemd")]
#[test]
fn hardened_unit_gets_advice_that_works() {
    let test = |keys: &str| {
        let driver = format!("image: 'banquet/debian-systemd:1', systemd: true, {keys}");
        project(&driver, "systemd-run --wait -p DynamicUser=yes true")
            .kitchen("test --destroy=always")
    };
    test("")
        .exits(10)
        .prints("`cap_add: SYS_ADMIN` and `security_opt: apparmor=unconfined`");
    test("cap_add: SYS_ADMIN, security_opt: apparmor=unconfined")
        .succeeds()
        .prints_no("cannot mount");
}

#[needs("current-engine", "registry")]
#[test]
fn missing_tag_gets_advice() {
    let registry = Registry::start();
    let project = project(&format!("image: '{}-missing'", registry.image()), "id");
    let project = project.file("home/.docker/config.json", &registry.client_config());
    project
        .kitchen("create")
        .exits(20)
        .complains("name and tag");
}

#[needs("current-engine")]
#[test]
fn limit_that_the_engine_drops_is_reported() {
    let is_dropped = ask_docker(&["info", "--format", "{{.MemoryLimit}}"]).trim() == "false";
    let ran = project("image: 'banquet/busybox:1', memory: 64m", "id").kitchen("test");
    let printed = ran.succeeds().transcript();
    assert_eq!(
        printed.contains("Limitation discarded"),
        is_dropped,
        "{printed}"
    );
}

/// A script that freezes stands in for the systemd of CentOS 7.
#[needs("current-engine", "docker-systemd")]
#[test]
fn systemd_without_cgroup_v2_is_explained_before_the_wait() {
    let dockerfile = r"FROM banquet/debian-systemd:1
RUN printf '#!/bin/sh\nexec sleep 600\n' >/lib/systemd/systemd \
 && printf '#!/bin/sh\ntest $1 = --version && echo systemd 219\n' >/bin/systemctl
";
    let ran = project(
        "dockerfile: Dockerfile, systemd: true, boot_timeout: 5",
        "ls",
    )
    .file("Dockerfile", dockerfile)
    .kitchen("test --destroy=always");
    ran.prints("warning: The systemd that comes with linux cannot boot on this engine");
}
