//! One SSH connection, through all its hops, with the host keys checked.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, PortStream};
use russh::client::Msg;
use russh::{Channel, ChannelOpenFailure};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::failure::Failure;
use crate::handshake::{Link, no_channel};
use crate::script::Login;
use crate::target::Target;

/// How often a server that opens no more sessions is asked again.
const ASK_AGAIN: Duration = Duration::from_millis(20);

/// An open connection to an instance.
pub(crate) struct Session {
    link: Link,
    /// Each carries the next, the last one the instance's own.
    gateways: Vec<Link>,
    forwards_agent: bool,
    environment: Vec<(String, String)>,
    /// A permit for each command that the server lets run at once.
    pub commands: Arc<Semaphore>,
    /// Held by who ends a command of which nobody hears any more: each needs a session beyond the
    /// permits.
    pub ending: tokio::sync::Mutex<()>,
    /// For people: `root@10.0.0.1:22`.
    pub name: String,
    user: String,
    sudo_password: Option<String>,
    timeout: Duration,
}

impl Session {
    /// Connects and logs in, hop by hop.
    pub async fn open(target: &Target) -> Result<Self, Failure> {
        let mut gateways = Vec::new();
        while gateways.len() + 1 < target.hops.len() {
            gateways.push(Link::open(target, &gateways).await?);
        }
        let link = Link::open(target, &gateways).await?;
        Ok(Self {
            name: link.name.clone(),
            link,
            gateways,
            forwards_agent: target.forwarded_agent.is_some(),
            environment: target.environment.clone(),
            commands: Arc::new(Semaphore::new(target.sessions)),
            ending: tokio::sync::Mutex::default(),
            user: target.last().user.clone(),
            sudo_password: target.sudo_password.clone(),
            timeout: target.timeout,
        })
    }

    /// One warning for each host that is reached with old algorithms.
    pub fn algorithm_warnings(&self) -> Vec<String> {
        let warning = |link: &Link| {
            let old = link.seen().old_algorithms.join(", ");
            (!old.is_empty()).then(|| {
                format!(
                    "{} offers nothing better than old, weak algorithms: {old}",
                    link.name
                )
            })
        };
        let links = self.gateways.iter().chain([&self.link]);
        links.filter_map(warning).collect()
    }

    /// Whom the instance let in.
    pub fn login(&self) -> Login<'_> {
        Login {
            user: &self.user,
            sudo_password: self.sudo_password.as_deref(),
        }
    }

    /// Whether it is known to be gone.
    pub fn is_closed(&self) -> bool {
        self.link.handle.is_closed()
    }

    /// Whether the server answers within the connection's time limit.
    pub async fn answers(&self) -> bool {
        let ping = tokio::time::timeout(self.timeout, self.link.handle.send_ping()).await;
        matches!(ping, Ok(Ok(()))) && !self.is_closed()
    }

    /// A channel for a command. None: the connection is gone. A server that opens no more sessions
    /// may not have noticed yet that others have ended: it is asked again within the connection's
    /// time limit.
    pub async fn command_channel(&self) -> Result<Option<Channel<Msg>>, Error> {
        self.channel_within(self.timeout).await
    }

    /// The first channel of the connection. No other session can be the reason of a refusal.
    pub async fn first_channel(&self) -> Result<Option<Channel<Msg>>, Error> {
        self.channel_within(Duration::ZERO).await
    }

    async fn channel_within(&self, limit: Duration) -> Result<Option<Channel<Msg>>, Error> {
        let started = Instant::now();
        loop {
            let opening = self.link.handle.channel_open_session();
            let reason = match tokio::time::timeout(self.timeout, opening).await {
                Ok(Ok(channel)) => return Ok(self.prepare(&channel).await.ok().map(|()| channel)),
                Ok(Err(russh::Error::ChannelOpenFailure(reason))) => reason,
                Ok(Err(_)) | Err(_) => return Ok(None),
            };
            if started.elapsed() + ASK_AGAIN > limit {
                return Err(Error::machine(format!(
                    "{} opens no more sessions: {}",
                    self.name,
                    no_channel(&reason)
                ))
                .hint(
                    "Set `max_ssh_sessions` of the transport below the server's `MaxSessions`.",
                ));
            }
            tokio::time::sleep(ASK_AGAIN).await;
        }
    }

    /// Requests the agent and the variables. As with OpenSSH's client, the server may ignore both.
    async fn prepare(&self, channel: &Channel<Msg>) -> Result<(), russh::Error> {
        if self.forwards_agent {
            channel.agent_forward(false).await?;
        }
        for (name, value) in &self.environment {
            channel.set_env(false, name, value).await?;
        }
        Ok(())
    }

    /// A stream to `host` and `port` as the instance sees them.
    pub async fn dial(&self, host: &str, port: u16) -> Result<Box<dyn PortStream>, Error> {
        let opening =
            self.link
                .handle
                .channel_open_direct_tcpip(host, u32::from(port), "127.0.0.1", 0);
        let what = || format!("open port {port} of {} through ssh", self.name);
        match tokio::time::timeout(self.timeout, opening).await {
            Ok(Ok(channel)) => Ok(Box::new(channel.into_stream())),
            Ok(Err(russh::Error::ChannelOpenFailure(
                ChannelOpenFailure::AdministrativelyProhibited,
            ))) => Err(
                Error::unsupported(format!("{}: the server forbids it", what()))
                    .hint("Set `AllowTcpForwarding yes` in the server's sshd_config."),
            ),
            Ok(Err(russh::Error::ChannelOpenFailure(ChannelOpenFailure::ConnectFailed))) => {
                Err(Error::machine(format!("{}: nobody serves it", what())))
            }
            Ok(Err(error)) => Err(Error::machine(format!("{}: {error}", what()))),
            Err(_) => Err(Error::timeout(what(), self.timeout)),
        }
    }

    /// The connection broke while `what` was done.
    pub fn lost(&self, what: &str) -> Error {
        let seen = self.link.seen();
        let why = seen.ended.as_deref().unwrap_or("it was cut");
        Error::lost(format!(
            "{what}: lost the connection to {}: {why}",
            self.name
        ))
    }
}
