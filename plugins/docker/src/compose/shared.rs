//! What the members of one cluster share during one run.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Line, Result};
use banquet_sdk_tools::compose::{Outline, Program, Project};
use serde_json::Value;
use tokio::sync::OnceCell;

use super::health::Subject;
use super::mounts::rewrite::replace_networks;
use super::secrets;
use super::settings::Settings;
use crate::engine::client::lock;

/// The user's project as Compose reads it.
#[derive(Debug)]
pub struct Resolved {
    pub model: Value,
    pub outline: Outline,
    pub warnings: Vec<String>,
}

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

#[derive(Debug, Default)]
pub struct Cluster {
    program: OnceCell<Program>,
    resolved: OnceCell<Arc<Resolved>>,
    /// Locked while Compose creates members.
    pub queue: tokio::sync::Mutex<Queue>,
    /// Locked while the stored file is changed.
    pub file: tokio::sync::Mutex<()>,
}

impl Cluster {
    pub async fn program(&self) -> Result<&Program> {
        self.program.get_or_try_init(Program::find).await
    }

    /// The project as the configuration has it. It is read once in a run.
    pub async fn resolved(&self, cx: &Context, project: &Project) -> Result<Arc<Resolved>> {
        let resolve = || async { self.resolve(cx, project).await.map(Arc::new) };
        self.resolved.get_or_try_init(resolve).await.cloned()
    }

    pub async fn resolve(&self, cx: &Context, project: &Project) -> Result<Resolved> {
        let program = self.program().await?;
        let (mut model, warnings) = program.resolve(project, &cx.root).await?;
        let values = program.read_secrets(project, &cx.root, &model).await?;
        secrets::store_values(&mut model, values);
        replace_networks(&mut model, &cx.config::<Settings>()?.policy(cx)?);
        let outline = Outline::from_model(&model)?;
        Ok(Resolved {
            model,
            outline,
            warnings,
        })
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
