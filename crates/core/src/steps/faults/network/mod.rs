//! Faults of the links between members. Each declares its effect with the trait in `shared`.

pub(crate) mod answer;
pub(crate) mod corrupt;
pub(crate) mod delay;
pub(crate) mod dns;
pub(crate) mod drop;
pub(crate) mod duplicate;
pub(crate) mod limit;
pub(crate) mod narrowed;
pub(crate) mod partition;
pub(crate) mod reorder;
pub(crate) mod reset;
mod shared;

use crate::step::entry::steps;

steps! {
    fault partition::Partition;
    fault delay::Delay;
    fault drop::Loss;
    fault duplicate::Duplicate;
    fault reorder::Reorder;
    fault corrupt::Corrupt;
    fault limit::Limit;
    fault reset::Reset;
    fault dns::Dns;
    step answer::AnswerStep;
}
