//! Names the cause of a finding. Nothing here touches a machine, or knows a particular software.
//!
//! Each `cause` is a pure function of the `facts`, in a file of its own below `links`, `members`, `work` or `releases`,
//! or among the `leaks`.
//! `cures` chooses what to try on the damaged cluster, `suspects` ranks the services if no cause fits, and `place` reads
//! stack traces.

mod cause;
pub(super) mod cures;
pub(super) mod facts;
mod leaks;
mod links;
mod members;
mod place;
mod releases;
mod suspects;
#[cfg(test)]
mod tests;
mod work;

use cause::Cause;
use facts::Facts;
use indexmap::IndexSet;

use crate::explore::model::{Diagnosis, UNKNOWN};

/// The first that fits counts, so one with more specific evidence comes before a more general one.
static ALL: &[&Cause] = &[
    &leaks::CONNECTIONS,
    &leaks::FILES,
    &leaks::THREADS,
    &leaks::MEMORY,
    &work::race::CAUSE,
    &links::no_timeout::FOR_REQUEST,
    &work::overtaken_request::CAUSE,
    &work::ignored_error::CAUSE,
    &members::ignored_signal::CAUSE,
    &members::endless_shutdown::CAUSE,
    &links::no_failover::CAUSE,
    &links::old_address::CAUSE,
    &releases::exit_with_open_requests::CAUSE,
    &releases::lost_volume::CAUSE,
    &releases::interrupted_migration::CAUSE,
    &releases::start_before_migration::CAUSE,
    &releases::incompatible_data::CAUSE,
    &work::two_leaders::CAUSE,
    &work::repeated_request::CAUSE,
    &work::lost_hand_over::CAUSE,
    &work::split_write::CAUSE,
    &work::early_acknowledgement::CAUSE,
    &members::torn_file::CAUSE,
    &members::stale_lock::CAUSE,
    &members::data_outside_volume::CAUSE,
    &members::gives_up_at_start::CAUSE,
    &members::exit_with_server::CAUSE,
    &members::dead_thread::CAUSE,
    &links::exhausted_pool::CAUSE,
    &links::no_timeout::CAUSE,
    &links::late_reply::CAUSE,
    &links::lost_session::CAUSE,
    &links::no_reconnection::CAUSE,
    &links::long_backoff::CAUSE,
    &links::cached_error::CAUSE,
    &work::unbounded_backlog::CAUSE,
];

/// The values of `cause`.
pub(super) fn list_words() -> Vec<&'static str> {
    let words: IndexSet<&str> = ALL.iter().map(|cause| cause.word).collect();
    words.into_iter().chain([UNKNOWN]).collect()
}

/// Also returns the suspects, the most likely first. `files` are the paths of the user's code.
pub(super) fn diagnose(facts: &Facts, files: &[String]) -> (Diagnosis, Vec<String>) {
    let mut diagnosis = Diagnosis {
        cause: UNKNOWN.into(),
        explanation: "The evidence fits none of the causes that the kitchen knows.".into(),
        ..Diagnosis::default()
    };
    let mut suspects = suspects::rank(facts);
    let is_own = |name: &str| {
        facts
            .service(name)
            .is_none_or(|service| !service.is_outside)
    };
    suspects.retain(|name| is_own(name));
    let mut fitting = ALL
        .iter()
        .filter_map(|cause| Some((cause, (cause.find)(facts)?)));
    if let Some((cause, found)) = fitting.find(|(_, found)| is_own(&found.suspect)) {
        suspects.retain(|other| *other != found.suspect);
        suspects.insert(0, found.suspect);
        diagnosis.cause = cause.word.into();
        diagnosis.remedy = Some(cause.remedy.into());
        diagnosis.peer = found.peer;
        diagnosis.explanation = found.text;
        diagnosis.evidence = found.evidence;
    } else {
        diagnosis.evidence = suspects::describe(facts);
    }
    diagnosis.evidence.extend(cures::describe(facts));
    let suspect = suspects.first().and_then(|name| facts.service(name));
    diagnosis.place = suspect.and_then(|suspect| place::find(facts, suspect, files));
    (diagnosis, suspects)
}
