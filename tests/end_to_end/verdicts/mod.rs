//! What passes, what fails, and how it is reported.

pub(crate) mod bad_output;
pub(crate) mod evidence;
pub(crate) mod false_green;
pub(crate) mod gate;
pub(crate) mod history;
pub(crate) mod html;
pub(crate) mod identities;
mod judged_again;
mod logs;
mod observed;
pub(crate) mod one_check;
mod pairs;
mod provenance;
pub(crate) mod report;
mod run_reports;
pub(crate) mod stalls;
pub(crate) mod verdict;
mod workers;
