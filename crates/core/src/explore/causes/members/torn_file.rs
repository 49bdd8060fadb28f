//! A write that fails halfway leaves a file that its program cannot read.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};

pub(crate) static CAUSE: Cause = Cause {
    word: "torn-file",
    remedy: "Write a new file and rename it, or drop a last record that is not complete.",
    find,
};

const WORDS: &str = "corrupt|truncat|pars(e|ing)|decod|unexpected (end|eof|token)|unterminated|bad file format|malformed|checksum|json";

fn find(facts: &Facts) -> Option<Explanation> {
    let service = facts
        .find_only(Blow::Filled)
        .or_else(|| facts.find_only(Blow::Killed))?;
    let name = &service.name;
    if !facts.survives_restart(service) || !service.has_volume || facts.find_cure().is_some() {
        return None;
    }
    let line = service.quote_last(WORDS)?;
    let text =
        format!("{name} cannot read a file that an unfinished write has left in its volume.");
    Some(Explanation::new(name, text).with([line]))
}
