//! Finds the containers and volumes of the user's own project on the engine.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Result};
use banquet_stack::compose::Outline;
use banquet_system::files::locate;
use banquet_system::os::is_same_file;
use bollard::models::{ContainerSummary, ContainerSummaryStateEnum};
use serde_json::Value;

use super::explain::PROJECT_LABEL;
use super::mounts::sharing::name_of;
use super::settings::Settings;
use crate::containers::volumes::list_volumes;
use crate::containers::{find, labels};
use crate::engine::client::Engine;

const FILES_LABEL: &str = "com.docker.compose.project.config_files";
/// Marks the containers of `compose run`, which may end and disappear at any time.
const ONE_OFF_LABEL: &str = "com.docker.compose.oneoff";

/// The user may have started the project's files under any name, so both identify it.
#[derive(Debug)]
pub struct OwnProject {
    pub name: String,
    files: Vec<PathBuf>,
    /// The engine's names of the volumes in the files.
    pub volumes: HashSet<String>,
}

#[derive(Debug, Default)]
pub struct Inventory {
    /// By their ids.
    pub containers: BTreeMap<String, OwnContainer>,
    /// The name of the project of each volume, by the name of the volume.
    pub volumes: BTreeMap<String, String>,
    /// The names of all volumes of the engine.
    pub all_volumes: HashSet<String>,
}

#[derive(Debug)]
pub struct OwnContainer {
    pub name: String,
    pub project: String,
    pub is_running: bool,
}

impl OwnProject {
    pub fn new(cx: &Context, settings: &Settings, outline: &Outline) -> Result<Self> {
        let files = settings.project(cx)?.files.iter();
        Ok(Self {
            name: outline.name.clone(),
            files: files.map(|file| locate(file, &cx.root)).collect(),
            volumes: outline.volumes.values().cloned().collect(),
        })
    }

    pub async fn take_inventory(&self, engine: &Engine) -> Result<Inventory> {
        let of_compose = HashMap::from([("label".to_owned(), vec![PROJECT_LABEL.to_owned()])]);
        let all = HashMap::new();
        let (containers, volumes) =
            tokio::try_join!(find::list(engine, of_compose), list_volumes(engine, &all))?;
        let mut inventory = Inventory::default();
        let mut mounted = HashMap::new();
        for container in &containers {
            let Some(project) = self.find_project_name(container) else {
                continue;
            };
            let mounts = container.mounts.iter().flatten();
            mounted.extend(mounts.filter_map(|mount| Some((mount.name.as_ref()?, project))));
            let own = OwnContainer {
                name: name_of(container).into(),
                project: project.clone(),
                is_running: container.state == Some(ContainerSummaryStateEnum::RUNNING),
            };
            let id = container.id.clone().unwrap_or_default();
            inventory.containers.insert(id, own);
        }
        for volume in volumes {
            inventory.all_volumes.insert(volume.name.clone());
            let is_own = self.volumes.contains(&volume.name)
                || volume.labels.get(PROJECT_LABEL) == Some(&self.name)
                    && !volume.labels.contains_key(labels::TEST);
            let by_container = mounted.get(&volume.name).copied();
            if let Some(project) = by_container.or(is_own.then_some(&self.name)) {
                inventory.volumes.insert(volume.name, project.clone());
            }
        }
        Ok(inventory)
    }

    /// None unless the user has started `container` as a service of this project.
    fn find_project_name<'a>(&self, container: &'a ContainerSummary) -> Option<&'a String> {
        let found = container.labels.as_ref()?;
        let is_of_kitchen = labels::identity(found).is_some() || found.contains_key(labels::TEST);
        // An image that Compose has built passes the project's label on to any container.
        let is_service = found.get(ONE_OFF_LABEL).is_some_and(|text| text != "True");
        if is_of_kitchen || !is_service {
            return None;
        }
        let has_own_file = self.has_own_file(found.get(FILES_LABEL)?);
        found
            .get(PROJECT_LABEL)
            .filter(|name| has_own_file || **name == self.name)
    }

    /// Whether the user's next `docker compose up` would keep a new container with these labels.
    pub fn would_adopt(&self, labels: &Value) -> bool {
        let files = labels[FILES_LABEL].as_str();
        labels[PROJECT_LABEL] == *self.name && files.is_some_and(|files| self.has_own_file(files))
    }

    /// `label` has paths with commas between them.
    fn has_own_file(&self, label: &str) -> bool {
        let mut files = label.split(',').map(Path::new);
        files.any(|file| self.files.iter().any(|own| is_same_file(own, file)))
    }
}

impl Inventory {
    /// The name of the project, if it has a container or a volume.
    pub fn find_existing(&self) -> Option<&str> {
        let containers = self.containers.values().map(|container| &container.project);
        containers
            .chain(self.volumes.values())
            .next()
            .map(String::as_str)
    }

    /// The name of the project, if one of its containers runs.
    pub fn find_running(&self) -> Option<&str> {
        let mut containers = self.containers.values();
        Some(&containers.find(|container| container.is_running)?.project)
    }
}
