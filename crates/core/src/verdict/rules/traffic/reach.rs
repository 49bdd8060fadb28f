//! Follows the packets of one check through the cluster, and compares them with a fault.

use std::collections::BTreeSet;

use super::dependencies::Node;
use super::index::{Activity, Measurements};
use crate::timeline::Period;
use crate::timeline::checks::Timing;
use crate::timeline::traffic::{FaultClass, FaultProperties, Gap};
use crate::verdict::rules::evidence::{FaultSpan, Observation};

/// No command gives up on a request in fewer microseconds.
const SHORTEST_TIMEOUT: u64 = 90_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Finding {
    Met,
    NotMet,
    /// The packets that would decide it were not counted.
    NotMeasured,
}

/// Whether a check has met a fault within `window`. `effect` is `None` for the time after the fault.
pub(crate) fn find_contact<'a>(
    measurements: &Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
    window: Period,
    effect: Option<&FaultProperties>,
) -> Finding {
    let Some(mut reach) = follow_check(measurements, observation, span, window, effect) else {
        return Finding::NotMeasured;
    };
    let needs_message = observation.failure.is_none() && effect.is_some_and(|it| it.freezes);
    if reach.meets_fault(needs_message) {
        return Finding::Met;
    }
    reach.follow_doubtful_requests();
    if reach.meets_fault(needs_message) || reach.has_gap() || reach.may_have_asked_stopped_member()
    {
        Finding::NotMeasured
    } else {
        Finding::NotMet
    }
}

/// The members to which a check has sent requests within `window`, directly or through others.
pub(super) fn list_asked<'a>(
    measurements: &Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
    window: Period,
) -> Asked<'a> {
    let Some(mut reach) = follow_check(measurements, observation, span, window, None) else {
        return Asked::default();
    };
    reach.follow_doubtful_requests();
    Asked {
        directly: reach.asked,
        services: reach.services,
    }
}

#[derive(Default)]
pub(super) struct Asked<'a> {
    pub directly: BTreeSet<Node<'a>>,
    pub services: BTreeSet<Node<'a>>,
}

/// `None` if nothing was measured at that time.
fn follow_check<'m, 'a>(
    measurements: &'m Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
    window: Period,
    fault: Option<&'m FaultProperties>,
) -> Option<Reach<'m, 'a>> {
    let is_quick = observation.ended.saturating_sub(observation.began) < SHORTEST_TIMEOUT;
    let whole = Period::new(observation.began, observation.ended);
    let window = Period::new(window.began.max(whole.began), window.ended.min(whole.ended));
    let whole = measurements.activity_during(observation)?;
    let mut reach = Reach {
        measurements,
        observation,
        span,
        activity: measurements.activity(window)?,
        under_fault: fault.and_then(|fault| measurements.activity_under(fault)),
        fault,
        doubtful: Vec::new(),
        observer: observation
            .viewpoint
            .observer
            .as_deref()
            .and_then(|it| measurements.node(it)),
        asked: BTreeSet::new(),
        links: BTreeSet::new(),
        services: BTreeSet::new(),
    };
    let is_silent = observation.failure.is_none() && fault.is_some_and(|fault| fault.is_silent);
    reach.follow_requests(&whole, is_quick && is_silent);
    Some(reach)
}

struct Reach<'m, 'a> {
    measurements: &'m Measurements<'a>,
    observation: &'a Observation,
    span: &'a FaultSpan,
    activity: Activity<'a>,
    /// For a network fault: all of its time. A service can pass on a write after it has answered, or
    /// answer from what it has failed to fetch before.
    under_fault: Option<&'m Activity<'a>>,
    /// `None` for the time after the fault.
    fault: Option<&'m FaultProperties>,
    /// The members to which either the check or a service beside it has connected.
    doubtful: Vec<Node<'a>>,
    observer: Node<'a>,
    /// The members to which the check itself has connected.
    asked: BTreeSet<Node<'a>>,
    /// The links that have carried packets of the check, or of a service that it has asked.
    links: BTreeSet<(Node<'a>, Node<'a>)>,
    /// The members whose programs it has asked, directly or through others.
    services: BTreeSet<Node<'a>>,
}

impl<'a> Reach<'_, 'a> {
    /// Whether the kitchen does not know whom the check asks.
    fn is_command(&self) -> bool {
        let viewpoint = &self.observation.viewpoint;
        viewpoint.target.is_none() && !viewpoint.only_connects
    }

    fn has_failed(&self) -> bool {
        self.observation.failure.is_some()
    }

    fn uses_workstation(&self) -> bool {
        self.observer.is_none() || self.observation.properties.uses_workstation
    }

    fn is_victim(&self, node: Node<'a>) -> bool {
        self.span
            .groups
            .iter()
            .flatten()
            .any(|it| self.measurements.node(it) == node)
    }

    /// `whole` covers all of the check, which may have connected before the fault. If it
    /// `has_not_waited`, the unanswered packets are those of a service beside it.
    fn follow_requests(&mut self, whole: &Activity<'a>, has_not_waited: bool) {
        let viewpoint = &self.observation.viewpoint;
        if let Some(target) = &viewpoint.target {
            return self.follow_request(self.observer, self.measurements.node(target), true);
        }
        for (&(from, to), count) in &whole.links {
            // A new process must open a connection. Packets of older ones belong to a service.
            let is_own = count.attempts > 0
                && (from == self.observer || (from.is_none() && self.uses_workstation()));
            let is_foreign = has_not_waited
                && from.is_some()
                && self.measurements.is_exposed(self.span, from, to);
            if !is_own || is_foreign || !self.activity.has_packets(from, to) {
                continue;
            }
            if !self.has_failed()
                && self
                    .measurements
                    .dependencies
                    .connects_in_background(from, to)
            {
                self.doubtful.push(to);
            } else {
                self.follow_request(
                    from,
                    to,
                    self.has_failed() || self.activity.has_messages(from, to),
                );
            }
        }
        // A wait can watch a log or a file, in which the member's service shows its state.
        if self.observation.timing == Timing::LastProbe {
            self.follow_service(self.observer);
        }
    }

    fn follow_doubtful_requests(&mut self) {
        for to in std::mem::take(&mut self.doubtful) {
            let has_message = self.activity.has_messages(self.observer, to);
            self.follow_request(self.observer, to, has_message);
        }
        if self.is_command() && self.activity.gaps.contains(&(self.observer, Gap::Local)) {
            self.follow_service(self.observer);
        }
    }

    fn follow_request(&mut self, from: Node<'a>, to: Node<'a>, has_message: bool) {
        self.asked.insert(to);
        self.links.insert((from, to));
        if has_message && !self.observation.viewpoint.only_connects {
            self.follow_service(to);
        }
    }

    fn follow_service(&mut self, first: Node<'a>) {
        let mut pending = vec![first];
        while let Some(service) = pending.pop() {
            if service.is_none() || !self.services.insert(service) {
                continue;
            }
            self.follow_pushes(service);
            for used in self.measurements.dependencies.used_by(service) {
                if self
                    .under_fault
                    .unwrap_or(&self.activity)
                    .has_packets(service, used)
                    || self
                        .measurements
                        .dependencies
                        .has_replication(service, used)
                {
                    self.links.insert((service, used));
                    // The answer to the check is not a request to its member.
                    pending.extend((used != self.observer).then_some(used));
                }
            }
        }
    }

    /// A service can also send to a client that has not just asked, such as a subscriber.
    fn follow_pushes(&mut self, service: Node<'a>) {
        let activity = self.under_fault.unwrap_or(&self.activity);
        let sent = activity
            .links
            .range((service, None)..)
            .take_while(|(link, _)| link.0 == service);
        for (&(_, client), count) in sent {
            if count.messages > 0 && activity.count(client, service).messages == 0 {
                self.links.insert((service, client));
            }
        }
    }

    fn meets_fault(&self, needs_message: bool) -> bool {
        let is_or_uses_victim = |node| self.is_victim(node) || self.uses_victim(node);
        match self.span.class {
            FaultClass::Network => self.links.iter().any(|(from, to)| {
                self.measurements.is_exposed(self.span, *from, *to)
                    && self.uses_faulty_port(*from, *to)
            }),
            FaultClass::Dns => self
                .senders()
                .any(|it| self.is_victim(it) && self.activity.lookups.contains_key(&it)),
            FaultClass::Machine | FaultClass::Converge => {
                let has_connected = self.links.iter().any(|(_, to)| {
                    self.is_victim(*to)
                        || (!self.is_command() && *to != self.observer && self.uses_victim(*to))
                });
                let is_bare = !self.links.is_empty() && self.services.is_empty();
                self.services.iter().copied().any(is_or_uses_victim)
                    || (!needs_message && has_connected)
                    || (self.is_victim(self.observer) && !(needs_message && is_bare))
            }
        }
    }

    /// A check opens its own connections, while a service may use an old one.
    fn uses_faulty_port(&self, from: Node<'a>, to: Node<'a>) -> bool {
        let window = if self.services.contains(&from) {
            Period::new(0, self.span.period().ended)
        } else {
            Period::new(self.observation.began, self.observation.ended)
        };
        self.fault
            .is_none_or(|it| self.measurements.uses_ports((from, to), it, window))
    }

    fn uses_victim(&self, node: Node<'a>) -> bool {
        self.measurements
            .dependencies
            .used_by(node)
            .any(|it| self.is_victim(it))
    }

    /// The nodes that can have sent packets for the check.
    fn senders(&self) -> impl Iterator<Item = Node<'a>> {
        self.services.iter().copied().chain([self.observer])
    }

    fn has_gap(&self) -> bool {
        let can_ask_anybody = self.is_command() && self.uses_workstation();
        let mut gaps = self.activity.gaps.iter();
        gaps.any(|(node, gap)| {
            *gap == Gap::All
                && (can_ask_anybody
                    || self.is_victim(*node)
                    || self.senders().any(|it| it == *node))
        })
    }

    /// A container that is off has no counters, and its name may not resolve. So a request for it can
    /// leave no packet but a lookup.
    fn may_have_asked_stopped_member(&self) -> bool {
        let is_off = self
            .activity
            .gaps
            .iter()
            .any(|(node, gap)| *gap == Gap::Off && self.is_victim(*node));
        let mut peers = self.observation.properties.peers.iter();
        let has_address =
            self.uses_workstation() && peers.any(|it| self.is_victim(self.measurements.node(it)));
        if self.span.class != FaultClass::Machine {
            return false;
        }
        if !is_off {
            // A forwarded port refuses on the workstation while the member's port is closed.
            return has_address && self.has_failed();
        }
        let knows_victim = |node| {
            let mut victims = self.span.groups.iter().flatten();
            victims.any(|it| {
                self.measurements
                    .dependencies
                    .has_connected(node, self.measurements.node(it))
            })
        };
        let has_sent = |node| {
            self.links
                .iter()
                .any(|(from, to)| *from == node && *to != node)
        };
        // A lookup that begins while the member goes down can wait for its answer through all of the fault.
        let shutdown = self.measurements.shutdown_period(self.span);
        let shutdown = shutdown
            .filter(|it| self.fault.is_some() && self.observation.began < it.ended)
            .and_then(|it| self.measurements.activity(it))
            .unwrap_or_default();
        let may_have_looked_up = |node| {
            self.activity.lookups.get(&node).is_some_and(|lookup| {
                lookup.remote > 0 || self.has_failed() || !has_sent(node) || knows_victim(node)
            }) || (shutdown.lookups.contains_key(&node) && knows_victim(node))
        };
        let may_come_from_workstation = self.is_command()
            && self.uses_workstation()
            && (self.has_failed() || (has_sent(None) && knows_victim(None)) || has_address);
        may_come_from_workstation || self.senders().any(may_have_looked_up)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::checks::Viewpoint;
    use crate::timeline::traffic::{Link, Lookups, TrafficPeriod};
    use crate::timeline::{Entry, Observed};
    use crate::verdict::rules::evidence::Evidence;

    /// There are three periods: app connects to db, db goes down, and db is off.
    fn find_with_lookup_in(period: usize, check_began: u64) -> Finding {
        let mut periods = [0, 10, 20].map(|began| TrafficPeriod {
            began,
            gaps: BTreeSet::from_iter((began > 0).then(|| ("db".into(), Gap::Off))),
            ..TrafficPeriod::default()
        });
        periods[0].links.push(Link {
            from: Some("app".into()),
            to: Some("db".into()),
            packets: 3,
            attempts: 1,
            messages: 1,
        });
        periods[period].lookups.insert(
            "app".into(),
            Lookups {
                local: 1,
                remote: 0,
            },
        );
        let timeline = periods.map(|it| Entry {
            at: it.began + 10,
            step: Vec::new(),
            observed: Observed::Traffic(it),
        });
        let span = FaultSpan {
            step: vec![2],
            text: "kill db".into(),
            class: FaultClass::Machine,
            groups: vec![vec!["db".into()]],
            from: 20,
            undo_began: None,
            until: Some(30),
            properties: Default::default(),
        };
        let check = Observation {
            step: vec![1],
            viewpoint: Viewpoint {
                observer: Some("app".into()),
                ..Viewpoint::default()
            },
            timing: Timing::Once,
            began: check_began,
            ended: 30,
            failure: None,
            properties: Default::default(),
        };
        let evidence = Evidence {
            faults: vec![span],
            observations: vec![check],
            entries: timeline.into(),
            ..Evidence::default()
        };
        let span = &evidence.faults[0];
        find_contact(
            &Measurements::new(&evidence),
            &evidence.observations[0],
            span,
            span.period(),
            Some(&span.properties),
        )
    }

    #[test]
    fn lookup_during_a_shutdown_counts_for_a_check_that_was_running() {
        assert_eq!(find_with_lookup_in(1, 0), Finding::NotMeasured);
        assert_eq!(find_with_lookup_in(0, 0), Finding::NotMet);
        assert_eq!(find_with_lookup_in(1, 21), Finding::NotMet);
    }
}
