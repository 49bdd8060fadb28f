//! `kitchen step`: runs one step on a cluster that exists, or asks the running kitchen to do so.
//! `kitchen heal` undoes its faults.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_core::matrix::Cluster;
use banquet_core::plan::Command;
use banquet_core::run::{STEP_SOCKET_VARIABLE, request_step};
use clap::Args;
use clap_complete::engine::ArgValueCompleter;

use crate::cli::args::{Act, Common, Names, Pace};
use crate::cli::completion;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::run::{self, Run};
use crate::cli::terminal::mask;

pub const EXAMPLES: &str = "\
Examples:
  kitchen step shop 'partition web1 | db'
  kitchen step shop '{step: delay db, by: 200ms}'
  kitchen step shop heal
  kitchen step \"$KITCHEN_CLUSTER\" 'kill db'    in a verifier or a `run` step
The exit code is the step's, or 2 if the step is invalid. Steps: `kitchen help steps`.";

#[derive(Args, Clone, Debug)]
pub struct Step {
    /// The cluster, as a name or a regular expression
    #[arg(value_name = "CLUSTER", add = ArgValueCompleter::new(completion::names))]
    pub cluster: String,
    /// The step, as in kitchen.yml: a line, or a map in YAML
    #[arg(value_name = "STEP", required = true)]
    pub words: Vec<String>,
    /// Let `any:`, `half:` and so on choose the same members as in the run that printed N
    #[arg(long, value_name = "N")]
    pub seed: Option<u32>,
    /// Wait if another process works on the cluster
    #[arg(long)]
    pub wait: bool,
    #[command(flatten)]
    pub common: Common,
}

pub fn step(step: &Step) -> Result<Exit, CliError> {
    let text = step.words.join(" ");
    if let Some(socket) = socket_of_running_kitchen() {
        return request(&socket, &step.cluster, &text);
    }
    let loaded = Loaded::read(&step.common)?;
    let cluster = only_cluster(&loaded, &step.cluster)?;
    let plan = loaded.session.plan_step(&cluster, &text).map_err(|error| {
        let mut error = CliError::from(error);
        error.exit = Exit::Usage;
        error
    })?;
    let pace = Pace {
        seed: step.seed,
        wait: step.wait,
        ..Pace::default()
    };
    let mut run = Run::configured(&loaded.session, plan, &pace, &step.common)?;
    // The logs and reports of the run that made the cluster are still useful.
    run.report.overwrite = false;
    run.report.files.clear();
    Ok(run.execute(&loaded.session)?.0)
}

/// Undoes the faults of `kitchen step` and of an interrupted run.
pub fn heal(act: &Act) -> Result<Exit, CliError> {
    // Inside a test, the running kitchen holds the lock of its cluster.
    if let Some(socket) = socket_of_running_kitchen()
        && let Ok(cluster) = std::env::var("KITCHEN_CLUSTER")
        && act.names.names == [cluster.as_str()]
    {
        return request(&socket, &cluster, "heal");
    }
    run::perform(Command::Heal, act)
}

/// Set if this process was started by a verifier or a `run` step.
fn socket_of_running_kitchen() -> Option<PathBuf> {
    let socket = std::env::var_os(STEP_SOCKET_VARIABLE);
    socket.filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Lets the running kitchen execute the step. Standard output gets only the step's own output.
fn request(socket: &Path, cluster: &str, text: &str) -> Result<Exit, CliError> {
    let reply = request_step(socket, cluster, text).map_err(|error| match error.kind() {
        io::ErrorKind::InvalidInput => CliError::invalid(error.to_string()),
        _ => CliError::new(
            Exit::Infrastructure,
            format!("the running kitchen does not answer: {error}"),
            [format!(
                "The step that started this process may have ended. Outside of a test, unset {STEP_SOCKET_VARIABLE}."
            )],
        ),
    })?;
    let printed = mask::out().write_all(reply.output.as_bytes());
    if let Some(failure) = reply.failure {
        let mut error = CliError::from(failure);
        if reply.is_invalid {
            error.exit = Exit::Usage;
        }
        return Err(error);
    }
    printed?;
    mask::note(&format!("Finished {}.", reply.title));
    for fault in reply.in_force {
        mask::note(&format!("In force: {fault}."));
    }
    Ok(Exit::Success)
}

fn only_cluster(loaded: &Loaded, name: &str) -> Result<Arc<Cluster>, CliError> {
    let names = Names::of([name]);
    let selection = loaded.choose(&names)?;
    match &selection.clusters[..] {
        [cluster] => Ok(cluster.clone()),
        [] => Err(CliError::usage(
            format!("`{name}` is not a cluster"),
            ["Steps run on the cluster of a multisuite. `kitchen list` shows the names."],
        )),
        _ => Err(CliError::several(&names.names, selection.names())),
    }
}
