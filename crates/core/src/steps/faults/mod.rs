//! Steps that break or switch members, and `heal`. `step` turns any fault into a step.

pub(crate) mod clock;
pub(crate) mod custom;
pub(crate) mod disk;
pub(crate) mod fill;
pub(crate) mod fill_volumes;
pub(crate) mod heal;
#[cfg(test)]
pub(crate) mod hide;
pub(crate) mod network;
pub(crate) mod power;
pub(crate) mod process;
mod script;
pub(crate) mod step;
mod stored;
pub(crate) mod stress;

use crate::step::entry::steps;

steps! {
    step heal::Heal;
    fault clock::Clock;
    fault fill::Fill;
    fault fill_volumes::FillVolumes;
    fault stress::Stress;
    fault disk::Disk;
    fault custom::Custom;
    // The example in CONTRIBUTING.md.
    #[cfg(test)]
    fault hide::Hide;
}
