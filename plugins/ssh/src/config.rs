//! The keys of the `ssh` transport. Names and defaults are Test Kitchen's (transport/ssh.rb);
//! what it does not have is marked.

use std::sync::LazyLock;

use banquet_sdk::lenient::{self, List, Seconds};
use banquet_sdk::values::parse_boolean;
use banquet_sdk::{Context, PluginInfo, Result, Section, State};
use banquet_sdk_tools::settings::seconds;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

/// A port, written as a number or as text.
#[derive(Clone, Copy, Debug, PartialEq, JsonSchema)]
#[schemars(transparent)]
pub struct Port(#[schemars(extend("x-quantity" = "port"))] pub u16);

impl<'de> Deserialize<'de> for Port {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        lenient::port(deserializer).map(Self)
    }
}

/// A switch, or the name of what is switched on.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(untagged)]
pub enum Switch {
    /// On or off.
    Plain(bool),
    /// What is on (`zlib@openssh.com`), or `none`.
    Named(String),
}

impl Switch {
    pub(crate) fn is_on(&self) -> bool {
        match self {
            Self::Plain(on) => *on,
            Self::Named(name) => parse_boolean(name).unwrap_or(name != "none"),
        }
    }
}

/// What is done about the key that a host shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HostKeys {
    /// Any key will do, as in Test Kitchen: machines under test are made anew all the time.
    #[default]
    Any,
    /// A host seen for the first time is remembered; a changed key is refused.
    AcceptNew,
    /// Only hosts whose key is known.
    Known,
}

impl<'de> Deserialize<'de> for HostKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        match Switch::deserialize(deserializer)? {
            Switch::Plain(false) => Ok(Self::Any),
            Switch::Plain(true) => Ok(Self::Known),
            Switch::Named(name) => match name.as_str() {
                word if parse_boolean(word) == Ok(false) => Ok(Self::Any),
                word if parse_boolean(word) == Ok(true) => Ok(Self::Known),
                "never" => Ok(Self::Any),
                "accept_new" => Ok(Self::AcceptNew),
                "always" => Ok(Self::Known),
                other => Err(serde::de::Error::custom(format!(
                    "`{other}` is none of never, accept_new, always"
                ))),
            },
        }
    }
}

with_defaults! {
    /// Settings of the transport. A key of the same name in the instance's state wins.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Host name or address; the driver notes it in the state.
        pub hostname: Option<String>,
        /// Port of the server; else `Port` of `~/.ssh/config`, else 22.
        pub port: Option<Port>,
        /// User; else `User` of `~/.ssh/config`, else `root`.
        pub username: Option<String>,
        /// Password, also for keyboard-interactive prompts.
        pub password: Option<String>,
        /// Password for `sudo` on the machine; otherwise `password` is used. Not in Test Kitchen.
        pub sudo_password: Option<String>,
        /// Private key files, relative to the project. Without a `password`, the transport then offers
        /// no other key; default: `IdentityFile` of `~/.ssh/config`, otherwise the usual files.
        pub ssh_key: List<String>,
        /// Passphrase of the key files. An agent needs none. Not in Test Kitchen.
        pub ssh_key_passphrase: Option<String>,
        /// Logs in with keys only, never with the password.
        pub ssh_key_only: bool,
        /// Gives commands a terminal, as Test Kitchen always does. Their standard error then arrives as
        /// standard output, and `sudo` must need no password; default: only if `sudo` requires one.
        pub request_pty: bool,
        /// Makes the workstation's agent reachable from every command and from `login`; default:
        /// `ForwardAgent` of `~/.ssh/config`, otherwise no.
        pub forward_agent: Option<bool>,
        /// Sends keepalive requests to a silent server.
        pub keepalive: bool = true,
        /// Seconds of silence before a keepalive request.
        pub keepalive_interval: Seconds = seconds(60),
        /// Number of keepalive requests without an answer that end the connection.
        pub keepalive_maxcount: usize = 3,
        /// Number of commands that run at once on one connection; one less than the server's
        /// `MaxSessions`.
        pub max_ssh_sessions: usize = 9,
        /// Seconds for each of connecting, handshake and login.
        pub connection_timeout: Seconds = seconds(15),
        /// Number of attempts to connect again before a command fails, and to resolve the host name.
        pub connection_retries: u32 = 5,
        /// Seconds between two attempts.
        pub connection_retry_sleep: Seconds = seconds(1),
        /// Seconds to wait for a machine that boots.
        pub max_wait_until_ready: Seconds = seconds(600),
        /// Seconds to try again if the server refuses the user; a new machine may still be setting
        /// up its keys. Not in Test Kitchen, which goes on for `max_wait_until_ready`.
        pub max_wait_until_authenticated: Seconds = seconds(60),
        /// Seconds to wait after the login until systemd has started all units; then the work goes on
        /// with a note. 0: no wait. Not in Test Kitchen.
        pub max_wait_until_booted: Seconds = seconds(60),
        /// Host to go through.
        pub ssh_gateway: Option<String>,
        /// Port of the gateway; else that of `~/.ssh/config`, else 22.
        pub ssh_gateway_port: Option<Port>,
        /// User on the gateway; else that of `~/.ssh/config`, else the workstation's.
        pub ssh_gateway_username: Option<String>,
        /// Hosts to go through, one after another: `[user@]host[:port],…`; `none` for no host,
        /// whatever `~/.ssh/config` says. Not in Test Kitchen.
        pub proxy_jump: Option<String>,
        /// HTTP proxy to go through.
        pub ssh_http_proxy: Option<String>,
        /// Port of the HTTP proxy; 80 where none is given.
        pub ssh_http_proxy_port: Option<Port>,
        /// User at the HTTP proxy.
        pub ssh_http_proxy_user: Option<String>,
        /// Password at the HTTP proxy.
        pub ssh_http_proxy_password: Option<String>,
        /// Command whose input and output are the connection; `%h`, `%p` and `%r` are host, port, user.
        pub ssh_proxy_command: Option<String>,
        /// Another name of `ssh_proxy_command`, which drivers store in the state.
        pub proxy_command: Option<String>,
        /// Compresses the connection: true, false, `zlib`, `zlib@openssh.com`, `none`. Uploads are
        /// compressed anyway.
        pub compression: Switch = Switch::Plain(false),
        /// Without effect: the SSH library selects the level.
        pub compression_level: Option<u32>,
        /// Without effect: uploads need no Ruby on the machine.
        pub ruby_path: Option<String>,
        /// `never` (default), `accept_new` or `always`: whether host keys are checked. Not in Test
        /// Kitchen, which never does.
        #[schemars(with = "Option<Switch>")]
        pub verify_host_key: HostKeys = HostKeys::Any,
        /// File with the known host keys; `~/.ssh/known_hosts`. Not in Test Kitchen.
        pub known_hosts: Option<String>,
        /// OpenSSH's client configuration, instead of `~/.ssh/config` and the system's. `none` reads no
        /// file. Not in Test Kitchen.
        pub ssh_config_file: Option<String>,
    }
}

impl Config {
    /// The section with the state's values of the same names over it (transport/ssh.rb,
    /// `connection`). An error names the key at fault.
    pub fn of(cx: &Context, state: &State) -> Result<Self> {
        // A constant that takes long to derive from the schema.
        static KEYS: LazyLock<Vec<String>> =
            LazyLock::new(|| PluginInfo::of::<Config>("", "").keys());
        let mut section = Section::clone(&cx.section);
        for key in &*KEYS {
            if let Some(value) = state.get(key) {
                section.values.insert(key.clone(), value.clone());
            }
        }
        section.written().parse()
    }
}
