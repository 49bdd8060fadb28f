//! `kitchen login`: a shell on one instance.

use std::sync::Arc;

use banquet_core::matrix::{Instance, Kind, Selection};
use banquet_core::registry::Registry;

use super::error::CliError;
use super::exit::Exit;
use super::loaded::Loaded;
use super::machine::Machine;
use super::runtime::runtime;
use super::{args, heal};

/// Gives the terminal to the transport's login command.
pub fn login(login: &args::Named) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&login.common)?;
    let selection = loaded.choose(&login.names)?;
    let instance = only(&selection, &login.names.names)?;
    Machine::living(&loaded, instance)?;
    // Whoever looks for what is wrong comes in all the same.
    if let Err(error) = heal::first(&loaded, &login.common, &selection) {
        error.print(login.common.color);
    }
    let machine = Machine::living(&loaded, instance)?;
    let transport = loaded
        .session
        .registry()
        .transport(&instance.transport.name)?;
    let context = machine.context(Kind::Transport);
    let mut command = runtime()?
        .block_on(transport.login(&context, &machine.state))
        .map_err(|error| machine.failed(&error))?;
    hand_over(&mut command.0, &instance.name, loaded.session.registry())
}

/// The one instance that is meant.
fn only<'a>(selection: &'a Selection, arguments: &[String]) -> Result<&'a Arc<Instance>, CliError> {
    if let Some(cluster) = selection.clusters.first() {
        let members = cluster.members.iter();
        return Err(CliError::usage(
            format!(
                "{} is a cluster: log in to one of its members",
                cluster.name
            ),
            members.map(|member| format!("* {}", member.name)),
        ));
    }
    match selection.instances.as_slice() {
        [instance] => Ok(instance),
        many => {
            let names = many.iter().map(|instance| instance.name.as_str());
            Err(CliError::several(arguments, names))
        }
    }
}

/// Runs the command on a terminal of its own and ends with its exit code.
#[cfg(unix)]
fn hand_over(
    command: &mut std::process::Command,
    whom: &str,
    registry: &Registry,
) -> Result<Exit, CliError> {
    let code = super::terminal::run(command).map_err(|error| failed(whom, &error))?;
    registry.end_processes();
    std::process::exit(code)
}

/// Waits for the command.
#[cfg(not(unix))]
fn hand_over(
    command: &mut std::process::Command,
    whom: &str,
    _: &Registry,
) -> Result<Exit, CliError> {
    let ended = command.status().map_err(|error| failed(whom, &error))?;
    Ok(match ended.success() {
        true => Exit::Success,
        false => Exit::Verify,
    })
}

fn failed(whom: &str, error: &std::io::Error) -> CliError {
    let message = format!("log in to {whom}: {error}");
    CliError::new(Exit::Infrastructure, message, None::<String>)
}
