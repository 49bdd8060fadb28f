//! Steps that order other steps or faults. If a map has the keys of several, the first line here wins.

pub(crate) mod chaos;
pub(crate) mod concurrent;
pub(crate) mod during;
#[cfg(test)]
pub(crate) mod paced;
pub(crate) mod rolling;
pub(crate) mod sequence;

use crate::step::entry::steps;

steps! {
    block rolling::Rolling;
    block concurrent::Concurrent;
    block during::During;
    block sequence::Sequence;
    step chaos::ChaosStep;
    // The example in CONTRIBUTING.md.
    #[cfg(test)]
    block paced::Paced;
}
