//! The conclusions from all experiments together: single points of failure, and gaps.

use std::collections::BTreeSet;

use super::experiments::experiment::Effect;
use super::findings::unrepeated;
use super::results::{Exploration, Service, Severity, Trial};
use super::rules::FAILS_OVER;
use super::scenarios;
use super::stack::Stack;
use super::upgrade::conclusion;
use crate::event::{Cause, Failure};
use crate::matrix::{WarningCode, WeakPass};

/// One outage can meet a cluster that has a problem of its own.
const LEAST_OUTAGES: usize = 2;

impl Exploration {
    /// Adds the results of another part of `--partition`.
    #[must_use]
    pub fn join(mut self, other: Self) -> Self {
        for mut finding in other.findings {
            if let Some(known) = self
                .findings
                .iter_mut()
                .find(|known| known.explains(&finding))
            {
                known.absorb(&finding);
                continue;
            }
            let harsher: Vec<_> = self
                .findings
                .extract_if(.., |known| finding.explains(known))
                .collect();
            for known in &harsher {
                finding.absorb(known);
            }
            self.findings.push(finding);
        }
        self.findings
            .sort_by_key(|finding| std::cmp::Reverse(finding.severity()));
        self.accepted.extend(other.accepted);
        self.unconfirmed.extend(other.unconfirmed);
        self.delays.extend(other.delays);
        self.experiments.extend(other.experiments);
        self.not_covered.not_run.extend(other.not_covered.not_run);
        self.not_covered.messages.extend(other.not_covered.messages);
        self.not_covered
            .unreached
            .extend(other.not_covered.unreached);
        if self.request.is_empty() {
            self.request = other.request;
        }
        self.not_covered
            .unsupported
            .extend(other.not_covered.unsupported);
        self.not_covered
            .without_fault
            .extend(other.not_covered.without_fault);
        self.error = self.error.or(other.error);
        self.seconds = self.seconds.max(other.seconds);
        if self.map.services.is_empty() || other.map.edges.len() > self.map.edges.len() {
            self.map = other.map;
        }
        classify_members(&mut self);
        self.upgrade = self.upgrade.or(other.upgrade);
        conclusion::draw_answers(&mut self);
        self.warnings
            .retain(|warning| other.warnings.iter().any(|same| same.code == warning.code));
        if self.warnings.is_empty() {
            let weakness = warn_of_untouched(&self).or_else(|| conclusion::find_weakness(&self));
            self.warnings.extend(weakness);
        }
        self
    }

    /// The services that have had a fault of their own.
    pub fn list_hit_services(&self) -> BTreeSet<&String> {
        let of_members = scenarios::list_faults(false);
        let decided = self
            .experiments
            .iter()
            .filter(|trial| trial.undecided.is_none());
        let trials = decided.filter(|trial| of_members.contains(&&*trial.fault));
        // Trials of release d0ead41d have only their target.
        let names: BTreeSet<&String> = trials
            .flat_map(|trial| trial.services.iter().chain([&trial.target]))
            .collect();
        let is_hit = |service: &&Service| {
            names.contains(&service.name)
                || service.members.iter().any(|member| names.contains(member))
        };
        self.map
            .services
            .iter()
            .filter(is_hit)
            .map(|service| &service.name)
            .collect()
    }
}

pub(super) fn conclude(results: &mut Exploration, stack: &Stack) {
    // If the commands are not usable, what they have shown means nothing.
    if results.error.as_ref().map(|error| error.cause) != Some(Cause::Config) {
        unrepeated::file_waiting(results, stack);
    }
    classify_members(results);
    // The advice quotes the results.
    results.mask(stack.session.secrets());
    conclusion::draw_answers(results);
    if results.error.is_none() && results.findings.is_empty() {
        results.error = results.unconfirmed.iter().find_map(|finding| {
            let doubt = finding.doubt.as_ref()?;
            let failure = Failure::new(
                Cause::Converge,
                format!("an experiment has failed, and its confirmation could not run: {doubt}"),
            );
            Some(failure.hint(&finding.message).hint(format!(
                "Run its test yourself: {}",
                finding.reproduce_command("kitchen")
            )))
        });
        results.error = results
            .error
            .take()
            .or_else(|| find_lack_of_results(results));
    }
    results.warnings = find_weakness(results, stack).into_iter().collect();
}

/// A run that has tested nothing is no pass.
fn find_lack_of_results(results: &Exploration) -> Option<Failure> {
    let trials = &results.experiments;
    if trials.iter().any(|trial| trial.undecided.is_none()) {
        return conclusion::find_lack_of_changes(results);
    }
    let gaps = &results.not_covered;
    let undecided = trials
        .iter()
        .find_map(|trial| Some((&trial.name, trial.undecided.as_ref()?)));
    let (reason, hint) = if let Some((name, doubt)) = undecided {
        (
            format!("`{name}` has none because {doubt}"),
            "\"Not covered\" has the reason for each experiment.",
        )
    } else if !gaps.not_run.is_empty() {
        (
            "the budget ended before the first one".into(),
            "Raise `--budget`. It includes the first start of the cluster.",
        )
    } else if let Some((name, obstacle)) = gaps.unsupported.first_key_value() {
        (
            format!("`{name}` is not possible: {obstacle}"),
            "\"Not covered\" has the reason for each fault.",
        )
    } else {
        (
            "there is none to run".into(),
            "Finished jobs and the member of `--from` get no faults. Choose more with `--only`, or fewer parts with `--partition`.",
        )
    };
    let message = format!("no experiment has a result: {reason}");
    Some(Failure::new(Cause::Config, message).hint(hint))
}

fn classify_members(results: &mut Exploration) {
    let services = &results.map.services;
    let vital = services
        .iter()
        .filter_map(|service| find_single_point(results, service))
        .collect();
    let is_unnoticed = |service: &&Service| {
        let mut outages = list_outages(results, &service.name).peekable();
        let mut own = results
            .experiments
            .iter()
            .filter(|trial| trial.target == service.name && trial.services.len() < 2);
        outages.peek().is_some() && own.all(|trial| !trial.noticed)
    };
    let unnoticed = services
        .iter()
        .filter(is_unnoticed)
        .map(|service| service.name.clone())
        .collect();
    let hit: BTreeSet<String> = results.list_hit_services().into_iter().cloned().collect();
    results.single_points_of_failure = vital;
    results.not_covered.unnoticed = unnoticed;
    results
        .not_covered
        .without_fault
        .retain(|service| !hit.contains(service));
}

/// The trials in which the check ran while only `target` was off.
fn list_outages<'a>(results: &'a Exploration, target: &'a str) -> impl Iterator<Item = &'a Trial> {
    results.experiments.iter().filter(move |trial| {
        let mut scenarios = scenarios::ALL.iter();
        let is_off = scenarios.any(|scenario| {
            scenario.fault == trial.fault && scenario.effect == Effect::SwitchesOff
        });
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
    let mut known = results.findings.iter().chain(&results.accepted);
    let finding = known.find(|finding| {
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
    let (code, message, help) = if results.error.is_some() {
        return None;
    } else if let Some(weakness) = conclusion::find_weakness(results) {
        return Some(weakness);
    } else if stack.check.is_none() {
        (
            WarningCode::CheckNeverFailed,
            "only health checks and ports were asked. That proves little: they pass with lost data, dead connections and hanging requests",
            "Give a command that uses the whole system with `--check`, or a page with `--url`.",
        )
    } else if results.findings.is_empty()
        // A good upgrade fails no check.
        && results.upgrade.is_none()
        && !results.experiments.iter().any(|trial| trial.noticed)
        && results.not_covered.without_fault.is_empty()
    {
        (
            WarningCode::CheckNeverFailed,
            "the check never failed, whatever was broken",
            "Let it use these members, and exit with an error if the answer is wrong.",
        )
    } else {
        return warn_of_untouched(results);
    };
    Some(WeakPass::new(code, &[], message.into(), help))
}

fn warn_of_untouched(results: &Exploration) -> Option<WeakPass> {
    let services: Vec<&str> = results
        .not_covered
        .without_fault
        .iter()
        .map(String::as_str)
        .collect();
    if services.is_empty() || !results.findings.is_empty() {
        return None;
    }
    let message = format!("the budget ended before a fault of {}", services.join(", "));
    let help = "Raise `--budget`, use `--concurrency=auto`, or choose services with `--only`.";
    Some(WeakPass::new(
        WarningCode::FaultNotTried,
        &[],
        message,
        help,
    ))
}
