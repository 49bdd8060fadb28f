//! Ways to end and start a container that the engine has no single call for. `control` and
//! `main_process` implement the SDK's traits with the other modules, which the driver `compose` uses too.

mod control;
mod fixed_addresses;
mod free_addresses;
mod last_addresses;
mod main_process;
pub(crate) mod placeholders;
pub(crate) mod processes;
pub(crate) mod refusals;
mod shutdown;
mod silence;
pub(crate) mod switcher;
