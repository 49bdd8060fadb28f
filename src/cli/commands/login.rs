//! `kitchen login`: a shell on one instance.

use std::sync::Arc;

use banquet_core::matrix::{Instance, Kind, Selection};
use banquet_system::os::terminal::hand_over;

use crate::cli::args;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::faults;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;

/// Gives the terminal to the transport's login command.
pub fn login(login: &args::Named) -> Result<Exit, CliError> {
    let loaded = Loaded::read(&login.common)?;
    let selection = narrow_to_existing(&loaded, loaded.choose(&login.names)?, &login.names.names);
    let instance = only(&selection, &login.names.names)?;
    loaded.existing_machine(instance)?;
    // Whoever looks for what is wrong comes in all the same.
    if let Err(error) = faults::heal(&loaded.session, &login.common, &selection) {
        error.print(login.common.color);
    }
    let machine = loaded.existing_machine(instance)?;
    let transport = loaded
        .session
        .registry()
        .transport(machine.login_transport())?;
    let context = machine.context(Kind::Transport);
    let mut command = runtime()?
        .block_on(transport.login(&context, &machine.state))
        .map_err(|error| machine.name_in(error))?;
    let program = command.0.get_program().display().to_string();
    let failed = |error: std::io::Error| {
        let doing = format!("log in to {}", instance.name);
        match error.kind() {
            std::io::ErrorKind::NotFound => {
                CliError::failed(Exit::Config, format!("{doing}: start {program}"), error)
            }
            _ => CliError::failed(Exit::Infrastructure, doing, error),
        }
    };
    let code = loaded.change_by_hand(instance, || hand_over(&mut command.0).map_err(failed))?;
    loaded.session.registry().end_processes();
    std::process::exit(code)
}

/// If several instances have the name of this suite and only one of them exists, that one is meant.
fn narrow_to_existing(loaded: &Loaded, selection: Selection, arguments: &[String]) -> Selection {
    let mut existing = loaded.session.matrix().instances.clone();
    existing.retain(|it| arguments == [it.suite.as_str()]);
    existing.retain(|it| loaded.session.machine(it).is_ok_and(|it| it.exists()));
    match existing.len() {
        1 => Selection {
            instances: existing,
            ..Selection::default()
        },
        _ => selection,
    }
}

/// The one instance that is meant.
fn only<'a>(selection: &'a Selection, arguments: &[String]) -> Result<&'a Arc<Instance>, CliError> {
    if let Some(cluster) = selection.clusters.first() {
        let advice = "log in to one of its members";
        return Err(CliError::not_for_cluster(cluster, advice));
    }
    match selection.instances.as_slice() {
        [instance] => Ok(instance),
        many => {
            let names = many.iter().map(|instance| instance.name.as_str());
            Err(CliError::several(arguments, names))
        }
    }
}
