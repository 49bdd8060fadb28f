//! Runs the user's commands on a member or on the workstation, with the variables of `exec` and `run`.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{
    Connection, Environment, Error, Exec, ExitStatus, Output, PortStream, Shell, wording,
};
use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{stop_locally_on_error, stop_on_error_or_false};
use banquet_system::process::{self, Collect};

use super::connect::connect;
use super::member::Member;
use crate::event::Failure;
use crate::run::engine::context::{on_member, on_workstation};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::observers::probe::Seen;

#[derive(Clone)]
pub(crate) struct Runner {
    place: Place,
    host: Host,
    environment: Environment,
}

#[derive(Clone)]
enum Place {
    Member(Arc<dyn Connection>),
    Workstation {
        prefix: Vec<String>,
        directory: PathBuf,
    },
}

impl Runner {
    /// On `member`. Without one, on the workstation, in the network of the members.
    pub async fn new(
        job: &Job<'_>,
        member: Option<&Member>,
        scope: &Scope,
    ) -> Result<Self, Failure> {
        let Some(member) = member else {
            return Ok(Self::local(
                job,
                job.dialer().local_prefix(scope).await?,
                scope,
            ));
        };
        let (work, state) = (Work::plain(&member.instance, job.task), member.state());
        let cx = on_member(job, &work, &state, scope).await?;
        Ok(Self {
            host: Host::instance(&cx),
            environment: cx.environment,
            place: Place::Member(connect(job, member, &work, &state, scope).await?),
        })
    }

    /// On the workstation, behind the words of `prefix`.
    pub fn local(job: &Job<'_>, prefix: Vec<String>, scope: &Scope) -> Self {
        let mut environment = on_workstation(job);
        scope.set_port_variables(&mut environment);
        let project = &job.run.kitchen.project;
        Self {
            host: Host::workstation(&project.kitchen(), &project.root),
            place: Place::Workstation {
                prefix,
                directory: project.root.clone(),
            },
            environment,
        }
    }

    /// The line to run in place of a user's, whose scripts may have been saved on Windows.
    pub fn prepare(&self, line: &str) -> Result<String, Error> {
        self.host.prepare(line)
    }

    pub async fn exec(&self, exec: Exec, output: &dyn Output) -> Result<ExitStatus, Error> {
        match &self.place {
            Place::Member(connection) => {
                connection.exec(&exec.env(&self.environment), output).await
            }
            Place::Workstation { prefix, directory } => {
                let mut command = process::unlisted_shell(prefix, &exec.command);
                command
                    .current_dir(directory)
                    .envs(&self.environment)
                    .envs(&exec.environment);
                process::run(command, &exec.stdin, output).await
            }
        }
    }

    /// `None` on the workstation, and if the transport has no such commands.
    pub async fn exec_piped(&self, exec: &Exec) -> Result<Option<Box<dyn PortStream>>, Error> {
        match &self.place {
            Place::Member(connection) => connection.exec_piped(exec).await,
            Place::Workstation { .. } => Ok(None),
        }
    }

    /// The command of a check, which ends at its first error.
    pub fn check_command(&self, line: &str, shell: Shell) -> Exec {
        Exec::new(match self.place {
            Place::Member(_) => stop_on_error_or_false(line, shell, &self.environment),
            Place::Workstation { .. } => stop_locally_on_error(line, &self.environment),
        })
    }

    /// The standard output of a command that succeeds within `timeout`.
    pub async fn ask(&self, exec: Exec, timeout: Duration) -> Result<String, Seen> {
        let said = Collect::default();
        let ended = tokio::time::timeout(timeout, self.exec(exec, &said)).await;
        let ended =
            ended.map_err(|_| Seen::no(format!("no answer within {}", wording::time(timeout))))?;
        let status = ended.map_err(|error| Seen::no(error.message))?;
        let (out, err) = said.into_parts();
        if status.success() {
            Ok(out)
        } else {
            Err(Seen::exit(status, &out, &err))
        }
    }
}
