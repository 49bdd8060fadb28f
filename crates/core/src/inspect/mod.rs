//! Answers about a project outside of a run, as serialisable data. The commands `list`, `validate`,
//! `doctor`, `diagnose` and `gc` print them.
//!
//! Most are methods of [`Session`](crate::Session). [`Validation`] needs no session, because it also
//! covers configurations that cannot be opened. Secrets that are found on the way are added to
//! [`SessionOptions::secrets`](crate::SessionOptions::secrets): mask an answer with those before
//! you show it.

mod doctor;
mod garbage;
mod listing;
mod logs;
mod machine;
mod newer_files;
mod preflight;
mod service_ports;
mod settings;
mod shared_data;
mod status;
mod unknown_keys;
mod validation;

pub use crate::run::logs::machine::Log;
pub use doctor::{Diagnosis, Doctor};
pub use listing::{ClusterRow, InstanceRow, class_name};
pub use machine::Machine;
pub use preflight::obstacle_problems;
pub use service_ports::PortAccess;
pub use settings::{KINDS_BY_NAME, split_description};
pub use status::{Probe, Status};
pub use validation::{Validation, secrets_in_sources};
