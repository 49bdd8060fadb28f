//! Chooses how a request travels. One from a member always starts in that member's network stack,
//! so network faults apply to it. They do not apply to one from the workstation.

use std::ffi::OsString;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Peers, Relay, RelayPlace, wording};

use super::follow::Destination;
use super::handle::Dialer;
use super::published::check_published;
use super::target::{Target, is_loopback};
use crate::event::{Cause, Failure};
use crate::run::engine::expression::living;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;
use crate::run::services::names::NO_PORT;

const RESOLVE_LIMIT: Duration = Duration::from_secs(5);

/// How to send requests until [`Dialer::wait_for_change`] returns.
pub(crate) enum RequestPath {
    /// `words` start the kitchen's own program in the right network.
    Process {
        words: Vec<OsString>,
        address: SocketAddr,
    },
    Relay {
        relay: Arc<dyn Relay>,
        address: SocketAddr,
    },
    /// A tool on the member, such as curl, resolves the host and sends the request.
    Command { runner: Box<Runner>, target: Target },
}

/// A path without its target.
enum Sender {
    Process(Vec<OsString>),
    Relay(Arc<dyn Relay>),
    Command,
}

impl<'a> Dialer<'a> {
    /// Runs commands on `from`, or on the workstation in the network of the members.
    pub async fn open_runner(
        self,
        from: Option<&Member>,
        scope: &Scope,
    ) -> Result<Runner, Failure> {
        Runner::new(self.job, from, scope).await
    }

    /// The current path to `target`. Pass the same `destination` for all requests of a series.
    pub async fn find_path(
        self,
        from: Option<&Member>,
        target: &Target,
        destination: &Destination<'a>,
        scope: &Scope,
    ) -> Result<RequestPath, Failure> {
        let mut target = self.resolve_host_port(from, target);
        if from.is_none() {
            check_published(self.job, &target, scope).await?;
        }
        self.aim_target(from, &mut target, destination).await?;
        let known = self.job.members.known();
        let host = target.host.as_deref().map(|it| it.trim_matches(['[', ']']));
        let host = host.filter(|host| !is_loopback(host));
        let member = host.and_then(|host| self.job.members.by_host(host).or(destination.machine()));
        let sender = match from {
            Some(from) => {
                let is_name = host.is_some_and(|host| host.parse::<IpAddr>().is_err());
                self.choose_member_sender(from, is_name && member.is_none(), scope)
                    .await?
            }
            None => self.choose_workstation_sender(member, scope).await?,
        };
        if target.port == NO_PORT
            && member.is_some_and(|member| self.job.services.is_updating(&member.instance.suite))
        {
            // An upgrade may have removed the network of that address, and the default route must not get the request.
            target.host = Some("127.0.0.1".into());
        }
        let resolve = || resolve_address(&target, from, &known.peers);
        Ok(match sender {
            Sender::Process(words) => RequestPath::Process {
                words,
                address: resolve().await?,
            },
            Sender::Relay(relay) => RequestPath::Relay {
                relay,
                address: resolve().await?,
            },
            Sender::Command => RequestPath::Command {
                runner: Box::new(self.open_runner(from, scope).await?),
                target,
            },
        })
    }

    /// Starts the relay that requests will need, if any, so that the first one is not late.
    pub async fn start_relay(self, from: Option<&Member>, scope: &Scope) -> Result<(), Failure> {
        if let Some(from) = from {
            self.choose_member_sender(from, false, scope).await?;
        } else if let Some(member) = self.job.members.living().next() {
            self.relay_to(member, scope).await?;
        }
        Ok(())
    }

    async fn choose_member_sender(
        self,
        from: &Member,
        is_unknown_name: bool,
        scope: &Scope,
    ) -> Result<Sender, Failure> {
        let prefix = self.network_prefix(from, scope).await?;
        if let Some(sender) = prefix.and_then(|prefix| self.process_behind(prefix)) {
            return Ok(sender);
        }
        // Only the member's own resolver knows names such as its aliases.
        if is_unknown_name {
            return Ok(Sender::Command);
        }
        let relay = self.relay_at(from, RelayPlace::Machine, scope).await?;
        Ok(relay.map_or(Sender::Command, Sender::Relay))
    }

    async fn choose_workstation_sender(
        self,
        target: Option<&Member>,
        scope: &Scope,
    ) -> Result<Sender, Failure> {
        let prefix = self.local_prefix(scope).await?;
        if let Some(target) = target
            && let Some(relay) = self.relay_to(target, scope).await?
        {
            return Ok(Sender::Relay(relay));
        }
        self.process_behind(prefix).ok_or_else(|| {
            let message = "heartbeat: start a process: there is no program that asks";
            Failure::new(Cause::Infrastructure, message)
        })
    }

    /// None if the kitchen is used as a library, without a program.
    fn process_behind(self, prefix: Vec<String>) -> Option<Sender> {
        let program = self.job.run.kitchen.program.as_ref()?;
        let prefix = prefix.into_iter().map(OsString::from);
        Some(Sender::Process(prefix.chain([program.into()]).collect()))
    }
}

/// Looks the host up among the names of the members, and then with the workstation's resolver.
async fn resolve_address(
    target: &Target,
    from: Option<&Member>,
    peers: &Peers,
) -> Result<SocketAddr, Failure> {
    let Some(host) = target.host.clone().or_else(|| from?.peer().address) else {
        return Err(Failure::new(
            Cause::Config,
            format!("heartbeat: {} has no host", target.path),
        )
        .hint("Write `http://{{peers.SUITE.address}}/`."));
    };
    let named = peers
        .0
        .iter()
        .find(|peer| peer.names().contains(&host.as_str()));
    let address = named
        .and_then(|peer| peer.address.clone())
        .unwrap_or_else(|| host.clone());
    let found = tokio::time::timeout(
        RESOLVE_LIMIT,
        tokio::net::lookup_host((address.trim_matches(['[', ']']), target.port)),
    );
    let error = match found.await {
        Ok(Ok(mut found)) => match found.next() {
            Some(found) => return Ok(found),
            None => "it has no address".into(),
        },
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no answer within {}", wording::time(RESOLVE_LIMIT)),
    };
    let members: Vec<&str> = peers.0.iter().map(|peer| peer.suite.as_str()).collect();
    Err(Failure::new(
        Cause::Config,
        format!("heartbeat: the name `{host}` does not resolve: {error}"),
    )
    .hint(living(&members)))
}
