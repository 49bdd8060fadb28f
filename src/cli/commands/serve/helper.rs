//! The hidden command through which the server reads a project. A process of its own keeps the
//! project's variables and secrets apart, and can be ended if a template hangs.

use std::sync::Arc;

use banquet_core::Session;
use banquet_core::inspect::obstacle_problems;
use banquet_core::matrix::{Instance, Selection};
use banquet_core::plan::{self, Command, render};
use banquet_core::state::{ClusterRecord, Lock};
use clap::{Args, Subcommand};

use crate::cli::args::{Common, Names};
use crate::cli::error::{CliError, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::terminal::mask;
use crate::cli::{faults, snapshots};
use crate::serve::model::{ClusterKind, ClusterView, FaultView, Member, PlanView, RunCommand};

#[derive(Args, Clone, Debug)]
pub struct Helper {
    #[command(subcommand)]
    question: Question,
    #[command(flatten)]
    common: Common,
}

#[derive(Subcommand, Clone, Debug)]
enum Question {
    /// Prints the clusters, and the instances outside of clusters.
    Clusters,
    /// Prints the plan of a command.
    Plan { command: RunCommand, name: String },
    /// Fails if the command would be refused.
    Check {
        command: RunCommand,
        names: Vec<String>,
    },
    /// Undoes the faults that interrupted runs have left.
    Heal,
    /// Removes all snapshots, before a checkout is removed.
    RemoveSnapshots,
}

pub fn answer(helper: &Helper) -> Result<Exit, CliError> {
    let common = &helper.common;
    match &helper.question {
        Question::Clusters => mask::print_json(&clusters(&Loaded::quietly(common)?.session))?,
        Question::Plan { command, name } => {
            let (loaded, selection) = select(common, *command, std::slice::from_ref(name))?;
            let plan =
                loaded
                    .session
                    .plan(&selection, (*command).into(), &plan::Options::default())?;
            mask::print_json(&plan_view(name, *command, &plan))?;
        }
        Question::Check { command, names } => {
            let (Loaded { session, .. }, selection) = select(common, *command, names)?;
            refuse(session.preflight((*command).into(), &selection))?;
            // Other obstacles depend on the machines, which an earlier run in the queue may change.
            if *command == RunCommand::Test {
                let plan = session.plan(&selection, Command::Test, &plan::Options::default())?;
                refuse(obstacle_problems(&plan, session.configuration()))?;
            }
        }
        Question::RemoveSnapshots => {
            let session = Loaded::quietly_for_removal(common)?.session;
            let store = session.snapshots();
            for subject in store.subjects() {
                snapshots::remove(store, &subject, true, || store.of(&subject))?;
            }
        }
        Question::Heal => {
            let session = Loaded::quietly_for_removal(common)?.session;
            let selection = Selection {
                clusters: session.matrix().clusters.clone(),
                ..Selection::default()
            };
            faults::heal(&session, common, &selection)?;
        }
    }
    Ok(Exit::Success)
}

fn select(
    common: &Common,
    command: RunCommand,
    names: &[String],
) -> Result<(Loaded, Selection), CliError> {
    let loaded = match command {
        RunCommand::Destroy => Loaded::quietly_for_removal(common)?,
        _ => Loaded::quietly(common)?,
    };
    let selection = loaded.choose_for(command.into(), &Names::of(names))?;
    Ok((loaded, selection))
}

fn plan_view(name: &str, command: RunCommand, plan: &plan::Plan) -> PlanView {
    let tasks = || plan.tasks.iter();
    PlanView {
        name: name.into(),
        command,
        text: render(plan),
        needs_approval: tasks().any(plan::Task::needs_approval),
        warnings: tasks().flat_map(|it| it.warnings.clone()).collect(),
        obstacles: tasks()
            .flat_map(|it| &it.obstacles)
            .map(|it| it.message.clone())
            .collect(),
    }
}

fn clusters(session: &Session) -> Vec<ClusterView> {
    let matrix = session.matrix();
    let clusters = matrix.clusters.iter();
    let clusters = clusters.map(|it| view(session, &it.name, ClusterKind::Cluster, &it.members));
    let alone = matrix.instances.iter().filter(|it| it.cluster.is_none());
    let alone = alone.map(|it| {
        view(
            session,
            &it.name,
            ClusterKind::Instance,
            std::slice::from_ref(it),
        )
    });
    clusters.chain(alone).collect()
}

fn view(
    session: &Session,
    name: &str,
    kind: ClusterKind,
    instances: &[Arc<Instance>],
) -> ClusterView {
    let selection = Selection {
        instances: instances.to_vec(),
        ..Selection::default()
    };
    let rows = session.list(&selection).instances.into_iter();
    let member = |(row, instance): (banquet_core::inspect::InstanceRow, &Arc<Instance>)| Member {
        name: row.instance,
        suite: instance.suite.clone(),
        driver: instance.driver.name.clone(),
        state: Member::state_after(row.last_action.as_deref()),
        last_error: row.last_error,
    };
    let members: Vec<Member> = rows.zip(instances).map(member).collect();
    let is_created = members.iter().any(|it| it.state != Member::NOT_CREATED);
    let kitchen = session.project().kitchen();
    let (record, error) = match ClusterRecord::read(&kitchen, name) {
        Ok(record) => (record, None),
        Err(error) => (ClusterRecord::default(), Some(error.to_string())),
    };
    let last = record.last().filter(|_| is_created);
    let is_busy = matches!(
        Lock::look(&kitchen, name),
        Ok(banquet_core::state::Found::Held(_))
    );
    ClusterView {
        name: name.into(),
        kind,
        state: match (is_busy, is_created) {
            (true, _) => "busy",
            (_, true) => "created",
            _ => Member::NOT_CREATED,
        }
        .into(),
        last_step: last.map(|it| format!("{} {}", it.number, it.title)),
        last_error: error.or_else(|| last?.error.clone()),
        members,
        faults: record.broken.iter().map(FaultView::from).collect(),
    }
}
