//! The command line. [`main`] parses it and calls one module of `commands`; the other modules here
//! are shared by several commands.

mod approval;
mod args;
mod checkouts;
mod choice;
mod command;
mod commands;
mod completion;
mod error;
mod exit;
mod exploration;
mod faults;
mod hold;
mod idle_options;
mod loaded;
mod partition;
mod prefixes;
mod provenance;
mod records;
mod reference;
mod run;
mod runtime;
mod snapshots;
mod spelling;
mod suggestions;
mod terminal;
mod trace;

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use banquet_core::plan;
use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches};

use command::{Arguments, Command};
use error::CliError;
pub use exit::Exit;

use crate::report::formats::ci::Server;

/// Runs the command that the arguments (the program's name first) ask for.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    banquet_system::os::raise_open_files_limit();
    terminal::streams::prepare();
    completion::answer(Arguments::command);
    let exit = call(arguments);
    banquet_stack::release::remove_local_copies();
    if banquet_system::os::terminal::has_hung_up() {
        return ExitCode::from(exit::HUNG_UP);
    }
    exit.into()
}

pub use banquet_system::os::terminal::session_main;

/// As [`main`]; also for commands that run others.
fn call(arguments: impl IntoIterator<Item = OsString>) -> Exit {
    trace::set_level(crate::report::Level::Info);
    let arguments = match parse(arguments.into_iter().collect()) {
        Ok(arguments) => arguments,
        Err(error) => {
            let error = suggestions::correct(error);
            let text = error.render();
            let is_coloured = io::stderr().is_terminal() && !terminal::streams::no_colour();
            let text = if is_coloured {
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

fn parse(words: Vec<OsString>) -> Result<Arguments, clap::Error> {
    if prefixes::command_position(&words, 1).is_some_and(|position| words[position] == "run") {
        terminal::mask::note(
            "$$$$$$ `kitchen run` is short for `kitchen runs`, which only lists earlier runs. `kitchen test` runs the tests.",
        );
    }
    let words = spelling::rewrite(words);
    let mut matches =
        Arguments::command()
            .try_get_matches_from(&words)
            .map_err(|error| match error.kind() {
                ErrorKind::InvalidSubcommand => {
                    prefixes::find_ambiguity(Arguments::command(), &words).unwrap_or(error)
                }
                _ => error,
            })?;
    idle_options::warn(&matches);
    Arguments::from_arg_matches_mut(&mut matches)
        .map_err(|error| error.format(&mut Arguments::command()))
}

fn run(arguments: Arguments) -> Result<Exit, CliError> {
    terminal::streams::choose(arguments.ci);
    if arguments.version {
        return commands::version::version();
    }
    if let Some(directory) = &arguments.directory {
        std::env::set_current_dir(directory).map_err(|error| {
            CliError::failed(Exit::Usage, format!("go to {}", directory.display()), error)
        })?;
    }
    match arguments.command {
        None => commands::help::help(&commands::help::Help::default(), Arguments::command()),
        Some(Command::Help(help)) => commands::help::help(&help, Arguments::command()),
        Some(Command::Version) => commands::version::version(),
        Some(Command::List(list)) => commands::list::list(&list),
        Some(Command::Diagnose(diagnose)) => commands::diagnose::diagnose(&diagnose),
        Some(Command::Create(args)) => run::perform(plan::Command::Create, &args),
        Some(Command::Converge(args)) => run::perform(plan::Command::Converge, &args),
        Some(Command::Setup(args)) => run::perform(plan::Command::Setup, &args),
        Some(Command::Verify(args)) => {
            let options = plan::Options::default();
            run::perform_with(
                plan::Command::Verify,
                &args.act,
                &options,
                args.require_tests,
            )
        }
        Some(Command::Destroy(args)) => commands::destroy::destroy(&args),
        Some(Command::Watch(args)) => commands::watch::watch(&args),
        Some(Command::Snapshot(args)) => commands::snapshot::snapshot(&args),
        Some(Command::Restore(args)) => commands::snapshot::restore(&args),
        Some(Command::Gc(args)) => commands::gc::gc(&args),
        Some(Command::Heal(args)) => commands::step::heal(&args),
        Some(Command::Step(step)) => commands::step::step(&step),
        Some(Command::Test(test)) => commands::test::test(&test),
        Some(Command::Explore(args)) => commands::explore::explore(&args),
        Some(Command::Accept(args)) => commands::accept::accept(&args),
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
        Some(Command::Check(args)) => commands::check::check(&args),
        Some(Command::Runs(args)) => commands::runs::runs(&args),
        Some(Command::Schema(args)) => commands::schema::schema(&args),
        Some(Command::Completions(args)) => commands::completions::completions(&args),
        Some(Command::Man(args)) => commands::man::man(&args, Arguments::command()),
        Some(Command::Serve(args)) => commands::serve::serve(&args),
        Some(Command::Project(args)) => commands::serve::helper::answer(&args),
        Some(Command::Sink) => commands::sink::sink(),
    }
}
