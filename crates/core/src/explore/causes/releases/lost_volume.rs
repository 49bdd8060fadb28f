//! The other release gives a store another volume, or none.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};

pub(crate) static CAUSE: Cause = Cause {
    word: "lost-volume",
    remedy: "Keep the name of the volume, or copy its data as a step of the upgrade.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let (store, change) = facts.list_hit(Blow::Upgraded).find_map(|service| {
        let mut changes = service.changes.iter();
        Some((
            service,
            changes.find(|change| change.starts_with("loses the volume"))?,
        ))
    })?;
    let name = &store.name;
    let text = format!(
        "The two releases do not give {name} the same volume, so it starts without its data."
    );
    Some(Explanation::new(name, text).with([format!("In the upgrade, {name} {change}.")]))
}
