//! Sessions and runs in a temporary project. They need the core, so they are not in the test kit.

use std::path::Path;
use std::sync::Arc;

use banquet_core::config::LoadOptions;
use banquet_core::plan::{self, Command};
use banquet_core::registry::Registry;
use banquet_core::run::{self, Event, EventKind, Outcome, Place, RunHandle, Summary};
use banquet_core::{Environment, Session, SessionOptions};
use banquet_sdk::Stream;
use banquet_test_kit::Directory;

/// Plugins and a platform for everything below.
const DUMMIES: &str = "
driver: dummy
transport: dummy
provisioner: dummy
verifier: dummy
platforms: [{name: host}]
";

/// A project of dummies.
pub struct Project {
    pub directory: Directory,
}

/// What came of a run.
pub struct Ran {
    pub events: Vec<Event>,
    pub summary: Summary,
}

impl Project {
    /// With this configuration, besides plugins and a platform called `host`.
    pub fn new(configuration: &str) -> Self {
        Self::with_whole_file(&format!("{DUMMIES}{configuration}"))
    }

    pub fn with_whole_file(text: &str) -> Self {
        let directory = Directory::default();
        directory.write("kitchen.yml", text);
        Self { directory }
    }

    pub fn has(&self, path: &str) -> bool {
        self.directory.has(path)
    }

    pub fn open(&self) -> Session {
        open_session(self.directory.path(), |_| {})
    }

    /// Does `command` to everything, one member at a time, so that the order of events is known.
    pub async fn run(&self, command: Command) -> Ran {
        self.run_until(command, |_| false).await
    }

    /// As [`run`](Self::run), and stops the run when `is_enough` of an event.
    pub async fn run_until(&self, command: Command, is_enough: impl Fn(&EventKind) -> bool) -> Ran {
        let session = self.open();
        let selection = session.matrix().select(None).unwrap();
        let options = plan::Options::default();
        let plan = session.plan(&selection, command, &options).unwrap();
        let options = run::Options {
            members: 1,
            ..run::Options::default()
        };
        let RunHandle {
            mut events,
            run,
            stop,
        } = session.start(plan, options);
        let reading = async {
            let mut all = Vec::new();
            while let Some(event) = events.recv().await {
                if is_enough(&event.kind) {
                    stop.soon.cancel();
                }
                all.push(event);
            }
            all
        };
        let (summary, events) = tokio::join!(run, reading);
        Ran { events, summary }
    }
}

/// Opens the project in `root` with the dummies and further plugins.
pub fn open_session(root: &Path, add_plugins: impl FnOnce(&mut Registry)) -> Session {
    let mut registry = Registry::default();
    registry.add_driver(banquet_dummy::driver::Dummy);
    registry.add_transport(banquet_dummy::transport::Dummy);
    registry.add_provisioner(banquet_dummy::provisioner::Dummy);
    registry.add_verifier(banquet_dummy::verifier::Dummy);
    add_plugins(&mut registry);
    let environment = Environment {
        directory: root.into(),
        temporary: std::env::temp_dir(),
        ..Environment::default()
    };
    Session::open(SessionOptions {
        configuration: LoadOptions {
            environment: Arc::new(environment),
            ..LoadOptions::new(root, Environment::default())
        },
        registry,
        ..SessionOptions::default()
    })
    .unwrap()
}

impl Ran {
    /// What happened, a line each. Beginnings and times are left out.
    pub fn history(&self) -> String {
        let lines = self.events.iter().filter_map(|event| line(&event.kind));
        lines.map(|line| line + "\n").collect()
    }
}

fn line(event: &EventKind) -> Option<String> {
    let at = |place: &Place| {
        let step = place.step.iter().map(ToString::to_string);
        let step = step.collect::<Vec<_>>().join(".");
        let instance = place.instance.as_deref().unwrap_or("");
        [step.as_str(), instance].join(" ").trim().to_owned()
    };
    Some(match event {
        EventKind::StepFinished {
            place,
            title,
            attempts,
            outcome,
            ..
        } => {
            let outcome = ended(outcome);
            format!("{}: `{title}` {outcome}, attempts: {attempts}", at(place))
        }
        EventKind::StepRetried { place, failure, .. } => {
            format!("{}: tried again after: {}", at(place), failure.message)
        }
        EventKind::RoundFailed { place, title, .. } => format!("{}: `{title}` failed", at(place)),
        EventKind::ActionFinished {
            place,
            action,
            outcome,
            ..
        } => format!("{}: {} {}", at(place), action, ended(outcome)),
        EventKind::FaultSet { place, what, .. } => format!("{}: `{what}` in force", at(place)),
        EventKind::FaultHealed { place, what, .. } => format!("{}: `{what}` undone", at(place)),
        EventKind::TestFinished { place, case } => {
            format!("{}: test {} {:?}", at(place), case.name, case.status)
        }
        EventKind::Printed {
            place,
            stream: Stream::Out,
            text,
        } => format!("{}: printed {text}", at(place)),
        EventKind::Warned { place, message } => format!("{}: warning: {message}", at(place)),
        EventKind::SubjectFinished {
            subject, outcome, ..
        } => format!("{subject} {}", ended(outcome)),
        _ => return None,
    })
}

fn ended(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Passed => "passed".into(),
        Outcome::Reused(_) => "reused".into(),
        Outcome::Partly(left) => format!("passed without {}", left.join(", ")),
        Outcome::Allowed(failure) => format!("was allowed to fail: {}", failure.message),
        Outcome::Failed(failure) => format!("failed: {}", failure.message),
        Outcome::Skipped(why) => format!("skipped: {why}"),
    }
}
