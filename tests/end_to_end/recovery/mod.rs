//! Crashes, interruptions, full disks and leftovers.

pub(crate) mod changed;
pub(crate) mod chaos;
pub(crate) mod crash;
pub(crate) mod full_disk;
pub(crate) mod gc;
pub(crate) mod interrupt;
pub(crate) mod killed;
pub(crate) mod silent;
