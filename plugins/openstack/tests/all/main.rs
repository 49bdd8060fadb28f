//! The driver by itself. `tests/end_to_end/openstack.rs` tests it through the command.

mod conformance;
mod scripted;
mod security_groups;
mod volumes;
