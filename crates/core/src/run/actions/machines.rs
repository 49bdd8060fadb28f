//! Lets a plugin that works on a batch run commands on every member of the cluster.

use std::collections::HashMap;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{Connection, Error, Exec, ExitStatus, Machines, Output, PortStream, Shell};

use crate::matrix::Instance;
use crate::plan::no_machine;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;
use crate::run::members::connection::SharedConnection;
use crate::run::members::member::Member;

pub(crate) struct ClusterMachines<'a> {
    job: &'a Job<'a>,
    scope: &'a Scope,
    /// By suite, the members of the batch. Their step can have its own settings of the transport.
    own: HashMap<&'a str, (&'a Arc<Instance>, SharedConnection)>,
}

impl<'a> ClusterMachines<'a> {
    pub fn new(job: &'a Job<'a>, batch: &'a [Arc<Instance>], scope: &'a Scope) -> Self {
        let entry = |it: &'a Arc<Instance>| (it.suite.as_str(), (it, SharedConnection::default()));
        let own = batch.iter().map(entry).collect();
        Self { job, scope, own }
    }

    fn with_hosts(&self, exec: &Exec) -> Exec {
        let mut exec = exec.clone();
        let hosts = &self.job.members.known().hosts_variable;
        exec.environment.extend(hosts.as_ref().clone());
        exec
    }

    fn reachable_member(&self, suite: &str) -> Result<&'a Member, Error> {
        let member = self.job.members.of_suite(suite).filter(|it| it.lives());
        let member = member.ok_or_else(|| Error::machine(format!("{suite} does not exist")))?;
        if member.instance.has_no_machine() {
            return Err(no_machine());
        }
        match self.job.ledger.silenced(&member.instance.name) {
            Some(fault) => Err(Error::machine(format!(
                "{suite} does not answer since `{}`",
                fault.step
            ))),
            None => Ok(member),
        }
    }

    async fn connect(&self, suite: &str) -> Result<Arc<dyn Connection>, Error> {
        let member = self.reachable_member(suite)?;
        let own = self.own.get(suite);
        let instance = own.map_or(&member.instance, |(instance, _)| instance);
        let work = Work::plain(instance, self.job.task);
        let state = member.state();
        let opening = connect(self.job, member, &work, &state, self.scope);
        let connection = match own {
            Some((_, kept)) => kept.get(opening).await,
            None => opening.await,
        };
        connection.map_err(|failure| Error::machine(failure.message).with_hints(failure.hints))
    }
}

#[async_trait]
impl Machines for ClusterMachines<'_> {
    async fn exec(
        &self,
        suite: &str,
        exec: &Exec,
        output: &dyn Output,
    ) -> Result<ExitStatus, Error> {
        let exec = self.with_hosts(exec);
        self.connect(suite).await?.exec(&exec, output).await
    }

    async fn exec_piped(
        &self,
        suite: &str,
        exec: &Exec,
    ) -> Result<Option<Box<dyn PortStream>>, Error> {
        let exec = self.with_hosts(exec);
        self.connect(suite).await?.exec_piped(&exec).await
    }

    async fn disconnect(&self, suite: &str) {
        if let Some((_, kept)) = self.own.get(suite) {
            kept.forget_unless_opening();
        }
        if let Some(member) = self.job.members.of_suite(suite) {
            member.connection.forget_unless_opening();
        }
    }

    fn shell(&self, suite: &str) -> Shell {
        let member = self.job.members.of_suite(suite);
        member
            .map(|it| it.instance.system().shell())
            .unwrap_or_default()
    }
}
