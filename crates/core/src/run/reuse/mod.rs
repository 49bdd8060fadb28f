//! Continues from the machines and results of an earlier run.

pub(crate) mod freshness;
pub(crate) mod journal;
pub(crate) mod running;
pub(crate) mod stages;
