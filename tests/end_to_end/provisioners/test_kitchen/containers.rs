//! Commands, uploads and images of the Docker driver.

use super::Building;
use crate::support::{Project, ask_docker, needs};

/// One instance with kitchen-docker's login, and the given top-level keys.
fn with_login(keys: &str) -> Building {
    let kitchen = format!(
        "driver: {{name: docker, dockerfile: Dockerfile}}\nplatforms: [{{name: debian-12}}]\n\
         suites: [{{name: a}}]\n{keys}"
    );
    let project = Project::new().file("kitchen.yml", &kitchen);
    Building::new(project.file("Dockerfile", "FROM banquet/debian-ssh:1\n"))
}

#[needs("docker-ssh")]
#[test]
fn a_failing_command_is_not_hidden_by_the_shell_that_runs_it() {
    let building = with_login("");
    let project = &building.0;
    for transport in ["{}", "ssh"] {
        for command in ["id nobody-at-all &>/dev/null", "pgrep -f no-such-daemon"] {
            let local = format!(
                "transport: {transport}\nverifier: {{name: shell, remote_exec: true, command: '{command}'}}"
            );
            project.write("kitchen.local.yml", &local);
            project.kitchen("verify").exits(10);
            project.kitchen(&format!("exec -c '{command}'")).exits(10);
        }
    }
}

#[needs("docker-ssh")]
#[test]
fn differences_that_stay_are_named_where_they_matter() {
    let building = with_login("transport: {username: root}\nprovisioner: {script: a.sh}");
    let project = &building.0;
    project.write("Dockerfile", "FROM banquet/debian-ssh:1\nWORKDIR /srv\n");
    project.write("a.sh", "#!/bin/sh\ntouch result\n");
    project
        .kitchen("converge")
        .succeeds()
        .prints("commands run as root, the transport's `username`")
        .prints("commands start in /srv")
        .prints("the script started in /tmp/kitchen and wrote `result` there");
    project.write("a.sh", "#!/bin/sh\ncd\ntty\n");
    let ran = project.kitchen("converge").exits(11);
    ran.prints_no("the script started").complains("request_pty");
}

#[needs("docker-ssh", "python3")]
#[test]
fn inspec_goes_through_the_engine_only_as_root_or_with_a_warning() {
    let building = with_login("verifier: {name: inspec, sudo: <%= File.read('sudo') %>}");
    let project = &building.0;
    let control = "describe command(\"true\") do\n  its(:exit_status) { should eq 0 }\nend\n";
    project.write("test/integration/a/a.rb", control);
    project.write("sudo", "true");
    project.kitchen("verify").succeeds().prints_no("the engine");

    project
        .kitchen("exec -c 'rm .ssh/authorized_keys'")
        .succeeds();
    project
        .kitchen("verify")
        .succeeds()
        .prints("InSpec cannot log in by ssh");
    project.write("sudo", "false");
    project.kitchen("verify").exits(10);

    let kitchen = project.read("kitchen.yml");
    project.write("kitchen.yml", &format!("{kitchen}\ntransport: docker"));
    let ran = project.kitchen("verify").succeeds();
    ran.prints("`sudo: false` has no effect");
}

#[needs("docker-ssh")]
#[test]
fn without_tar_uploads_belong_to_the_user() {
    let building = with_login(
        "lifecycle: {post_create: [{remote: sudo rm /usr/bin/tar}]}\n\
         provisioner: {root_path: work, command: 'stat -c owner=%U:%G work/data/a'}",
    );
    building.0.write("data/a", "");
    let ran = building.0.kitchen("converge").succeeds();
    ran.prints("owner=kitchen:kitchen");
}

#[needs("docker-ssh")]
#[test]
fn the_first_process_is_no_shell_even_without_sshd() {
    let building =
        with_login("provisioner: {command: 'grep -x kitchen-wait /proc/1/comm && pgrep -x sshd'}");
    let project = &building.0;
    project.write("Dockerfile", "FROM banquet/debian-ssh:1\nUSER kitchen\n");
    project.kitchen("converge").succeeds();
}

#[needs("docker-ssh")]
#[test]
fn busser_names_a_missing_tool_before_the_converge() {
    let building = with_login("provisioner: {command: echo converged}");
    let project = &building.0;
    project.write("test/integration/a/bats/a.bats", "@test a {\n true\n}\n");
    project.kitchen("test").prints_in_order(&[
        "unless the converge installs their tool: find bats",
        "converged",
    ]);
    project
        .kitchen("converge")
        .succeeds()
        .prints_no("their tool");
}

#[needs("docker")]
#[test]
fn a_failed_preparation_is_a_weak_pass_also_in_a_later_run() {
    let building = Building::new(Project::new().file(
        "kitchen.yml",
        "driver: {name: docker, image: 'banquet/busybox:1'}\nplatforms: [{name: centos-7}]\n\
         verifier: {name: shell, remote_exec: true, command: id}\nsuites: [{name: web}]",
    ));
    let project = &building.0;
    project.kitchen("create").succeeds();
    let ran = project.kitchen("verify").succeeds();
    ran.prints("warning[not-prepared]");
    project.kitchen("test --gate").exits(10);
    project.write("kitchen.local.yml", "driver: {prepare: false}");
    project.kitchen("test --gate").succeeds();
}

/// Lets a project of [`with_login`] build an image, and returns its name.
fn build(project: &Project, dockerfile: &str) -> String {
    project.write("Dockerfile", dockerfile);
    project.kitchen("create").succeeds();
    let state = project.read(".kitchen/a-debian-12.yml");
    let mut lines = state.lines();
    let container = lines.find_map(|it| it.strip_prefix("container_id: "));
    let container = container.unwrap().trim_matches(['"', '\'']);
    let image = ask_docker(&["inspect", "--format", "{{.Config.Image}}", container]);
    image.trim().into()
}

/// A stand-in for CentOS 7. Its `yum` fails as the real one does while a repository names the old hosts.
const CENTOS: &str = r#"FROM banquet/debian-ssh:1
RUN userdel -r kitchen; rm /usr/bin/apt-get /etc/os-release && mkdir /etc/yum.repos.d \
 && printf 'ID="centos"\nVERSION_ID="7"\n' >/etc/os-release \
 && printf '%s\n' 'mirrorlist=http://mirrorlist.centos.org/?repo=os' \
    '#baseurl=http://mirror.centos.org/centos/7/os/' >/etc/yum.repos.d/CentOS-Base.repo \
 && printf '#!/bin/sh\n! grep ^mirrorlist /etc/yum.repos.d/* && grep ^baseurl=https://vault /etc/yum.repos.d/*' \
    >/usr/bin/yum && chmod +x /usr/bin/yum
"#;

#[needs("docker-ssh")]
#[test]
fn centos_7_installs_from_the_vault_with_and_without_a_cluster() {
    let maker = with_login("");
    let image = build(&maker.0, CENTOS);
    let cluster = "multisuites: [{name: m, steps: [converge web, verify web]}]";
    for (keys, user, more, code) in [
        ("", "kitchen", "", 0),
        ("", "root", cluster, 0),
        ("provision_command: yum install git", "root", cluster, 0),
        ("prepare: false", "root", cluster, 11),
    ] {
        let kitchen = format!(
            "driver: {{name: docker, image: '{image}', {keys}}}\nplatforms: [{{name: centos-7}}]\n\
             provisioner: {{command: yum install nginx}}\nsuites: [{{name: web}}]\n\
             verifier: {{name: shell, remote_exec: true, command: 'test $(id -un) = {user}'}}\n{more}"
        );
        let building = Building::new(Project::new().file("kitchen.yml", &kitchen));
        building.0.kitchen("test --gate").exits(code);
    }
}

/// A stand-in for a release of Debian that the mirrors have dropped, with the messages of apt 2.6.
const DROPPED: &str = "FROM banquet/debian-ssh:1
COPY apt-get /usr/bin/apt-get
RUN rm -f /etc/apt/sources.list.d/* && echo 'deb http://deb.debian.org/debian bookworm main' >/etc/apt/sources.list
";
const DROPPED_APT: &str = r#"#!/bin/sh
grep -q archive.debian.org /etc/apt/sources.list && exit
echo "E: The repository 'http://deb.debian.org/debian bookworm Release' does not have a Release file." >&2
exit 100
"#;

#[needs("docker-ssh")]
#[test]
fn a_preparation_tries_the_archive_if_the_mirrors_lack_the_release() {
    let maker = with_login("");
    maker.0.write_script("apt-get", DROPPED_APT);
    let image = build(&maker.0, DROPPED);
    let building = Building::new(Project::new().file(
        "kitchen.yml",
        &format!(
            "driver: {{name: docker, image: '{image}', prepare: true}}\n\
             platforms: [{{name: debian-12}}]\nsuites: [{{name: web}}]"
        ),
    ));
    let ran = building.0.kitchen("create").succeeds();
    ran.prints("/etc/apt/sources.list now names the archive");
}

#[needs("docker")]
#[test]
fn a_file_with_multisuites_keeps_a_dollar_that_has_no_value() {
    let project = Project::new().env("KNOWN", "yes").file(
        "kitchen.yml",
        r#"
driver: {name: docker, image: "banquet/busybox:1", env_variables: {A: 'pa$word $KNOWN $(id)'}}
platforms: [{name: box}]
suites: [{name: member}, {name: alone}]
multisuites: [{name: m, steps: [converge member]}]
"#,
    );
    project.kitchen("create m alone").succeeds();
    for name in ["member-box", "alone-box"] {
        let ran = project.kitchen(&format!("exec {name} -c 'echo \"$A\"'"));
        ran.succeeds().prints("pa$word yes $(id)");
    }
}
