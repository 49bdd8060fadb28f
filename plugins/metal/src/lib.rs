//! Driver `metal`: servers that are installed over the network. `pool` leases the hosts that
//! `inventory` lists, `bmc` switches them, `netboot` answers their firmware, and `boot` follows one
//! boot through its stages.
#![cfg(unix)]

mod bmc;
mod boot;
mod driver;
mod host;
mod inventory;
mod netboot;
mod pool;
mod recipe;
mod settings;

pub use driver::Metal;
