//! The way that one piece of work takes through the cluster, as the first sweep has learnt it.

use std::collections::HashSet;

use super::target::Cast;
use crate::timeline::work::Message;

/// The chance that a fault damages work that does not pass its place. The sweep may have missed a late message.
const OFF_THE_WAY: f64 = 0.02;
/// The chance that a crash leaves something half done in a client that makes only one call.
const SINGLE_CALL: f64 = 0.3;
/// The chance of a backlog at a service without which writes probably fail, or that the work does not pass.
const NO_QUEUE: f64 = 0.7;
/// Peers repeat their messages by design. A fault of one of them shows more.
const AMONG_PEERS: f64 = 0.05;
/// A request can still fail after a fault. A worker has work that is already acknowledged.
const IN_REQUEST: f64 = 0.8;

/// It has no message before the first sweep.
#[derive(Clone, Copy)]
pub(crate) struct Request<'a>(pub &'a [Message]);

impl<'a> Request<'a> {
    /// For a fault at the messages of a link.
    pub fn rate_link(self, Cast { target, other }: &Cast) -> f64 {
        let chance = match target {
            _ if target.name == other.name => AMONG_PEERS,
            _ if target.is_requested || target.members.is_empty() => IN_REQUEST,
            _ => 1.0,
        };
        chance * self.rate(|message| message.client == target.name && message.server == other.name)
    }

    /// Whether the work uses plain HTTP on this link, as far as that is known.
    pub fn may_have_http(self, Cast { target, other }: &Cast) -> bool {
        let mut http = self.0.iter().filter(|message| message.is_http);
        self.0.is_empty()
            || http.any(|message| message.client == target.name && message.server == other.name)
    }

    /// For a kill of the client of a link.
    pub fn rate_client(self, cast: &Cast) -> f64 {
        let calls = self.0.iter().filter(|message| !message.is_reply);
        let count = calls.filter(|call| call.client == cast.target.name).count();
        // A worker has at least two, because one takes the job.
        let chance = if count == 1 { SINGLE_CALL } else { 1.0 };
        chance * self.rate_link(cast)
    }

    /// For a fault of a store in which work waits for the worker `cast.other`. Another client must put it there.
    pub fn rate_queue(self, Cast { target, other }: &Cast) -> f64 {
        self.rate(|message| message.server == target.name && message.client != other.name)
    }

    /// For an outage of one service. Work piles up if it passes that service only after its acknowledgement.
    pub fn rate_backlog(self, cast: &Cast) -> f64 {
        let name = &*cast.target.name;
        let mut messages = self.0.iter();
        let is_passed = messages.any(|message| message.client == name || message.server == name);
        let is_likely = self.0.is_empty() || (is_passed && !self.list_called().contains(name));
        if is_likely { 1.0 } else { NO_QUEUE }
    }

    /// The sender of the first message, and all that it reaches through a chain of calls.
    fn list_called(self) -> HashSet<&'a str> {
        let first = self.0.first();
        let mut called: HashSet<&str> = first.map(|first| &*first.client).into_iter().collect();
        for message in self.0 {
            if called.contains(&*message.client) {
                called.insert(&message.server);
            }
        }
        called
    }

    fn rate(self, is_hit: impl Fn(&Message) -> bool) -> f64 {
        let is_likely = self.0.is_empty() || self.0.iter().any(is_hit);
        if is_likely { 1.0 } else { OFF_THE_WAY }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::model::Target;

    fn cast(target: &str, other: &str) -> Cast {
        let describe = |member: &str| Target::new(member, vec![member.into()]);
        Cast::two(&describe(target), &describe(other))
    }

    fn queued_work() -> [Message; 3] {
        let links = [("api", "queue"), ("worker", "queue"), ("worker", "db")];
        links.map(|(client, server)| Message {
            client: client.into(),
            server: server.into(),
            is_reply: false,
            has_id: true,
            label: String::new(),
            is_http: false,
        })
    }

    #[test]
    fn a_backlog_is_most_likely_behind_a_queue() {
        let messages = queued_work();
        let rate = |service| Request(&messages).rate_backlog(&cast(service, ""));
        assert_eq!(
            ["worker", "db", "api", "queue", "cache"]
                .map(rate)
                .as_slice(),
            [1.0, 1.0, NO_QUEUE, NO_QUEUE, NO_QUEUE]
        );
    }

    #[test]
    fn places_that_the_work_does_not_pass_are_unlikely() {
        let messages = queued_work();
        let request = Request(&messages);
        let chances = [
            request.rate_link(&cast("api", "queue")),
            request.rate_link(&cast("api", "db")),
            request.rate_client(&cast("worker", "db")),
            request.rate_client(&cast("api", "queue")),
            request.rate_queue(&cast("queue", "worker")),
            request.rate_queue(&cast("db", "worker")),
            Request(&[]).rate_client(&cast("api", "db")),
        ];
        assert_eq!(
            chances.as_slice(),
            [1.0, OFF_THE_WAY, 1.0, SINGLE_CALL, 1.0, OFF_THE_WAY, 1.0]
        );
    }
}
