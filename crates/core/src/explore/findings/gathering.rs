//! Reads the facts for a diagnosis from a run that has failed, and from the cures that have followed it.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Status;

use super::describe::Describer;
use super::upgrade::judge::read_changes;
use crate::explore::causes::facts::{Blow, Facts, Flow, Link, Service, Work};
use crate::explore::model::{
    Cure, Edge, Effect, Experiment, Observation, Phase, REDEPLOY, Severity, Side, Target, Trace,
    Trial,
};
use crate::explore::rules::{LOOP_WORDS, STOPS, Symptom, list_crashed};
use crate::explore::scenarios::{BURST, IN_SINGLE_FILE, KILL, REPEAT, SILENT_KILL, START_ORDER};
use crate::news::News;
use crate::timeline::growth::Growth;
use crate::timeline::members::Change;
use crate::timeline::work::MessageFault;
use crate::timeline::{Period, list_links, traffic};

/// A port that opens so many microseconds after the end of the fault explains a slow recovery by itself.
const LATE_START: u64 = 10_000_000;

/// One failed run.
struct Scene<'a> {
    describer: &'a Describer<'a>,
    /// The last one comes last.
    faults: &'a [Experiment],
    symptom: &'a Symptom,
    seen: &'a Observation,
    news: &'a News<'a>,
    /// The members of each service, and of each job.
    members: BTreeMap<&'a str, Vec<&'a str>>,
}

impl Describer<'_> {
    /// `faults` must not be empty.
    pub fn gather_facts(
        &self,
        faults: &[Experiment],
        symptom: &Symptom,
        seen: &Observation,
    ) -> Facts {
        let Symptom { rule, breach } = symptom;
        let last = &faults[faults.len() - 1];
        let mut members: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for suite in self.stack.suites() {
            let service = self.survey.service_of(suite);
            let name = service.map_or(self.stack.name_service(suite), |own| &own.name);
            members.entry(name).or_default().push(suite);
        }
        let scene = Scene {
            describer: self,
            news: &seen
                .output
                .list_new(self.usual_lines, &[], last.stage.is_some()),
            faults,
            symptom,
            seen,
            members,
        };
        let problem = breach.problem.as_ref().filter(|own| !own.pieces.is_empty());
        let sweep = breach.sweep.as_ref().or(seen.trace.sweep());
        let attempts = seen.attempts.iter();
        Facts {
            rule: rule.word,
            is_delay: breach.severity == Severity::Delay,
            fault: last.fault(),
            is_upgrade: last.stage.is_some(),
            withholds_answers: matches!(
                last.scenario.effect,
                Effect::Silences
                    | Effect::CutsLink
                    | Effect::SlowsLink
                    | Effect::AtMessages(MessageFault::Hold | MessageFault::Hang)
            ),
            leaves_dead_connections: last.fault() == SILENT_KILL.fault,
            tests_start_order: last.scenario.hazards.contains(&START_ORDER),
            has_milder_passed: self.has_milder_passed(last, rule.word),
            failed_checks: find_look(seen).and_then(|trace| {
                let runs = trace.repetitions(Phase::Control)?;
                (runs.failures == runs.runs).then_some(runs.runs.into())
            }),
            error: breach.error.clone(),
            has_prepare: self.stack.settings.prepare.is_some(),
            services: scene
                .members
                .keys()
                .map(|name| scene.describe_service(name))
                .collect(),
            links: scene.describe_links(),
            work: problem.map(|problem| Work {
                kind: problem.kind,
                was_complete: problem.pieces.iter().any(|piece| piece.was_complete),
            }),
            sweep: sweep.cloned(),
            has_racing_writes: last.fault() == BURST.fault
                && last.variation() != IN_SINGLE_FILE.variation,
            has_repeated_writes: last.fault() == REPEAT.fault,
            growth: scene.list_growth(),
            cures: attempts
                .map(|own| (own.cure.clone(), own.response))
                .collect(),
        }
    }

    /// `None` if none of them has a result.
    fn has_milder_passed(&self, experiment: &Experiment, rule: &str) -> Option<bool> {
        let names: Vec<String> = experiment
            .list_milder()
            .iter()
            .map(Experiment::name)
            .collect();
        let has_result =
            |name: &&String| self.results.find_trial(name).is_some_and(Trial::has_result);
        let tried = names.iter().filter(has_result);
        tried.map(|name| self.results.has_passed(name, rule)).min()
    }
}

impl Scene<'_> {
    /// With services in place of members.
    fn list_growth(&self) -> Vec<Growth> {
        let name = |suite: &String| {
            let service = self.describer.survey.service_of(suite);
            service.map_or(suite, |service| &service.name).clone()
        };
        let all = self.seen.trace.list_growth();
        all.map(|growth| Growth {
            member: name(&growth.member),
            peer: growth.peer.as_ref().map(name),
            ..growth.clone()
        })
        .collect()
    }

    fn describe_service(&self, name: &str) -> Service {
        let Describer {
            stack,
            survey,
            results,
            ..
        } = self.describer;
        let members = &self.members[name];
        let target = survey.service(name);
        let has = |property: fn(&Target) -> bool| target.is_some_and(property);
        let definition = stack.outline.service_of(members[0]);
        let known_changes = results.upgrade.as_ref().map(|own| own.changes.clone());
        let changes = known_changes
            .filter(|own| !own.is_empty())
            .or_else(|| read_changes(&self.seen.trace));
        let changes = changes.unwrap_or_default();
        let mut jobs = changes
            .keys()
            .filter(|suite| survey.service_of(suite).is_none());
        let stage = self.faults.last().and_then(|last| last.stage.as_ref());
        let troubled = self.news.list_troubled();
        let lines = members
            .iter()
            .flat_map(|member| self.news.list_new_lines(member));
        let down = members
            .iter()
            .find_map(|member| self.describe_down(member, target));
        let mut latest = self.faults.iter().rev();
        Service {
            name: name.into(),
            blow: latest.find_map(|fault| find_blow(fault, name, members)),
            is_outside: has(|own| own.is_outside),
            is_entrance: has(|own| own.is_entrance),
            is_requested: has(|own| own.is_requested),
            is_worker: has(|own| !own.is_requested && !own.has_clients && !own.servers.is_empty()),
            is_job: target.is_none(),
            waits_for_jobs: definition.is_some_and(|own| {
                jobs.all(|job| stack.outline.waits_for(own, stack.name_service(job)))
            }),
            is_store: has(|own| own.is_store && own.has_clients),
            has_volume: definition.is_some_and(|own| own.has_writable_mount),
            has_peers: has(|own| !own.peers.is_empty()),
            is_old: stage.is_some_and(|stage| {
                stage.checks[1] == Side::Old
                    || stage
                        .old_members
                        .iter()
                        .any(|own| members.contains(&&**own))
            }),
            is_looping: down.as_deref() == Some(LOOP_WORDS),
            down,
            has_closed_ports: members
                .iter()
                .find_map(|member| self.has_closed_ports(member)),
            has_started_late: members.iter().any(|member| self.has_started_late(member)),
            changes: changes.get(members[0]).cloned().unwrap_or_default(),
            lines: lines.map(String::from).collect(),
            keeps_complaining: members
                .iter()
                .any(|member| self.news.keeps_complaining(member)),
            is_troubled: troubled.iter().any(|member| members.contains(&&**member)),
        }
    }

    fn describe_down(&self, member: &str, service: Option<&Target>) -> Option<String> {
        let trace = &self.seen.trace;
        if self.symptom.rule.phase < Phase::Recovery {
            return None;
        }
        if let Some(how) = list_crashed(trace).remove(member) {
            return Some(how);
        }
        if self.symptom.breach.members.iter().any(|own| own == member) {
            return Some("does not become ready".into());
        }
        let state = trace.last_states().remove(member)?;
        let is_server = service.is_some_and(|own| own.has_clients || own.is_entrance);
        let ports = state
            .ports
            .as_ref()
            .filter(|_| is_server && state.status == Status::Running)?;
        let map = &self.describer.results.map;
        let mut used = map
            .edges
            .iter()
            .filter(|edge| Some(&edge.to) == service.map(|own| &own.name));
        let is_udp_server =
            used.any(|edge| edge.ports.iter().any(|(_, protocol)| protocol == "udp"));
        (ports.is_subset(&state.loopback_ports) && !is_udp_server)
            .then(|| "listens on no port".into())
    }

    /// `None` unless `member` has needed SIGKILL, and was seen to listen.
    fn has_closed_ports(&self, member: &str) -> Option<bool> {
        let Symptom { rule, breach } = self.symptom;
        if rule.word != STOPS.word || !breach.members.iter().any(|own| own == member) {
            return None;
        }
        let states = self
            .seen
            .trace
            .changes()
            .filter(|change| change.suite == member);
        let running = states
            .map(|change| change.state)
            .take_while(|own| own.status == Status::Running);
        let counts = running
            .filter_map(|own| Some(own.ports.as_ref()?.difference(&own.loopback_ports).count()));
        let counts: Vec<usize> = counts.collect();
        let (first, last) = (counts.first()?, counts.last()?);
        (*first > 0).then_some(last < first)
    }

    fn has_started_late(&self, member: &str) -> bool {
        let trace = &self.seen.trace;
        let began = trace
            .probe(Phase::Recovery)
            .map_or(u64::MAX, |(_, period)| period.began);
        let is_down = trace
            .last_states()
            .get(member)
            .is_some_and(|own| own.ports.as_ref().is_some_and(BTreeSet::is_empty));
        is_down
            || trace.changes().any(|change| {
                change.suite == member
                    && matches!(
                        change.state.change,
                        Change::PortOpened(_) | Change::Started | Change::Restarted(_)
                    )
                    && change.state.read_at > began.saturating_add(LATE_START)
            })
    }

    fn describe_links(&self) -> Vec<Link> {
        let trace = &self.seen.trace;
        let edges = self.describer.results.map.edges.iter();
        let between = edges.filter(|edge| {
            edge.from != edge.to
                && [&edge.from, &edge.to]
                    .iter()
                    .all(|name| self.members.contains_key(name.as_str()))
        });
        let describe = |edge: &Edge| {
            let (clients, servers) = (&self.members[&*edge.from], &self.members[&*edge.to]);
            let measure = |trace: &Trace, phase| {
                let (_, period) = trace.probe(phase)?;
                let mut flow = measure_flow(trace, period, clients, servers);
                let mut outside = trace.list_traffic().flat_map(|traffic| &traffic.outside);
                flow.attempts += u64::from(outside.any(|(client, port)| {
                    is_among(trace, client, clients)
                        && edge.ports.iter().any(|(own, _)| own == port)
                }));
                Some(flow)
            };
            let mut faults = self.faults.iter();
            Link {
                client: edge.from.clone(),
                server: edge.to.clone(),
                was_disturbed: faults
                    .any(|fault| disturbs(fault, (&edge.from, clients), (&edge.to, servers))),
                packets_per_failure: self.count_packets_per_failure(clients, servers),
                after_fault: measure(trace, Phase::Recovery),
                now: find_look(self.seen).and_then(|look| measure(look, Phase::Control)),
                old_address: find_old_address(trace, clients, servers),
            }
        };
        between.map(describe).collect()
    }

    fn count_packets_per_failure(&self, clients: &[&str], servers: &[&str]) -> f64 {
        let trace = &self.seen.trace;
        let Some((runs, period)) = trace.probe(Phase::Watch) else {
            return 0.0;
        };
        let hit = self
            .faults
            .last()
            .into_iter()
            .flat_map(|last| last.cast.members());
        let out: Vec<&str> = hit
            .map(String::as_str)
            .filter(|own| servers.contains(own))
            .collect();
        let links = list_links(&trace.entries, period);
        let sent = links.filter(|link| is_between(trace, link, clients, &out));
        sent.map(|link| link.packets).sum::<u64>() as f64 / f64::from(runs.failures.max(1))
    }
}

/// The run in which only the check has followed the failure.
fn find_look(seen: &Observation) -> Option<&Trace> {
    let mut attempts = seen.attempts.iter();
    let look = attempts.find(|attempt| attempt.cure == Cure::Nothing)?;
    Some(&look.trace)
}

fn find_blow(fault: &Experiment, service: &str, members: &[&str]) -> Option<Blow> {
    let is_in = |target: &Target| target.members.iter().any(|own| members.contains(&&**own));
    let is_first = is_in(&fault.cast.target);
    let scenario = fault.scenario;
    match scenario.effect {
        Effect::Upgrades if fault.fault() == REDEPLOY => is_first.then_some(Blow::Stopped),
        Effect::Upgrades => is_first.then_some(Blow::Upgraded),
        _ if is_first && scenario.fills_volumes => Some(Blow::Filled),
        _ if is_first && scenario.replaces_machines => Some(Blow::Replaced),
        Effect::Silences | Effect::Splits => is_first.then_some(Blow::Silenced),
        _ if !fault.restarted_services().contains(service) => None,
        Effect::TakesBoth if is_first && scenario.fault != KILL.fault => Some(Blow::Silenced),
        Effect::TakesBoth | Effect::AtMessages(_) => Some(Blow::Killed),
        // Work waits in the first target for the other one.
        Effect::Overloads if is_first && scenario.is_exact => Some(Blow::Killed),
        // The other target only holds a request of the first.
        Effect::SwitchesOff if !is_first && scenario.needs_luck => None,
        _ if [KILL.fault, SILENT_KILL.fault].contains(&scenario.fault) => Some(Blow::Killed),
        _ => Some(Blow::Stopped),
    }
}

/// Each side is a service with its members.
fn disturbs(fault: &Experiment, client: (&str, &[&str]), server: (&str, &[&str])) -> bool {
    let has = |target: &Target, name: &str| target.singles().iter().any(|own| own.service == name);
    let is_target = has(&fault.cast.target, client.0) && has(&fault.cast.other, server.0);
    (fault.scenario.is_of_link() && is_target)
        || find_blow(fault, server.0, server.1).is_some()
        || find_blow(fault, client.0, client.1) == Some(Blow::Silenced)
}

fn is_among(trace: &Trace, instance: &str, suites: &[&str]) -> bool {
    trace
        .suite(instance)
        .is_some_and(|suite| suites.contains(&suite))
}

fn is_between(trace: &Trace, link: &traffic::Link, from: &[&str], to: &[&str]) -> bool {
    let sides = [(&link.from, from), (&link.to, to)];
    sides.iter().all(|(node, suites)| {
        node.as_ref()
            .is_some_and(|own| is_among(trace, own, suites))
    })
}

fn measure_flow(trace: &Trace, period: Period, clients: &[&str], servers: &[&str]) -> Flow {
    let mut flow = Flow::default();
    for link in list_links(&trace.entries, period) {
        if is_between(trace, link, clients, servers) {
            flow.attempts += link.attempts;
            flow.requests += link.messages;
        } else if is_between(trace, link, servers, clients) {
            flow.replies += link.messages;
        }
    }
    flow
}

/// A client may keep an address for a while, so only the second half of the last failing check counts.
fn find_old_address(trace: &Trace, clients: &[&str], servers: &[&str]) -> Option<String> {
    let (_, period) = trace
        .probe(trace.last_phase())
        .filter(|(runs, _)| !runs.passed)?;
    let middle = period.began.midpoint(period.ended);
    let mut calls = trace.list_traffic().flat_map(|own| &own.stale_calls);
    let call = calls.find(|call| {
        call.last_at > middle
            && is_among(trace, &call.client, clients)
            && is_among(trace, &call.server, servers)
            && call
                .heir
                .as_ref()
                .is_none_or(|heir| !is_among(trace, heir, servers))
    })?;
    Some(call.address.to_string())
}
