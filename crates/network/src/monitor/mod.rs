//! Measures the network stack of a Linux machine, for the monitors of drivers.
//!
//! A driver gives a [`Probe`] a [`Stack`], its access to one network namespace. `table` has the
//! nftables rules that count, `counters` reads them, and `sockets` and `addresses` read the kernel's
//! own tables. `local` is the stack of a process on the workstation. `usage` reads what the processes of a machine use.

mod addresses;
mod counters;
#[cfg(target_os = "linux")]
mod local;
mod probe;
mod sockets;
mod stack;
mod table;
mod usage;

#[cfg(target_os = "linux")]
pub use local::{LocalStack, Sockets, open_sockets, open_sockets_of};
pub use probe::Probe;
pub use stack::Stack;
pub use table::FIRST_EPHEMERAL_PORT;
pub use usage::parse_usage;
