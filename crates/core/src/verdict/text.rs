//! Wording that the verdict and the reports share.

use crate::matrix::Form;
pub use crate::matrix::phases::{action_title, is_routine};

/// What an action is called while it runs, as in Test Kitchen; none for those it does not have.
pub fn doing(action: &str) -> Option<&'static str> {
    Form::named(action)?.doing
}

/// Says that a result is that of an earlier run.
pub fn reused(since: jiff::Timestamp) -> String {
    format!("reused: valid since {since:.0}")
}

/// What a command left out of a block of steps.
pub fn left_out(steps: &[String]) -> String {
    format!("left out: {}", steps.join(", "))
}

/// A name as names of instances have it: `_`, `,` and `/` become `-`, dots vanish
/// (lib/kitchen/instance.rb, `name_for`).
pub fn named(text: &str) -> String {
    text.replace(['_', ',', '/'], "-").replace('.', "")
}

/// `1`, `2.1`: a step's path.
pub fn path(step: &[usize]) -> String {
    let numbers: Vec<String> = step.iter().map(ToString::to_string).collect();
    numbers.join(".")
}

/// `1 warning`, `2 warnings`.
pub fn count_of(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

pub const AS_EXPECTED: &str = "failed as expected";

/// The target of the traces that say why the verdict decides as it does.
pub(super) const TRACE: &str = "banquet::verdict";
