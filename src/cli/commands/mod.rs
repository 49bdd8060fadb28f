//! One file or folder for each command. It parses its arguments, calls the library, and prints.
//! `create`, `converge`, `setup` and `verify` only call `cli::run`, and have no file. `heal` is
//! beside `step`, and `restore` beside `snapshot`.

pub(crate) mod accept;
pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod console;
pub(crate) mod destroy;
pub(crate) mod diagnose;
pub(crate) mod doctor;
pub(crate) mod exec;
pub(crate) mod explore;
pub(crate) mod gc;
pub(crate) mod help;
pub(crate) mod init;
pub(crate) mod list;
pub(crate) mod login;
pub(crate) mod logs;
pub(crate) mod man;
pub(crate) mod migrate;
pub(crate) mod package;
pub(crate) mod plan;
pub(crate) mod plugin;
pub(crate) mod report;
pub(crate) mod runs;
pub(crate) mod schema;
pub(crate) mod serve;
pub(crate) mod sink;
pub(crate) mod snapshot;
pub(crate) mod step;
pub(crate) mod test;
pub(crate) mod validate;
pub(crate) mod version;
pub(crate) mod watch;
