//! Arranges the entries of a timeline for the questions of the rules.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use banquet_sdk::monitor::{PacketCounts, Protocol};

use super::dependencies::{Dependencies, Node};
use crate::timeline::traffic::{FaultClass, FaultProperties, Gap, Lookups, TrafficPeriod};
use crate::timeline::{Observed, Period};
use crate::verdict::rules::evidence::{Evidence, FaultSpan, Observation};

/// The sum of the periods that overlap a window.
#[derive(Clone, Default)]
pub(super) struct Activity<'a> {
    pub links: BTreeMap<(Node<'a>, Node<'a>), PacketCounts>,
    pub lookups: BTreeMap<Node<'a>, Lookups>,
    pub gaps: BTreeSet<(Node<'a>, Gap)>,
}

impl<'a> Activity<'a> {
    pub fn count(&self, from: Node<'a>, to: Node<'a>) -> PacketCounts {
        self.links.get(&(from, to)).copied().unwrap_or_default()
    }

    pub fn has_packets(&self, a: Node<'a>, b: Node<'a>) -> bool {
        self.count(a, b).packets + self.count(b, a).packets > 0
    }

    pub fn has_messages(&self, a: Node<'a>, b: Node<'a>) -> bool {
        self.count(a, b).messages + self.count(b, a).messages > 0
    }
}

/// Whether a check passed, and the hash of what it demanded.
type Answer = (bool, u64);

pub(crate) struct Measurements<'a> {
    /// In order, each with its end.
    periods: Vec<(&'a TrafficPeriod, u64)>,
    /// By the hash of the question.
    answers: HashMap<u64, BTreeMap<Answer, Vec<&'a Observation>>>,
    /// By the index of the fault: the traffic of all its time.
    fault_activities: HashMap<usize, Activity<'a>>,
    /// By the start and the end of a check. It has only the checks during which several faults began.
    check_activities: HashMap<(u64, u64), Activity<'a>>,
    evidence: &'a Evidence,
    pub(super) dependencies: Dependencies<'a>,
}

impl<'a> Measurements<'a> {
    pub fn new(evidence: &'a Evidence) -> Self {
        let mut periods = Vec::new();
        for entry in &evidence.entries {
            if let Observed::Traffic(period) = &entry.observed {
                periods.push((period, entry.at));
            }
        }
        let mut index = Self {
            dependencies: Dependencies::new(evidence, &periods),
            periods,
            answers: HashMap::new(),
            fault_activities: HashMap::new(),
            check_activities: HashMap::new(),
            evidence,
        };
        let spans = evidence
            .faults
            .iter()
            .enumerate()
            .filter(|(_, it)| it.class == FaultClass::Network);
        index.fault_activities = spans
            .filter_map(|(number, it)| Some((number, index.activity(it.period())?)))
            .collect();
        let mut starts: Vec<u64> = evidence.faults.iter().map(|span| span.from).collect();
        starts.sort_unstable();
        let faults_before = |moment: u64| starts.partition_point(|start| *start < moment);
        for observation in &evidence.observations {
            let Observation { began, ended, .. } = *observation;
            if faults_before(ended) > faults_before(began) + 1
                && let Some(activity) = index.activity(Period::new(began, ended))
            {
                index.check_activities.insert((began, ended), activity);
            }
            if let Some((question, answer)) = Self::answer_of(observation) {
                index
                    .answers
                    .entry(question)
                    .or_default()
                    .entry(answer)
                    .or_default()
                    .push(observation);
            }
        }
        index
    }

    pub(super) fn activity_under(&self, fault: &FaultProperties) -> Option<&Activity<'a>> {
        self.fault_activities.get(&fault.index)
    }

    /// The traffic of all the time of `check`. `None` if nothing was measured then.
    pub(super) fn activity_during(&self, check: &Observation) -> Option<Cow<'_, Activity<'a>>> {
        let window = Period::new(check.began, check.ended);
        match self.check_activities.get(&(check.began, check.ended)) {
            Some(activity) => Some(Cow::Borrowed(activity)),
            None => self.activity(window).map(Cow::Owned),
        }
    }

    fn answer_of(observation: &Observation) -> Option<(u64, Answer)> {
        let (question, demand) = observation.properties.identity?;
        Some((question, (observation.failure.is_none(), demand)))
    }

    /// Whether the same question had another answer just before the fault, or else just after it.
    pub fn has_result_changed(&self, observation: &Observation, span: &FaultSpan) -> bool {
        let Some((question, own)) = Self::answer_of(observation) else {
            return false;
        };
        let Some(answers) = self.answers.get(&question).filter(|it| it.len() > 1) else {
            return false;
        };
        let all = || {
            answers
                .iter()
                .flat_map(|(answer, all)| all.iter().map(move |it| (*it, *answer)))
        };
        let before = all()
            .filter(|(it, _)| it.ended <= span.from)
            .max_by_key(|(it, _)| it.ended);
        let after = || {
            all()
                .filter(|(it, _)| span.had_ended(it.began))
                .min_by_key(|(it, _)| it.began)
        };
        before
            .or_else(after)
            .is_some_and(|(_, answer)| answer != own)
    }

    /// The node whose counters have the packets of `instance`.
    pub(super) fn node(&self, instance: &'a str) -> Node<'a> {
        Some(
            self.evidence
                .members
                .member(instance)
                .network_owner
                .as_deref()
                .unwrap_or(instance),
        )
    }

    /// `None` if nothing was measured in that time.
    pub(super) fn activity(
        &self,
        Period {
            began: from,
            ended: until,
        }: Period,
    ) -> Option<Activity<'a>> {
        let first = self.periods.partition_point(|(_, ended)| *ended <= from);
        let later = self.periods.get(first..).filter(|it| !it.is_empty())?;
        let mut sum = Activity::default();
        for (period, _) in later
            .iter()
            .take_while(|(it, _)| it.began < until.max(from + 1))
        {
            for link in &period.links {
                let count = sum
                    .links
                    .entry((link.from.as_deref(), link.to.as_deref()))
                    .or_default();
                count.packets += link.packets;
                count.attempts += link.attempts;
                count.messages += link.messages;
            }
            for (member, lookup) in &period.lookups {
                let count = sum.lookups.entry(Some(member)).or_default();
                count.local += lookup.local;
                count.remote += lookup.remote;
            }
            sum.gaps.extend(
                period
                    .gaps
                    .iter()
                    .map(|(member, gap)| (Some(member.as_str()), *gap)),
            );
        }
        Some(sum)
    }

    /// Whether the workstation has sent data to a member. `None` if the counts are incomplete.
    pub fn has_workstation_sent(&self, window: Period) -> Option<bool> {
        let activity = self.activity(window)?;
        let has_sent = activity
            .links
            .iter()
            .any(|((from, _), count)| from.is_none() && count.messages > 0);
        (has_sent || activity.gaps.iter().all(|it| it.1 != Gap::All)).then_some(has_sent)
    }

    /// The time before a fault was in force, in which its member was already going down.
    pub(super) fn shutdown_period(&self, span: &FaultSpan) -> Option<Period> {
        let end = self
            .periods
            .partition_point(|(_, ended)| *ended <= span.from);
        let earlier = self.periods[..end].iter().rev().take_while(|(period, _)| {
            let mut gaps = period.gaps.iter();
            gaps.any(|(member, gap)| *gap == Gap::Off && span.concerns(member))
        });
        earlier
            .last()
            .map(|(it, _)| Period::new(it.began, span.from))
    }

    /// Whether two nodes have used a port and a protocol of `fault` within `window`. True if it acts
    /// on all of them, or if the two use too many ports to tell.
    pub(super) fn uses_ports(
        &self,
        (a, b): (Node<'_>, Node<'_>),
        fault: &FaultProperties,
        window: Period,
    ) -> bool {
        let ports = &fault.ports;
        let first = self
            .periods
            .partition_point(|(_, ended)| *ended <= window.began);
        let mut used = self.periods[first..]
            .iter()
            .take_while(|(it, _)| it.began < window.ended)
            .flat_map(|(it, _)| &it.ports)
            .filter(|(client, server, ..)| {
                [(a, b), (b, a)].contains(&(client.as_deref(), Some(server.as_str())))
            })
            .peekable();
        // Without a known port, their connection may be older than the counters.
        if ports.is_empty() && (!fault.is_tcp_only || used.peek().is_none()) {
            return true;
        }
        used.any(|(_, _, protocol, port)| {
            (!fault.is_tcp_only || *protocol == Protocol::Tcp)
                && port.is_none_or(|it| ports.is_empty() || ports.contains(&it))
        })
    }

    /// Whether the packets from one node to another are exposed to a fault.
    pub(super) fn is_exposed(&self, span: &'a FaultSpan, from: Node<'a>, to: Node<'a>) -> bool {
        match span.class {
            FaultClass::Network => from
                .zip(to)
                .is_some_and(|(from, to)| span.lies_between(from, to)),
            FaultClass::Machine => span.groups.iter().flatten().any(|it| self.node(it) == to),
            FaultClass::Dns | FaultClass::Converge => false,
        }
    }
}
