//! The contract of a provisioner, which configures a machine.

use std::path::PathBuf;

use crate::{Batch, Connection, Context, PluginInfo, Result, Retry, State, async_trait};

/// What a converge changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Changes {
    /// The tool does not report changes.
    #[default]
    Unknown,
    /// The converge changed nothing on the machine.
    Unchanged,
    /// The converge changed these things, each described in one line.
    Changed(Vec<String>),
}

/// The result of a converge that succeeded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Converged {
    /// What it changed.
    pub changes: Changes,
}

/// Runs a configuration tool on a machine, or from the workstation against it.
#[async_trait]
pub trait Provisioner: Send + Sync {
    /// The name of the plugin, and the keys of its settings.
    fn info(&self) -> PluginInfo;

    /// Whether [`Converged::changes`] can ever be other than unknown with these settings; a plan
    /// with `idempotent` is refused otherwise. The error says why and what to set.
    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Err(crate::Error::unsupported(format!(
            "provisioner {} does not report changes",
            self.info().name
        )))
    }

    /// Checks the settings and their files before anything runs. It must not contact a machine.
    fn check(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Settings that are accepted but lack their expected effect, each with its key. `validate`,
    /// `plan` and the run show them as warnings. It must not contact a machine.
    fn warnings(&self, _cx: &Context) -> Vec<crate::Error> {
        Vec::new()
    }

    /// Checks that the workstation has the required tools. An error stops a run before a machine is
    /// created, but does not fail `validate`. It must be quick, and must not contact a machine.
    fn check_workstation(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// The files and directories of the workstation that a converge sends or reads; they need not
    /// exist. [`Context::root`] stands for the whole project without its tests. The kitchen adds what
    /// the settings name. None: they are unknown, and the converge is never reused.
    fn inputs(&self, _cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        Ok(None)
    }

    /// The rules for repeating a converge. By default they are read from the settings.
    fn retry(&self, cx: &Context) -> Result<Retry> {
        cx.config()
    }

    /// Runs for a member of a cluster when all members are reachable, and again after one is
    /// created or removed. It may store facts for the converges of the others in
    /// [`Context::cluster_dir`].
    async fn introduce(&self, _cx: &Context, _state: &mut State) -> Result<()> {
        Ok(())
    }

    /// Brings the machine to the state that the settings describe.
    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Converged>;

    /// If this returns a value, the kitchen calls it once for all members of a step, instead of
    /// [`converge`](Self::converge) for each.
    fn as_batch(&self) -> Option<&dyn BatchProvisioner> {
        None
    }

    /// Checks what it needs on the workstation.
    async fn doctor(&self, _cx: &Context) -> Result<Vec<crate::Finding>> {
        Ok(Vec::new())
    }
}

/// See [`Provisioner::as_batch`].
#[async_trait]
pub trait BatchProvisioner: Send + Sync {
    /// Converges the members, and returns one result for each, in order.
    async fn converge_batch(&self, batch: &Batch<'_>) -> Vec<Result<Converged>>;
}
