//! The data of an exploration. Nothing here runs a command or knows a particular scenario or rule.
//!
//! The `stack` and its `settings` say what is explored, and the `topology` learns its `map`. A `survey` of the map gives
//! each `target`, and the `request` rates them. An `experiment` is a scenario with its `properties` on its targets, or a `stage` of an upgrade.
//! Its `steps` form a `script`, which runs as a `job` and leaves a `trace` and `output`. The `results` have the `advice`,
//! and each finding has a `diagnosis` and an `identity`.

mod advice;
mod diagnosis;
mod experiment;
mod identity;
mod job;
mod map;
mod output;
mod properties;
mod request;
mod results;
mod script;
mod settings;
mod stack;
mod stage;
mod steps;
mod survey;
mod target;
mod topology;
mod trace;

pub use advice::{Advice, Way};
pub(super) use advice::{ComposeCall, Tooling};
pub(super) use diagnosis::{Attempt, Cure, Response, Treatment, UNKNOWN};
pub use diagnosis::{Diagnosis, Place};
pub(super) use experiment::{Experiment, Rounds, Scenario, split};
pub(super) use identity::Identity;
pub(super) use job::{Job, JobEnd, Machines, Observation, Progress, Writes};
pub(super) use map::Edge;
pub use map::{Service, ServiceMap};
pub(super) use output::Output;
pub(super) use properties::{Effect, FAILOVER, Form, Hazard, Timing, Writers};
pub(super) use request::Request;
pub(super) use results::{ACCEPTED_DIRECTORY, DIRECTORY, Evidence, hash, refuse};
pub use results::{
    Delay, Exploration, Finding, NotCovered, Order, Severity, Since, Status, Trial, Update, Upgrade,
};
pub(super) use script::{
    Block, FILL_VOLUMES, Line, Phase, Script, needs_memory_volumes, with_keys, write_one_or_list,
};
pub(super) use settings::RuleChange;
pub use settings::{Concurrency, Settings};
pub(super) use stack::{EQUAL_HELP, Stack};
pub(super) use stage::{
    FORWARD, HOLD_TIME, IDLE_SUFFIX, INTERRUPTED_MIGRATION, MIXED, PLAIN_UPGRADE, REDEPLOY,
    ROLLBACK, SLOW_MIGRATION, Side, Stage, Traffic, UPGRADE, UPGRADE_FAULTS, WAITING_JOBS,
};
pub(super) use steps::{Steps, during, lenient, seconds, sleep, wait_for_ports};
pub(super) use survey::Survey;
pub(super) use target::{Cast, Extent, Target};
pub(super) use topology::Topology;
pub(super) use trace::{StateChange, Trace, last_error, time_to_recover};
