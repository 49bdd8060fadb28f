//! The steps of `redeploy`, which stops one new replica after another while the check runs.
//!
//! A request takes milliseconds, so a plain stop seldom meets one. Some stops are therefore *held*: the answers of
//! the replica's servers come late, which keeps a request open in it. The others stay plain, because a proxy may
//! avoid a slow replica, and would then hide the requests that it sends to one that has stopped listening.

use std::time::Duration;

use serde_json::{Value, json};

use crate::explore::model::{HOLD_TIME, during, seconds, sleep};

/// Below one second, which is a common timeout for a call to a database.
const ANSWER_DELAY: Duration = Duration::from_millis(800);
/// The time in which a request can reach the slow replica, before its stop.
const HOLD_LEAD: Duration = Duration::from_millis(800);
/// A hold may exceed a timeout only if the request comes early in it, so there are many more than held stops.
const CONTROLS: usize = 12;
/// A single stop can fall between two requests.
const LEAST_PLAIN_STOPS: usize = 2;

/// The search is quick, and the reproducer thorough.
#[derive(Clone, Copy)]
pub(crate) struct Effort {
    /// The number of stops if none is held.
    stops: usize,
    held_stops: usize,
    /// The time in which clients take a replica back, before the next one restarts.
    pause: Duration,
}

pub(crate) const QUICK: Effort = Effort {
    stops: 3,
    held_stops: 2,
    pause: Duration::from_secs(2),
};
pub(crate) const THOROUGH: Effort = Effort {
    stops: 6,
    held_stops: 4,
    pause: Duration::from_secs(15),
};

#[derive(Clone, Copy)]
pub(crate) struct Restarts<'a> {
    pub replicas: &'a [String],
    /// The members that the replicas call. Without any, no stop is held.
    pub servers: &'a [String],
}

impl Restarts<'_> {
    pub fn list_moves(&self, effort: Effort) -> Vec<Value> {
        let held_stops = effort.held_stops * usize::from(!self.servers.is_empty());
        let least = LEAST_PLAIN_STOPS.max(self.replicas.len());
        let plain_stops = least.max(effort.stops - held_stops);
        let turns = self.replicas.iter().cycle().take(plain_stops + held_stops);
        let mut moves = Vec::new();
        for (index, replica) in turns.enumerate() {
            if index > 0 {
                moves.push(sleep(effort.pause));
            }
            let stop = json!(format!("stop {replica}"));
            if index < plain_stops {
                moves.push(stop);
            } else {
                moves.push(self.hold(replica, vec![sleep(HOLD_LEAD), stop]));
            }
            moves.push(json!(format!("start {replica}")));
        }
        moves
    }

    /// The holds without their stops. If the check fails in these, a held stop proves nothing.
    pub fn list_controls(&self) -> Vec<Value> {
        if self.servers.is_empty() {
            return Vec::new();
        }
        let turns = self.replicas.iter().cycle().take(CONTROLS);
        let holds = turns.map(|replica| self.hold(replica, vec![sleep(HOLD_TIME)]));
        holds.flat_map(|hold| [hold, sleep(QUICK.pause)]).collect()
    }

    fn hold(&self, replica: &str, steps: Vec<Value>) -> Value {
        let delay = json!({
            "step": format!("delay {} > {replica}", self.servers.join(" ")),
            "by": seconds(ANSWER_DELAY),
            "for": seconds(HOLD_TIME),
            // A proxy may send this replica nothing meanwhile. The code depends on where the check runs.
            "accept_warnings": ["fault-not-met", "fault-out-of-reach"],
        });
        during(&delay, steps)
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
        let stops = moves
            .iter()
            .filter_map(|step| match step["steps"][1].as_str() {
                Some(held) => Some(format!("{}*", held.strip_prefix("stop ")?)),
                None => Some(step.as_str()?.strip_prefix("stop ")?.to_owned()),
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
