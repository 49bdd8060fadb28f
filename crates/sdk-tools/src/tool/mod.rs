//! What provisioners share that run a configuration tool: the keys of Test Kitchen's base class,
//! where files are looked up, files on their way to the instance, and the shell code around the tool.

mod environment;
mod failure;
mod guest;
mod paths;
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

pub use crate::os::{is_executable, on_given_path, on_path};
