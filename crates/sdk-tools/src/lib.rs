//! What plugins and the kitchen share besides the contract: running tools here and on a machine,
//! reading what they report, files of the workstation, and what comes from outside.

#![warn(missing_docs)]

pub mod addresses;
#[doc(hidden)]
pub mod busser;
pub mod cases;
pub mod cleanup;
#[cfg(feature = "cloud")]
pub mod cloud;
// Shared by the core and the driver `compose`, and not meant for other plugins.
#[doc(hidden)]
pub mod compose;
pub mod container;
// Shared by the built-in crates, and not meant for other plugins.
#[doc(hidden)]
pub mod dotenv;
pub mod encoding;
pub mod escapes;
pub mod files;
pub mod first_line;
#[cfg(feature = "http")]
pub mod http;
pub mod internet;
pub mod lease;
pub mod links;
// Shared by the built-in crates, and not meant for other plugins.
#[doc(hidden)]
pub mod login;
pub mod lookup;
// Shared by the built-in drivers, and not meant for other plugins.
#[doc(hidden)]
pub mod monitor;
// Shared by the built-in drivers, and not meant for other plugins.
#[doc(hidden)]
pub mod netlink;
pub mod no_proxy;
pub mod on_machine;
// Shared by the built-in crates, and not meant for other plugins.
#[doc(hidden)]
pub mod os;
pub mod outside;
mod owner;
pub mod peer_files;
// Shared by the built-in drivers, and not meant for other plugins.
#[doc(hidden)]
pub mod power_commands;
pub mod powershell;
pub mod private;
pub mod process;
pub mod procfs;
// Shared by the core and the driver `compose`, and not meant for other plugins.
#[doc(hidden)]
pub mod release;
pub mod removal;
pub mod ruby;
pub mod scratch;
pub mod script;
mod secrets;
pub mod settings;
pub mod shell;
pub mod skeleton;
pub mod sockets;
pub mod systemd;
// Shared by the built-in crates, and not meant for other plugins.
#[doc(hidden)]
pub mod tasks;
pub mod text;
pub mod tool;
#[doc(hidden)]
pub mod trace;
pub mod versioned;
pub mod weaker;

pub use owner::Owner;
#[doc(hidden)]
pub use secrets::FileMasker;
pub use secrets::{Gather, Seams, Secrets};
