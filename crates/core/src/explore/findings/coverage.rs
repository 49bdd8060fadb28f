//! The conclusions from all experiments together: single points of failure, and gaps.

use std::collections::BTreeSet;
use std::io;

use banquet_system::Secrets;

use super::upgrade::conclusion::{draw_answers, find_lack_of_changes};
use crate::event::{Cause, Failure};
use crate::explore::model::{Exploration, Finding, Service, Severity, Stack, Trial};
use crate::explore::rules::FAILS_OVER;
use crate::explore::scenarios;
use crate::matrix::{WarningCode, WeakPass};
use crate::verdict::text::count_of;

/// One outage can meet a cluster that has a problem of its own.
const LEAST_OUTAGES: usize = 2;
const NOT_REPEATED: &str = "It did not repeat on new machines, as is usual for a rare race. So its reproducer may pass although the bug is there.";
const NOT_TRIED: &str =
    "The run ended before it was tried on new machines, so its reproducer is untested.";
const STILL_OPEN: &str =
    "The watch ended before the cluster had had all its time, so this may only be a delay.";

impl Exploration {
    /// Adds the results of another part of `--partition`.
    #[must_use]
    pub fn join(mut self, other: Self) -> Self {
        let findings = &mut self.findings;
        for mut finding in other.findings {
            if let Some(known) = findings.iter_mut().find(|known| known.explains(&finding)) {
                known.absorb(&finding);
                continue;
            }
            let harsher: Vec<_> = findings
                .extract_if(.., |own| finding.explains(own))
                .collect();
            for known in &harsher {
                finding.absorb(known);
            }
            findings.push(finding);
        }
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity()));
        self.accepted.extend(other.accepted);
        self.unconfirmed.extend(other.unconfirmed);
        self.gone.extend(other.gone);
        self.not_retested.extend(other.not_retested);
        self.forget_repeated();
        self.delays.extend(other.delays);
        self.growth.extend(other.growth);
        self.experiments.extend(other.experiments);
        let gaps = &mut self.not_covered;
        gaps.not_run.extend(other.not_covered.not_run);
        gaps.messages.extend(other.not_covered.messages);
        gaps.unreached.extend(other.not_covered.unreached);
        gaps.unsupported.extend(other.not_covered.unsupported);
        gaps.without_fault.extend(other.not_covered.without_fault);
        if self.request.is_empty() {
            self.request = other.request;
        }
        self.error = self.error.or(other.error);
        self.seconds = self.seconds.max(other.seconds);
        if self.map.services.is_empty() || other.map.edges.len() > self.map.edges.len() {
            self.map = other.map;
        }
        classify_members(&mut self);
        self.upgrade = self.upgrade.or(other.upgrade);
        draw_answers(&mut self);
        let warnings = &mut self.warnings;
        warnings.retain(|warning| other.warnings.iter().any(|same| same.code == warning.code));
        if warnings.is_empty() {
            self.warnings.extend(find_untried(&self));
        }
        self
    }

    /// An earlier finding that has shown again is neither gone nor open, whatever its reproducer did.
    fn forget_repeated(&mut self) {
        let known: Vec<Finding> = self.list_known().cloned().collect();
        let is_open = |earlier: &Finding| {
            let mut known = known.iter();
            known.all(|own| !own.repeats(earlier) && own.reproducer != earlier.reproducer)
        };
        self.gone.retain(is_open);
        self.not_retested.retain(is_open);
    }

    /// The services that have had a fault of their own.
    pub fn list_hit_services(&self) -> BTreeSet<&String> {
        let faults = scenarios::list_faults(false).into_iter();
        let faults = faults.filter(|fault| !scenarios::is_only_work(fault));
        let trials = faults.flat_map(|fault| self.list_trials(fault));
        let decided = trials.filter(|trial| trial.undecided.is_none());
        // Trials of release d0ead41d have only their target.
        let names = decided.flat_map(|trial| trial.services.iter().chain([&trial.target]));
        let names: BTreeSet<&String> = names.collect();
        let hit = self.map.services.iter().filter(|service| {
            names.contains(&service.name) || service.members.iter().any(|own| names.contains(own))
        });
        hit.map(|service| &service.name).collect()
    }
}

pub(crate) fn conclude(
    results: &mut Exploration,
    stack: &Stack,
    secrets: &Secrets,
) -> io::Result<()> {
    for finding in results.findings.iter_mut().chain(&mut results.unconfirmed) {
        finding.add_caveats(match &finding.doubt {
            _ if finding.confirmed => None,
            _ if finding.is_open => Some(STILL_OPEN.into()),
            Some(doubt) => Some(format!("The confirmation could not run: {doubt}")),
            None if finding.runs > 0 => Some(NOT_REPEATED.into()),
            None => Some(NOT_TRIED.into()),
        });
    }
    classify_members(results);
    results.forget_repeated();
    // The advice quotes the results.
    *results = serde_json::from_value(results.to_masked(secrets))?;
    draw_answers(results);
    if results.error.is_none() && results.findings.is_empty() {
        results.error = find_untested(results).or_else(|| find_lack_of_results(results));
    }
    results.warnings = find_weakness(results, stack).into_iter().collect();
    Ok(())
}

fn find_untested(results: &Exploration) -> Option<Failure> {
    let mut suspicions = results.unconfirmed.iter();
    let (finding, doubt) = suspicions.find_map(|own| Some((own, own.doubt.as_ref()?)))?;
    let message = format!("an experiment has failed, and its confirmation could not run: {doubt}");
    let command = finding.reproduce_command("kitchen");
    let failure = Failure::new(Cause::Converge, message).hint(&finding.message);
    Some(failure.hint(format!("Run its test yourself: {command}")))
}

/// A run that has tested nothing is no pass.
fn find_lack_of_results(results: &Exploration) -> Option<Failure> {
    let refuse = |reason: &str, hint: &str| {
        let message = format!("no experiment has a result: {reason}");
        Some(Failure::new(Cause::Config, message).hint(hint))
    };
    let gaps = &results.not_covered;
    if results
        .experiments
        .iter()
        .any(|own| own.undecided.is_none())
    {
        find_lack_of_changes(results)
    } else if let Some((name, doubt)) = results.find_undecided() {
        let hint = "\"Not covered\" has the reason for each experiment.";
        refuse(&format!("`{name}` has none because {doubt}"), hint)
    } else if !gaps.not_run.is_empty() {
        let hint = "Raise `--budget`. It includes the first start of the cluster.";
        refuse("the budget ended before the first one", hint)
    } else if results
        .since
        .as_ref()
        .is_some_and(|since| since.changes.is_empty() || !since.left_out.is_empty())
    {
        // No experiment concerns a change, as if only a finished job has one.
        None
    } else if let Some((name, obstacle)) = gaps.unsupported.first_key_value() {
        let hint = "\"Not covered\" has the reason for each fault.";
        refuse(&format!("`{name}` is not possible: {obstacle}"), hint)
    } else {
        let hint = "Finished jobs and the member of `--from` get no faults. Choose more with `--only` or `--experiment`, or fewer parts with `--partition`.";
        refuse("there is none to run", hint)
    }
}

fn classify_members(results: &mut Exploration) {
    let (mut vital, mut unnoticed) = (Vec::new(), Vec::new());
    for service in &results.map.services {
        vital.extend(find_single_point(results, service));
        let trials = results.experiments.iter();
        let mut own = trials.filter(|own| own.target == service.name && own.services.len() < 2);
        if list_outages(results, &service.name).count() > 0 && own.all(|trial| !trial.noticed) {
            unnoticed.push(service.name.clone());
        }
    }
    let hit: BTreeSet<String> = results.list_hit_services().into_iter().cloned().collect();
    results.single_points_of_failure = vital;
    let gaps = &mut results.not_covered;
    gaps.unnoticed = unnoticed;
    gaps.without_fault.retain(|service| !hit.contains(service));
}

/// The trials in which the check ran while only `target` was off.
fn list_outages<'a>(results: &'a Exploration, target: &'a str) -> impl Iterator<Item = &'a Trial> {
    results.experiments.iter().filter(move |trial| {
        let is_off = scenarios::switches_off(&trial.fault);
        trial.target == target && is_off && trial.services.len() < 2 && trial.survived.is_some()
    })
}

/// A brief outage does not show that no other member would take over.
fn find_single_point(results: &Exploration, service: &Service) -> Option<String> {
    if let [member] = &service.members[..] {
        let outages: Vec<&Trial> = list_outages(results, member).collect();
        let is_shown = outages.len() >= LEAST_OUTAGES
            && outages.iter().all(|trial| trial.survived == Some(false));
        return (is_shown && !service.has_lookalike).then(|| member.clone());
    }
    let finding = results.list_known().find(|finding| {
        finding.confirmed
            && finding.rule == FAILS_OVER.word
            && finding.severity() == Severity::Damage
            && finding.causes.contains(&service.name)
    })?;
    // Another replica may have that role in the next cluster.
    match &finding.members[..] {
        [member] => Some(member.clone()),
        _ => service.busiest.clone(),
    }
}

fn find_weakness(results: &Exploration, stack: &Stack) -> Option<WeakPass> {
    let warn = |message: &str, help| {
        WeakPass::new(WarningCode::CheckNeverFailed, &[], message.into(), help)
    };
    // A good upgrade fails no check.
    let is_unnoticed = results.findings.is_empty()
        && results.upgrade.is_none()
        && results
            .experiments
            .iter()
            .any(|own| own.variation != "idle" && !scenarios::is_only_work(&own.fault))
        && !results.experiments.iter().any(|trial| trial.noticed);
    match find_untried(results) {
        _ if results.error.is_some() || results.map.services.is_empty() => None,
        untried if stack.check.is_none() => untried.filter(|_| stack.is_upgrade()).or(Some(warn(
            "only health checks and ports were asked. That proves little: they pass with lost data, dead connections and hanging requests",
            "Give a command that uses the whole system with `--check`, or a page with `--url`.",
        ))),
        None if is_unnoticed => Some(warn(
            "the check never failed, whatever was broken",
            "Let it use these members, and exit with an error if the answer is wrong.",
        )),
        untried => untried,
    }
}

/// Why a pass does not speak for all services, or for the whole upgrade.
fn find_untried(results: &Exploration) -> Option<WeakPass> {
    let gaps = &results.not_covered;
    let services = Vec::from_iter(gaps.without_fault.clone()).join(", ");
    let not_run = count_of(gaps.not_run.len(), "experiment");
    let (message, help) = match results.find_undecided() {
        _ if !results.findings.is_empty() => return None,
        _ if !services.is_empty() => (
            format!("the budget ended before a fault of {services}"),
            "Raise `--budget`, or choose services with `--only`.",
        ),
        _ if results.upgrade.is_none() => return None,
        Some((name, reason)) => (
            format!("`{name}` has no result: {reason}"),
            "Let the check reach all replicas and pass on both releases, and let the upgrade move all members.",
        ),
        None if gaps.not_run.is_empty() => return None,
        None => (
            format!("the budget ended before {not_run}"),
            "Raise `--budget`, or go on with `--resume`.",
        ),
    };
    Some(WeakPass::new(
        WarningCode::FaultNotTried,
        &[],
        message,
        help,
    ))
}
