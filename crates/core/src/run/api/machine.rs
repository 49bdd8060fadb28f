//! The plugins of one member, and commands on it.

use std::sync::Arc;

use banquet_sdk::{Connection, Context, Driver, Exec, State};

use super::evidence::EvidenceService;
use super::handles::Machine;
use super::report::ReportService;
use crate::event::Failure;
use crate::matrix::{Instance, Kind};
use crate::plan::Task;
use crate::registry::Registry;
use crate::run::actions::collect::collect_path;
use crate::run::engine::context::{context, on_member, quiet_context};
use crate::run::engine::expression::Expressions;
use crate::run::engine::scope::Scope;
use crate::run::fault::entry::LedgerEntry;
use crate::run::kitchen::Options;
use crate::run::logs::reading::read_machines;
use crate::run::members::connect::connect;
use crate::run::observers::log_marking::mark_before_restart;

impl<'a> Machine<'a> {
    /// The same member with other limits.
    pub(crate) fn within(&self, scope: &'a Scope) -> Self {
        Self {
            scope,
            ..self.clone()
        }
    }

    pub fn instance(&self) -> &Instance {
        &self.work.instance
    }

    pub fn task(&self) -> &'a Task {
        self.job.task
    }

    pub fn options(&self) -> &'a Options {
        self.job.run.options
    }

    pub fn registry(&self) -> &'a Registry {
        self.job.registry()
    }

    pub fn report(&self) -> ReportService<'a> {
        ReportService {
            job: self.job,
            member: Some(self.member),
            scope: self.scope,
        }
    }

    pub fn evidence(&self) -> EvidenceService<'a> {
        EvidenceService {
            job: self.job,
            scope: self.scope,
        }
    }

    pub fn driver(&self) -> Result<Arc<dyn Driver>, Failure> {
        Ok(self.registry().driver(&self.instance().driver.name)?)
    }

    pub(crate) fn is_workstation(&self) -> bool {
        self.job.is_workstation(self.instance())
    }

    /// The fault that has switched it off or paused it.
    pub(crate) fn silenced_by(&self) -> Option<LedgerEntry> {
        self.job.ledger.silenced(&self.instance().name)
    }

    /// The expressions in which it is both `instance` and `member`.
    pub(crate) fn expressions(&self) -> Expressions {
        self.job.expressions(Some(self.instance()), true)
    }

    pub(crate) async fn plugin_context(
        &self,
        kind: Kind,
        state: &State,
    ) -> Result<Context, Failure> {
        context(self.job, &self.work, kind, state, self.scope).await
    }

    /// The shell, the variables and the output for a user's command.
    pub async fn command_context(&self) -> Result<Context, Failure> {
        on_member(self.job, &self.work, &self.member.state(), self.scope).await
    }

    pub async fn connect(&self) -> Result<Arc<dyn Connection>, Failure> {
        self.connect_with(&self.member.state()).await
    }

    /// For an action whose `state` is newer than the stored one.
    pub(crate) async fn connect_with(&self, state: &State) -> Result<Arc<dyn Connection>, Failure> {
        connect(self.job, self.member, &self.work, state, self.scope).await
    }

    /// Copies a file or directory to the files of the run, and links it in the reports.
    pub async fn collect(&self, connection: &dyn Connection, path: &str) -> Result<(), Failure> {
        collect_path(self.job, self.member, connection, path, self.scope).await
    }

    /// Call it before the member or its service goes down, so that later waits ignore old log lines.
    pub(crate) async fn mark_logs(&self) {
        mark_before_restart(self.job, self.member, self.scope).await;
    }

    /// Reads its logs, and returns whether they have any line.
    pub(crate) async fn has_logged(&self) -> bool {
        read_machines(self.job, vec![self.member], &[]).await;
        self.job.logs.book().has_lines_of(&self.instance().suite)
    }

    /// A command that prints the part of `file` after its mark, if it has one.
    pub(crate) fn read_log_since_mark(&self, file: &str) -> Option<Exec> {
        self.job
            .log_marks
            .read_new_part(&self.instance().name, file)
    }

    pub(crate) fn has_main_process(&self) -> bool {
        let driver = self.job.builtin_driver(self.instance());
        let main = driver.and_then(|it| it.main_process());
        main.is_some_and(|it| it.has_main_process(&quiet_context(self.job, self.member)))
    }
}
