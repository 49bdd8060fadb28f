//! The steps of `redeploy`, which stops one new replica after another while the check runs.
//!
//! A request takes milliseconds, so a plain stop seldom meets one. Some stops are therefore *held*: the answers of
//! the replica's servers come late, which keeps a request open in it. The others stay plain, because a proxy may
//! avoid a slow replica, and would then hide the requests that it sends to one that has stopped listening.

use std::time::Duration;

use crate::explore::experiments::step::Step;

/// Below one second, which is a common timeout for a call to a database.
const ANSWER_DELAY: Duration = Duration::from_millis(800);
/// The time in which a request can reach the slow replica, before its stop.
const HOLD_LEAD: Duration = Duration::from_millis(800);
/// Below two seconds, which is a common timeout for a whole request. On a busy machine, the signal of the stop
/// needs most of the time after the lead.
pub(super) const HOLD_TIME: Duration = Duration::from_millis(1800);
/// A hold may exceed a timeout only if the request comes early in it, so there are many more than held stops.
const CONTROLS: usize = 12;
/// A single stop can fall between two requests.
const LEAST_PLAIN_STOPS: usize = 2;

/// The search is quick, and the reproducer thorough.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    /// The number of stops if none is held.
    stops: usize,
    held_stops: usize,
    /// The time in which clients take a replica back, before the next one restarts.
    pause: Duration,
}

pub(super) const QUICK: Effort = Effort {
    stops: 3,
    held_stops: 2,
    pause: Duration::from_secs(2),
};
pub(super) const THOROUGH: Effort = Effort {
    stops: 6,
    held_stops: 4,
    pause: Duration::from_secs(15),
};

#[derive(Clone, Copy)]
pub(super) struct Restarts<'a> {
    pub replicas: &'a [String],
    /// The members that the replicas call. Without any, no stop is held.
    pub servers: &'a [String],
}

impl Restarts<'_> {
    pub fn list_moves(&self, effort: Effort) -> Vec<Step> {
        let held_stops = if self.servers.is_empty() {
            0
        } else {
            effort.held_stops
        };
        let plain_stops = (effort.stops - held_stops)
            .max(LEAST_PLAIN_STOPS)
            .max(self.replicas.len());
        let turns = self.replicas.iter().cycle().take(plain_stops + held_stops);
        let mut moves = Vec::new();
        for (index, replica) in turns.enumerate() {
            if index > 0 {
                moves.push(Step::Sleep(effort.pause));
            }
            let stop = Step::Stop(replica.clone());
            if index < plain_stops {
                moves.push(stop);
            } else {
                moves.push(self.hold(replica, vec![Step::Sleep(HOLD_LEAD), stop]));
            }
            moves.push(Step::StartAndWait(replica.clone()));
        }
        moves
    }

    /// The holds without their stops. If the check fails in these, a held stop proves nothing.
    pub fn list_controls(&self) -> Vec<Step> {
        let turns = self.replicas.iter().cycle().take(CONTROLS);
        let steps = turns.flat_map(|replica| {
            [
                self.hold(replica, vec![Step::Sleep(HOLD_TIME)]),
                Step::Sleep(QUICK.pause),
            ]
        });
        steps.collect()
    }

    fn hold(&self, replica: &str, steps: Vec<Step>) -> Step {
        Step::WithDelay {
            from: self.servers.join(" "),
            to: replica.into(),
            by: ANSWER_DELAY,
            length: HOLD_TIME,
            steps,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The stopped replicas in their order. A held one has a `*`.
    fn list_stops(replicas: &[&str], servers: &[String], effort: Effort) -> String {
        let replicas: Vec<String> = replicas.iter().map(ToString::to_string).collect();
        let restarts = Restarts {
            replicas: &replicas,
            servers,
        };
        let moves = restarts.list_moves(effort);
        let stops = moves.iter().filter_map(|step| match step {
            Step::Stop(replica) => Some(replica.clone()),
            Step::WithDelay { to, .. } => Some(format!("{to}*")),
            _ => None,
        });
        stops.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn each_replica_has_a_plain_stop_before_the_held_ones() {
        let servers = ["db".to_string()];
        assert_eq!(list_stops(&["a", "b"], &servers, QUICK), "a b a* b*");
        assert_eq!(list_stops(&["a", "b", "c"], &servers, QUICK), "a b c a* b*");
        assert_eq!(
            list_stops(&["a", "b"], &servers, THOROUGH),
            "a b a* b* a* b*"
        );
    }

    #[test]
    fn replicas_that_call_nothing_have_only_plain_stops() {
        assert_eq!(list_stops(&["a", "b"], &[], QUICK), "a b a");
        assert_eq!(list_stops(&["a"], &[], THOROUGH), "a a a a a a");
    }
}
