//! The declarations of the steps.

pub use super::model::action::ActionKind;
pub use super::steps::form::{Effect, Form};
