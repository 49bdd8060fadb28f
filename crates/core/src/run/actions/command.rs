//! `exec` and `run`: the user's commands on a member and on the workstation.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Exec, ExitStatus, Line, Output, Stdin, async_trait};
use banquet_sdk_tools::first_line;
use banquet_sdk_tools::process::{self, Collect};
use banquet_sdk_tools::script::Host;
use banquet_sdk_tools::shell::stop_locally_on_error_in_gate;
use banquet_sdk_tools::shell::stop_on_error_in_gate;

use crate::event::{Cause, Failure};
use crate::matrix::{Expect, Step};
use crate::reuse::{Marks, Point};
use crate::run::engine::context::{on_member, on_workstation, set_step_variables};
use crate::run::engine::expression::Expressions;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::events::sink::Printed;
use crate::run::members::connect::connect;
use crate::run::members::member::Member;
use crate::run::observers::http::pattern_of_step;

/// Shows what a command prints, and keeps the end of it for the expectation.
struct Both {
    shown: Arc<dyn Output>,
    kept: Collect,
}

#[async_trait]
impl Output for Both {
    async fn line(&self, line: Line) {
        self.kept.line(line.clone()).await;
        self.shown.line(line).await;
    }
}

impl Both {
    fn new(shown: Arc<dyn Output>) -> Self {
        Self {
            shown,
            kept: Collect::default(),
        }
    }
}

pub(crate) async fn exec(
    job: &Job<'_>,
    member: &Member,
    step: &Step,
    (command, environment): (&str, &BTreeMap<String, String>),
    expect: &Expect,
    scope: &Scope,
) -> Result<(), Failure> {
    let scope = &scope.for_check();
    let work = Work::step(step, &member.instance, job.task);
    let state = member.state();
    let expressions = job
        .expressions(Some(&work.instance), step.rolling)
        .with_ports(scope);
    let command = expressions.command(command, step.origin.as_ref())?;
    let mut cx = on_member(job, &work, &state, scope).await?;
    for (name, value) in environment {
        let value = expressions.text(value, step.origin.as_ref())?;
        cx.environment.insert(name.as_str(), value);
    }
    let connection = connect(job, member, &work, &state, scope).await?;
    let output = Both::new(cx.output.clone());
    // `start` of a suite is not a check, and runs the same way in a gate.
    let is_start = member
        .instance
        .service
        .start
        .iter()
        .any(|it| std::ptr::eq(it, step));
    let line = Host::instance(&cx).prepare(&command)?;
    let line = if is_start {
        line
    } else {
        stop_on_error_in_gate(&line, cx.shell(), &cx.environment)
    };
    let exec = Exec::new(line).env(&cx.environment);
    let status = connection.exec(&exec, &output).await?;
    scope.capture(Some(status.0), "");
    scope.check_scripts()?;
    let Err(mut failure) = expected(expect, status, output, &expressions, step) else {
        return Ok(());
    };
    if status.0 != expect.exit_code {
        let why = first_line::on_machine(cx.shell(), &command, &*connection, status).await;
        failure.hints.extend(why);
    }
    Err(failure)
}

/// A command of the workstation that reaches the members.
pub(crate) async fn run_step(
    job: &Job<'_>,
    step: &Step,
    command: &str,
    cwd: Option<&str>,
    environment: &BTreeMap<String, String>,
    scope: &Scope,
) -> Result<(), Failure> {
    let scope = &scope.for_check();
    forget_checkpoints(job, scope)?;
    let expressions = job.expressions(None, step.rolling).with_ports(scope);
    let text = |text: &str| expressions.text(text, step.origin.as_ref());
    let command = expressions.command(command, step.origin.as_ref())?;
    let mut variables = on_workstation(job);
    scope.set_port_variables(&mut variables);
    set_step_variables(job, scope, &mut variables);
    let project = &job.run.kitchen.project;
    let directory = cwd.map_or_else(|| project.root.clone(), |cwd| project.root.join(cwd));
    let line = Host::workstation(&project.kitchen(), &directory).prepare(&command)?;
    let line = stop_locally_on_error_in_gate(&line, &variables);
    let mut process = process::shell(&job.dialer().local_prefix(scope).await?, &line);
    process.current_dir(&directory);
    process.envs(&variables);
    for (name, value) in environment {
        process.env(name, text(value)?);
    }
    let output = Printed::new(&job.run.sink, job.place_of_subject(scope), scope);
    process::run(process, &Stdin::Empty, &output)
        .await
        .and_then(|status| {
            scope.capture(Some(status.0), "");
            let ended = status.into_result(&format!("`{command}`"));
            let why = || first_line::of_command(&command, &directory, status);
            ended.map_err(|error| error.with_hints(why()))
        })
        .map_err(|error| {
            let code = error.exit_code.map(ExitStatus);
            let ended = code.is_some_and(banquet_sdk::ExitStatus::is_own_code);
            Failure::of(Cause::Verify, error).with_verdict(ended)
        })?;
    scope.check_scripts()
}

/// No snapshot brings back what an earlier run of this step wrote on the workstation.
fn forget_checkpoints(job: &Job<'_>, scope: &Scope) -> std::io::Result<()> {
    let snapshots = job.run.kitchen.snapshots().of(job.task.subject.name());
    let has_step = |point: Point| Some(&point.stages.len()) > scope.step.first();
    snapshots
        .iter()
        .map(Point::file_of)
        .filter(|it| Point::read(it).is_some_and(has_step))
        .try_for_each(|it| Marks::remove(&it))
}

fn expected(
    expect: &Expect,
    status: ExitStatus,
    output: Both,
    expressions: &Expressions,
    step: &Step,
) -> Result<(), Failure> {
    let failure =
        |message: String| Failure::verdict(Cause::Verify, format!("{}: {message}", step.text));
    if status.0 != expect.exit_code {
        let (code, wanted) = (status.0, expect.exit_code);
        let failure = failure(format!("exit code {code}, expected {wanted}"));
        return Err(failure.with_verdict(status.is_own_code()));
    }
    let (out, _) = output.kept.into_parts();
    if let Some(wanted) = &expect.contains {
        let wanted = expressions.text(wanted, step.origin.as_ref())?;
        if !out.contains(&wanted) {
            return Err(failure(format!(
                "standard output does not contain {wanted:?}"
            )));
        }
    }
    if let Some(wanted) = &expect.matches {
        let wanted = &expressions.text(wanted, step.origin.as_ref())?;
        let expression = pattern_of_step(wanted, step)?;
        if !expression.is_match(&out) {
            return Err(failure(format!(
                "standard output does not match {wanted:?}"
            )));
        }
    }
    Ok(())
}
