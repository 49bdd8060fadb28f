//! A broken rule, and the tests that could become its reproducer.

use std::collections::HashSet;

use crate::explore::model::{Experiment, Finding, Line, Observation, Rounds, Severity};
use crate::explore::rules::{Rule, Symptom};
use crate::explore::scripts::writer::Writer;

/// A broken rule that no known finding explains.
#[derive(Clone)]
pub(super) struct Suspicion {
    pub finding: Finding,
    /// With the measured length of its fault.
    pub experiment: Experiment,
    pub symptom: Symptom,
    /// Other experiments that could have done it, such as the move of a member that the fault has caused.
    pub rivals: Vec<Experiment>,
    /// The experiments that the machines had been through.
    pub history: Vec<Experiment>,
    /// Whether something other than the fault could explain it.
    pub needs_control: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// The writers without a fault, in case a race has done the damage.
    Control,
    /// The experiment that has shown the symptom.
    Suspect,
    Simpler,
    Harsher,
    /// The reproducer once more, to see how often it fails.
    Repeat,
}

pub(super) struct Candidate {
    pub role: Role,
    pub rounds: Rounds,
    /// They follow the setup.
    pub lines: Vec<Line>,
    /// The copy on which it runs.
    pub copy: Option<usize>,
    /// Its runs without a result.
    pub doubts: usize,
}

pub(super) struct Inquiry {
    pub suspicion: Suspicion,
    /// The copy on which the failure still lasts, and has time to end by itself.
    pub origin: Option<usize>,
    /// The simplest comes first. One that fails makes all later ones needless.
    pub candidates: Vec<Candidate>,
    /// The steps of all candidates so far.
    offered: HashSet<String>,
    /// Whether the user has seen it as a suspicion.
    pub is_shown: bool,
    pub has_begun: bool,
    /// The reproducer of its entry in `findings`.
    pub filed: Option<String>,
    /// The simplest test that has shown the symptom so far.
    pub best: Option<Rounds>,
    /// A test in which the failure has ended by itself.
    pub delay: Option<(Experiment, Symptom, Box<Observation>)>,
    /// Whether more faults would be in vain, or have been tried.
    pub is_exhausted: bool,
}

impl Inquiry {
    pub fn new(suspicion: Suspicion) -> Self {
        Self {
            // More faults would only give a flaky check or an overload more chances.
            is_exhausted: suspicion.needs_control
                || suspicion.experiment.stage.is_some()
                || suspicion.finding.severity() == Severity::Delay,
            candidates: Vec::new(),
            offered: HashSet::new(),
            is_shown: false,
            has_begun: false,
            filed: None,
            best: None,
            delay: None,
            suspicion,
            origin: None,
        }
    }

    pub fn write(&self, writer: &Writer<'_>, rounds: &Rounds) -> Vec<Line> {
        writer.reproducer(
            rounds,
            &self.suspicion.symptom,
            self.suspicion.needs_control,
        )
    }

    /// Adds the `tests` that it has not had yet. The control and the simpler ones come before the suspect.
    pub fn offer(&mut self, writer: &Writer<'_>, role: Role, tests: Vec<Rounds>) {
        for rounds in tests {
            let lines = self.write(writer, &rounds);
            let steps = lines.iter().map(|line| line.step.to_string()).collect();
            if self.offered.insert(steps) || role == Role::Repeat {
                self.candidates.push(Candidate {
                    role,
                    rounds,
                    lines,
                    copy: None,
                    doubts: 0,
                });
            }
        }
        self.candidates
            .sort_by_key(|own| (own.role != Role::Control, own.role != Role::Simpler));
    }

    /// Whether it still looks for its reproducer.
    pub fn is_searching(&self) -> bool {
        let mut roles = self.candidates.iter().map(|candidate| candidate.role);
        self.has_begun && roles.any(|role| role != Role::Repeat)
    }

    pub fn is_about(&self, experiment: &Experiment, rule: &Rule) -> bool {
        let own = &self.suspicion;
        own.experiment.name() == experiment.name()
            && (own.symptom.rule.word == rule.word
                || (!rule.is_about_work() && own.symptom.rule.family == rule.family))
    }

    pub fn is_about_work(&self) -> bool {
        self.suspicion.symptom.rule.is_about_work()
    }

    /// Whether its finding would probably explain `other`, which should then wait for it.
    pub fn may_explain(&self, other: &Self) -> bool {
        let (own, new) = (&self.suspicion.finding, &other.suspicion.finding);
        if self.is_about_work() || self.suspicion.experiment.stage.is_some() {
            own.explains(new)
        } else {
            own.is_near(new)
        }
    }
}
