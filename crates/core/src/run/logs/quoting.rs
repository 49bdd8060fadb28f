//! Adds the news in the members' logs to a failure.

use std::collections::BTreeSet;

use super::reading::{Suspect, read_after_failure};
use crate::event::Failure;
use crate::matrix::{Step, each};
use crate::news::{Circumstances, News, Shapes, find_ids, list_outages};
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::timeline::checks::Timing;
use crate::timeline::traffic::FaultClass;
use crate::verdict::rules::evidence::Evidence;

const HEADING: &str = "From the logs:";

/// For the failure of a step or an action on `member` that ran since `began`.
pub(crate) async fn quote_logs(
    job: &Job<'_>,
    member: Option<&Member>,
    began: u64,
    suspects: &[Suspect],
    failure: Failure,
) -> Failure {
    if job.run.stop.soon.is_cancelled() {
        return failure;
    }
    let step = began..job.clock.now();
    read_after_failure(job, member, suspects).await;
    // An exploration knows from its other runs what is usual, and quotes by itself.
    if job.run.control.is_exploration() || job.logs.book().is_empty() {
        return failure;
    }
    let healthy_until = job.recorder.read(find_end_of_health);
    let circumstances = Circumstances {
        well_until: healthy_until.unwrap_or(began),
        has_worked: healthy_until.is_some(),
        round_began: job.recorder.read(find_last_round),
        step,
        outages: job.recorder.read(|evidence| list_outages(&evidence.faults)),
        ids: find_ids(&failure.message),
        checks: job.logs.checks.get_or_init(|| describe_checks(job)).clone(),
    };
    let suite_of = |member: &Member| member.instance.suite.clone();
    let mut first: Vec<String> = suspects
        .iter()
        .filter_map(|suspect| job.members.named(&suspect.instance))
        .map(suite_of)
        .collect();
    let troubled = first.len();
    first.extend(member.map(suite_of));
    // The last lines of a member that has worked before would only show that time.
    let ends = match healthy_until {
        Some(_) => &first[..troubled],
        None => &first[..],
    };
    let book = job.logs.book();
    let mut lines = News::new(&book, circumstances, &Shapes::new()).quote(&first, ends);
    lines.retain(|line| !failure.quotes(line));
    if lines.is_empty() {
        return failure;
    }
    let indented = lines.iter().map(|line| format!("  {line}"));
    failure.hint(HEADING).with_hints(indented)
}

/// The last moment at which all is known to have been well. A `wait` that has passed proves too little.
fn find_end_of_health(evidence: &Evidence) -> Option<u64> {
    let passed = evidence
        .observations
        .iter()
        .filter(|check| check.failure.is_none());
    let first_pass = passed.clone().next();
    let disturbance = evidence.faults.iter().find(|span| {
        span.class != FaultClass::Converge || first_pass.is_some_and(|pass| pass.ended <= span.from)
    });
    if let Some(span) = disturbance {
        return Some(span.from);
    }
    // Any later command may have done the damage, and so may the only one.
    let mut checks = passed.filter(|check| check.timing != Timing::LastProbe);
    let first = checks.next()?;
    Some(checks.next().map_or(first.began, |_| first.ended))
}

/// The start of the last fault before which the cluster has got over an earlier one, as a check has shown.
fn find_last_round(evidence: &Evidence) -> u64 {
    let mut passes: Vec<u64> = evidence
        .observations
        .iter()
        .filter(|check| check.failure.is_none() && check.timing != Timing::LastProbe)
        .map(|check| check.ended)
        .collect();
    passes.sort_unstable();
    let rounds = evidence.faults.windows(2).filter(|pair| {
        let passed = passes.partition_point(|ended| *ended <= pair[1].from);
        let last_pass = passes[..passed].last();
        pair[0].class != FaultClass::Converge
            && pair[0].until.is_some_and(|until| until <= pair[1].from)
            && last_pass.is_some_and(|ended| *ended > pair[0].from)
    });
    rounds.map(|pair| pair[1].from).next_back().unwrap_or(0)
}

fn describe_checks(job: &Job<'_>) -> String {
    let mut texts = BTreeSet::new();
    let mut add = |step: &Step| {
        if step.checks() {
            texts.insert(step.behavior().to_json().to_string());
        }
    };
    for member in job.members.iter() {
        if let Some(ready) = &member.instance.service.ready {
            add(ready);
        }
    }
    for node in job.task.cluster.iter().flat_map(|cluster| &cluster.steps) {
        each(node, &mut |step| add(step));
    }
    texts.into_iter().collect()
}
