//! `kitchen heal`: undoes the faults of `kitchen step` and of an interrupted run.

use banquet_core::plan::Command;

use super::step;
use crate::cli::{args::Act, error::CliError, exit::Exit, run};

pub fn heal(act: &Act) -> Result<Exit, CliError> {
    // Inside a test, the running kitchen holds the lock of its cluster.
    if let Some(socket) = step::socket_of_running_kitchen()
        && let Ok(cluster) = std::env::var("KITCHEN_CLUSTER")
        && act.names.names == [cluster.as_str()]
    {
        return step::request(&socket, &cluster, "heal");
    }
    run::perform(Command::Heal, act)
}
