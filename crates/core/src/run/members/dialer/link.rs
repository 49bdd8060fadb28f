//! The connection of one step to its member, which is replaced when the member has restarted.

use std::sync::Arc;

use banquet_sdk::{Connection, Error, PortStream, State};
use tokio::net::TcpStream;

use super::follow::Destination;
use super::handle::{Dialer, wait_until};
use super::path::RequestPath;
use super::published::check_published;
use super::target::{Target, is_loopback, is_private_ipv6};
use crate::event::{Cause, Failure};
use crate::matrix::Kind;
use crate::run::engine::context::context;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::{connect, connect_member};
use crate::run::members::member::Member;

/// What the host of a URL is to the member of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostKind {
    /// The member itself. It is reached through its transport.
    Own,
    /// Another member. It is reached through the network of the cluster.
    Peer,
    /// A private IPv6 address, which no transport dials. It is reached from the member's network stack.
    PrivateIpv6,
    /// A host outside of the cluster, or a published port. It is reached from the workstation.
    Outside,
}

/// Carries one request.
pub(crate) enum Channel {
    /// An error says why the target did not accept the connection.
    Stream(banquet_sdk::Result<Box<dyn PortStream>>),
    Path(RequestPath),
}

pub(crate) struct Link<'a> {
    dialer: Dialer<'a>,
    member: &'a Member,
    work: &'a Work,
    scope: &'a Scope,
    connection: Arc<dyn Connection>,
    /// The state of the member for which `connection` was opened.
    state: State,
}

impl<'a> Dialer<'a> {
    /// Connects with the transport settings of `work`. It starts over if the member moves meanwhile.
    pub async fn open_link(
        self,
        member: &'a Member,
        work: &'a Work,
        scope: &'a Scope,
    ) -> Result<Link<'a>, Failure> {
        loop {
            let state = member.state();
            let has_moved = || {
                member
                    .state()
                    .address()
                    .is_some_and(|it| Some(it) != state.address())
            };
            let connection = tokio::select! {
                biased;
                connection = connect(self.job, member, work, &state, scope) => connection?,
                () = wait_until(has_moved) => continue,
            };
            return Ok(Link {
                dialer: self,
                member,
                work,
                scope,
                connection,
                state,
            });
        }
    }

    pub async fn classify_host(
        self,
        member: &Member,
        work: &Work,
        target: &Target,
        scope: &Scope,
    ) -> Result<HostKind, Failure> {
        let job = self.job;
        let Some(host) = &target.host else {
            return Ok(HostKind::Own);
        };
        let unless_ipv6 = |kind| {
            if is_private_ipv6(host) && !job.is_workstation(&member.instance) {
                HostKind::PrivateIpv6
            } else {
                kind
            }
        };
        if !is_loopback(host) {
            let peer = job.members.by_host(host);
            return Ok(peer.map_or(unless_ipv6(HostKind::Outside), |_| HostKind::Peer));
        }
        let state = member.state();
        let cx = context(job, work, Kind::Driver, &state, scope).await?;
        let driver = job.driver_of(member)?;
        let published = driver.routes().published_ports(&cx, &state).await?;
        if !published.contains(&target.port) && !job.is_workstation(&member.instance) {
            return Ok(unless_ipv6(HostKind::Own));
        }
        check_published(job, target, scope).await?;
        Ok(HostKind::Outside)
    }
}

impl Link<'_> {
    pub fn connection(&self) -> &dyn Connection {
        &*self.connection
    }

    /// Takes the member's current connection. While there is none, the old one stays, and its calls
    /// report that the member does not answer.
    pub(crate) async fn refresh(&mut self) {
        let Self {
            dialer,
            member,
            work,
            scope,
            ..
        } = *self;
        // The shared connection is cached. One with the step's own settings costs a login.
        let (own, usual) = (&work.instance.transport, &member.instance.transport);
        let may_be_outdated = Arc::ptr_eq(&own.section, &usual.section)
            || !self.connection.is_open()
            || self.state.values() != member.state().values();
        if may_be_outdated
            && dialer.is_running(member)
            && let Ok(link) = dialer.open_link(member, work, scope).await
        {
            *self = link;
        }
    }

    /// Fails if the driver has no way to the member's ports.
    pub(crate) async fn check_port_access(&self) -> Result<(), Failure> {
        self.dialer
            .relay_to(self.member, self.scope)
            .await
            .map(drop)
    }

    /// Dials a port of the member for a `wait`.
    pub(crate) async fn poll_port(&self, port: u16) -> banquet_sdk::Result<Box<dyn PortStream>> {
        self.poll(&*self.connection, self.member, port).await
    }

    async fn poll(
        &self,
        connection: &dyn Connection,
        member: &Member,
        port: u16,
    ) -> banquet_sdk::Result<Box<dyn PortStream>> {
        let dialed = connection.dial(port).await;
        if dialed.is_err() {
            let monitor = &self.dialer.job.monitor;
            monitor.count_refused_poll(&member.instance.name, port);
        }
        dialed
    }

    pub(crate) async fn open_channel(
        &self,
        kind: HostKind,
        target: &Target,
    ) -> Result<Channel, Failure> {
        Ok(match kind {
            HostKind::Own => Channel::Stream(self.poll_port(target.port).await),
            HostKind::Outside => {
                let host = target.host_name().trim_matches(['[', ']']);
                Channel::Stream(Ok(Box::new(TcpStream::connect((host, target.port)).await?)))
            }
            HostKind::Peer | HostKind::PrivateIpv6 => {
                if kind == HostKind::Peer {
                    self.find_peer(target)?;
                }
                let (from, destination) = (Some(self.member), Destination::default());
                let path = self
                    .dialer
                    .find_path(from, target, &destination, self.scope);
                Channel::Path(path.await?)
            }
        })
    }

    /// If the member cannot send the request, the peer's own transport gives the same answer, unless
    /// the network has a fault.
    pub(crate) async fn dial_without_curl(
        &self,
        target: &Target,
    ) -> Result<banquet_sdk::Result<Box<dyn PortStream>>, Failure> {
        if is_loopback(target.host_name()) {
            return Ok(self.poll_port(target.port).await);
        }
        let job = self.dialer.job;
        if let Some(fault) = job.ledger.broken().iter().find(|it| it.impact().is_links()) {
            let message = format!(
                "{} needs curl to ask a peer while `{}` is in force",
                self.member.instance.name, fault.step
            );
            return Err(Failure::new(Cause::Config, message)
                .hint("Install curl there, or wait for a `command`."));
        }
        let peer = self.find_peer(target)?;
        let connection = connect_member(job, peer, self.scope).await?;
        Ok(self.poll(&*connection, peer, target.port).await)
    }

    fn find_peer(&self, target: &Target) -> banquet_sdk::Result<&Member> {
        let host = target.host_name();
        let peer = self
            .dialer
            .job
            .members
            .by_host(host)
            .filter(|it| it.lives());
        peer.ok_or_else(|| Error::machine(format!("{host} does not exist")))
    }
}
