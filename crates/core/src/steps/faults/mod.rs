//! Steps that break or switch members, and `heal`. `step` turns any fault into a step.

pub(crate) mod network;
pub(crate) mod power;
pub(crate) mod process;
mod script;
pub(crate) mod step;

use crate::step::entry::steps;

steps! {
    fault clock::Clock;
    fault custom::Custom;
    fault disk::Disk;
    fault fill::Fill;
    fault stress::Stress;
    step heal::Heal;
    // The example in CONTRIBUTING.md.
    #[cfg(test)]
    fault hide::Hide;
}
