//! What provisioners and verifiers share that run a tool: the keys of Test Kitchen's base class, files on
//! their way to the instance, and the shell code around the tool. `lookup` and `busser` find a verifier's
//! tests, `on_machine` runs them, and `ruby` writes values for tools in that language.

#[doc(hidden)]
pub mod busser;
mod environment;
mod failure;
mod guest;
pub mod lookup;
pub mod on_machine;
mod paths;
pub mod ruby;
mod settings;
mod stage;
mod sudo;
mod transfer;
mod watch;
mod workstation;

pub use environment::{text_variables, variables};
pub use failure::{exit_error, indent_lines, shorten_line, tool_exit_error};
pub use guest::{Guest, PACKAGES};
pub use paths::{doctor, lookup, needs, optional_directory, required};
pub use settings::Base;
pub use stage::Stage;
pub use sudo::{Sudo, prefixed};
pub use transfer::download;
use transfer::upload;
pub use watch::{Tail, Watch, plain};
pub use workstation::{file_name, list_directory, local_path, pause, read_json, run_locally};
