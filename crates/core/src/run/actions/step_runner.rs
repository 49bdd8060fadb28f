//! Runs the actions that are defined in `matrix/action/`.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Connection, async_trait};

use super::collect::collect_path;
use super::command::exec;
use crate::event::Failure;
use crate::matrix::{Expect, Runner, Step};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;

pub(crate) struct StepRunner<'a> {
    pub job: &'a Job<'a>,
    pub step: &'a Step,
    pub scope: &'a Scope,
}

#[async_trait]
impl Runner for StepRunner<'_> {
    type Error = Failure;

    async fn exec(
        &self,
        command: &str,
        variables: &BTreeMap<String, String>,
    ) -> Result<(), Failure> {
        let Self { job, step, scope } = *self;
        let (member, expect) = (job.of_step(step)?, Expect::default());
        exec(job, member, step, (command, variables), &expect, scope).await
    }

    async fn connect(&self) -> Result<Arc<dyn Connection>, Failure> {
        let member = self.job.of_step(self.step)?;
        let work = Work::step(self.step, &member.instance, self.job.task);
        connect(self.job, member, &work, &member.state(), self.scope).await
    }

    async fn collect(&self, connection: &dyn Connection, path: &str) -> Result<(), Failure> {
        let member = self.job.of_step(self.step)?;
        collect_path(self.job, member, connection, path, self.scope).await
    }

    async fn ask_for_approval(&self, question: &str) -> Result<(), Failure> {
        super::approval::ask(self.job, question, self.scope).await
    }

    async fn reinstall(&self) -> Result<(), Failure> {
        let reinstalled = super::reinstall::reinstall(self.job, self.step, self.scope).await;
        reinstalled.map_err(|failure| failure.of_driver(self.step))
    }
}
