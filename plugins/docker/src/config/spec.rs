//! A section of any flavor, expanded and translated into what the driver creates.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::{Deref, DerefMut};

use banquet_sdk::lenient::Texts;
use banquet_sdk::{Context, Error, Result, Section};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::config::expand;
use crate::config::expand::{Findings, paths};
use crate::config::flavor::Flavor;
use crate::config::options::ALIASES;
use crate::config::settings::Settings;
use crate::config::values::Command;
use crate::config::{cli, dokken, flags};
use crate::containers::container;
use crate::engine::endpoint::Endpoint;
use crate::images::prepare;
use crate::images::prepare::{Preparation, SSH_PORT, first_process, sources};
use crate::networks::attachment::Attachment;

/// More keys of the driver. Unlike an error in [`Settings`], one in these is kept for [`Spec::check`].
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MoreKeys {
    /// Whether to install sudo, sshd and curl and to add a user, as kitchen-docker does; default:
    /// true in a project for Test Kitchen, on a platform that kitchen-docker knows.
    pub prepare: Option<bool>,
    /// With `prepare`: the user that is added and runs the commands; default: `kitchen`.
    pub username: Option<String>,
    /// With `prepare`: the private key for ssh, created if it is missing; default:
    /// `.kitchen/docker_id_rsa`.
    private_key: Option<String>,
    /// With `prepare`: the public key for ssh; default: `private_key` with `.pub`.
    public_key: Option<String>,
    /// With `prepare`: replace Upstart's `initctl` by a command that does nothing; default: true.
    pub disable_upstart: Option<bool>,
    /// With `prepare`: reach sshd at the address of the container, and not by a published port.
    pub use_internal_docker_network: bool,
    /// Boot systemd as the first process, with the least privilege that the engine allows.
    pub systemd: bool,
    /// More networks to join, each `NAME` or `name=NAME,ip=ADDRESS,ip6=ADDRESS,alias=NAME`.
    pub networks: Texts,
    /// Fixed IPv4 address in `network`, or in the network of the cluster.
    pub ip: Option<Ipv4Addr>,
    /// Fixed IPv6 address in `network`.
    pub ip6: Option<Ipv6Addr>,
    /// Ports to expose without publishing them, `PORT[-PORT][/PROTOCOL]`.
    pub expose: Texts,
    /// Files with variables of every process, one `NAME=value` a line.
    pub env_file: Texts,
}

#[derive(Clone, Debug, Default)]
pub struct Spec {
    settings: Settings,
    pub keys: MoreKeys,
    pub flavor: Flavor,
    pub preparation: Option<Preparation>,
    /// Whether an image without a preparation gets the package sources of its archive.
    pub repairs_sources: bool,
    /// The options in the first network. Its name is `network`, or that of the cluster.
    pub first_network: Attachment,
    pub more_networks: Vec<Attachment>,
    /// Its errors keep a container from being created, but not from being destroyed.
    pub findings: Findings,
}

impl Deref for Spec {
    type Target = Settings;

    fn deref(&self) -> &Settings {
        &self.settings
    }
}

impl DerefMut for Spec {
    fn deref_mut(&mut self) -> &mut Settings {
        &mut self.settings
    }
}

impl Spec {
    pub fn of(cx: &Context, flavor: Flavor) -> Result<Self> {
        let mut section = cx.section.written();
        let expanded = match flavor {
            Flavor::Docker => expand::DOCKER,
            Flavor::Cli => expand::CLI,
            Flavor::Dokken => &[],
        };
        let findings = expand::section(&mut section, expanded, cx);
        if flavor == Flavor::Cli {
            cli::translate(cx, &mut section)?;
        }
        drop_duplicate_names(&mut section, flavor);
        if flavor == Flavor::Dokken {
            dokken::add_defaults(cx, &mut section);
        }
        // A substitution that was refused explains any error that follows from it.
        let settings = Settings::read(&mut section)
            .map_err(|error| findings.errors.first().cloned().unwrap_or(error))?;
        flags::check(&settings)?;
        let mut spec = Self {
            settings,
            flavor,
            findings,
            ..Self::default()
        };
        if let Err(error) = spec.complete(cx, &section) {
            spec.findings.errors.push(error);
        }
        Ok(spec)
    }

    fn complete(&mut self, cx: &Context, section: &Section) -> Result<()> {
        // kitchen-dokken calls the engine's API, and only the command `docker` reads this variable.
        if self.platform().is_none() && self.flavor != Flavor::Dokken {
            let default = std::env::var("DOCKER_DEFAULT_PLATFORM").ok();
            self.settings.docker_platform = default.filter(|it| !it.is_empty());
        }
        self.keys = section.parse()?;
        if self.keys.prepare == Some(true) {
            prepare::check_user(self.username())?;
            self.preparation = Some(Preparation {
                user: (self.flavor != Flavor::Cli).then(|| self.username().to_owned()),
                disable_upstart: self.keys.disable_upstart.unwrap_or(true),
                // A default was not written anywhere.
                is_optional: !section.origins.contains_key("/prepare"),
            });
        }
        let is_optional = self.preparation.as_ref().is_some_and(|it| it.is_optional);
        self.repairs_sources = (self.keys.prepare.is_none() || is_optional)
            && self.flavor != Flavor::Dokken
            && self.dockerfile.is_none()
            && sources::may_have_moved(&cx.identity.platform, &self.image(&cx.identity.platform));
        if self.keys.systemd {
            if self.init == Some(true) {
                let message = "systemd must be the first process, so `init` cannot be true";
                return Err(Error::config("/init", message));
            }
            // Without a terminal, systemd prints nothing.
            self.settings.tty |= !section.values.contains_key("tty");
        }
        self.read_networks(cx)?;
        crate::config::values::ports(&self.keys.expose.0)
            .map_err(|it| Error::config("/expose", it))?;
        if let Some(mode) = self
            .cgroupns
            .as_deref()
            .filter(|it| !["private", "host"].contains(it))
        {
            return Err(Error::config(
                "/cgroupns",
                format!("'{mode}' is neither private nor host"),
            ));
        }
        if self.flavor == Flavor::Dokken {
            self.settings.env.0.extend(dokken::variables());
        }
        paths::resolve_mounts(&mut self.settings, &cx.root);
        paths::inline_seccomp_profiles(&mut self.settings, &cx.root)?;
        paths::add_env_files(&mut self.settings, &self.keys.env_file.0, &cx.root)
    }

    fn read_networks(&mut self, cx: &Context) -> Result<()> {
        if let Some(text) = self.network.clone() {
            self.first_network =
                Attachment::parse(&text).map_err(|it| Error::config("/network", it))?;
            self.settings.network = Some(self.first_network.network.clone());
        }
        let first = &mut self.first_network;
        (first.ip, first.ip6) = (self.keys.ip.or(first.ip), self.keys.ip6.or(first.ip6));
        let more: Result<_, _> = self
            .keys
            .networks
            .0
            .iter()
            .map(|it| Attachment::parse(it))
            .collect();
        self.more_networks = more.map_err(|it| Error::config("/networks", it))?;
        if !self.more_networks.is_empty() && !self.has_own_network() {
            let message = "a container without a network of its own cannot join more networks";
            return Err(Error::config("/networks", message));
        }
        let is_named = self
            .network
            .as_deref()
            .is_some_and(container::is_user_defined);
        let is_clusters = self.network.is_none() && cx.identity.cluster.is_some();
        let key = match (self.first_network.ip, self.first_network.ip6) {
            (Some(_), _) if !is_named && !is_clusters => "/ip",
            (_, Some(_)) if !is_named => "/ip6",
            _ => return Ok(()),
        };
        Err(
            Error::config(key, "a fixed address needs a network with a subnet").hint(
                "Create one with `docker network create --subnet`, and name it in `network`.",
            ),
        )
    }

    /// Fails if no container can be created from it.
    pub fn check(&self) -> Result<()> {
        self.findings.errors.first().cloned().map_or(Ok(()), Err)
    }

    pub fn username(&self) -> &str {
        self.keys
            .username
            .as_deref()
            .unwrap_or(prepare::DEFAULT_USER)
    }

    /// The preparation that is a step of the build. A Dockerfile does this work itself.
    pub fn image_preparation(&self) -> Option<&Preparation> {
        self.preparation
            .as_ref()
            .filter(|_| self.dockerfile.is_none())
    }

    /// Whether the package sources are repaired in the build, because it has commands. Otherwise
    /// they are repaired in the new container.
    pub fn repairs_sources_in_build(&self) -> bool {
        let mut lines = self.intermediate_instructions.0.iter();
        let runs = lines.any(|it| it.trim_start().to_uppercase().starts_with("RUN"));
        self.repairs_sources && (runs || !self.provision_command.0.is_empty())
    }

    /// Whether the container gets a user, a key and sshd.
    pub fn has_login(&self) -> bool {
        self.preparation
            .as_ref()
            .is_some_and(|it| it.user.is_some())
    }

    /// What is created if the preparation fails; none if that failure is an error.
    pub fn fallback(&self) -> Option<Self> {
        self.image_preparation().filter(|it| it.is_optional)?;
        Some(Self {
            preparation: None,
            ..self.clone()
        })
    }

    /// Whether the image is built, and not used as it is.
    pub fn is_built(&self) -> bool {
        self.dockerfile.is_some()
            || !self.provision_command.0.is_empty()
            || !self.intermediate_instructions.0.is_empty()
            || self.preparation.is_some()
    }

    /// False if the container has no network, or shares that of the host or another container.
    pub fn has_own_network(&self) -> bool {
        let network = self.network.as_deref();
        !network.is_some_and(|it| ["host", "none"].contains(&it) || it.starts_with("container:"))
    }

    /// Whether the first network is that of the project.
    pub fn uses_project_network(&self, cx: &Context) -> bool {
        self.flavor == Flavor::Dokken && self.network.is_none() && cx.identity.cluster.is_none()
    }

    /// Whether the port of sshd is published. The workstation may have no other way to it.
    pub fn publishes_ssh(&self) -> bool {
        self.has_login() && self.has_own_network() && !self.keys.use_internal_docker_network
    }

    /// Whether sshd is meant to be the first process, as in kitchen-docker. In a cluster it is an
    /// ordinary process, so that a step can kill it.
    pub fn sshd_is_first(&self, cx: &Context) -> bool {
        let has_command = self.run_command.is_some() || self.has_entrypoint() || self.keys.systemd;
        self.has_login() && self.has_own_network() && !has_command && cx.identity.cluster.is_none()
    }

    /// The settings of the container, with the command and the port that its flavor implies.
    pub fn container_settings(&self, cx: &Context, endpoint: &Endpoint) -> Settings {
        let mut settings = self.settings.clone();
        // The plugins of Test Kitchen always pass a command, so the entry point of the image runs.
        if self.flavor != Flavor::Docker || (self.has_login() && !self.has_entrypoint()) {
            let command = if self.has_login() && !self.keys.systemd {
                first_process::command(self.sshd_is_first(cx))
            } else {
                container::waiting_command()
            };
            settings.run_command.get_or_insert(Command(command));
        }
        let (published, _) = crate::config::values::ports(&self.all_ports()).unwrap_or_default();
        if self.publishes_ssh() && !published.contains(&format!("{SSH_PORT}/tcp")) {
            let address = endpoint.remote_host().map_or("127.0.0.1::", |_| "");
            settings.ports.0.push(format!("{address}{SSH_PORT}"));
        }
        settings
    }
}

/// Keeps one of several names of the same key: that of the flavor's own plugin.
fn drop_duplicate_names(section: &mut Section, flavor: Flavor) {
    let mut kept: BTreeMap<&str, &str> = BTreeMap::new();
    for (alias, key) in ALIASES {
        if !section.values.contains_key(alias) {
            continue;
        }
        let own = Some(key).filter(|key| section.values.contains_key(*key));
        let Some(other) = kept.get(key).copied().or(own) else {
            kept.insert(key, alias);
            continue;
        };
        let owner = if alias == "command" {
            Flavor::Cli
        } else {
            Flavor::Dokken
        };
        let (winner, loser) = if flavor == owner {
            (alias, other)
        } else {
            (other, alias)
        };
        section.values.shift_remove(loser);
        kept.insert(key, winner);
    }
}

#[cfg(test)]
pub mod tests {
    use banquet_sdk::Identity;
    use banquet_sdk_testing::settings;
    use serde_json::{Value, json};

    use super::*;

    pub fn context(section: Value) -> Context {
        let identity = Identity {
            cluster: None,
            instance: "web-debian".into(),
            ..Identity::for_tests()
        };
        Context::for_tests(identity, "/work/project".into(), settings(section))
    }

    fn spec(section: Value) -> Spec {
        Spec::of(&context(section), Flavor::Docker).unwrap()
    }

    #[test]
    fn mounts_are_resolved_as_the_shell_and_docker_would() {
        let spec = spec(json!({
            "volume": ["$(pwd):/a", "./:/b", "../up:/c:ro", "named:/d"],
            "run_options": "-v $PWD/x:/e --mount type=bind,src=./y,dst=/f",
        }));
        let expected = [
            "/work/project:/a",
            "/work/project:/b",
            "/work/up:/c:ro",
            "named:/d",
            "/work/project/x:/e",
        ];
        assert_eq!(spec.volume.0, expected);
        assert_eq!(spec.mount.0, ["type=bind,src=/work/project/y,dst=/f"]);
    }

    #[test]
    fn values_that_never_met_a_shell_stay() {
        let spec = spec(json!({
            "env": {"A": "$(id)"}, "run_options": {"label": "b=$(id)"}, "run_command": ["echo", "$(id)"],
        }));
        spec.check().unwrap();
        assert_eq!(
            (&*spec.env.0["A"], &*spec.labels.0["b"]),
            ("$(id)", "$(id)")
        );
    }

    #[test]
    fn command_substitution_is_refused_with_its_erb() {
        let error = spec(json!({"run_options": "-u $(id -u)"}))
            .check()
            .unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/run_options"));
        assert!(
            error.hints[0].ends_with("<%= `id -u`.strip %>"),
            "{error:?}"
        );
    }

    #[test]
    fn each_flavor_prefers_its_own_name_of_a_key() {
        let cx = context(json!({"run_command": "a", "pid_one_command": "b", "command": "c"}));
        for (flavor, expected) in [
            (Flavor::Docker, "a"),
            (Flavor::Dokken, "b"),
            (Flavor::Cli, "c"),
        ] {
            let command = Spec::of(&cx, flavor).unwrap().run_command.clone();
            assert_eq!(command, Some(Command(vec![expected.into()])), "{flavor:?}");
        }
    }

    #[test]
    fn every_network_option_counts() {
        let options = "--net a --ip 10.0.0.9 --network b --network name=c,ip=10.1.0.9";
        let spec = spec(json!({"network": "replaced", "run_options": options}));
        assert_eq!(spec.network.as_deref(), Some("a"));
        assert_eq!(spec.first_network.ip, Some([10, 0, 0, 9].into()));
        let more: Vec<_> = spec
            .more_networks
            .iter()
            .map(|it| (&*it.network, it.ip))
            .collect();
        assert_eq!(more, [("b", None), ("c", Some([10, 1, 0, 9].into()))]);
    }

    #[test]
    fn options_that_cannot_take_effect_are_errors() {
        for (section, key) in [
            (json!({"ip": "10.0.0.9"}), "/ip"),
            (json!({"network": "host", "networks": "a"}), "/networks"),
            (json!({"networks": "name=a,colour=red"}), "/networks"),
            (json!({"cgroupns": "own"}), "/cgroupns"),
            (
                json!({"security_opt": "seccomp=missing.json"}),
                "/security_opt",
            ),
        ] {
            assert_eq!(spec(section).check().unwrap_err().key.as_deref(), Some(key));
        }
    }

    #[test]
    fn files_of_the_workstation_are_read() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("vars"), "# note\nA=file\nB=1=2\n").unwrap();
        std::fs::write(root.path().join("profile"), "{}").unwrap();
        let mut cx = context(
            json!({"run_options": "--env-file vars -e A=own --security-opt seccomp=profile"}),
        );
        cx.root = root.path().into();
        let spec = Spec::of(&cx, Flavor::Docker).unwrap();
        assert_eq!(json!(spec.environment()), json!({"A": "own", "B": "1=2"}));
        assert_eq!(spec.security_opt.0, ["seccomp={}"]);
    }
}
