//! A program begins its shutdown, and waits for something that does not come.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "endless-shutdown",
    remedy: "Give the shutdown a deadline, and close idle connections at once.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let mut services = facts.services.iter();
    let service = services.find(|service| service.has_closed_ports == Some(true))?;
    let name = &service.name;
    let text = format!("{name} begins its shutdown, but does not finish it.");
    let evidence =
        format!("{name} has closed its ports, and has kept running until it was killed.");
    Some(Explanation::new(name, text).with([evidence]))
}
