//! The results of `--upgrade-from`. The `judge` reads the run of a stage, and `conclusion` sums up. The `advice` says
//! how to deploy, and with which `commands`.

mod advice;
mod commands;
pub(super) mod conclusion;
pub(crate) mod judge;
