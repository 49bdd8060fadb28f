//! The volume with the copies of a cluster, and the record of its contents.

use std::collections::BTreeSet;
use std::path::PathBuf;

use banquet_sdk::{Context, Result};
use bollard::models::VolumeCreateRequest;
use serde::{Deserialize, Serialize};

use super::policy::{Policy, Source};
use super::sharing::{describe_source, find_user, list_foreign_containers};
use super::transfer::Transfers;
use crate::compose::isolation::resource_name;
use crate::containers::labels;
use crate::engine::client::Engine;
use crate::helper::Helpers;

/// Its name within the cluster.
pub const VOLUME: &str = "kitchen-private-mounts";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Copies {
    /// The directory of the volume on the engine's machine.
    pub directory: String,
    /// The sources whose copy is complete, or that did not exist.
    pub copied: BTreeSet<Source>,
    /// The sources that are sockets or devices on the engine's machine.
    pub special: BTreeSet<Source>,
}

impl Copies {
    /// The path of the copy of `source`, which may be a part of a larger one.
    pub fn locate(&self, source: &Source) -> Option<String> {
        self.copied
            .iter()
            .any(|it| it.contains(source))
            .then(|| source.copy_in(&self.directory))
    }

    /// Copies those of `sources` that have no copy yet. `volumes` is that key of the user's model.
    pub async fn add(
        &mut self,
        (engine, helpers): (&Engine, &Helpers),
        cx: &Context,
        policy: &Policy,
        mut sources: Vec<Source>,
        volumes: &serde_json::Value,
    ) -> Result<()> {
        sources.retain(|it| self.locate(it).is_none() && !self.special.contains(it));
        if sources.is_empty() {
            return Ok(());
        }
        let request = VolumeCreateRequest {
            name: Some(resource_name(&cx.identity, VOLUME)),
            labels: Some(labels::of_cluster(&cx.identity)),
            ..VolumeCreateRequest::default()
        };
        let volume = match engine
            .asked
            .inspect_volume(&resource_name(&cx.identity, VOLUME))
            .await
        {
            Ok(volume) => volume,
            Err(_) => engine
                .docker
                .create_volume(request)
                .await
                .map_err(engine.doing("create the volume for private mounts"))?,
        };
        let containers = list_foreign_containers(engine).await?;
        for source in &sources {
            let user = find_user(policy, source, &containers);
            let caveat = user
                .map(|it| format!("; the container {it} uses it, so the copy may be inconsistent"));
            cx.note(format!(
                "copying {}{}",
                describe_source(policy, source),
                caveat.unwrap_or_default()
            ))
            .await;
        }
        let earlier = self
            .copied
            .iter()
            .filter_map(Source::path)
            .map(PathBuf::from);
        let excluded = earlier
            .chain(policy.listed_paths())
            .chain([policy.resolve(&cx.kitchen_dir)])
            .collect();
        let transfers = Transfers {
            engine,
            cx,
            volume: &volume,
            volumes,
            excluded,
        };
        self.special.extend(transfers.run(helpers, &sources).await?);
        self.copied
            .extend(sources.into_iter().filter(|it| !self.special.contains(it)));
        self.directory = volume.mountpoint;
        Ok(())
    }
}
