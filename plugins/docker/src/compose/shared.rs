//! What the members of one cluster share during one run.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Line, Result};
use banquet_stack::compose::{Program, ProjectRelease};
use tokio::sync::OnceCell;

use super::health::Subject;
use super::resolved::Resolved;
use super::settings::Settings;
use crate::engine::client::lock;

/// The members whose creation was announced, and the results that wait for their members.
#[derive(Debug, Default)]
pub struct Queue {
    /// The instance of each suite of the cluster.
    pub instances: BTreeMap<String, String>,
    pub pending: Vec<Subject>,
    pub results: HashMap<String, Outcome>,
}

#[derive(Debug)]
pub struct Outcome {
    pub result: Result<()>,
    /// The last output of a container that was removed after a failure.
    pub output: Vec<Line>,
}

type SharedProject = Arc<OnceCell<Arc<Resolved>>>;

#[derive(Debug, Default)]
pub struct Cluster {
    program: OnceCell<Program>,
    /// By the words of the release.
    resolved: Mutex<HashMap<Vec<String>, SharedProject>>,
    updates: Mutex<HashMap<String, Arc<Resolved>>>,
    /// Locked while Compose creates members.
    pub queue: tokio::sync::Mutex<Queue>,
    /// Locked while the stored file is changed.
    pub file: tokio::sync::Mutex<()>,
}

impl Cluster {
    pub async fn program(&self) -> Result<&Program> {
        self.program.get_or_try_init(Program::find).await
    }

    /// The project of the release with these `words`. It is read once in a run.
    pub async fn resolved(&self, cx: &Context, words: &[String]) -> Result<Arc<Resolved>> {
        let cell = lock(&self.resolved)
            .entry(words.into())
            .or_default()
            .clone();
        let resolve = || async {
            self.resolve(cx, cx.config::<Settings>()?.find_release(cx, words)?)
                .await
        };
        cell.get_or_try_init(resolve).await.cloned()
    }

    /// Like [`Self::resolved`], for files that a step may have changed.
    pub async fn resolve_again(&self, cx: &Context, words: &[String]) -> Result<Arc<Resolved>> {
        lock(&self.resolved).remove(words);
        self.resolved(cx, words).await
    }

    pub async fn resolve(&self, cx: &Context, origin: ProjectRelease) -> Result<Arc<Resolved>> {
        Ok(Arc::new(
            Resolved::read(self.program().await?, cx, origin).await?,
        ))
    }

    /// Keeps the project with the variables of a converge of `suite`, until that converge is reviewed.
    pub fn keep_update(&self, suite: &str, resolved: Arc<Resolved>) {
        lock(&self.updates).insert(suite.into(), resolved);
    }

    pub fn take_update(&self, suite: &str) -> Option<Arc<Resolved>> {
        lock(&self.updates).remove(suite)
    }
}

/// The latest run of each cluster, by its project and name.
#[derive(Debug, Default)]
pub struct Clusters(Mutex<HashMap<String, (String, Arc<Cluster>)>>);

impl Clusters {
    pub fn get(&self, cx: &Context) -> Arc<Cluster> {
        let mut clusters = lock(&self.0);
        let key = super::isolation::project_name(&cx.identity);
        let (run, cluster) = clusters.entry(key).or_default();
        if *run != cx.identity.run {
            (*run, *cluster) = (cx.identity.run.clone(), Arc::default());
        }
        cluster.clone()
    }
}
