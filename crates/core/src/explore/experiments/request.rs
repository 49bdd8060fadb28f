//! The way that one piece of work takes through the cluster, as the first sweep has learnt it.

use std::collections::HashSet;

use super::target::{Cast, Target};
use crate::matrix::steps::names::stem;
use crate::timeline::work::Message;

/// The chance that a fault damages work that does not pass its place. The sweep may have missed a late message.
const OFF_THE_WAY: f64 = 0.02;
/// The chance that a crash leaves something half done in a client that makes only one call.
const SINGLE_CALL: f64 = 0.3;
/// The chance of a backlog at a service without which writes probably fail, or that the work does not pass.
const NO_QUEUE: f64 = 0.7;

/// It has no message before the first sweep. Each chance is 1 then.
#[derive(Clone, Copy)]
pub(in crate::explore) struct Request<'a>(pub &'a [Message]);

impl<'a> Request<'a> {
    /// For a fault at the messages of a link.
    pub fn rate_link(self, cast: &Cast) -> f64 {
        self.rate(|message| {
            is_side(&cast.target, &message.client) && is_side(&cast.other, &message.server)
        })
    }

    /// For a kill of the client of a link.
    pub fn rate_client(self, cast: &Cast) -> f64 {
        let calls = self
            .0
            .iter()
            .filter(|message| !message.is_reply && is_side(&cast.target, &message.client));
        // A worker has at least two, because one takes the job.
        let chance = if calls.count() == 1 { SINGLE_CALL } else { 1.0 };
        chance * self.rate_link(cast)
    }

    /// For a fault of a store in which work waits for the worker `cast.other`. Another client must put it there.
    pub fn rate_queue(self, cast: &Cast) -> f64 {
        self.rate(|message| {
            is_side(&cast.target, &message.server) && !is_side(&cast.other, &message.client)
        })
    }

    /// For an outage of one service. Work piles up if it passes that service only after its acknowledgement.
    pub fn rate_backlog(self, cast: &Cast) -> f64 {
        let is_target = |side: &str| is_side(&cast.target, side);
        let is_passed = self
            .0
            .iter()
            .any(|message| is_target(&message.client) || is_target(&message.server));
        let is_called = self.list_called().into_iter().any(is_target);
        if self.0.is_empty() || (is_passed && !is_called) {
            1.0
        } else {
            NO_QUEUE
        }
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
        if self.0.is_empty() || self.0.iter().any(is_hit) {
            1.0
        } else {
            OFF_THE_WAY
        }
    }
}

/// A message names replicas by the stem of their suites.
fn is_side(target: &Target, side: &str) -> bool {
    let mut members = target.members.iter();
    target.name == side || members.any(|member| member == side || stem(member) == side)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cast(target: &str, other: &str) -> Cast {
        let describe = |member: &str| Target {
            members: vec![member.into()],
            ..Target::default()
        };
        Cast::two(&describe(target), &describe(other))
    }

    fn queued_work() -> [Message; 3] {
        let links = [("api", "queue"), ("worker", "queue"), ("worker", "db")];
        links.map(|(client, server)| Message {
            client: client.into(),
            server: server.into(),
            is_reply: false,
            label: String::new(),
        })
    }

    #[test]
    fn a_backlog_is_most_likely_behind_a_queue() {
        let messages = queued_work();
        let rate = |service| Request(&messages).rate_backlog(&cast(service, ""));
        assert_eq!(
            ["worker", "db", "api-1", "queue", "cache"]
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
            request.rate_link(&cast("api-2", "queue")),
            request.rate_link(&cast("api-2", "db")),
            request.rate_client(&cast("worker", "db")),
            request.rate_client(&cast("api-1", "queue")),
            request.rate_queue(&cast("queue", "worker")),
            request.rate_queue(&cast("db", "worker")),
            Request(&[]).rate_client(&cast("api-1", "db")),
        ];
        assert_eq!(
            chances.as_slice(),
            [1.0, OFF_THE_WAY, 1.0, SINGLE_CALL, 1.0, OFF_THE_WAY, 1.0]
        );
    }
}
