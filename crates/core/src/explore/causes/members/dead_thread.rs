//! An error that nothing catches has ended one thread, while its process lives on.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "dead-thread",
    remedy: "Catch every error in the loop, or let the whole process end, so that it is restarted.",
    find,
};

const WORDS: &str = "exception in thread|terminated with exception|uncaught|unhandled (exception|error|rejection)|never retrieved|panicked at";

fn find(facts: &Facts) -> Option<Explanation> {
    let service = facts
        .find_restarted()
        .filter(|own| own.down.is_none() && !own.keeps_complaining)?;
    let line = service.quote_any(WORDS)?;
    let links = facts.list_lost_links(&service.name);
    let silence = links.first()?.describe_silence()?;
    let name = &service.name;
    let text = format!(
        "An error that nothing catches has ended a thread of {name}, while its process lives on."
    );
    Some(Explanation::new(name, text).with([line, silence]))
}
