//! One release cannot read the schema, the messages or the cached data of the other.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Facts, Service};

pub(crate) static CAUSE: Cause = Cause {
    word: "incompatible-data",
    remedy: "Change a format in two releases: first add the new form and read both, and remove the old one later. Never edit a migration that has run.",
    find,
};

const SCHEMA_WORDS: &str = r"(column|relation|table|schema|revision|migration).{0,80}(not exist|null values|violates|not found|mismatch|out of date)|(no such|unknown|missing|undefined|locate|invalid) ?(column|relation|table|revision)";
const FORMAT_WORDS: &str = r"(key|type|attribute|value|index|nomethod)error|(missing|unknown|unrecognized) (field|key|property)|deseriali[sz]|unmarshal|unpickl|decode|classcast|cannot read propert|undefined (method|array key|index)";

fn find(facts: &Facts) -> Option<Explanation> {
    if !facts.is_upgrade || facts.find_cure().is_some() {
        return None;
    }
    let contrast = "Each release works on data that it has made itself.".to_owned();
    let (suspect, text, line) = if let Some((reader, line)) = find_reader(facts, SCHEMA_WORDS) {
        // The schema is the work of a migration, if the upgrade changes one.
        let job = facts
            .services
            .iter()
            .find(|own| own.is_job && !own.changes.is_empty());
        let text = match job {
            Some(job) if job.name == reader => {
                format!("{reader} fails on the database of the other release.")
            }
            Some(job) => format!(
                "The schema that {} leaves does not fit the code of {reader}.",
                job.name
            ),
            None => format!("The schema of the other release does not fit the code of {reader}."),
        };
        (job.map_or(reader, |job| &job.name), text, line)
    } else {
        let (reader, line) = find_reader(facts, FORMAT_WORDS)?;
        (
            reader,
            format!(
                "{reader} cannot read what the other release has left, such as a message or a cached value."
            ),
            line,
        )
    };
    Some(Explanation::new(suspect, text).with([line, contrast]))
}

/// A database logs the errors of its clients too, so it comes last.
fn find_reader<'a>(facts: &'a Facts, words: &str) -> Option<(&'a str, String)> {
    let mut services: Vec<&Service> = facts.services.iter().collect();
    services.sort_by_key(|service| {
        (
            service.changes.is_empty(),
            service.down.is_none(),
            service.is_store,
        )
    });
    let mut services = services.into_iter();
    services.find_map(|service| Some((&*service.name, service.quote_any(words)?)))
}
