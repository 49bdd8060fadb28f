//! Judges the released form of a run's observations, by turning it into a timeline.

use super::tree::read_task;
use crate::event::Failure;
use crate::matrix::WeakPass;
use crate::plan::Task;
use crate::plan::outline::record_outline;
use crate::timeline::checks::{Check, Fact};
use crate::timeline::{Entry, Observed};
use crate::verdict::rules::{self, FaultSpan, Observation};

#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// In the order in which they were set.
    pub faults: Vec<FaultSpan>,
    /// One for each attempt of a check that counts.
    pub observations: Vec<Observation>,
    /// Findings that need no other observation, each with its step.
    pub facts: Vec<(Vec<usize>, Fact)>,
}

/// The result of a task whose steps have all passed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Judgement {
    /// The weak passes that the observations show, without those that the file accepts.
    pub warnings: Vec<WeakPass>,
    /// Set if the task fails as a release gate.
    pub failure: Option<Failure>,
}

/// Decides whether `evidence` backs the pass of `task`. With `gate`, a weak or flaky pass fails.
pub fn judge(task: &Task, evidence: &Evidence, gate: bool) -> Judgement {
    let decision = rules::decide(&read_evidence(Some(task), evidence.clone()), gate);
    Judgement {
        warnings: decision.warnings,
        failure: decision.failure.map(Failure::from),
    }
}

pub(crate) fn read_evidence(task: Option<&Task>, evidence: Evidence) -> rules::evidence::Evidence {
    let mut timeline = rules::evidence::Evidence::default();
    let mut add = |at, step: &[usize], observed| {
        let step = step.to_vec();
        timeline.add(Entry { at, step, observed }, |_| {});
    };
    if let Some(task) = task {
        record_outline(&read_task(task), &mut |step, observed| {
            add(0, step, observed);
        });
    }
    for (index, span) in evidence.faults.into_iter().enumerate() {
        let began = Observed::SpanBegan {
            text: span.text,
            class: span.class,
            groups: span.groups,
            properties: Default::default(),
        };
        add(span.from, &span.step, began);
        if let Some(at) = span.undo_began {
            add(at, &span.step, Observed::SpanEnding { index });
        }
        if let Some(at) = span.until {
            add(at, &span.step, Observed::SpanEnded { index });
        }
    }
    for seen in evidence.observations {
        let check = Check {
            began: seen.began,
            viewpoint: seen.viewpoint,
            passed: seen.failure.is_none(),
            timing: seen.timing,
            output: seen.failure,
            properties: Default::default(),
        };
        add(seen.ended, &seen.step, Observed::Check(Box::new(check)));
    }
    for (step, fact) in evidence.facts {
        add(0, &step, Observed::Fact { fact });
    }
    timeline
}
