//! `kitchen package`: saves a container as an image that belongs to the user.

use banquet_sdk::{Identity, Result};
use bollard::models::ContainerConfig;
use bollard::query_parameters::CommitContainerOptionsBuilder;

use crate::containers::labels;
use crate::engine::client::Engine;

/// Saves the container `id`, and returns the name of the image.
pub async fn commit(engine: &Engine, identity: &Identity, id: &str) -> Result<String> {
    let name = labels::host_name(&identity.instance).to_lowercase();
    let repository = format!("banquet/{name}");
    let tag = labels::host_name(&identity.run);
    let options = CommitContainerOptionsBuilder::default()
        .container(id)
        .repo(&repository)
        .tag(&tag)
        .changes(&labels::emptied())
        .build();
    engine
        .docker
        .commit_container(options, ContainerConfig::default())
        .await
        .map_err(engine.doing("save the container as an image"))?;
    Ok(format!("{repository}:{tag}"))
}
