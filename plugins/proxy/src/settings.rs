//! The keys of the driver.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Power, Result, State, lenient};
use banquet_sdk_tools::provider::lease::Leases;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

with_defaults! {
    /// Settings of the driver.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Settings {
        /// The host. Every instance uses it. If several run at once, use `hosts`.
        pub host: Option<String>,
        /// A pool: each instance gets a host that no other instance and no other job of this user has,
        /// until it is destroyed.
        pub hosts: Vec<Host>,
        /// Port of every host that has none of its own. Without it, that of the transport counts.
        #[serde(deserialize_with = "lenient::port")]
        #[schemars(schema_with = "lenient::port_schema")]
        pub port: Option<u16>,
        /// User on every host that has none of its own. Without it, that of the transport counts.
        pub username: Option<String>,
        /// Password of that user.
        pub password: Option<String>,
        /// Command that brings the host back to its first state; run after create and on destroy.
        pub reset_command: Option<String>,
        /// Seconds to wait for a host of the pool to be given back; 0 does not wait.
        #[serde(deserialize_with = "lenient::whole_seconds")]
        #[schemars(with = "lenient::Seconds")]
        pub lease_timeout: u64,
        /// Directory with the leases, the same for all jobs that use the pool; default:
        /// `$XDG_STATE_HOME/banquet/leases`, otherwise `~/.local/state/banquet/leases`.
        pub lease_directory: Option<PathBuf>,
        /// Commands of the workstation that switch a host, for steps such as `kill`.
        pub power: Commands,
        /// Seconds that a reboot over the transport may take.
        #[serde(deserialize_with = "lenient::whole_seconds")]
        #[schemars(with = "lenient::Seconds")]
        pub reboot_timeout: u64 = 300,
    }
}

/// Commands of the workstation that switch a host; `KITCHEN_INSTANCE_HOSTNAME` and
/// `KITCHEN_INSTANCE_PORT` say which.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Commands {
    /// Command that shuts the machine down in order.
    pub stop: Option<String>,
    /// Command that starts a machine that is off.
    pub start: Option<String>,
    /// Cuts the power.
    pub kill: Option<String>,
    /// Command that restarts the host; it must end when the host is down. Without it, the kitchen
    /// reboots the host over the transport.
    pub reboot: Option<String>,
    /// Command that stops all processes of the machine where they are.
    pub pause: Option<String>,
    /// Command that lets a paused machine go on.
    pub resume: Option<String>,
}

impl Commands {
    /// The command for this.
    pub fn of(&self, power: Power) -> Option<&str> {
        let command = match power {
            Power::Stop => &self.stop,
            Power::Start => &self.start,
            Power::Kill => &self.kill,
            Power::Reboot => &self.reboot,
            Power::Pause => &self.pause,
            Power::Resume => &self.resume,
        };
        command.as_deref()
    }

    /// These, and for what they lack those of `other`.
    fn or(&self, other: &Self) -> Self {
        let pick = |own: &Option<String>, other: &Option<String>| own.clone().or(other.clone());
        Self {
            stop: pick(&self.stop, &other.stop),
            start: pick(&self.start, &other.start),
            kill: pick(&self.kill, &other.kill),
            reboot: pick(&self.reboot, &other.reboot),
            pause: pick(&self.pause, &other.pause),
            resume: pick(&self.resume, &other.resume),
        }
    }
}

/// A host of the pool.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum Host {
    /// Name or address of the host.
    Name(String),
    /// With what differs from the other hosts.
    Full {
        /// Name or address of the host.
        host: String,
        /// Port of the host's SSH or WinRM service; default: the setting `port`.
        #[serde(default, deserialize_with = "lenient::port")]
        #[schemars(schema_with = "lenient::port_schema")]
        port: Option<u16>,
        /// The user who logs in to this host.
        username: Option<String>,
        /// That user's password.
        password: Option<String>,
        /// Commands that switch this host. They win over `power` of the driver.
        power: Option<Commands>,
    },
}

impl Host {
    /// Name or address.
    pub fn name(&self) -> &str {
        match self {
            Self::Name(name) => name,
            Self::Full { host, .. } => host,
        }
    }

    /// The host with its port, where it has one: so two forwarded ports of one address differ.
    pub fn id(&self) -> String {
        match self {
            Self::Full {
                host,
                port: Some(port),
                ..
            } => format!("{host}:{port}"),
            other => other.name().to_owned(),
        }
    }
}

impl Settings {
    /// The settings; exactly one of `host` and `hosts` must be there.
    pub fn of(cx: &Context) -> Result<Self> {
        let settings: Self = cx.config()?;
        match (&settings.host, settings.hosts.is_empty()) {
            (None, true) => Err(
                Error::config("/host", "neither `host` nor `hosts` is given")
                    .hint("Set `host` to the name or address of the machine."),
            ),
            (Some(_), false) => Err(Error::config("/hosts", "both `host` and `hosts` are given")),
            _ => Ok(settings),
        }
    }

    /// Notes in `state` where `host` is reached.
    pub fn note(&self, host: &Host, state: &mut State) {
        let (port, username, password) = match host {
            Host::Name(_) => (None, None, None),
            Host::Full {
                port,
                username,
                password,
                ..
            } => (*port, username.clone(), password.clone()),
        };
        state.set("hostname", host.name());
        if let Some(port) = port.or(self.port) {
            state.set("port", port);
        }
        if let Some(username) = username.or_else(|| self.username.clone()) {
            state.set("username", username);
        }
        if let Some(password) = password.or_else(|| self.password.clone()) {
            state.set("password", password);
        }
    }

    /// The commands for each host that an instance may get.
    pub fn commands(&self) -> Vec<Commands> {
        let own = |host: &Host| match host {
            Host::Full {
                power: Some(own), ..
            } => own.or(&self.power),
            _ => self.power.clone(),
        };
        if self.hosts.is_empty() {
            vec![self.power.clone()]
        } else {
            self.hosts.iter().map(own).collect()
        }
    }

    /// The commands for the host of `state`.
    pub fn commands_of(&self, state: &State) -> Commands {
        let is_it = |host: &Host| {
            let port = match host {
                Host::Full { port, .. } => port.or(self.port),
                Host::Name(_) => self.port,
            };
            state.str("hostname") == Some(host.name()) && state.u64("port") == port.map(u64::from)
        };
        let at = self.hosts.iter().position(is_it);
        at.and_then(|at| self.commands().into_iter().nth(at))
            .unwrap_or_else(|| self.power.clone())
    }

    /// Where the leases are.
    pub fn leases(&self, cx: &Context) -> Result<Leases> {
        Leases::locate(cx, self.lease_directory.as_deref())
    }
}
