//! A write that fails halfway leaves a file that its program cannot read.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};
use crate::explore::model::Cure;

pub(crate) static CAUSE: Cause = Cause {
    word: "torn-file",
    remedy: "Write a new file and rename it, or drop a last record that is not complete.",
    find,
};

const WORDS: &str = "corrupt|truncat|pars(e|ing)|decod|unexpected (end|eof|token)|unterminated|bad file format|malformed|checksum|json";

fn find(facts: &Facts) -> Option<Explanation> {
    let (service, place) = match facts.find_cure() {
        Some(Cure::Replace(name)) => (facts.service(name)?, "on its machine"),
        Some(_) => return None,
        None => {
            let hit = facts
                .find_only(Blow::Filled)
                .or(facts.find_only(Blow::Killed));
            (hit.filter(|own| own.has_volume)?, "in its volume")
        }
    };
    let name = &service.name;
    let line = service
        .quote_last(WORDS)
        .filter(|_| facts.survives_restart(service))?;
    let text = format!("{name} cannot read a file that an unfinished write has left {place}.");
    Some(Explanation::new(name, text).with([line]))
}
