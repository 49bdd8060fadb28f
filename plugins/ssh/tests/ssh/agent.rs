//! Forwarding of the agent, and an agent for the tests.

use std::process::{Child, Command, Stdio};

use banquet_sdk::Exec;
use banquet_system::process::Collect;
use banquet_test_kit::needs;
use serde_json::json;

use crate::server::{Sshd, answer};

/// An ssh-agent of its own.
pub struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Agent {
    pub fn start(sshd: &Sshd) -> Self {
        let socket = sshd.path("agent");
        let process = Command::new("ssh-agent")
            .arg("-D")
            .arg("-a")
            .arg(&socket)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let agent = Self(process);
        while std::os::unix::net::UnixStream::connect(&socket).is_err() {
            std::thread::yield_now();
        }
        agent
    }

    pub fn add(&self, name: &str, sshd: &Sshd) {
        let added = Command::new("ssh-add")
            .arg("-q")
            .arg(sshd.path(name))
            .env("SSH_AUTH_SOCK", sshd.path("agent"))
            .stderr(Stdio::null())
            .status();
        assert!(added.unwrap().success());
    }

    /// A client configuration that names the agent.
    pub fn config(&self, sshd: &Sshd) -> String {
        let file = sshd.path("client");
        let text = format!("IdentityAgent {}\n", sshd.path("agent").display());
        std::fs::write(&file, text).unwrap();
        file.display().to_string()
    }
}

#[needs("sshd")]
#[tokio::test]
async fn every_command_can_sign_with_a_forwarded_agent() {
    let sshd = Sshd::start();
    let agent = Agent::start(&sshd);
    agent.add("id", &sshd);
    let sign = format!("ssh-add -T {}", sshd.path("id.pub").display());
    for request_pty in [false, true] {
        let settings = json!({
            "forward_agent": true, "request_pty": request_pty, "ssh_config_file": agent.config(&sshd),
        });
        let connection = sshd.connect(settings).await.unwrap();
        answer(&*connection, &sign).await;
        tokio::join!(answer(&*connection, &sign), answer(&*connection, &sign));
    }
}

#[needs("sshd")]
#[tokio::test]
async fn forward_agent_overrides_the_client_configuration() {
    let sshd = Sshd::start();
    let agent = Agent::start(&sshd);
    agent.add("id", &sshd);
    let socket = sshd.path("agent").display().to_string();
    for (in_file, setting, is_forwarded) in [
        ("no", None, false),
        ("yes", None, true),
        (&socket, None, true),
        ("yes", Some(false), false),
        ("no", Some(true), true),
    ] {
        let text = format!("IdentityAgent {socket}\nForwardAgent {in_file}\n");
        std::fs::write(sshd.path("client"), text).unwrap();
        let settings = json!({"forward_agent": setting, "ssh_config_file": "client"});
        let connection = sshd.connect(settings).await.unwrap();
        let (list, output) = (Exec::new("ssh-add -l"), Collect::default());
        let status = connection.exec(&list, &output).await.unwrap();
        assert_eq!(status.success(), is_forwarded, "{in_file} {setting:?}");
    }
}

#[needs("sshd")]
#[tokio::test]
async fn forwarding_without_an_agent_warns() {
    let sshd = Sshd::start();
    std::fs::write(sshd.path("client"), "IdentityAgent none\n").unwrap();
    let settings = json!({"forward_agent": true, "ssh_config_file": "client"});
    let notes = sshd.notes_of_login(settings).await;
    assert!(notes.contains("`forward_agent` has no effect"), "{notes}");
}
