//! The dialer of a job, and the state of members as it sees them.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::target::{Target, is_loopback};
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::state::Impact;

/// How soon the dialer notices that a member is down, back, or at another address.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// In its methods, `from` is the member that asks. `None` means the workstation.
#[derive(Clone, Copy)]
pub(crate) struct Dialer<'a> {
    pub(super) job: &'a Job<'a>,
}

impl Job<'_> {
    pub fn dialer(&self) -> Dialer<'_> {
        Dialer { job: self }
    }
}

impl Dialer<'_> {
    /// Whether the member is destroyed or off.
    pub fn is_down(self, member: &Member) -> bool {
        self.has_fault(member, Impact::Off)
            || !member.lives()
            || member.is_being_destroyed.load(Ordering::Relaxed)
    }

    pub(super) fn is_paused(self, member: &Member) -> bool {
        self.has_fault(member, Impact::Paused)
    }

    pub(super) fn is_running(self, member: &Member) -> bool {
        !self.is_down(member) && !self.is_paused(member)
    }

    fn has_fault(self, member: &Member, impact: Impact) -> bool {
        let silences = self.job.ledger.silences(&member.instance.name);
        silences.iter().any(|it| it.impact() == impact)
    }

    /// Replaces a host port that leads to a service by that service's own port.
    pub fn resolve_host_port(self, from: Option<&Member>, target: &Target) -> Target {
        let mut target = target.clone();
        let host = target
            .host
            .as_deref()
            .filter(|it| from.is_none() && is_loopback(it));
        let address = host.map(|it| {
            it.trim_matches(['[', ']'])
                .parse()
                .unwrap_or(Ipv4Addr::LOCALHOST.into())
        });
        if let Some(found) = address.and_then(|it| {
            self.job
                .ports
                .find_published(SocketAddr::new(it, target.port))
        }) {
            (target.host, target.port) = (Some(found.suite.clone()), found.port);
        }
        target
    }

    /// The name of the instance that `host` means in a request.
    pub fn find_instance(self, from: Option<&Member>, host: Option<&str>) -> Option<String> {
        let job = self.job;
        let member = match host {
            Some(host) if !is_loopback(host) => {
                let by_other_address = || job.members.named(&job.addresses.owner_of(host)?);
                job.members.by_host(host).or_else(by_other_address)
            }
            _ => from,
        };
        member.map(|member| member.instance.name.clone())
    }
}

pub(super) async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
