//! The toolkit of plugins, beside their contract in `banquet_sdk`.
//!
//! - `skeleton` has provisioners and verifiers that run a tool. `tool` has the parts of them, and `cases`
//!   reads what the tool reports.
//! - `shell` has the code that runs on a machine, and repairs users' scripts.
//! - `provider` has what drivers of clouds and pools of hosts share.
//! - `settings` checks a plugin's settings.

#![warn(missing_docs)]

pub mod cases;
pub mod provider;
pub mod settings;
pub mod shell;
pub mod skeleton;
pub mod tool;
