//! Plans and runs a few steps on a cluster of the dummy members `a` and `b`.

mod examples;
mod forms;
mod stored;

use std::any::Any;
use std::path::{Path, PathBuf};

use banquet_erb::Environment;
use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Error, Exec, ExitStatus, LoginCommand, Output, PluginInfo, PortStream,
    State, Stdin, Transport,
};
use banquet_system::process;
use tempfile::TempDir;

use crate::config::LoadOptions;
use crate::plan::{self, Command, Plan};
use crate::registry::Registry;
use crate::run::{self, RunHandle, SubjectSummary};
use crate::state::StoredFault;
use crate::step::{Fault, StepNode};
use crate::steps::faults::step::FaultStep;
use crate::{Session, SessionOptions};

pub(crate) struct TestCluster {
    pub directory: TempDir,
    pub session: Session,
}

impl TestCluster {
    /// `steps` are the items of a YAML flow list. The file defines a fault named `own_fault`.
    pub fn open(steps: &str, own_fault: &str) -> Result<Self, String> {
        let text = format!(
            "driver: dummy
transport: marked
provisioner: dummy
verifier: dummy
faults: {{{own_fault}: {{set: 'true', undo: 'true'}}}}
platforms: [{{name: host}}]
suites: [{{name: a}}, {{name: b}}]
multisuites: [{{name: shop, steps: [converge a b, {steps}]}}]"
        );
        let directory = crate::matrix::tests::project(&[("kitchen.yml", &text)]);
        let mut registry = Registry::default();
        registry.add_driver(banquet_dummy::driver::Dummy);
        registry.add_transport(MarkedTransport);
        registry.add_provisioner(banquet_dummy::provisioner::Dummy);
        registry.add_verifier(banquet_dummy::verifier::Dummy);
        let options = SessionOptions {
            configuration: LoadOptions::new(directory.path(), Environment::default()),
            registry,
            ..SessionOptions::default()
        };
        let session = Session::open(options).map_err(|error| format!("{error:?}"))?;
        Ok(Self { directory, session })
    }

    pub fn new(steps: &str) -> Self {
        Self::open(steps, "jam").unwrap()
    }

    pub fn plan(&self, command: Command) -> Plan {
        let selection = self.session.matrix().select(None).unwrap();
        self.session
            .plan(&selection, command, &plan::Options::default())
            .unwrap()
    }

    /// Runs `plan` as a release gate.
    pub async fn run(&self, plan: Plan) -> SubjectSummary {
        let options = run::Options {
            is_recorded: true,
            gate: true,
            ..run::Options::default()
        };
        let RunHandle { events, run, .. } = self.session.start(plan, options);
        drop(events);
        run.await.subjects.remove(0)
    }
}

/// The stored form of the fault of the step `{step: KEYS}`, with the tag `T`.
pub(crate) fn stored_fault(keys: &str) -> StoredFault {
    let cluster = TestCluster::new(&format!("{{step: {keys}}}"));
    let node = &cluster.session.matrix().clusters[0].steps[1];
    StoredFault::new(find_fault(node), "T")
}

fn find_fault(node: &StepNode) -> &dyn Fault {
    let StepNode::Step(step) = node else {
        panic!("{node:?} is a block")
    };
    let behavior: &dyn Any = step.behavior();
    &*behavior.downcast_ref::<FaultStep>().expect("a fault").fault
}

/// Asserts that the output of `kitchen plan` contains `expected`.
#[track_caller]
pub(crate) fn assert_planned(steps: &str, expected: &str) {
    let text = plan::render(&TestCluster::new(steps).plan(Command::Test));
    assert!(text.contains(expected), "{text}");
}

/// Asserts that the parser or the planner refuses `steps` with a message that contains `expected`.
#[track_caller]
pub(crate) fn assert_refused(steps: &str, expected: &str) {
    let text = match TestCluster::open(steps, "jam") {
        Ok(cluster) => format!("{:?}", cluster.plan(Command::Test).tasks[0].obstacles),
        Err(problems) => problems,
    };
    assert!(text.contains(expected), "{text}");
}

/// Runs the commands that contain `real-` in the project's directory. All others succeed without running.
struct MarkedTransport;

struct MarkedConnection(PathBuf);

#[async_trait]
impl Transport for MarkedTransport {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<banquet_dummy::transport::Config>("marked", "").simulated()
    }

    async fn connect(&self, cx: &Context, _: &State) -> Result<Box<dyn Connection>, Error> {
        Ok(Box::new(MarkedConnection(cx.root.clone())))
    }

    async fn login(&self, _: &Context, _: &State) -> Result<LoginCommand, Error> {
        Err(Error::unsupported("there is no login"))
    }
}

#[async_trait]
impl Connection for MarkedConnection {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus, Error> {
        let input = match &exec.stdin {
            Stdin::Bytes(bytes) => String::from_utf8_lossy(bytes),
            _ => "".into(),
        };
        if !exec.command.contains("real-") && !input.contains("real-") {
            return Ok(ExitStatus(0));
        }
        let mut command = process::shell(&[], &exec.command);
        command.current_dir(&self.0);
        process::run(command, &exec.stdin, output).await
    }

    async fn upload(&self, _: &[&Path], _: &str) -> Result<(), Error> {
        Ok(())
    }

    async fn download(&self, _: &[&str], _: &Path) -> Result<(), Error> {
        Ok(())
    }

    async fn dial(&self, _: u16) -> Result<Box<dyn PortStream>, Error> {
        Err(Error::machine("no port is open"))
    }
}
