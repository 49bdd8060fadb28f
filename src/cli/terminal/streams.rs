//! Standard output and standard error of commands. Where a build server reads along, nothing that
//! is printed can be a command for it: everything but a run, whose report sees to it, is written
//! through here.

use std::fmt::Display;
use std::io::{self, IsTerminal, Write};
use std::sync::{LazyLock, OnceLock};

use clap::ValueEnum;

use crate::report::formats::ci::{Content, Guard, Server};

/// The server that `--ci` names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Ci {
    /// The one that the variables of the environment name.
    #[default]
    Auto,
    None,
    Github,
    Gitlab,
}

static SERVER: OnceLock<Server> = OnceLock::new();
static HAS_ESCAPES: LazyLock<bool> = LazyLock::new(banquet_system::os::terminal::prepare);

/// Sets up the console. Call it before anything is printed or started.
pub fn prepare() {
    LazyLock::force(&HAS_ESCAPES);
}

/// Says once, before anything is printed, which build server reads along.
pub fn choose(ci: Ci) {
    let server = match ci {
        Ci::Auto => Server::of_environment(),
        Ci::None => Server::None,
        Ci::Github => Server::Github,
        Ci::Gitlab => Server::Gitlab,
    };
    // The commands that a console runs are of the same process.
    let _ = SERVER.set(server);
}

/// The build server that reads along.
pub fn server() -> Server {
    *SERVER.get_or_init(Server::of_environment)
}

/// Standard output, for text.
pub fn stdout() -> Box<dyn Write> {
    guarded(io::stdout(), Content::Text)
}

/// Standard output, for JSON.
pub fn json() -> Box<dyn Write> {
    guarded(io::stdout(), Content::Json)
}

pub fn stderr() -> Box<dyn Write> {
    guarded(io::stderr(), Content::Text)
}

/// Writes a line to standard error. Where nobody reads it, nothing happens.
pub fn say(line: impl Display) {
    let _ = writeln!(stderr(), "{line}");
}

/// Whether standard output gets colours. `asked` is the value of `--color`.
pub fn colours(asked: Option<bool>) -> bool {
    asked.unwrap_or_else(|| io::stdout().is_terminal() && !no_colour())
}

/// The width of standard output, if it is a terminal.
pub fn columns() -> Option<usize> {
    let is_terminal = io::stdout().is_terminal();
    is_terminal.then(|| console::Term::stdout().size().1.into())
}

/// Whether the environment asks for no colours, or for a terminal that has none.
pub fn no_colour() -> bool {
    std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty()) || dumb()
}

/// Whether the terminal can do no more than print.
pub fn dumb() -> bool {
    std::env::var_os("TERM").is_some_and(|term| term == "dumb") || !*HAS_ESCAPES
}

fn guarded(to: impl Write + 'static, content: Content) -> Box<dyn Write> {
    match server() {
        Server::None => Box::new(to),
        _ => Box::new(Guard::new(to, content)),
    }
}
