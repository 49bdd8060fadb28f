//! Steps that order other steps or faults. If a map has the keys of several, the first line here wins.

use crate::step::entry::steps;

steps! {
    block rolling::Rolling;
    block concurrent::Concurrent;
    block during::During;
    block sequence::Sequence;
    step chaos::ChaosStep;
}
