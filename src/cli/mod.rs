//! Arguments to calls: one file a command. The front door is [`main`]; only `src/main.rs` calls.

mod act;
mod args;
mod command;
mod complete;
mod console;
mod destroy;
mod diagnose;
mod doctor;
mod echo;
mod effective;
mod error;
mod exec;
mod exit;
mod findings;
mod foreseen;
mod gc;
mod heal;
mod help;
mod init;
mod list;
mod loaded;
mod login;
mod logs;
mod machine;
mod man;
mod mask;
mod migrate;
mod mutate;
mod newer_files;
mod package;
mod partition;
mod places;
mod plan;
mod plugin;
mod prefixes;
mod reference;
mod report;
mod rows;
mod runtime;
mod schema;
mod show;
mod shrink;
mod signals;
mod sink;
mod snapshot;
mod spelling;
mod status;
mod streams;
mod table;
#[cfg(unix)]
mod terminal;
mod trace;
mod unknown;
mod validate;
mod watch;

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use banquet_core::plan::Command as Action;
use clap::{CommandFactory, Parser};

use command::{Arguments, Command};
use error::CliError;
pub use exit::Exit;

use crate::report::ci::Server;

/// Runs the command that the arguments (the program's name first) ask for.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    complete::answer(Arguments::command);
    trace::start();
    call(arguments).into()
}

#[cfg(unix)]
pub use terminal::session_main;

/// As [`main`]; also for commands that run others.
fn call(arguments: impl IntoIterator<Item = OsString>) -> Exit {
    let arguments = match Arguments::try_parse_from(spelling::rewrite(arguments)) {
        Ok(arguments) => arguments,
        Err(error) => {
            let text = error.render();
            let text = if error.use_stderr() && io::stderr().is_terminal() && !error::no_colour() {
                text.ansi().to_string()
            } else {
                text.to_string()
            };
            // A reader that went away has read enough.
            let _ = match error.use_stderr() {
                true => write!(streams::stderr(), "{}", mask::secrets().mask(&text)),
                false if streams::server() == Server::None => error.print(),
                false => write!(streams::stdout(), "{}", error.render()),
            };
            return if error.use_stderr() {
                Exit::Usage
            } else {
                Exit::Success
            };
        }
    };
    run(arguments).unwrap_or_else(|error| {
        error.print(None);
        error.exit
    })
}

fn run(arguments: Arguments) -> Result<Exit, CliError> {
    streams::choose(arguments.ci);
    if arguments.version {
        return help::version();
    }
    if let Some(directory) = &arguments.directory {
        std::env::set_current_dir(directory).map_err(|error| {
            CliError::usage(
                format!("go to {}: {error}", directory.display()),
                None::<String>,
            )
        })?;
    }
    match arguments.command {
        None => help::help(&help::Help::default(), Arguments::command()),
        Some(Command::Help(help)) => help::help(&help, Arguments::command()),
        Some(Command::Version) => help::version(),
        Some(Command::List(list)) => list::list(&list),
        Some(Command::Diagnose(diagnose)) => diagnose::diagnose(&diagnose),
        Some(Command::Create(args)) => act::act(Action::Create, &args),
        Some(Command::Converge(args)) => act::act(Action::Converge, &args),
        Some(Command::Setup(args)) => act::act(Action::Setup, &args),
        Some(Command::Verify(args)) => act::verify(&args),
        Some(Command::Destroy(args)) => destroy::destroy(&args),
        Some(Command::Watch(args)) => watch::watch(&args),
        Some(Command::Snapshot(args)) => snapshot::snapshot(&args),
        Some(Command::Restore(args)) => snapshot::restore(&args),
        Some(Command::Gc(args)) => gc::gc(&args),
        Some(Command::Heal(args)) => act::act(Action::Heal, &args),
        Some(Command::Test(test)) if test.shrink => shrink::shrink(&test),
        Some(Command::Test(test)) if test.mutate => mutate::mutate(&test),
        Some(Command::Test(test)) => act::test(&test),
        Some(Command::Plan(plan)) => plan::plan(&plan),
        Some(Command::Plugin(plugin)) => plugin::plugin(&plugin),
        Some(Command::Login(login)) => login::login(&login),
        Some(Command::Exec(exec)) => exec::exec(&exec),
        Some(Command::Package(package)) => package::package(&package),
        Some(Command::Doctor(doctor)) => doctor::doctor(&doctor),
        Some(Command::Init(init)) => init::init(&init),
        Some(Command::Logs(logs)) => logs::logs(&logs),
        Some(Command::Validate(validate)) => validate::validate(&validate),
        Some(Command::Migrate(migrate)) => migrate::migrate(&migrate),
        Some(Command::Console(console)) => console::console(&console, Arguments::command(), call),
        Some(Command::Report(args)) => report::report(&args),
        Some(Command::Runs(args)) => report::list(&args),
        Some(Command::Schema(args)) => schema::schema(&args),
        Some(Command::Completions(args)) => complete::completions(&args),
        Some(Command::Man(args)) => man::man(&args, Arguments::command()),
        Some(Command::Sink) => sink::sink(),
    }
}
