//! A new machine lacks what the old one had stored.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};
use crate::explore::model::Cure;

pub(crate) static CAUSE: Cause = Cause {
    word: "data-outside-volume",
    remedy: "Keep this data in a named volume or in a database, and check that the volume is at the path to which the program writes.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let service = facts.find_only(Blow::Replaced)?;
    let name = &service.name;
    let is_lasting = match facts.find_cure() {
        Some(cure) => *cure == Cure::Prepare,
        None => facts.services.iter().any(|own| facts.survives_restart(own)),
    };
    let has_lost_work =
        facts.has_forgotten_work() || (facts.has_missing_work() && facts.fault == "waiting-work");
    if !(is_lasting || has_lost_work) || facts.has_milder_passed == Some(false) {
        return None;
    }
    let text =
        format!("{name} keeps data outside of its named volumes, so a new machine lacks it.");
    let contrast = facts
        .has_milder_passed
        .map(|_| format!("A restart of {name} on the same machine does no harm."));
    Some(Explanation::new(name, text).with(contrast))
}
