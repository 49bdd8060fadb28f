//! The suite finds what it looks for: a plugin with one fault fails the checks that are about it.
#![cfg(unix)]

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::{
    Capabilities, Connection, Context, Driver, Error, Exec, ExitStatus, Identity, Line,
    LoginCommand, Orphan, Output, PluginInfo, PortStream, Result, State, Status, Stdin, Stream,
    Transport, async_trait,
};
use banquet_sdk_testing::{self as conformance, Subject, unique};
use banquet_system::process;
use schemars::JsonSchema;
use tokio::time::{Instant, sleep};

/// What is wrong with the plugins.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Defect {
    None,
    MakesBeforeNoting,
    IgnoresLabels,
    TakesOtherProjects,
    MakesAnew,
    StaysBehind,
    TrustsOneAnswer,
    MergesStreams,
    ForgetsEnvironment,
    ForgetsStdin,
}

#[derive(serde::Deserialize, JsonSchema)]
struct Config {
    #[allow(dead_code)]
    /// Any text.
    key: String,
}

/// Machines that exist in memory.
struct Cloud {
    defect: Defect,
    /// A machine that is asked for is listed after this time. After twice this time it runs, and
    /// only then can it be removed.
    lag: Duration,
    machines: Mutex<BTreeMap<String, (Identity, Instant)>>,
}

impl Cloud {
    fn listed(&self) -> Vec<(String, Identity)> {
        let machines = self.machines.lock().unwrap();
        let listed = machines.iter().filter(|(_, it)| it.1.elapsed() >= self.lag);
        let listed = listed.map(|(id, it)| (id.clone(), it.0.clone()));
        listed.collect()
    }

    /// Does nothing where the machine is unknown or not finished, as engines do that answer 404.
    fn remove(&self, id: &str) {
        let mut machines = self.machines.lock().unwrap();
        machines.retain(|known, it| known != id || it.1.elapsed() < self.lag * 2);
    }
}

struct CloudDriver(Arc<Cloud>);

impl CloudDriver {
    fn to_remove(&self, cx: &Context, noted: Option<&str>) -> Vec<String> {
        let defect = self.0.defect;
        let mut listed = self.0.listed();
        listed.retain(|(id, identity)| {
            let project =
                identity.project == cx.identity.project || defect == Defect::TakesOtherProjects;
            let ours = project && identity.instance == cx.identity.instance;
            noted == Some(id) || (ours && defect != Defect::IgnoresLabels)
        });
        listed.into_iter().map(|(id, _)| id).collect()
    }
}

#[async_trait]
impl Driver for CloudDriver {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("cloud", "machines in memory")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let defect = self.0.defect;
        if state.str("id").is_none() || defect == Defect::MakesAnew {
            state.set("id", unique());
            if defect != Defect::MakesBeforeNoting {
                state.checkpoint()?;
            }
        }
        tokio::task::yield_now().await;
        let id = state.str("id").unwrap().to_owned();
        let asked = (cx.identity.clone(), Instant::now());
        self.0.machines.lock().unwrap().entry(id).or_insert(asked);
        tokio::task::yield_now().await;
        sleep(self.0.lag * 2).await;
        state.set("address", "192.0.2.1");
        state.checkpoint()
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let noted = state.remove("id");
        let noted = noted.as_ref().and_then(|id| id.as_str());
        let is_finished = state.remove("address").is_some();
        let remove = |id: String| async move {
            self.0.remove(&id);
            Ok(())
        };
        match self.0.defect {
            Defect::StaysBehind => Ok(()),
            Defect::TrustsOneAnswer => {
                let ids = self.to_remove(cx, noted);
                for id in &ids {
                    self.0.remove(id);
                }
                Ok(())
            }
            _ => {
                if cx.after_crash || (noted.is_some() && !is_finished) {
                    sleep(self.0.lag).await;
                }
                let list = || async { Ok(self.to_remove(cx, noted)) };
                let limit = Duration::from_secs(60);
                banquet_sdk_tools::provider::removal::remove_listed(
                    cx,
                    "machines",
                    limit,
                    list,
                    remove,
                    |_| async {},
                )
                .await
            }
        }
    }

    async fn status(&self, _cx: &Context, state: &State) -> Result<Status> {
        let machines = self.0.machines.lock().unwrap();
        Ok(match state.str("id").and_then(|id| machines.get(id)) {
            Some(_) => Status::Running,
            None => Status::Absent,
        })
    }

    async fn orphans(&self, _cx: &Context) -> Result<Vec<Orphan>> {
        let orphan = |(id, identity): (String, Identity)| Orphan {
            names: vec![id.clone()],
            ..Orphan::new(identity, format!("machine {id}"))
        };
        Ok(self.0.listed().into_iter().map(orphan).collect())
    }
}

/// Runs commands on the workstation, files left out.
#[derive(Clone)]
struct Commands(Defect);

#[async_trait]
impl Transport for Commands {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("commands", "commands of the workstation")
    }

    async fn connect(&self, _cx: &Context, _state: &State) -> Result<Box<dyn Connection>> {
        Ok(Box::new(self.clone()))
    }

    async fn login(&self, _cx: &Context, _state: &State) -> Result<LoginCommand> {
        Err(Error::unsupported("no login"))
    }
}

struct Merged<'a>(&'a dyn Output);

#[async_trait]
impl Output for Merged<'_> {
    async fn line(&self, line: Line) {
        let stream = Stream::Out;
        self.0.line(Line { stream, ..line }).await;
    }
}

#[async_trait]
impl Connection for Commands {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        let mut command = process::shell(&[], &exec.command);
        if self.0 != Defect::ForgetsEnvironment {
            command.envs(&exec.environment);
        }
        let stdin = match self.0 {
            Defect::ForgetsStdin => &Stdin::Empty,
            _ => &exec.stdin,
        };
        match self.0 {
            Defect::MergesStreams => process::run(command, stdin, &Merged(output)).await,
            _ => process::run(command, stdin, output).await,
        }
    }

    async fn upload(&self, _locals: &[&Path], _remote: &str) -> Result<()> {
        Err(Error::unsupported("no files"))
    }

    async fn download(&self, remotes: &[&str], _local: &Path) -> Result<()> {
        Err(Error::unsupported(format!("no files: {remotes:?}")))
    }

    async fn dial(&self, _port: u16) -> Result<Box<dyn PortStream>> {
        Err(Error::unsupported("no ports"))
    }
}

fn subject(defect: Defect, lag: Duration) -> Subject {
    let cloud = Cloud {
        defect,
        lag,
        machines: Mutex::default(),
    };
    let subject = Subject::new(CloudDriver(Arc::new(cloud)), Commands(defect));
    [
        "upload of files",
        "upload of a directory",
        "upload again brings what changed",
        "upload of 5 MB",
        "download of a file",
        "download of a directory",
        "dial to a listening port",
    ]
    .into_iter()
    .fold(subject, |subject, name| subject.exempt(name, "left out"))
}

/// Names of the checks that fail for plugins with `defect`.
async fn failures(defect: Defect, driver: bool) -> Vec<String> {
    failures_of(subject(defect, Duration::ZERO), driver).await
}

async fn failures_of(subject: Subject, driver: bool) -> Vec<String> {
    let checking = tokio::spawn(async move {
        if driver {
            conformance::driver(&subject).await;
        } else {
            conformance::connection(&subject).await;
        }
    });
    let Err(failed) = checking.await else {
        return Vec::new();
    };
    let text = failed.into_panic().downcast::<String>().unwrap();
    let name = |line: &str| line.split(':').next().unwrap().to_owned();
    text.lines().skip(1).map(name).collect()
}

#[tokio::test]
async fn plugins_without_fault_pass() {
    assert_eq!(failures(Defect::None, true).await, [""; 0]);
    assert_eq!(failures(Defect::None, false).await, [""; 0]);
}

#[tokio::test]
async fn faults_of_drivers_are_found() {
    for (defect, found) in [
        (Defect::MakesBeforeNoting, "intent is noted first"),
        (Defect::IgnoresLabels, "destroy from an empty state"),
        (Defect::TakesOtherProjects, "projects keep apart"),
        (Defect::MakesAnew, "create twice adopts"),
        (Defect::StaysBehind, "destroy twice succeeds"),
    ] {
        let failed = failures(defect, true).await;
        assert!(
            failed.iter().any(|name| name == found),
            "{defect:?}: {failed:?}"
        );
    }
}

/// The clock stands still while a test works, so that each wait has its exact length; a command of
/// the workstation would take no time.
#[tokio::test(start_paused = true)]
async fn a_driver_that_trusts_one_answer_of_a_slow_engine_is_found() {
    let slow = |defect| {
        let subject = subject(defect, Duration::from_secs(1));
        subject.exempt("create twice adopts", "it runs commands")
    };
    assert_eq!(failures_of(slow(Defect::None), true).await, [""; 0]);
    let found = failures_of(slow(Defect::TrustsOneAnswer), true).await;
    assert!(
        found
            .iter()
            .any(|it| it == "nothing comes up after destroy"),
        "{found:?}"
    );
}

#[banquet_test_macros::needs("time")]
#[tokio::test]
async fn faults_of_connections_are_found() {
    for (defect, found) in [
        (Defect::MergesStreams, "streams are apart and complete"),
        (Defect::ForgetsEnvironment, "environment arrives verbatim"),
        (Defect::ForgetsStdin, "stdin arrives"),
    ] {
        assert_eq!(failures(defect, false).await, [found], "{defect:?}");
    }
}
