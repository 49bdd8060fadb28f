//! For the driver `dokken`: Chef from an image of its own, whose volume the instance mounts.

use banquet_sdk::{Context, Error, Result, State};
use bollard::models::{ContainerCreateBody, HostConfig};
use bollard::query_parameters::CreateContainerOptions;

use crate::config::dokken::Keys;
use crate::config::settings::{Pull, Settings};
use crate::containers::{find, labels};
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause, is_missing_executable};
use crate::images::image::Images;

/// State key: the container with Chef.
pub const CHEF: &str = "dokken_chef_container";

/// Makes the container with Chef, which never runs for long, and mounts its volumes; a second call
/// finds what the first one made. It bears the instance's labels and goes with it.
pub async fn bring_chef(
    engine: &Engine,
    images: &Images,
    cx: &Context,
    settings: &mut Settings,
    state: &mut State,
) -> Result<()> {
    let keys: Keys = cx.config()?;
    let image = settings.with_registry(keys.image(cx));
    let name = format!("{}-chef", labels::container_name(&cx.identity));
    settings.volumes_from.0.push(name.clone());
    state.set(CHEF, name.clone());
    state.checkpoint()?;
    if find::adopt(engine, cx, &name).await?.is_none() {
        create(engine, images, cx, settings, &name, &image).await?;
    }
    if images.pulls.traits(engine).await?.is_podman {
        fill_volumes(engine, &name).await?;
    }
    Ok(())
}

/// Podman copies an image's files into its volumes when the container first starts. It does so
/// before it looks for the command, which the image need not have.
async fn fill_volumes(engine: &Engine, name: &str) -> Result<()> {
    match engine.docker.start_container(name, None).await {
        Err(error) if !is_missing_executable(&error) => {
            Err(engine.error("start the container with Chef", error))
        }
        _ => Ok(()),
    }
}

async fn create(
    engine: &Engine,
    images: &Images,
    cx: &Context,
    settings: &Settings,
    name: &str,
    image: &str,
) -> Result<()> {
    let keys: Keys = cx.config()?;
    if keys.pull_chef_image != Some(false) && settings.pull() != Pull::Never {
        images.pull(engine, cx, settings, image).await?;
    }
    let options = CreateContainerOptions {
        name: Some(name.to_owned()),
        platform: settings.platform().unwrap_or_default().to_owned(),
    };
    let body = ContainerCreateBody {
        image: Some(image.to_owned()),
        entrypoint: Some(vec!["true".into()]),
        host_config: Some(HostConfig {
            network_mode: Some("none".into()),
            ..HostConfig::default()
        }),
        labels: Some(labels::of_container(&cx.identity, name)),
        ..ContainerCreateBody::default()
    };
    let ask = || async {
        let _hold = images.hold(engine, cx, settings, image).await?;
        let (options, body) = (Some(options.clone()), body.clone());
        Ok::<_, Error>(engine.docker.create_container(options, body).await)
    };
    let mut made = ask().await?;
    if made.as_ref().is_err_and(|it| cause(it) == Cause::NoImage) {
        images.pull(engine, cx, settings, image).await?;
        made = ask().await?;
    }
    made.map(drop).map_err(|error| {
        let error: Error = engine.error(&format!("create the container with {image}"), error);
        error.hint("`chef_image` and `chef_version` name the image whose volume has Chef.")
    })
}
