//! Decides about each failure and each restart of a unit of systemd.

use std::collections::{HashMap, HashSet};

use super::interventions::Intervention;
use super::reactions::{LATE_REACTION_TIME, extend_back};
use super::ruling::{
    DOWN_UNDER_FAULT, END_OF_TIME, Finding, INTENDED, NOT_STARTED, REACTION, Ruling,
    find_running_test,
};
use super::tracks::TERMINATED;
use crate::timeline::members::{Harm, Means};
use crate::timeline::units::{UnitEnd, UnitEnding};
use crate::timeline::{Observed, Period};
use crate::verdict::rules::evidence::Evidence;

/// A worker may finish its work for this many microseconds after a command has asked it to end.
const SHUTDOWN_TIME: u64 = 10_000_000;
/// A unit that has run for this many microseconds has overcome its failure at the boot.
const STEADY_TIME: u64 = 5_000_000;
/// A unit that is being stopped drops its clients up to this many microseconds before its end.
const STOP_TIME: u64 = 1_000_000;
const SIGKILL: i64 = 9;
/// The exit code of a script whose program got that signal.
const KILLED: i64 = 128 + SIGKILL;

/// The last end of each unit that may explain the failure of a step.
pub(crate) fn list_unit_failures(evidence: &Evidence) -> Vec<Finding<'_>> {
    let mut findings = judge_units(evidence);
    let mut seen = HashSet::new();
    findings.reverse();
    findings.retain(|finding| {
        !matches!(finding.ruling, Ruling::Harmless(_))
            && seen.insert((finding.member, finding.unit))
    });
    findings
}

pub(super) fn judge_units(evidence: &Evidence) -> Vec<Finding<'_>> {
    let mut ends = Vec::new();
    let mut last_ends = HashMap::new();
    let mut failed_at_boot = HashSet::new();
    let mut down = HashMap::new();
    for entry in &evidence.entries {
        match &entry.observed {
            Observed::Unit(end) => {
                last_ends.insert((&end.member, &end.unit), ends.len());
                if end.at_boot && !end.was_stopping {
                    failed_at_boot.insert((&end.member, &end.unit));
                }
                ends.push((entry, end));
            }
            Observed::UnitsRead {
                member,
                down: units,
            } => {
                down.insert(member, units);
            }
            _ => {}
        }
    }
    let mut judge = Judge {
        evidence,
        used_excuses: HashSet::new(),
        signalled_at: HashMap::new(),
        last_ends: HashMap::new(),
        stops: ends
            .iter()
            .filter(|(_, end)| !end.is_job && (end.was_stopping || is_kill(end.ending)))
            .map(|(entry, end)| (Period::new(end.since, entry.at), *end))
            .collect(),
    };
    let mut findings = Vec::new();
    for (index, (entry, end)) in ends.into_iter().enumerate() {
        let key = (&end.member, &end.unit);
        let is_down = last_ends[&key] == index
            && down
                .get(&end.member)
                .is_some_and(|units| units.contains(&end.unit));
        if !end.at_boot && end.uptime >= STEADY_TIME {
            failed_at_boot.remove(&key);
        }
        let ruling = if end.is_job {
            Ruling::Harmless("it is a job")
        } else if failed_at_boot.contains(&key) {
            Ruling::Harmless("it had failed at the boot")
        } else if end.was_stopping {
            Ruling::Harmless("systemd was asked to stop it")
        } else {
            judge.rule(end, Period::new(end.since, entry.at), is_down)
        };
        findings.push(Finding {
            at: entry.at,
            step: &entry.step,
            member: &end.member,
            unit: Some(&end.unit),
            text: format!(
                "the unit {} of {} {end}",
                end.unit,
                evidence.plan.suite_of(&end.member)
            ),
            ended: (!is_down).then_some(entry.at),
            ruling,
        });
    }
    findings
}

/// Whether it looks like the answer to a request to end.
fn is_orderly(ending: UnitEnding) -> bool {
    matches!(
        ending,
        UnitEnding::Clean | UnitEnding::Unknown | UnitEnding::Exit(TERMINATED)
    )
}

fn is_kill(ending: UnitEnding) -> bool {
    matches!(
        ending,
        UnitEnding::Signal(SIGKILL) | UnitEnding::Exit(KILLED)
    )
}

struct Judge<'a> {
    evidence: &'a Evidence,
    /// Members and units, each with the start of the command that has explained an orderly end, or with
    /// `None` for a crash.
    used_excuses: HashSet<(&'a str, &'a str, Option<u64>)>,
    /// By member and unit: when the signal of a fault last ended it.
    signalled_at: HashMap<(&'a str, &'a str), u64>,
    /// By member and unit: the last end that was judged.
    last_ends: HashMap<(&'a str, &'a str), u64>,
    /// The ends that somebody has asked for.
    stops: Vec<(Period, &'a UnitEnd)>,
}

impl<'a> Judge<'a> {
    fn rule(&mut self, end: &'a UnitEnd, period: Period, is_down: bool) -> Ruling {
        let tracks = &self.evidence.members;
        let key = (end.member.as_str(), end.unit.as_str());
        let signal = Means::Fault(Harm::Kills);
        // A signal ends its unit once, however long its fault lasts.
        let is_spent = |fault: &Intervention| {
            fault.means == signal && self.signalled_at.get(&key) >= Some(&fault.began)
        };
        let (spent, acting): (Vec<_>, Vec<_>) = tracks
            .member(&end.member)
            .interventions
            .during(period)
            .partition(is_spent);
        let means = acting.iter().map(|intervention| intervention.means);
        let cause = means
            .filter(|means| means.can_end_programs() && *means != Means::Check)
            .max();
        let last_end = self.last_ends.insert(key, period.ended);
        let is_reaction = (spent.is_empty() || cause.is_some())
            && (tracks.is_reaction(&end.member, period)
                || tracks.is_late_reaction(&end.member, period, last_end));
        let is_crash = !is_orderly(end.ending) && !is_kill(end.ending);
        if cause == Some(signal) && (!is_crash || matches!(end.ending, UnitEnding::Signal(_))) {
            self.signalled_at.insert(key, period.ended);
        }
        if end.ending == UnitEnding::Clean && !end.was_restarted && !is_down {
            let has_quit =
                is_reaction && cause.is_none() && !self.is_explained_by_command(end, period);
            return if has_quit {
                Ruling::NotRecovered
            } else {
                Ruling::Named("and systemd did not restart it")
            };
        }
        if cause.is_none()
            && !is_reaction
            && !self.follows_stop(end, period)
            && !self.is_explained_by_command(end, period)
        {
            return Ruling::Breakdown;
        }
        if !is_down {
            return match cause {
                None if is_reaction => REACTION,
                None if is_crash => INTENDED,
                _ => Ruling::Harmless("a step or fault has caused it, and it is over"),
            };
        }
        match cause {
            _ if is_reaction && tracks.has_outage_at(&end.member, END_OF_TIME) => DOWN_UNDER_FAULT,
            Some(Means::Fault(Harm::Kills | Harm::Any)) => NOT_STARTED,
            Some(Means::Fault(_)) => Ruling::NotRecovered,
            _ if is_crash && is_reaction => Ruling::NotRecovered,
            _ if is_crash => Ruling::LeftFailed,
            _ => INTENDED,
        }
    }

    /// Whether another unit that this one may need was stopped just before, as by `systemctl restart`.
    fn follows_stop(&self, end: &UnitEnd, period: Period) -> bool {
        let needed = self.evidence.members.used_by(&end.member);
        let recently = extend_back(period, LATE_REACTION_TIME);
        self.stops.iter().any(|(stopped, other)| {
            let shutdown = extend_back(*stopped, STOP_TIME);
            shutdown.overlaps(recently)
                && needed.contains(other.member.as_str())
                && (&other.member, &other.unit) != (&end.member, &end.unit)
        })
    }

    /// A command explains any kill, but only one orderly end, and the crash only of a unit that it can have
    /// started. All commands together explain one crash, because a row of them would otherwise hide a crash loop.
    fn is_explained_by_command(&mut self, end: &'a UnitEnd, mut period: Period) -> bool {
        if is_orderly(end.ending) {
            period.began = period.began.saturating_sub(SHUTDOWN_TIME);
        }
        let acting = self
            .evidence
            .members
            .member(&end.member)
            .interventions
            .during(period);
        let commands = acting.filter(|intervention| intervention.means == Means::Check);
        let command = commands.map(|command| command.began).max();
        let Some(began) =
            command.or_else(|| find_running_test(self.evidence, &end.member, period.ended))
        else {
            return false;
        };
        if is_kill(end.ending) {
            return true;
        }
        if !is_orderly(end.ending) && period.ended.saturating_sub(end.uptime) < began {
            return false;
        }
        let excuse = is_orderly(end.ending).then_some(began);
        self.used_excuses.insert((&end.member, &end.unit, excuse))
    }
}
