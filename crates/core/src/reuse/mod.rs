//! What a test need not do again. A test is a sequence of stages: the creation, then each step. A
//! `point` notes the `inputs` of the first stages and stands for the machines after them, living or in
//! a snapshot. An `assessment` finds the furthest point whose inputs are still the same.

mod assessment;
mod failed;
mod files;
mod inputs;
mod point;
mod stage;

pub use assessment::Assessment;
pub(crate) use assessment::Start;
pub(crate) use failed::FailedRun;
pub use files::Files;
pub(crate) use inputs::Inputs;
pub use inputs::Reader;
pub(crate) use inputs::is_step_text;
pub use point::{Done, Marks, Passed, Point, Running};
pub use stage::{Stage, stages};
