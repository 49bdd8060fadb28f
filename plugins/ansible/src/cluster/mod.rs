//! The provisioner and the verifier `ansible`: one `ansible-playbook` on the workstation for all
//! members of a step.
//!
//! `run` starts Ansible with three plugins of ours. `connection.py` sends each command to `bridge`,
//! which runs it through the member's transport. `callback.py` writes a report, from which `report`
//! takes the result of each member. `hosts.py` adds groups, and the facts that `facts` has kept.

mod agent;
mod bridge;
mod facts;
mod inventory;
mod report;
mod run;
mod search_paths;
mod settings;

use std::path::PathBuf;

use banquet_macros::async_trait;
use banquet_sdk::{
    Batch, BatchProvisioner, BatchVerifier, Connection, Context, Converged, Error, Exec,
    ExitStatus, Finding, LocalPath, Machines, Output, Placement, PluginInfo, Provisioner, Result,
    Shell, State, TestCase, Verifier,
};
use banquet_sdk_tools::tool;

use self::run::run_playbooks;
use self::settings::{ConvergeSettings, INSTALL_HINT, Purpose, Settings};

/// The provisioner `ansible`, which runs one playbook for all members of a step.
#[derive(Clone, Copy, Debug)]
pub struct ClusterProvisioner;

/// The verifier `ansible`, which reports each task of one playbook as a test case.
#[derive(Clone, Copy, Debug)]
pub struct ClusterVerifier;

fn plugin_info(summary: &'static str) -> PluginInfo {
    let paths = [
        "/playbook",
        "/ansible_config",
        "/vault_password_file",
        "/inventory/*",
        "/extra_vars_file/*",
    ];
    PluginInfo::of::<Settings>("ansible", summary)
        .placement(|_| Placement::LocalController)
        .paths(paths.map(LocalPath::any))
}

fn find_playbook(cx: &Context, purpose: Purpose) -> Result<PathBuf> {
    cx.config::<Settings>()?.playbook(cx, purpose)
}

fn check_program(cx: &Context) -> Result<()> {
    crate::preflight::check_system()?;
    let program = cx.config::<Settings>()?.program(cx);
    tool::needs(&program, INSTALL_HINT).map(drop)
}

fn find_problems(cx: &Context) -> Result<Vec<Finding>> {
    Ok(tool::doctor(
        &cx.config::<Settings>()?.program(cx),
        INSTALL_HINT,
    ))
}

#[async_trait]
impl Provisioner for ClusterProvisioner {
    fn info(&self) -> PluginInfo {
        plugin_info("one Ansible playbook for all members of a step").with::<ConvergeSettings>()
    }

    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    fn check(&self, cx: &Context) -> Result<()> {
        find_playbook(cx, Purpose::Converge).map(drop)
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        check_program(cx)
    }

    /// A playbook can include any file of the project.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        let playbook = cx
            .config::<Settings>()?
            .playbook(cx, Purpose::Converge)
            .ok();
        // The root does not stand for the tests, where the playbook and its files may be.
        let directory = playbook.as_deref().and_then(|it| it.parent());
        let directory = directory.filter(|it| it.starts_with(&cx.test_dir));
        let mut inputs = vec![cx.root.clone()];
        inputs.extend(directory.map(PathBuf::from));
        Ok(Some(inputs))
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Converged> {
        let machine = SingleMachine { cx, connection };
        only_result(self.converge_batch(&machine.batch()).await)
    }

    fn as_batch(&self) -> Option<&dyn BatchProvisioner> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        find_problems(cx)
    }
}

#[async_trait]
impl BatchProvisioner for ClusterProvisioner {
    async fn converge_batch(&self, batch: &Batch<'_>) -> Vec<Result<Converged>> {
        let reports = run_playbooks(batch, Purpose::Converge).await;
        let mut results = Vec::new();
        for (cx, report) in batch.members.iter().zip(reports) {
            let suite = &cx.identity.suite;
            if report.as_ref().is_ok_and(|it| it.has_passed_over(suite)) {
                cx.note("no play of the playbook is for this member").await;
            }
            if let Ok(report) = &report {
                for warning in report.converge_warnings(suite) {
                    cx.note(warning).await;
                }
            }
            results.push(report.and_then(|report| {
                let require_plays = cx.config::<ConvergeSettings>()?.require_plays;
                report.converge_result(suite, require_plays)
            }));
        }
        results
    }
}

#[async_trait]
impl Verifier for ClusterVerifier {
    fn info(&self) -> PluginInfo {
        plugin_info("an Ansible playbook whose tasks are the tests")
    }

    fn check(&self, cx: &Context) -> Result<()> {
        find_playbook(cx, Purpose::Verify).map(drop)
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        check_program(cx)
    }

    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        Ok(Some(vec![cx.root.clone()]))
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let machine = SingleMachine { cx, connection };
        only_result(self.verify_batch(&machine.batch()).await)
    }

    fn as_batch(&self) -> Option<&dyn BatchVerifier> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        find_problems(cx)
    }
}

#[async_trait]
impl BatchVerifier for ClusterVerifier {
    async fn verify_batch(&self, batch: &Batch<'_>) -> Vec<Result<Vec<TestCase>>> {
        let reports = run_playbooks(batch, Purpose::Verify).await;
        let members = batch.members.iter().zip(reports);
        members
            .map(|(cx, report)| report?.test_cases(&cx.identity.suite))
            .collect()
    }
}

fn only_result<T>(mut results: Vec<Result<T>>) -> Result<T> {
    results
        .pop()
        .unwrap_or_else(|| Err(Error::action("Ansible gave no result")))
}

/// The cluster of a caller that has only one connection.
struct SingleMachine<'a> {
    cx: &'a Context,
    connection: &'a dyn Connection,
}

impl SingleMachine<'_> {
    fn batch(&self) -> Batch<'_> {
        Batch::new(std::slice::from_ref(self.cx), self, &*self.cx.output)
    }
}

#[async_trait]
impl Machines for SingleMachine<'_> {
    async fn exec(&self, suite: &str, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        if suite != self.cx.identity.suite {
            return Err(Error::machine(format!("there is no connection to {suite}")));
        }
        self.connection.exec(exec, output).await
    }

    /// The connection belongs to the caller, so it stays.
    async fn disconnect(&self, _suite: &str) {}

    fn shell(&self, _suite: &str) -> Shell {
        self.cx.shell()
    }
}
