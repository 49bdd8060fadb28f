//! Notices that an input of the test has other content. Events of the system only say when to look.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banquet_core::plan::{Command, Facts, Options, Plan};
use banquet_core::reuse::{Files, Marks, Point, Stage, stages};
use banquet_system::os::is_remote;
use notify::{Event, RecommendedWatcher, RecursiveMode, Watcher};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout, timeout_at};

use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::loaded::Loaded;
use crate::cli::terminal::mask;

/// An editor or Git has finished when nothing happens for so long.
const QUIET: Duration = Duration::from_millis(40);
const POLL: Duration = Duration::from_secs(1);
/// An input that changes under so many tests in a row is written by the test itself.
const OWN_AFTER: u32 = 3;
/// The only input of a configuration with an error.
const UNREADABLE: &str = "a file of the configuration";

/// The hash of each input by its name, and by whether a checkpoint follows its step.
type Hashes = BTreeMap<(String, bool), String>;

pub struct Changes<'a> {
    common: &'a Common,
    names: &'a Names,
    /// None where the system reports no events.
    watcher: Option<RecommendedWatcher>,
    event: Arc<Notify>,
    /// When to look at the latest.
    due: Option<Instant>,
    files: Option<Files>,
    hashes: Hashes,
    /// For each subject, the number of stages up to its last checkpoint.
    checkpoints: Vec<(Marks, usize)>,
    /// Whether one of those stages has changed since the test began.
    pub is_spoilt: bool,
    /// Whether a change has not stopped the test, because the test itself may have made it.
    pub is_ignored: bool,
    /// How often each input has changed under a test, since a change between two tests.
    restless: HashMap<String, u32>,
}

impl<'a> Changes<'a> {
    pub fn new(common: &'a Common, names: &'a Names, poll: bool) -> Self {
        let event = Arc::new(Notify::new());
        let wake = event.clone();
        let handler = move |it: notify::Result<Event>| {
            if !it.is_ok_and(|it| it.kind.is_access()) {
                wake.notify_one();
            }
        };
        let watcher = notify::recommended_watcher(handler).ok().filter(|_| !poll);
        let mut it = Self {
            common,
            names,
            watcher,
            event,
            due: None,
            files: None,
            hashes: Hashes::new(),
            checkpoints: Vec::new(),
            is_spoilt: false,
            is_ignored: false,
            restless: HashMap::new(),
        };
        it.hashes = it.look();
        it.event.notify_one();
        it
    }

    /// The name of an input that has changed. No change is lost if the future is dropped.
    pub async fn next(&mut self, under_a_test: bool) -> String {
        loop {
            // What a test wrote last is seen only after its end.
            let is_fresh = !under_a_test && self.due.is_none();
            self.wait().await;
            let now = self.look();
            let before = std::mem::replace(&mut self.hashes, now);
            let changed: BTreeSet<_> = before
                .keys()
                .chain(self.hashes.keys())
                .filter(|it| before.get(it) != self.hashes.get(it))
                .collect();
            self.is_spoilt |= changed.iter().any(|it| it.1);
            let mut news = None;
            for name in BTreeSet::from_iter(changed.iter().map(|it| &it.0)) {
                // A new directory may have filled before it was watched.
                self.event.notify_one();
                let count = self.restless.entry(name.clone()).or_default();
                *count = if is_fresh { 0 } else { *count + 1 };
                self.is_ignored |= *count > OWN_AFTER;
                if *count <= OWN_AFTER {
                    news = news.or(Some(name));
                } else if *count == OWN_AFTER + 1 {
                    mask::note(&format!(
                        "-----> Watch: {name} changes under every test, so it no longer stops one."
                    ));
                }
            }
            if let Some(name) = news {
                let is_unreadable = changed.iter().any(|it| it.0 == UNREADABLE);
                return if is_unreadable {
                    UNREADABLE.into()
                } else {
                    name.clone()
                };
            }
        }
    }

    async fn wait(&mut self) {
        if self.due.is_none() && self.watcher.is_some() {
            self.event.notified().await;
        }
        let due = *self.due.get_or_insert(Instant::now() + POLL);
        let calm = async {
            while timeout(QUIET, self.event.notified()).await.is_ok() || self.watcher.is_none() {}
        };
        let _ = timeout_at(due, calm).await;
        self.due = None;
    }

    /// Whether the running test is on its way to a checkpoint that is still valid.
    pub fn is_worth_finishing(&self) -> bool {
        let is_at = |marks: &Marks, count| {
            Point::read(&marks.current).is_some_and(|it| it.stages.len() == count)
        };
        !self.is_spoilt
            && self
                .checkpoints
                .iter()
                .any(|(marks, count)| marks.building.exists() && !is_at(marks, *count))
    }

    /// A member whose last action failed, or that the failed step names.
    pub fn failed_member(&self) -> Option<String> {
        let (loaded, plan) = self.plan().ok()?;
        plan.tasks.iter().find_map(|task| {
            let facts = Facts::read(
                loaded.session.project(),
                std::slice::from_ref(&task.subject),
            );
            facts.failed.into_iter().min().or_else(|| {
                let cluster = task.cluster.as_ref()?;
                let failed = facts
                    .records
                    .get(&cluster.name)?
                    .steps
                    .iter()
                    .find(|it| !it.passed)?;
                let node = cluster.steps.get(failed.number.checked_sub(1)?)?;
                Some(
                    cluster
                        .members
                        .iter()
                        .find(|member| node.has(&|it| it.suites().any(|it| *it == member.suite)))?
                        .name
                        .clone(),
                )
            })
        })
    }

    fn plan(&self) -> Result<(Loaded, Plan), CliError> {
        let loaded = Loaded::quietly(self.common)?;
        let plan = loaded.session.plan(
            &loaded.look(self.names)?,
            Command::Test,
            &Options::default(),
        )?;
        Ok((loaded, plan))
    }

    /// Reads all inputs, and watches their directories: one that was removed may be back.
    fn look(&mut self) -> Hashes {
        let (mut hashes, mut files) = (
            Hashes::new(),
            self.files.take().unwrap_or_else(Files::without_noise),
        );
        self.checkpoints.clear();
        let (loaded, plan) = match self.plan() {
            Ok(planned) => planned,
            Err(error) => {
                return [((UNREADABLE.into(), true), format!("{error:?}"))].into();
            }
        };
        files
            .directories
            .insert(loaded.session.project().root.clone());
        for source in loaded.session.configuration().sources.iter() {
            files
                .directories
                .extend(source.path.parent().map(PathBuf::from));
            hashes.insert(
                (format!("file {}", source.shown), false),
                banquet_system::text::from_bytes(std::fs::read(&*source.path).unwrap_or_default()),
            );
        }
        for task in &plan.tasks {
            let (mut reader, stages) = (loaded.session.inputs(task, files), stages(task));
            let kept = Stage::count_kept(&stages);
            for (index, stage) in stages.iter().enumerate() {
                for (name, hash) in reader.local(stage).hashes {
                    *hashes.entry((name, index < kept)).or_default() += &hash;
                }
            }
            self.checkpoints
                .push((loaded.session.marks(&task.subject), kept));
            files = reader.files;
        }
        for directory in std::mem::take(&mut files.directories) {
            let is_watched = |it: &mut RecommendedWatcher| {
                !is_remote(&directory)
                    && (it.watch(&directory, RecursiveMode::NonRecursive).is_ok()
                        || !directory.exists())
            };
            if self.watcher.take_if(|it| !is_watched(it)).is_some() {
                mask::note(&format!(
                    "-----> Watch: {} reports no changes; looking every second",
                    directory.display()
                ));
            }
        }
        self.files = Some(files);
        hashes
    }
}
