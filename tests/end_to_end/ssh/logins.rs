//! Logins that need a real account: passwords, PAM and sudo, in containers with OpenSSH's server.
#![cfg(target_os = "linux")]

use crate::support::{Project, needs};

/// A machine that runs `setup` as root and then sshd with `options`. The provisioner runs `script`.
fn project(setup: &str, options: &str, transport: &str, script: &str) -> Project {
    let config = format!(
        r#"
driver:
  name: docker
  image: banquet/debian-ssh:1
  pull: never
  run_command: sh -c '{setup}; exec /usr/sbin/sshd -D -e {options}'
transport: {{name: ssh, username: kitchen, connection_retry_sleep: 0.1, {transport}}}
provisioner: {{name: shell, script: converge.sh}}
platforms: [{{name: debian}}]
suites: [{{name: web}}]
multisuites:
- name: one
  steps: [converge web]
"#
    );
    let project = Project::new().file("kitchen.yml", &config);
    project.script("converge.sh", &format!("#!/bin/sh\n{script}\n"))
}

/// Runs `kitchen test` below an agent with six keys that no machine knows.
fn test_with_agent(project: &Project) -> (bool, String) {
    let kitchen = project.command("test --destroy=always");
    let script = "for n in 1 2 3 4 5 6; do\n\
        ssh-keygen -q -t ed25519 -N '' -C unrelated$n -f key$n && ssh-add -q key$n || exit\n\
        done; exec \"$@\" 2>&1";
    let mut agent = std::process::Command::new("ssh-agent");
    agent.args(["sh", "-c", script, "sh"]);
    agent.arg(kitchen.get_program()).args(kitchen.get_args());
    for (name, value) in kitchen.get_envs() {
        match value {
            Some(value) => agent.env(name, value),
            None => agent.env_remove(name),
        };
    }
    let output = agent.current_dir(project.path()).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    (output.status.success(), text)
}

#[needs("docker-ssh")]
#[test]
fn password_precedes_agent_keys_and_the_agent_is_forwarded_through_sudo() {
    let transport = "password: kitchen, forward_agent: true";
    let project = project("true", "", transport, "ssh-add -l | grep unrelated6");
    let (passed, output) = test_with_agent(&project);
    assert!(passed, "{output}");
}

#[needs("docker-ssh")]
#[test]
fn password_prompt_of_pam_and_requiretty_need_no_settings() {
    let setup = "echo Defaults requiretty >/etc/sudoers.d/tty";
    let options = "-o PasswordAuthentication=no -o KbdInteractiveAuthentication=yes";
    project(setup, options, "password: kitchen", "test $(id -u) = 0")
        .kitchen("test --destroy=always")
        .succeeds();
}

#[needs("docker-ssh")]
#[test]
fn account_without_a_password_needs_no_credentials() {
    project(
        "passwd -d kitchen",
        "-o PermitEmptyPasswords=yes",
        "",
        "true",
    )
    .kitchen("test --destroy=always")
    .succeeds();
}

#[needs("docker-ssh")]
#[test]
fn expired_password_fails_at_once() {
    let options = "-o PasswordAuthentication=no -o KbdInteractiveAuthentication=yes";
    project("chage -d 0 kitchen", options, "password: kitchen", "true")
        .kitchen("test --destroy=always")
        .exits(20)
        .complains("If that has expired");
}
