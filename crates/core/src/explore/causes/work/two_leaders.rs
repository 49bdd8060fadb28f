//! A leader that has been replaced still acknowledges writes, and then follows the new one.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};

pub(crate) static CAUSE: Cause = Cause {
    word: "two-leaders",
    remedy: "Let a leader acknowledge a write only when a majority has it, or stop taking writes when it loses its peers.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let store = facts
        .find_only(Blow::Silenced)
        .filter(|own| own.has_peers)?;
    if !facts.has_missing_work() || facts.find_strike().is_some() {
        return None;
    }
    let name = &store.name;
    let text = format!(
        "A replica of {name} has acknowledged writes while its peers went on without it, and has dropped them when it joined them again."
    );
    let evidence =
        format!("No process of {name} has ended, and yet acknowledged writes are missing.");
    Some(Explanation::new(name, text).with([evidence]))
}
