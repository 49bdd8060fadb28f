//! A new service starts on the old schema, and keeps what it has seen.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::{Blow, Facts};

pub(crate) static CAUSE: Cause = Cause {
    word: "start-before-migration",
    remedy: "Let the service wait for the migration, with `depends_on` and `service_completed_successfully`.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let service = facts.find_restarted().filter(|own| !own.waits_for_jobs)?;
    let job = facts.list_hit(Blow::Upgraded).find(|own| own.is_job)?;
    let (name, job) = (&service.name, &job.name);
    let text = format!("{name} starts before {job} has ended, and keeps what it has seen then.");
    Some(Explanation::new(name, text).with([format!("{name} does not wait for {job}.")]))
}
