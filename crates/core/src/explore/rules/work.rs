//! `keeps`, `once` and `agrees`: the work of `--write` is not lost, doubled or half done. Its steps apply these rules.

use std::time::Duration;

use super::rule::{Breach, Case, Rule, describe_event};
use crate::explore::model::{Phase, Trace};
use crate::timeline::work::ProblemKind;

const REPAIR_TIME: Duration = Duration::from_secs(30);

pub(crate) static KEEPS: Rule = Rule {
    word: "keeps",
    key: "keeps",
    family: "keeps",
    damage: Some("loses {}"),
    default_limit: Some(REPAIR_TIME),
    phase: Phase::Audit,
    judge: |case, trace| judge(case, trace, ProblemKind::Lost),
    ..Rule::BASE
};

pub(crate) static ONCE: Rule = Rule {
    word: "once",
    key: "once",
    family: "once",
    damage: Some("does {} twice"),
    default_limit: Some(Duration::from_secs(1)),
    phase: Phase::Audit,
    judge: |case, trace| judge(case, trace, ProblemKind::Doubled),
    ..Rule::BASE
};

pub(crate) static AGREES: Rule = Rule {
    word: "agrees",
    key: "agrees",
    family: "keeps",
    damage: Some("leaves {} half done"),
    default_limit: Some(REPAIR_TIME),
    inherits_limit_of: Some(&KEEPS),
    phase: Phase::Audit,
    judge: |case, trace| judge(case, trace, ProblemKind::HalfDone),
    ..Rule::BASE
};

pub(crate) fn judge(case: &Case<'_>, trace: &Trace, kind: ProblemKind) -> Option<Breach> {
    let problem = trace.work_problem().filter(|own| own.kind == kind)?;
    let event = describe_event(case.experiment, trace.sweep());
    Some(Breach {
        problem: Some(problem.clone()),
        ..case.unfinished(format!("After {event}, {}.", problem.summary))
    })
}
