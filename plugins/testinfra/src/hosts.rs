//! Where the machines are, in Testinfra's words, and how its tools reach them.

use std::collections::BTreeMap;

use banquet_sdk::{ContainerTarget, Context, Error, Result, SshTarget, Target, WinrmTarget};
use banquet_sdk_tools::tool::Stage;
use banquet_system::encoding::url_component;
use banquet_system::os;

/// Answers ssh's questions from the environment, so that no secret is an argument.
const ASKPASS: &str = r#"#!/bin/sh
case $1 in
*assphrase*) printf '%s\n' "$KITCHEN_SSH_PASSPHRASE" ;;
*) printf '%s\n' "$KITCHEN_SSH_PASSWORD" ;;
esac
"#;
/// Names of files in the stage.
const CONFIG: &str = "ssh_config";
const ASK: &str = "askpass";

/// The living members' hosts.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Hosts {
    /// By the names of suites and instances: `ssh://db`, `docker://3f2a…`, `local://`.
    pub specs: BTreeMap<String, String>,
    /// Text of a configuration file for OpenSSH that knows the names.
    pub ssh_config: String,
    /// Variables for the tools.
    pub variables: BTreeMap<String, String>,
    /// Suites by the short ids of their containers.
    containers: BTreeMap<String, String>,
}

/// `name` as one word of a line `Host` and as the host of a URL. Other characters become their code.
fn ssh_alias(name: &str) -> String {
    let encode = |character: char| match character {
        '-' | '_' | '.' => character.to_string(),
        _ if character.is_alphanumeric() => character.to_string(),
        _ => format!("_{:x}_", u32::from(character)),
    };
    name.chars().map(encode).collect()
}

impl Hosts {
    /// Those of every member that can be reached from the workstation.
    pub fn of(cx: &Context) -> Result<Self> {
        let mut hosts = Self::default();
        let own = &cx.identity.suite;
        // The instance itself last: where two have passwords, its own is the one that is given.
        let others = cx.targets.iter().filter(|(suite, _)| *suite != own);
        for (suite, target) in others.chain(cx.targets.get_key_value(own)) {
            let instance = cx.peers.suite(suite).map(|peer| peer.instance.as_str());
            let instance = if suite == own {
                Some(cx.identity.instance.as_str())
            } else {
                instance
            };
            hosts.add(suite, instance, target);
        }
        Ok(hosts)
    }

    fn add(&mut self, suite: &str, instance: Option<&str>, target: &Target) {
        let spec = match target {
            Target::Ssh(ssh) => {
                self.ssh(suite, instance, ssh);
                format!("ssh://{}", ssh_alias(suite))
            }
            Target::Container(container) => self.container(suite, container),
            Target::Winrm(winrm) => over_winrm(winrm),
            Target::Local => "local://".into(),
            Target::Other => return,
        };
        for name in [Some(suite), instance].into_iter().flatten() {
            self.specs.insert(name.to_owned(), spec.clone());
        }
    }

    fn ssh(&mut self, suite: &str, instance: Option<&str>, ssh: &SshTarget) {
        let names = [Some(suite), instance].into_iter().flatten();
        let names: Vec<String> = names.map(ssh_alias).collect();
        let mut lines = vec![
            format!("Host {}", names.join(" ")),
            format!("  HostName {}", ssh.hostname),
            format!("  Port {}", ssh.port),
            format!("  User {}", ssh.username),
        ];
        let mut words = ssh.options.iter();
        while let Some(word) = words.next() {
            let line = match (word.as_str(), words.next()) {
                ("-o", Some(option)) => option.clone(),
                ("-i", Some(key)) => format!("IdentityFile \"{key}\""),
                _ => continue,
            };
            lines.push(format!("  {line}"));
        }
        self.ssh_config += &(lines.join("\n") + "\n");
        for (name, secret) in [
            ("KITCHEN_SSH_PASSWORD", &ssh.password),
            ("KITCHEN_SSH_PASSPHRASE", &ssh.passphrase),
        ] {
            if let Some(secret) = secret {
                self.variables.insert(name.into(), secret.clone());
            }
        }
    }

    fn container(&mut self, suite: &str, container: &ContainerTarget) -> String {
        let variables = &mut self.variables;
        variables.insert("DOCKER_HOST".into(), container.engine.clone());
        if let Some(path) = &container.certificates {
            variables.insert("DOCKER_TLS_VERIFY".into(), "1".into());
            variables.insert("DOCKER_CERT_PATH".into(), path.display().to_string());
        }
        let id = container.id.get(..12).unwrap_or(&container.id);
        self.containers.insert(id.into(), suite.into());
        match &container.user {
            Some(user) => format!("docker://{user}@{id}"),
            None => format!("docker://{id}"),
        }
    }

    /// The name of a test with the suite in place of a container's id, which changes with each run.
    pub fn with_suite(&self, test: &str) -> String {
        let mut words = test.split(|c: char| !c.is_ascii_alphanumeric());
        match words.find_map(|word| self.containers.get_key_value(word)) {
            Some((id, suite)) => test.replace(id, suite),
            None => test.to_owned(),
        }
    }

    /// The host that `name` means: a suite, an instance, or words of Testinfra's own.
    pub fn spec<'a>(&'a self, name: &'a str) -> Result<&'a str> {
        if name.contains("://") {
            return Ok(name);
        }
        self.specs.get(name).map(String::as_str).ok_or_else(|| {
            let known: Vec<&str> = self.specs.keys().map(String::as_str).collect();
            let error = Error::config(
                "/hosts",
                format!("{name} is no machine that Testinfra reaches"),
            );
            if known.is_empty() {
                error.hint(
                "No machine has an SSH server or a container engine's address: run the tests on \
                 the instance by `remote_exec: true`.",
            )
            } else {
                error.hint(format!("There are {}, and all.", known.join(", ")))
            }
        })
    }

    /// Writes the files that the tools need; the variables that lead there.
    pub fn write(&self, stage: &Stage) -> Result<BTreeMap<String, String>> {
        stage.write_secret(CONFIG, &self.ssh_config)?;
        let mut variables = self.variables.clone();
        if variables
            .keys()
            .any(|name| name.starts_with("KITCHEN_SSH_"))
        {
            os::needs_unix(
                "Testinfra with an ssh password",
                "Use a key, or `remote_exec: true`.",
            )?;
            stage.write(ASK, ASKPASS)?;
            os::set_mode(&stage.path().join(ASK), 0o700)?;
            let path = stage.path().join(ASK).display().to_string();
            variables.insert("SSH_ASKPASS".into(), path);
            variables.insert("SSH_ASKPASS_REQUIRE".into(), "force".into());
        }
        Ok(variables)
    }

    /// The file for OpenSSH in `stage`; none where no machine is reached by it.
    pub fn config(&self, stage: &Stage) -> Option<String> {
        let path = stage.path().join(CONFIG).display().to_string();
        (!self.ssh_config.is_empty()).then_some(path)
    }
}

/// It has the password, so it travels only in the environment.
fn over_winrm(winrm: &WinrmTarget) -> String {
    let (user, password) = (
        url_component(&winrm.username),
        url_component(winrm.password.as_deref().unwrap_or_default()),
    );
    format!(
        "winrm://{user}:{password}@{}?no_ssl={}&no_verify_ssl={}",
        winrm.authority(),
        !winrm.ssl,
        !winrm.verify
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_with_ssh_is_called_by_its_names() {
        let mut hosts = Hosts::default();
        let ssh = SshTarget {
            hostname: "10.0.0.2".into(),
            port: 2222,
            username: "kitchen".into(),
            password: Some("secret".into()),
            options: ["-o", "StrictHostKeyChecking=no", "-i", "/keys/a b"]
                .map(String::from)
                .into(),
            ..SshTarget::default()
        };
        hosts.add("db", Some("db-debian"), &Target::Ssh(Box::new(ssh)));
        assert_eq!(
            hosts.ssh_config,
            "Host db db-debian\n  HostName 10.0.0.2\n  Port 2222\n  User kitchen\n  \
             StrictHostKeyChecking=no\n  IdentityFile \"/keys/a b\"\n"
        );
        assert_eq!(hosts.spec("db-debian").unwrap(), "ssh://db");
        assert_eq!(hosts.variables["KITCHEN_SSH_PASSWORD"], "secret");
        let root = tempfile::tempdir().unwrap();
        let stage = Stage::new(&root.path().join(".kitchen")).unwrap();
        let variables = hosts.write(&stage).unwrap();
        assert_eq!(variables["SSH_ASKPASS_REQUIRE"], "force");
        let config = std::fs::read_to_string(hosts.config(&stage).unwrap()).unwrap();
        assert!(!config.contains("secret"), "{config}");
    }

    #[test]
    fn a_name_with_a_blank_is_one_host() {
        let mut hosts = Hosts::default();
        hosts.add("a b#", None, &Target::Ssh(Box::default()));
        assert!(hosts.ssh_config.starts_with("Host a_20_b_23_\n"));
        assert_eq!(hosts.spec("a b#").unwrap(), "ssh://a_20_b_23_");
    }

    #[test]
    fn a_container_is_called_by_its_id_at_its_engine() {
        let mut hosts = Hosts::default();
        let container = ContainerTarget {
            id: "0123456789abcdef".into(),
            engine: "unix:///run/docker.sock".into(),
            certificates: None,
            user: Some("app".into()),
        };
        hosts.add("web", None, &Target::Container(container));
        hosts.add("here", None, &Target::Local);
        hosts.add("apart", None, &Target::Other);
        assert_eq!(hosts.spec("web").unwrap(), "docker://app@0123456789ab");
        assert_eq!(hosts.spec("here").unwrap(), "local://");
        assert_eq!(hosts.spec("ansible://all").unwrap(), "ansible://all");
        assert_eq!(hosts.variables["DOCKER_HOST"], "unix:///run/docker.sock");
        let error = hosts.spec("apart").unwrap_err();
        assert_eq!(error.hints, ["There are here, web, and all."]);
    }

    #[test]
    fn a_test_is_called_after_the_suite_and_not_after_its_container() {
        let mut hosts = Hosts::default();
        for (suite, id) in [("db", "0123456789abcdef"), ("web", "fedcba9876543210")] {
            let container = ContainerTarget {
                id: id.into(),
                engine: String::new(),
                certificates: None,
                user: None,
            };
            hosts.container(suite, &container);
        }
        assert_eq!(
            hosts.with_suite("test_a[docker://fedcba987654-80]"),
            "test_a[docker://web-80]"
        );
        assert_eq!(hosts.with_suite("test_a[local]"), "test_a[local]");
    }
}
