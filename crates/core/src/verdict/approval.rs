//! The questions of the steps `approve`, with their answers.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::event::{Decision, EventKind};

/// One question to a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Approval {
    /// Counts the questions of the run from 1.
    pub number: u32,
    /// Path of the step.
    pub step: Vec<usize>,
    /// It may be empty.
    pub question: String,
    /// When the step began to wait.
    pub asked: Timestamp,
    /// When the wait ended, with or without an answer.
    pub ended: Option<Timestamp>,
    /// None if nobody has answered.
    pub decision: Option<Decision>,
}

/// Applies an event of a subject to its approvals.
pub(super) fn update(approvals: &mut Vec<Approval>, at: Timestamp, kind: &EventKind) {
    match kind {
        EventKind::ApprovalRequested {
            place,
            approval,
            question,
        } => approvals.push(Approval {
            number: *approval,
            step: place.step.clone(),
            question: question.clone(),
            asked: at,
            ended: None,
            decision: None,
        }),
        EventKind::ApprovalDecided {
            approval, decision, ..
        } => {
            if let Some(found) = approvals.iter_mut().rfind(|it| it.number == *approval) {
                (found.ended, found.decision) = (Some(at), Some(decision.clone()));
            }
        }
        EventKind::StepFinished { place, .. }
        | EventKind::StepRetried { place, .. }
        | EventKind::RoundFailed { place, .. } => {
            for approval in approvals
                .iter_mut()
                .filter(|it| it.step.starts_with(&place.step))
            {
                approval.ended.get_or_insert(at);
            }
        }
        _ => {}
    }
}
