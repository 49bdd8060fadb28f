//! Members whose driver runs [services](banquet_sdk::Services). The job records their output, and
//! fails if one of them exits.

pub(crate) mod addresses;
pub(crate) mod faults;
pub(crate) mod health;
pub(crate) mod names;
pub(crate) mod output;
pub(crate) mod policies;
pub(crate) mod ports;
pub(crate) mod project_copy;
pub(crate) mod table;
pub(crate) mod update;
pub(crate) mod uptime;
