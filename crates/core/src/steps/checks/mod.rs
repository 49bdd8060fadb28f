//! Steps whose result is evidence for the verdict.

mod command;
pub(crate) mod exec;
#[cfg(test)]
pub(crate) mod exists;
mod expectation;
mod forbidden;
pub(crate) mod heartbeat;
mod http;
mod https;
pub(crate) mod probe;
pub(crate) mod reports;
pub(crate) mod run;
pub(crate) mod sweep;
pub(crate) mod wait;
pub(crate) mod workload;

use crate::step::entry::steps;

steps! {
    step exec::Exec;
    step run::Run;
    step wait::Wait;
    step heartbeat::Heartbeat;
    step probe::ProbeStep;
    step sweep::SweepStep;
    step workload::WorkloadStep;
    // The example in CONTRIBUTING.md.
    #[cfg(test)]
    step exists::Exists;
}
