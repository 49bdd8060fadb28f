//! The key `prepare` of the Docker driver. Builds run without a network: the image `debian-packages`
//! has the packages in apt's cache.
#![cfg(target_os = "linux")]

use crate::support::{Project, ask_docker, labelled, needs, project_id};

/// A project whose built images are removed with it.
struct Building(Project);

impl Building {
    fn new(kitchen: &str) -> Self {
        Self(Project::new().file("kitchen.yml", kitchen))
    }

    fn images(&self) -> Vec<String> {
        let id = project_id(self.0.path());
        let filter = format!("label=org.banquet.image.project={id}");
        let listed = ask_docker(&["images", "--quiet", "--filter", &filter]);
        listed.lines().map(str::to_owned).collect()
    }
}

impl Drop for Building {
    fn drop(&mut self) {
        let _ = self.0.command("gc --all --yes").output();
    }
}

const PREPARED: &str = r#"
driver: {name: docker, image: "banquet/debian-packages:1", build_options: --network none}
verifier: {name: shell}
platforms: [{name: debian-12}]
suites:
- name: exec
  driver: {provision_command: "mkdir /home/kitchen/work && apt-get install -s bc"}
  transport: {username: vagrant}
  provisioner: {name: shell, command: curl --version && lsb_release -cs}
  lifecycle:
    post_create:
    - remote: '[[ $USER:$(id -un):$PWD = kitchen:kitchen:/home/kitchen ]] && sudo touch /etc/ready'
  verifier:
    command: >-
      ssh -F none -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null
      -i "$KITCHEN_SSH_KEY" -p "$KITCHEN_PORT" "$KITCHEN_USERNAME@$KITCHEN_HOSTNAME"
      ls /etc/ready work
- name: ssh
  transport: {name: ssh, max_wait_until_ready: 60}
  provisioner: {name: shell, command: 'test -n "$SSH_CONNECTION"', sudo: false}
"#;

#[needs("docker-packages")]
#[test]
fn a_test_kitchen_project_gets_a_user_sudo_and_sshd_from_a_cached_image() {
    let building = Building::new(PREPARED);
    let project = &building.0;
    project
        .kitchen("test -c 2")
        .succeeds()
        .prints_no("warning: ");
    assert_eq!(labelled(project), Vec::<String>::new());
    project
        .kitchen("gc")
        .succeeds()
        .prints("Nothing was left behind")
        .prints("Kept to be used again: 2");

    std::fs::remove_dir_all(project.path().join(".kitchen")).expect("the directory");
    project
        .kitchen("converge ssh")
        .succeeds()
        .prints_no("building the image");
    let state = project.read(".kitchen/ssh-debian-12.yml");
    let id = state
        .lines()
        .find_map(|line| line.strip_prefix("container_id: "));
    ask_docker(&["stop", id.expect("a container").trim_matches(['"', '\''])]);
    project.kitchen("create ssh").succeeds();
    project
        .kitchen("exec ssh -c 'id -un'")
        .succeeds()
        .prints("kitchen");
}

fn busybox(keys: &str) -> String {
    format!(
        "driver: {{name: docker, image: 'banquet/busybox:1', {keys}}}\n\
         platforms: [{{name: debian-12}}]\nsuites: [{{name: a}}, {{name: b}}]\n"
    )
}

#[needs("docker")]
#[test]
fn a_failed_default_preparation_warns_and_leaves_nothing() {
    let building = Building::new(&busybox(""));
    let created = building.0.kitchen("create").succeeds();
    let created = created.prints("warning: preparing the image banquet/busybox:1 failed");
    assert_eq!(created.out.matches("building the image").count(), 1);
    building
        .0
        .kitchen("exec a -c id")
        .succeeds()
        .prints("uid=0");
    assert_eq!(building.images(), Vec::<String>::new());
}

#[needs("docker")]
#[test]
fn a_failed_explicit_preparation_is_an_error() {
    let building = Building::new(&busybox("prepare: true"));
    let created = building
        .0
        .kitchen("create a")
        .prints("The image has none of apt-get");
    assert_ne!(created.code, Some(0));
    assert_eq!(labelled(&building.0), Vec::<String>::new());
}

#[test]
fn plan_shows_the_default_and_migrate_writes_it() {
    let project = Project::new().file("kitchen.yml", &busybox(""));
    project
        .kitchen("plan a")
        .succeeds()
        .prints("prepare: true  (default)");
    project
        .kitchen("migrate")
        .succeeds()
        .prints("\ndriver:\n  prepare: true\n");

    project.write("kitchen.yml", &busybox("pull: never"));
    project
        .kitchen("plan a")
        .succeeds()
        .prints("prepare: false  (default)");
    project.kitchen("migrate").succeeds().prints_no("prepare");

    project.write(
        "kitchen.yml",
        &busybox("").replace("[{name: debian-12}", "[{name: debian-12}, {name: alpine}"),
    );
    project.kitchen("migrate").succeeds().prints(
        "platforms:\n- name: debian-12\n  driver:\n    prepare: true\n- name: alpine\n  driver:\n    prepare: false\n",
    );
}

mod smoke {
    use super::*;

    #[needs("docker")]
    #[test]
    fn docker_cli_builds_from_its_own_keys() {
        let building = Building::new(
            "
driver:
  name: docker_cli
  image: banquet/busybox:1
  skip_preparation: true
  environment: {COLOUR: green}
  run_command: [echo $COLOUR >/built]
transport: {name: docker_cli}
provisioner: {name: shell, command: grep -x green /built}
verifier: {name: shell}
platforms: [{name: debian-12}]
suites:
- name: lines
- name: template
  driver: {dockerfile: Dockerfile, dockerfile_vars: {colour: green}}
",
        );
        let template = "FROM <%= config[:image] %>\nRUN echo <%= @colour %> >/built\n";
        building.0.write("Dockerfile", template);
        building.0.kitchen("validate --strict").succeeds();
        building.0.kitchen("test").succeeds();
    }
}
