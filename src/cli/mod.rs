//! Arguments to calls: one file a command. The front door is [`main`]; only `src/main.rs` calls.

mod args;
mod command;
mod commands;
mod effective;
mod error;
mod exit;
mod findings;
mod foreseen;
mod loaded;
mod machine;
mod newer_files;
mod prefixes;
mod reference;
mod rows;
mod runtime;
mod spelling;
mod status;
mod terminal;
mod trace;
mod unknown;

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
    commands::complete::answer(Arguments::command);
    trace::start();
    call(arguments).into()
}

#[cfg(unix)]
pub use terminal::pty::session_main;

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
                true => write!(
                    terminal::streams::stderr(),
                    "{}",
                    terminal::mask::secrets().mask(&text)
                ),
                false if terminal::streams::server() == Server::None => error.print(),
                false => write!(terminal::streams::stdout(), "{}", error.render()),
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
    terminal::streams::choose(arguments.ci);
    if arguments.version {
        return commands::help::version();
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
        None => commands::help::help(&commands::help::Help::default(), Arguments::command()),
        Some(Command::Help(help)) => commands::help::help(&help, Arguments::command()),
        Some(Command::Version) => commands::help::version(),
        Some(Command::List(list)) => commands::list::list(&list),
        Some(Command::Diagnose(diagnose)) => commands::diagnose::diagnose(&diagnose),
        Some(Command::Create(args)) => commands::act::act(Action::Create, &args),
        Some(Command::Converge(args)) => commands::act::act(Action::Converge, &args),
        Some(Command::Setup(args)) => commands::act::act(Action::Setup, &args),
        Some(Command::Verify(args)) => commands::act::verify(&args),
        Some(Command::Destroy(args)) => commands::destroy::destroy(&args),
        Some(Command::Watch(args)) => commands::watch::watch(&args),
        Some(Command::Snapshot(args)) => commands::snapshot::snapshot(&args),
        Some(Command::Restore(args)) => commands::snapshot::restore(&args),
        Some(Command::Gc(args)) => commands::gc::gc(&args),
        Some(Command::Heal(args)) => commands::act::act(Action::Heal, &args),
        Some(Command::Test(test)) if test.shrink => commands::shrink::shrink(&test),
        Some(Command::Test(test)) if test.mutate => commands::mutate::mutate(&test),
        Some(Command::Test(test)) => commands::act::test(&test),
        Some(Command::Plan(plan)) => commands::plan::plan(&plan),
        Some(Command::Plugin(plugin)) => commands::plugin::plugin(&plugin),
        Some(Command::Login(login)) => commands::login::login(&login),
        Some(Command::Exec(exec)) => commands::exec::exec(&exec),
        Some(Command::Package(package)) => commands::package::package(&package),
        Some(Command::Doctor(doctor)) => commands::doctor::doctor(&doctor),
        Some(Command::Init(init)) => commands::init::init(&init),
        Some(Command::Logs(logs)) => commands::logs::logs(&logs),
        Some(Command::Validate(validate)) => commands::validate::validate(&validate),
        Some(Command::Migrate(migrate)) => commands::migrate::migrate(&migrate),
        Some(Command::Console(console)) => {
            commands::console::console(&console, Arguments::command(), call)
        }
        Some(Command::Report(args)) => commands::report::report(&args),
        Some(Command::Runs(args)) => commands::report::list(&args),
        Some(Command::Schema(args)) => commands::schema::schema(&args),
        Some(Command::Completions(args)) => commands::complete::completions(&args),
        Some(Command::Man(args)) => commands::man::man(&args, Arguments::command()),
        Some(Command::Sink) => commands::sink::sink(),
    }
}
