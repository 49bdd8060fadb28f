//! From settings, state and `~/.ssh/config` to the hosts to log in to, one after another, and how.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::files::expand_home;
use banquet_system::process;

use crate::config::{Config, HostKeys};
use crate::credentials::{Credentials, agent_socket};
use crate::jump::Jump;
use crate::ssh_config::{self, HostSettings, is_yes};

/// How to reach and enter an instance. Two equal ones may share a connection.
#[derive(Clone, PartialEq)]
pub(crate) struct Target {
    /// Hosts to log in to; the last is the instance, each is reached through the one before.
    pub hops: Vec<Hop>,
    /// What stands before the first hop.
    pub proxy: Option<Proxy>,
    pub host_keys: HostKeys,
    pub known_hosts: Option<PathBuf>,
    pub compression: bool,
    pub keepalive: Option<Duration>,
    pub keepalive_max: usize,
    pub sessions: usize,
    pub timeout: Duration,
    pub retries: u32,
    pub retry_sleep: Duration,
    pub ready_within: Duration,
    pub authenticated_within: Duration,
    pub sudo_password: Option<String>,
    /// Whether commands get a terminal; none: if `sudo` requires one.
    pub request_pty: Option<bool>,
    /// Socket of the agent that commands may use.
    pub forwarded_agent: Option<PathBuf>,
    /// Whether `forward_agent` is set although the workstation has no agent.
    pub lacks_agent: bool,
    /// Variables of `SendEnv` and `SetEnv`.
    pub environment: Vec<(String, String)>,
    pub wants_hostbased_login: bool,
    /// How long systemd may take after the login.
    pub booted_within: Duration,
}

/// One host to log in to.
#[derive(Clone, PartialEq)]
pub(crate) struct Hop {
    pub host: String,
    pub port: u16,
    pub user: String,
    pub credentials: Credentials,
    /// The local address and the proxy command of `~/.ssh/config`. They apply to the first hop only.
    pub bind_address: Option<IpAddr>,
    pub proxy_command: Option<String>,
}

impl Hop {
    /// For people: `root@10.0.0.1:22`.
    pub fn name(&self) -> String {
        format!("{}@{}:{}", self.user, self.host, self.port)
    }

    /// The host, in brackets if it is an IPv6 address.
    pub fn bracketed_host(&self) -> String {
        if self.host.contains(':') {
            format!("[{}]", self.host)
        } else {
            self.host.clone()
        }
    }
}

/// A way to the first hop that is no plain TCP connection.
#[derive(Clone, PartialEq)]
pub(crate) enum Proxy {
    /// A shell command whose input and output are the connection.
    Command(String),
    /// An HTTP proxy that connects.
    Http {
        host: String,
        port: u16,
        user: Option<String>,
        password: Option<String>,
    },
}

impl std::fmt::Debug for Proxy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Command(command) => f.debug_tuple("Command").field(command).finish(),
            Self::Http { host, port, .. } => write!(f, "Http({host}:{port})"),
        }
    }
}

impl std::fmt::Debug for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list()
            .entries(self.hops.iter().map(Hop::name))
            .finish()
    }
}

impl Target {
    /// Where and how `config` says. An error names the key at fault.
    pub fn new(cx: &Context, config: &Config) -> Result<Self> {
        Resolver::new(cx, config).target()
    }

    /// The instance itself.
    pub fn last(&self) -> &Hop {
        self.hops.last().unwrap_or_else(|| {
            unreachable!("a target has the instance as its last hop");
        })
    }
}

/// Jumps of jumps go no deeper.
const MAX_HOPS: usize = 16;
/// Read after the user's file, unless `ssh_config_file` is set.
const SYSTEM_FILES: [&str; 2] = ["/etc/ssh_config", "/etc/ssh/ssh_config"];

struct Resolver<'a> {
    cx: &'a Context,
    config: &'a Config,
    home: Option<PathBuf>,
    ssh_config: Option<PathBuf>,
    local_user: String,
}

impl<'a> Resolver<'a> {
    fn new(cx: &'a Context, config: &'a Config) -> Self {
        let home = std::env::home_dir();
        let ssh_config = match config.ssh_config_file.as_deref() {
            Some("none") => None,
            Some(file) => Some(cx.root.join(expand_home(file, home.as_deref()))),
            None => home.as_ref().map(|home| home.join(".ssh/config")),
        };
        let local_user = ["USER", "LOGNAME", "USERNAME"]
            .iter()
            .find_map(|name| std::env::var(name).ok())
            .unwrap_or_else(|| "root".into());
        Self {
            cx,
            config,
            home,
            ssh_config,
            local_user,
        }
    }

    fn target(&self) -> Result<Target> {
        let config = self.config;
        let name = config.hostname.as_deref().filter(|name| !name.is_empty());
        let name = name.ok_or_else(|| {
            Error::config("/hostname", "no host name: the instance's state has none")
                .hint("Create the instance first, or set `hostname` of the transport.")
        })?;
        let settings = self.settings(name, config.username.as_deref().unwrap_or("root"))?;
        let mut hops = self.jumps(&settings)?;
        let port = config.port.map(|port| port.0);
        let user = config.username.as_ref().or(settings.user.as_ref());
        // Test Kitchen restricts the login to `ssh_key` only if there is no password.
        let only_configured_keys = config.password.is_none();
        let user = user.map_or("root", String::as_str);
        let instance = self.hop(name, port, user, &settings, only_configured_keys)?;
        let forwarded_agent = self.forwarded_agent(&settings, &instance);
        hops.push(instance);
        Ok(Target {
            proxy: self.proxy(&hops),
            lacks_agent: config.forward_agent == Some(true) && forwarded_agent.is_none(),
            forwarded_agent,
            environment: settings.environment(process::variables()),
            wants_hostbased_login: settings.hostbased_authentication == Some(true),
            hops,
            host_keys: config.verify_host_key,
            known_hosts: match &config.known_hosts {
                Some(file) => Some(self.path(file)),
                None => self.home.as_ref().map(|home| home.join(".ssh/known_hosts")),
            },
            compression: config.compression.is_on(),
            keepalive: config.keepalive.then_some(config.keepalive_interval.0),
            keepalive_max: config.keepalive_maxcount,
            sessions: config.max_ssh_sessions.max(1),
            timeout: config.connection_timeout.0,
            retries: config.connection_retries,
            retry_sleep: config.connection_retry_sleep.0,
            ready_within: config.max_wait_until_ready.0,
            authenticated_within: config.max_wait_until_authenticated.0,
            booted_within: config.max_wait_until_booted.0,
            request_pty: self.request_pty(),
            sudo_password: config
                .sudo_password
                .clone()
                .or_else(|| config.password.clone()),
        })
    }

    fn settings(&self, host: &str, user: &str) -> Result<HostSettings> {
        let Some(file) = &self.ssh_config else {
            return Ok(HostSettings::default());
        };
        let system_files = match self.config.ssh_config_file {
            Some(_) => Vec::new(),
            None => SYSTEM_FILES.map(Path::new).to_vec(),
        };
        ssh_config::settings(file, &system_files, self.home.as_deref(), host, user).map_err(
            |error| {
                Error::config(
                    "/ssh_config_file",
                    format!("read {}: {error}", file.display()),
                )
            },
        )
    }

    /// The hosts before the instance: the gateway, else the jumps.
    fn jumps(&self, settings: &HostSettings) -> Result<Vec<Hop>> {
        let config = self.config;
        if let Some(gateway) = &config.ssh_gateway {
            let spec = Jump {
                user: config.ssh_gateway_username.clone(),
                host: gateway.clone(),
                port: config.ssh_gateway_port.map(|port| port.0),
            };
            return self.chain(vec![spec], 0);
        }
        let own_proxy = config.ssh_proxy_command.is_some()
            || config.proxy_command.is_some()
            || config.ssh_http_proxy.is_some();
        match (&config.proxy_jump, &settings.proxy_jump) {
            (Some(list), _) => self.chain(Jump::list(list, "/proxy_jump")?, 0),
            (None, Some(list)) if !own_proxy => {
                self.chain(Jump::list(list, "/ssh_config_file")?, 0)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Each jump, before it the jumps that `~/.ssh/config` wants for the first of them.
    fn chain(&self, jumps: Vec<Jump>, depth: usize) -> Result<Vec<Hop>> {
        let mut hops = Vec::new();
        for (index, jump) in jumps.into_iter().enumerate() {
            let user = jump.user.as_deref().unwrap_or(&self.local_user);
            let settings = self.settings(&jump.host, user)?;
            if let (0, Some(list)) = (index, &settings.proxy_jump) {
                if depth >= MAX_HOPS {
                    let message = format!("ProxyJump of {} leads in a circle", jump.host);
                    return Err(Error::config("/ssh_config_file", message));
                }
                hops = self.chain(Jump::list(list, "/ssh_config_file")?, depth + 1)?;
            }
            let user = jump.user.as_ref().or(settings.user.as_ref());
            let user = user.unwrap_or(&self.local_user);
            // A jump host that only `~/.ssh/config` names has its own keys.
            let config = self.config;
            let is_configured = config.ssh_gateway.is_some() || config.proxy_jump.is_some();
            let only_configured_keys = is_configured && config.password.is_none();
            hops.push(self.hop(&jump.host, jump.port, user, &settings, only_configured_keys)?);
        }
        Ok(hops)
    }

    fn proxy(&self, hops: &[Hop]) -> Option<Proxy> {
        let config = self.config;
        if let Some(host) = &config.ssh_http_proxy {
            return Some(Proxy::Http {
                host: host.clone(),
                port: config.ssh_http_proxy_port.map_or(80, |port| port.0),
                user: config.ssh_http_proxy_user.clone(),
                password: config.ssh_http_proxy_password.clone(),
            });
        }
        let own = config.ssh_proxy_command.as_ref();
        let own = own.or(config.proxy_command.as_ref());
        let first = hops.first()?;
        let command = own.or(first.proxy_command.as_ref());
        let command = command.filter(|command| *command != "none")?;
        Some(Proxy::Command(expand_tokens(command, first)))
    }

    fn hop(
        &self,
        name: &str,
        port: Option<u16>,
        user: &str,
        settings: &HostSettings,
        only_configured_keys: bool,
    ) -> Result<Hop> {
        let parse_address = |text: &String| {
            let message = format!("BindAddress {text} is not an IP address");
            text.parse()
                .map_err(|_| Error::config("/ssh_config_file", message))
        };
        let (root, home) = (&self.cx.root, self.home.as_deref());
        Ok(Hop {
            host: settings.host_name.as_deref().unwrap_or(name).into(),
            port: port.or(settings.port).unwrap_or(22),
            user: user.into(),
            credentials: Credentials::new(self.config, settings, root, home, only_configured_keys),
            bind_address: settings
                .bind_address
                .as_ref()
                .map(parse_address)
                .transpose()?,
            proxy_command: settings.proxy_command.clone(),
        })
    }

    fn forwarded_agent(&self, settings: &HostSettings, instance: &Hop) -> Option<PathBuf> {
        let in_file = settings.forward_agent.as_deref().unwrap_or("no");
        let wanted = self.config.forward_agent;
        if in_file.starts_with(['/', '~', '$']) && wanted != Some(false) {
            return agent_socket(in_file, self.home.as_deref());
        }
        let agent = instance.credentials.agent.clone();
        agent.filter(|_| wanted.unwrap_or_else(|| is_yes(in_file)))
    }

    /// [`Config`] cannot tell a written `false` from the default.
    fn request_pty(&self) -> Option<bool> {
        let written = self.cx.section.values.get("request_pty");
        let is_set = written.is_some_and(|value| !value.is_null());
        (is_set || self.config.request_pty).then_some(self.config.request_pty)
    }

    fn path(&self, path: &str) -> PathBuf {
        self.cx.root.join(expand_home(path, self.home.as_deref()))
    }
}

/// `%h`, `%p`, `%r` and `%%` of a proxy command.
fn expand_tokens(command: &str, hop: &Hop) -> String {
    let mut expanded = String::new();
    let mut chars = command.chars();
    while let Some(c) = chars.next() {
        if c != '%' {
            expanded.push(c);
            continue;
        }
        match chars.next() {
            Some('h') => expanded.push_str(&hop.host),
            Some('p') => expanded.push_str(&hop.port.to_string()),
            Some('r') => expanded.push_str(&hop.user),
            Some('%') | None => expanded.push('%'),
            Some(other) => expanded.extend(['%', other]),
        }
    }
    expanded
}

/// For a message: the file as the user would name it.
pub(crate) fn shown(path: &Path) -> String {
    path.display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use banquet_sdk::{Identity, State};
    use banquet_sdk_testing::settings;
    use serde_json::{Value, json};

    fn target(text: &str, values: Value) -> Result<Target> {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("config"), text).unwrap();
        let mut section = settings(values);
        section
            .values
            .insert("ssh_config_file".into(), "config".into());
        let identity = Identity {
            project: "p".into(),
            cluster: None,
            instance: "i".into(),
            suite: "s".into(),
            platform: "x".into(),
            run: "r".into(),
        };
        let cx = Context::for_tests(identity, directory.path().into(), section);
        let mut state = State::in_memory();
        state.set("hostname", "web");
        Target::new(&cx, &Config::of(&cx, &state)?)
    }

    fn names(target: &Target) -> Vec<String> {
        target.hops.iter().map(Hop::name).collect()
    }

    #[test]
    fn defaults_are_test_kitchens() {
        let target = target("", json!({})).unwrap();
        assert_eq!(names(&target), ["root@web:22"]);
        assert_eq!(target.timeout, Duration::from_secs(15));
        assert_eq!(target.host_keys, HostKeys::Any);
    }

    #[test]
    fn settings_win_over_the_users_file() {
        let file = "Host web\nHostName 10.0.0.1\nPort 2222\nUser deploy\n";
        assert_eq!(
            names(&target(file, json!({})).unwrap()),
            ["deploy@10.0.0.1:2222"]
        );
        assert_eq!(
            names(&target(file, json!({"port": "23", "username": "me"})).unwrap()),
            ["me@10.0.0.1:23"]
        );
    }

    #[test]
    fn jumps_of_jumps_come_first() {
        let file = "Host web\nProxyJump a,b@c:1\nHost a\nUser x\nProxyJump z@outer\n";
        assert_eq!(
            names(&target(file, json!({})).unwrap()),
            ["z@outer:22", "x@a:22", "b@c:1", "root@web:22"]
        );
        let none = target(file, json!({"proxy_jump": "none"})).unwrap();
        assert_eq!(names(&none), ["root@web:22"]);
    }

    #[test]
    fn a_gateway_wins_over_the_file() {
        let values = json!({"ssh_gateway": "gw", "ssh_gateway_username": "g"});
        let target = target("Host web\nProxyJump other\n", values).unwrap();
        assert_eq!(names(&target), ["g@gw:22", "root@web:22"]);
    }

    #[test]
    fn a_circle_of_jumps_is_an_error() {
        let error = target("Host *\nProxyJump a\n", json!({})).unwrap_err();
        assert!(error.message.contains("circle"), "{error}");
    }

    #[test]
    fn a_proxy_command_knows_its_host() {
        let values = json!({"ssh_proxy_command": "nc %h %p # %r %%"});
        assert_eq!(
            target("", values).unwrap().proxy,
            Some(Proxy::Command("nc web 22 # root %".into()))
        );
    }

    #[test]
    fn an_agent_of_the_users_file() {
        let target = target("IdentityAgent /run/agent\n", json!({})).unwrap();
        assert_eq!(
            target.last().credentials.agent.as_deref(),
            Some(Path::new("/run/agent"))
        );
    }

    #[test]
    fn a_named_key_is_below_the_root_and_the_only_one() {
        let target = target("IdentityFile ~/other\n", json!({"ssh_key": "id"})).unwrap();
        let credentials = &target.last().credentials;
        assert!(credentials.other_keys.is_empty() && !credentials.any_agent_key);
        assert_eq!(credentials.configured_keys.len(), 1);
        assert!(credentials.configured_keys[0].ends_with("id"));
        assert!(credentials.configured_keys[0].is_absolute());
    }

    #[test]
    fn first_jump_host_keeps_its_proxy_command() {
        let file = "Host web\nProxyJump a\nProxyCommand unused\nHost a\nProxyCommand nc %h\n";
        let proxy = target(file, json!({})).unwrap().proxy;
        assert_eq!(proxy, Some(Proxy::Command("nc a".into())));
    }

    #[test]
    fn what_is_no_port_is_named() {
        let error = target("", json!({"port": 70000})).unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/port"));
        let error = target("", json!({"proxy_jump": "a:b"})).unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/proxy_jump"));
    }
}
