//! A program does not react to the request to stop.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "ignored-signal",
    remedy: "Let the program get the signal, with `exec` in its start script or with `init: true`, and handle it.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let mut services = facts.services.iter();
    let service = services.find(|service| service.has_closed_ports == Some(false))?;
    let name = &service.name;
    let text = format!("{name} does not react to the signal that asks it to stop.");
    let evidence = format!("{name} has kept listening until it was killed.");
    Some(Explanation::new(name, text).with([evidence]))
}
