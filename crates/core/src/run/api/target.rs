//! The means by which a fault acts on its member: commands, power and links.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, Exec, Power, Status};
use tokio::io::AsyncReadExt;

use super::handles::{FaultTarget, Machine};
use crate::event::Failure;
use crate::run::fault::{command, links, power};
use crate::run::members::hypervisor::has_hypervisor;
use crate::run::members::service;
use crate::state::Site;

const SCRIPT_LIMIT: Duration = Duration::from_secs(60);

impl FaultTarget<'_> {
    /// Runs a shell script as root, with `arguments` as `$1` and so on. Returns its standard output.
    pub async fn run_script(&self, script: &str, arguments: &[&str]) -> Result<String, Failure> {
        self.run_script_as("root", script, arguments).await
    }

    /// Like [`Self::run_script`]. For a container, `user` can be `UID:GID`.
    pub(crate) async fn run_script_as(
        &self,
        user: &str,
        script: &str,
        arguments: &[&str],
    ) -> Result<String, Failure> {
        // On standard input, no pattern for processes finds it. Without `cat`, the shell would be
        // interactive on a terminal.
        let script = format!("set -- {}\n{script}\n", shell_words::join(arguments));
        let exec = Exec {
            user: Some(user.into()),
            ..Exec::new("cat | sh -s").stdin(script)
        };
        let runner = command::open_runner(&self.machine).await?;
        command::ask(&self.machine, &runner, exec, SCRIPT_LIMIT).await
    }

    /// Starts shell code as root, with the fault's tag as its name, and leaves it running. Returns true
    /// at its first output, and false if it ends without any.
    pub(crate) async fn start_detached(&self, code: &str) -> Result<bool, Failure> {
        let exec = Exec {
            user: Some("root".into()),
            ..Exec::new(shell_words::join(["exec", "sh", "-c", code, self.tag]))
        };
        let runner = command::open_runner(&self.machine).await?;
        let starting = async {
            let Some(mut stream) = runner.exec_piped(&exec).await? else {
                return Err(Error::unsupported(
                    "the transport cannot leave a command running",
                ));
            };
            Ok(stream.read(&mut [0]).await? > 0)
        };
        let answer = tokio::time::timeout(SCRIPT_LIMIT, starting).await;
        Ok(answer.unwrap_or_else(|_| {
            Err(Error::timeout(
                "starting the fault's processes",
                SCRIPT_LIMIT,
            ))
        })?)
    }

    /// Runs a user's command line on the workstation if `site` says so, otherwise on the member.
    pub async fn run_command(
        &self,
        site: Site,
        line: &str,
        timeout: Duration,
    ) -> Result<(), Failure> {
        if site == Site::Workstation {
            return command::run_on_workstation(&self.machine, line, timeout).await;
        }
        let runner = command::open_runner(&self.machine).await?;
        let exec = Exec::new(runner.prepare(line)?);
        command::ask(&self.machine, &runner, exec, timeout)
            .await
            .map(drop)
    }

    /// Runs the `start` of the member's suite.
    pub(crate) async fn start_service(&self) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        service::start(job, member, scope).await
    }

    pub(crate) fn has_hypervisor(&self) -> bool {
        has_hypervisor(self.machine.job, self.machine.member)
    }

    pub async fn status(&self) -> Result<Status, Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        match self.known_status {
            Some(status) => Ok(status),
            None => power::status(job, member, scope).await,
        }
    }

    pub(crate) async fn switch(&self, power: Power) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        power::powered(job, member, power, scope).await
    }

    /// Writes the member's rules for all network faults in force.
    pub(crate) async fn update_links(&self) -> Result<(), Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        links::put(job, member, scope).await
    }

    /// The member's faults of one type that are in force. Keep the guard until they are applied, so
    /// that the last of several concurrent changes sees them all.
    pub(crate) async fn lock_faults<T: Any + Send + Sync>(&self) -> (impl Send, Vec<Arc<T>>) {
        let Machine { job, member, .. } = self.machine;
        let guard = member.links.lock().await;
        let in_force = job.ledger.in_force().into_iter();
        let own = in_force.filter(|it| it.concerns(&member.instance.name));
        let faults =
            own.filter_map(|entry| (entry.fault as Arc<dyn Any + Send + Sync>).downcast().ok());
        (guard, faults.collect())
    }
}
