//! Steps whose result is evidence for the verdict.

mod command;
mod forbidden;
mod http;
pub(crate) mod reports;

use crate::step::entry::steps;

steps! {
    step exec::Exec;
    step heartbeat::HeartbeatStep;
    step probe::ProbeStep;
    step run::Run;
    step wait::Wait;
    step workload::WorkloadStep;
    // The example in CONTRIBUTING.md.
    #[cfg(test)]
    step exists::Exists;
}
