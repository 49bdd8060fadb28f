//! `kitchen plan`: what a command would do.

use std::io::Write;

use banquet_core::plan::{self, Command, Task, render};
use banquet_core::reuse::{Assessment, Files};
use banquet_system::escapes;
use clap::Args;

use crate::cli::args::{Common, Destroy, Names, Part};
use crate::cli::choice::one_of;
use crate::cli::error::{CliError, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;

// `plan`: takes what `test` takes, and the command to plan.
#[derive(Args, Clone, Debug)]
pub struct Plan {
    #[command(flatten)]
    pub names: Names,
    /// The command that would run
    #[arg(long = "for", value_name = "COMMAND", default_value = "test",
        value_parser = one_of(PLANNED, Command::word))]
    pub command: Command,
    /// When `test` would destroy afterwards
    #[arg(short, long, value_name = "WHEN", default_value = "passing")]
    pub destroy: Destroy,
    /// Only say why STEP runs again or is still valid, with all its inputs; implies `--reuse`
    #[arg(long, value_name = "STEP", conflicts_with_all = ["no_reuse", "from", "resume", "no_recreate", "failed", "command"])]
    pub why: Option<String>,
    #[command(flatten)]
    pub part: Part,
    #[command(flatten)]
    pub common: Common,
}

/// The commands that can be planned.
const PLANNED: &[Command] = &[
    Command::Create,
    Command::Converge,
    Command::Setup,
    Command::Verify,
    Command::Destroy,
    Command::Test,
];

/// Prints the plan, which changes nothing; one that could not run is an error all the same.
pub fn plan(plan: &Plan) -> Result<Exit, CliError> {
    let command = plan.command;
    let loaded = match command {
        Command::Test => Loaded::read_for_test(&plan.common, &plan.part)?,
        _ => Loaded::read(&plan.common)?,
    };
    let selection = loaded.choose_for(command, &plan.names)?;
    let (mut options, why) = (plan.part.options(plan.destroy), plan.why.as_deref());
    options.reuse = options.reuse.or(why.map(|_| true));
    options.gate = loaded.is_gate && why.is_none();
    options.no_gate = !options.gate;
    let plan = loaded.session.plan(&selection, command, &options)?;
    if why.is_none() {
        for member in plan.tasks.iter().flat_map(|task| task.subject.members()) {
            loaded.session.learn_module_secrets(member);
        }
        print(&render(&plan))?;
    }
    if why.is_some() && plan.tasks.iter().any(|task| !task.reuse) {
        mask::note(
            "$$$$$$ `--why` has no effect on a single member, which is never reused. Name its cluster.",
        );
    }
    for task in plan.tasks.iter().filter(|it| it.reuse) {
        reuse(&loaded, task, why)?;
    }
    refuse(loaded.session.preflight(command, &selection))?;
    if plan.tasks.iter().all(|task| task.obstacles.is_empty()) {
        Ok(Exit::Success)
    } else {
        Ok(Exit::Config)
    }
}

/// Prints of each stage, or of the step `why`, whether it runs.
fn reuse(loaded: &Loaded, task: &Task, why: Option<&str>) -> Result<(), CliError> {
    let key = loaded.session.marks(&task.subject).key();
    let files = Files::new(key.unwrap_or_default());
    let found = runtime()?.block_on(Assessment::of(&mut loaded.session.inputs(task, files), ""));
    let only = why
        .map(|step| {
            match (
                found.stages.iter().position(|it| it.title == step),
                &task.cluster,
            ) {
                (Some(index), _) => Ok(index),
                (None, Some(cluster)) => plan::find_step_number(cluster, step),
                (None, None) => Err(plan::Error::NotACluster(task.subject.name().into())),
            }
        })
        .transpose()?;
    let mut out = Vec::new();
    writeln!(out, "reuse of {}", task.subject.name())?;
    for (index, stage) in found
        .stages
        .iter()
        .enumerate()
        .filter(|it| only.is_none_or(|only| only == it.0))
    {
        let kept = if stage.is_checkpoint {
            "  (checkpoint)"
        } else {
            ""
        };
        writeln!(out, "  {}: {}{kept}", stage.title, found.reason(index))?;
        if only.is_some() {
            for name in found.changes.get(index).into_iter().flatten() {
                writeln!(out, "    changed: {name}")?;
            }
            for name in found.inputs[index].hashes.keys() {
                writeln!(out, "    input: {name}")?;
            }
        }
    }
    Ok(print(&String::from_utf8_lossy(&out))?)
}

/// Prints `text` without the escape sequences that names and commands may have.
fn print(text: &str) -> std::io::Result<()> {
    let masked = mask::secrets().mask(text);
    // A sequence without an end must not hide the lines after it.
    let lines: Vec<String> = masked.split('\n').map(escapes::shown).collect();
    mask::out().write_all(lines.join("\n").as_bytes())
}
