//! One served project. `queue` stores the runs that were asked for, `runs` joins them with the
//! records, and `process` starts the kitchen in the project.

pub mod admission;
mod cache;
pub mod process;
pub mod queue;
pub mod request;
pub mod runs;
mod transitions;

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use banquet_core::record::Runs;
use banquet_sdk_tools::{os, private};
use tokio::sync::{Mutex, Semaphore};

use super::error::{ApiError, StartError};
use super::model::ClusterView;
use super::settings::{ProjectSettings, Settings};
use cache::Cache;
use queue::Queue;

/// Processes that may read one project at the same time.
const HELPERS_AT_ONCE: usize = 4;

/// The names under which Test Kitchen and this program look for a configuration.
const CONFIGURATIONS: [&str; 2] = ["kitchen.yml", ".kitchen.yml"];

type Clusters = Result<Arc<Vec<ClusterView>>, ApiError>;

pub struct Project {
    pub name: String,
    pub root: PathBuf,
    pub settings: ProjectSettings,
    pub queue: Queue,
    records: Runs,
    cache: Cache,
    program: PathBuf,
    helper_slots: Semaphore,
    /// The last answer about the clusters, and when it was asked for.
    clusters: Mutex<Option<(Instant, Clusters)>>,
    /// Keeps a second server from taking the same queue.
    _lock: File,
}

/// Opens the projects by the names of their directories. Their configurations are not read.
pub fn open_all(
    directories: &[PathBuf],
    mut settings: Settings,
) -> Result<BTreeMap<String, Arc<Project>>, StartError> {
    let mut roots = BTreeMap::new();
    for directory in directories {
        let root = os::real_path(directory).ok().filter(|it| it.is_dir());
        let root = root.ok_or_else(|| {
            StartError::Settings(format!("{} is not a directory", directory.display()))
        })?;
        // A link has the name that the user has written.
        let written = std::path::absolute(directory).unwrap_or_default();
        let name = written
            .file_name()
            .or(root.file_name())
            .map_or("root".into(), |it| it.to_string_lossy().into_owned());
        check_configuration(&root, settings.projects.get(&name))?;
        if let Some(other) = roots
            .insert(name.clone(), root.clone())
            .filter(|it| *it != root)
        {
            let (other, root) = (other.display(), root.display());
            return Err(StartError::Settings(format!(
                "two projects have the name {name}: {other} and {root}"
            )));
        }
    }
    if let Some(name) = settings.projects.keys().find(|it| !roots.contains_key(*it)) {
        return Err(StartError::Settings(format!(
            "--config has the project {name}, and no directory has this name"
        )));
    }
    let open = |(name, root): (String, PathBuf)| {
        let settings = settings.projects.remove(&name).unwrap_or_default();
        let failed = |error| StartError::System(format!("serve {}: {error}", root.display()));
        let project = Project::open(&name, &root, settings).map_err(failed)?;
        Ok((name, Arc::new(project)))
    };
    roots.into_iter().map(open).collect()
}

fn has_configuration(root: &Path) -> bool {
    CONFIGURATIONS.iter().any(|it| root.join(it).exists())
        || std::env::var_os("KITCHEN_YAML").is_some()
}

/// Catches a wrong directory before anything is written to it. A webhook brings its own files.
fn check_configuration(root: &Path, settings: Option<&ProjectSettings>) -> Result<(), StartError> {
    if has_configuration(root) || settings.is_some() {
        return Ok(());
    }
    Err(StartError::Settings(format!(
        "{} has no kitchen.yml",
        root.display()
    )))
}

impl Project {
    fn open(name: &str, root: &Path, settings: ProjectSettings) -> std::io::Result<Self> {
        let kitchen = root.join(".kitchen");
        let directory = kitchen.join("serve");
        private::directory(&directory)?;
        let lock = private::options()
            .write(true)
            .create(true)
            .truncate(false)
            .open(directory.join("lock"))?;
        os::try_lock(&lock).map_err(|error| match error {
            TryLockError::WouldBlock => std::io::Error::other("another server has this project"),
            TryLockError::Error(error) => error,
        })?;
        Ok(Self {
            name: name.into(),
            root: root.into(),
            settings,
            queue: Queue::load(&directory)?,
            records: Runs::new(&kitchen),
            cache: Cache::default(),
            program: std::env::current_exe()?,
            helper_slots: Semaphore::new(HELPERS_AT_ONCE),
            clusters: Mutex::default(),
            _lock: lock,
        })
    }

    pub fn has_configuration(&self) -> bool {
        has_configuration(&self.root)
    }

    /// The directory for the record of the run `id`.
    pub fn run_directory(&self, id: &str) -> PathBuf {
        self.records.directory().join(id)
    }

    /// The directory for the commit that the run `id` tests.
    pub fn checkout_directory(&self, id: &str) -> PathBuf {
        self.root.join(".kitchen/serve/checkouts").join(id)
    }

    /// The directory with the configuration of a run.
    pub fn working_directory(&self, id: &str, has_commit: bool) -> PathBuf {
        if !has_commit {
            return self.root.clone();
        }
        let inside = self
            .settings
            .webhook
            .as_ref()
            .map(|it| it.directory.as_path());
        self.checkout_directory(id)
            .join(inside.unwrap_or(Path::new("")))
    }

    /// The clusters as they are now. Requests that wait at the same time share one answer.
    pub async fn clusters(&self) -> Clusters {
        let asked = Instant::now();
        let mut last = self.clusters.lock().await;
        if let Some((_, answer)) = last.as_ref().filter(|(begun, _)| *begun >= asked) {
            return answer.clone();
        }
        let begun = Instant::now();
        let answer = self.ask(&["clusters"]).await.map(Arc::new);
        *last = Some((begun, answer.clone()));
        answer
    }

    pub async fn cluster(&self, name: &str) -> Result<ClusterView, ApiError> {
        let found = self
            .clusters()
            .await?
            .iter()
            .find(|it| it.name == name)
            .cloned();
        found.ok_or_else(|| ApiError::not_found("there is no such cluster"))
    }
}
