//! Defines experiments, and chooses the next one.
//!
//! A `survey` of the map gives the `target`s of the scenarios. An `experiment` is a scenario on its targets,
//! and `schedule` orders them. The `writer` puts the `step`s of a scenario and of the rules into one `script`.
//! With `--write`, `work_lines` adds the writers, whose keys are in `work`, and the `request` guides the schedule.

pub(super) mod experiment;
pub(super) mod request;
pub(super) mod schedule;
pub(super) mod script;
pub(super) mod step;
pub(super) mod survey;
pub(super) mod target;
pub(super) mod work;
pub(super) mod work_lines;
pub(super) mod writer;
