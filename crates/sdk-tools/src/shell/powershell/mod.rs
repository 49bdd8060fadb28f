//! PowerShell on a machine. Plugins make commands with [`script`]. A transport only starts one fixed
//! command line ([`Launcher`]), and gets commands, uploads and downloads from this module.
//!
//! Windows limits a command line to 8,191 characters, and shows it to other users. So code,
//! variables and files travel on standard input.

mod code;
mod decoder;
mod download;
mod launch;
mod local;
mod upload;

pub use code::{EXIT_ON_FAILURE, arguments, input, quote, script, wrapper};
pub use download::download;
pub use launch::{Input, Launcher, Printed, exec};
pub use local::Local;
pub use upload::upload;
