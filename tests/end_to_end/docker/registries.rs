//! Images from a real registry: passwords, platforms, and the user's `config.json`.
#![cfg(target_os = "linux")]

use crate::support::registry::{FOREIGN, NATIVE, Registry};
use crate::support::{Project, needs};

fn project_with_config(config: &str) -> Project {
    let project = Project::new().file("home/docker/config.json", config);
    let directory = project.path().join("home/docker");
    project.env("DOCKER_CONFIG", &directory.to_string_lossy())
}

/// Writes one platform for each pair of driver keys and check.
fn configure(project: &Project, platforms: &[(&str, &str)]) {
    let mut text = String::from(
        "driver: {name: docker, remove_images: true}\nprovisioner: dummy\n\
         verifier: {name: shell, remote_exec: true}\nsuites: [{name: a}]\nplatforms:\n",
    );
    for (index, (keys, check)) in platforms.iter().enumerate() {
        text.push_str(&format!(
            "- {{name: p{index}, driver: {{{keys}}}, verifier: {{command: '{check}'}}}}\n"
        ));
    }
    project.write("kitchen.yml", &text);
}

#[needs("docker", "registry")]
#[test]
fn password_with_special_characters_works_for_pulls_and_both_builders() {
    let registry = Registry::start();
    let image = registry.image();
    let project = project_with_config(&registry.client_config())
        .file("classic", &format!("FROM {image}\n"))
        .file(
            "buildkit",
            &format!("ARG BASE={image}\nFROM $BASE\nARG TARGETOS\n"),
        );
    for keys in [
        &format!("image: '{image}'"),
        "dockerfile: classic",
        "dockerfile: buildkit",
    ] {
        configure(&project, &[(keys, "test $IMAGE_ARCH")]);
        project
            .kitchen("test --destroy=always")
            .succeeds()
            .prints_no("~~~");
        registry.remove_pulled();
    }
    project.write("home/docker/config.json", r#"{"credsStore": "missing"}"#);
    let refused = project.kitchen("create").exits(20).transcript();
    assert!(refused.contains("docker-credential-missing"), "{refused}");
    assert!(refused.contains("no basic auth credentials"), "{refused}");
}

#[needs("docker", "registry")]
#[test]
fn each_instance_gets_its_own_platform_of_one_tag() {
    let registry = Registry::start();
    let project = project_with_config(&registry.client_config());
    let plain = format!("image: '{}'", registry.image());
    let [native, foreign] = [NATIVE, FOREIGN].map(|it| format!("{plain}, platform: linux/{it}"));
    let built = format!("{plain}, intermediate_instructions: ENV A=1");
    let [is_native, is_foreign] = [NATIVE, FOREIGN].map(|it| format!("test $IMAGE_ARCH = {it}"));
    configure(&project, &[(&native, &is_native), (&foreign, &is_foreign)]);
    project.kitchen("test --destroy=always -c 1").succeeds();
    // The tag now means the foreign image, unless the engine keeps both.
    configure(&project, &[(&format!("{native}, pull: never"), &is_native)]);
    if banquet_test_kit::has_containerd_store() {
        project.kitchen("test --destroy=always").succeeds();
    } else {
        project
            .kitchen("create")
            .exits(3)
            .complains("pull is never");
    }
    configure(
        &project,
        &[
            (&plain, &is_native),
            (&foreign, &is_foreign),
            (&built, &is_native),
        ],
    );
    project.kitchen("test --destroy=always -c 3").succeeds();
}

#[needs("docker")]
#[test]
fn proxies_of_the_docker_configuration_are_defaults_for_containers_and_builds() {
    let config = r#"{"auths": null, "proxies": {"default": {
        "httpProxy": "http://127.0.0.1:1", "httpsProxy": "http://127.0.0.1:2"}}}"#;
    let dockerfile = "FROM banquet/busybox:1\nRUN echo $HTTP_PROXY $https_proxy >/seen\n";
    let project = project_with_config(config).file("Dockerfile", dockerfile);
    let keys = "dockerfile: Dockerfile, https_proxy: 'http://127.0.0.1:3'";
    let check = r#"test "$(cat /seen) $http_proxy $HTTPS_PROXY" = "$(echo $(printf "http://127.0.0.1:%s " 1 3 1 3))""#;
    configure(&project, &[(keys, check)]);
    project.kitchen("test --destroy=always").succeeds();
}
