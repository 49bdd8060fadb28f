//! A migration that was killed halfway cannot run again.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;
use crate::explore::model::INTERRUPTED_MIGRATION;

pub(crate) static CAUSE: Cause = Cause {
    word: "interrupted-migration",
    remedy: "Apply a migration and the note that it was applied in one transaction, or make each step safe to repeat.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    if facts.fault != INTERRUPTED_MIGRATION {
        return None;
    }
    let job = facts
        .services
        .iter()
        .find(|own| own.is_job && own.down.is_some())?;
    let name = &job.name;
    let text = format!("{name} fails on the changes that its own interrupted run has left.");
    let contrast = format!("{name} succeeds if it is not interrupted.");
    Some(
        Explanation::new(name, text)
            .with(job.quote_last("error|fail|exception|exists"))
            .with([contrast]),
    )
}
