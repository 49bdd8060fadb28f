//! Leads a local command to the copy of the user's project: its ports, and its calls of the engine.
//!
//! Plugins start such commands with the variables of their context. So each detour travels as JSON in one variable,
//! which does no harm if a plugin passes it on to a machine. The command itself does not get it.

use std::ffi::OsStr;
use std::io;

use banquet_sdk::project_copy::EngineDetour;
use serde::de::DeserializeOwned;
use tokio::process::Command;

use crate::os::{self, Redirections};

/// The variable with the [`EngineDetour`] of a command.
pub const ENGINE_DETOUR: &str = "KITCHEN_ENGINE_DETOUR";

/// Gives `command` the variables of `detour`, unless `own_address`, its own `DOCKER_HOST`, is another engine.
pub fn apply_engine_detour(
    command: &mut std::process::Command,
    detour: &EngineDetour,
    own_address: Option<&OsStr>,
) {
    let is_other_engine = own_address.is_some_and(|address| {
        !address.is_empty()
            && !detour
                .engine_addresses
                .iter()
                .any(|own| address == own.as_str())
    });
    if !is_other_engine {
        command.envs(&detour.variables);
        for name in &detour.removed_variables {
            command.env_remove(name);
        }
    }
}

/// Fails with the reason if this process cannot redirect connections.
pub fn check_redirection() -> io::Result<()> {
    os::with_redirections(Redirections::default(), || Ok(()))
}

/// Calls `start` with the detours in the variables of `command`.
pub(super) fn start_with_detours<T: Send>(
    mut command: Command,
    start: impl FnOnce(Command) -> io::Result<T> + Send,
) -> io::Result<T> {
    let redirections: Option<Redirections> = take_variable(&mut command, Redirections::VARIABLE)?;
    let detour: Option<EngineDetour> = take_variable(&mut command, ENGINE_DETOUR)?;
    if redirections.is_none() && detour.is_none() {
        return start(command);
    }
    if let Some(detour) = &detour {
        let own_address = find_variable(&command, "DOCKER_HOST").map(OsStr::to_owned);
        apply_engine_detour(command.as_std_mut(), detour, own_address.as_deref());
    }
    let runtime = tokio::runtime::Handle::current();
    let start_in_runtime = || {
        let _entered = runtime.enter();
        start(command)
    };
    // The namespace and the filter stay with the thread that has made them.
    let in_own_thread = || {
        if let Some(detour) = &detour
            && let Some(socket) = &detour.engine_socket
        {
            // This also catches commands that drop their variables. It needs root on Linux.
            let _ = os::cover_file(socket, &detour.guard_socket);
        }
        match redirections {
            Some(redirections) => os::with_redirections(redirections, start_in_runtime),
            None => start_in_runtime(),
        }
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, in_own_thread)?;
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

pub(super) fn find_variable<'a>(command: &'a Command, name: &str) -> Option<&'a OsStr> {
    let mut variables = command.as_std().get_envs();
    variables.find(|(other, _)| *other == name)?.1
}

fn take_variable<T: DeserializeOwned>(command: &mut Command, name: &str) -> io::Result<Option<T>> {
    let Some(json) = find_variable(command, name) else {
        return Ok(None);
    };
    let value = serde_json::from_slice(json.as_encoded_bytes())?;
    command.env_remove(name);
    Ok(Some(value))
}
