//! One served project. `queue` stores the runs that were asked for, `runs` joins them with the
//! records, and `process` starts the kitchen in the project.

pub mod admission;
mod cache;
pub mod directory;
pub mod process;
pub mod queue;
pub mod request;
pub mod runs;
mod transitions;

use std::collections::VecDeque;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use banquet_core::record::Runs;

use tokio::sync::{Mutex, Semaphore};

use super::error::ApiError;
use super::model::ClusterView;
use super::settings::ProjectSettings;
use cache::Cache;
use queue::Queue;

/// Processes that may read one project at the same time.
const HELPERS_AT_ONCE: usize = 4;

type Clusters = Result<Arc<Vec<ClusterView>>, ApiError>;

pub struct Project {
    pub name: String,
    pub root: PathBuf,
    pub settings: ProjectSettings,
    pub queue: Queue,
    /// The run and the key of recent cancels. A repeated one must not count as the second.
    pub cancel_keys: std::sync::Mutex<VecDeque<(String, String)>>,
    records: Runs,
    cache: Cache,
    program: PathBuf,
    helper_slots: Semaphore,
    /// The last answer about the clusters, and when it was asked for.
    clusters: Mutex<Option<(Instant, Clusters)>>,
    /// Keeps a second server from taking the same queue.
    _lock: File,
}

impl Project {
    /// `lock` is from [`directory::lock`].
    pub fn open(
        name: &str,
        root: &Path,
        settings: ProjectSettings,
        lock: File,
    ) -> std::io::Result<Self> {
        let kitchen = root.join(".kitchen");
        Ok(Self {
            name: name.into(),
            root: root.into(),
            settings,
            queue: Queue::load(&kitchen.join("serve"))?,
            cancel_keys: std::sync::Mutex::default(),
            records: Runs::new(&kitchen),
            cache: Cache::default(),
            program: std::env::current_exe()?,
            helper_slots: Semaphore::new(HELPERS_AT_ONCE),
            clusters: Mutex::default(),
            _lock: lock,
        })
    }

    /// Whether it has a webhook, and no files of its own.
    pub fn only_tests_pushes(&self) -> bool {
        self.settings.webhook.is_some() && !directory::has_configuration(&self.root)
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
