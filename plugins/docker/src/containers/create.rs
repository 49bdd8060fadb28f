//! A new container, with its network and its image.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Result, State};
use banquet_sdk_tools::shell::login::NOT_PREPARED;
use bollard::models::NetworkingConfig;
use bollard::query_parameters::CreateContainerOptions;
use serde_json::json;

use crate::config::spec::Spec;
use crate::config::values;
use crate::containers::find;
use crate::containers::find::{BUILT, IMAGE, NAME, NETWORK};
use crate::containers::{binds, container, labels, loopback, replace, systemd};
use crate::engine::client::{Engine, Engines};
use crate::engine::errors::{Cause, cause};
use crate::engine::proxies;
use crate::images::build;
use crate::images::image::Images;
use crate::images::prepare::login::Login;
use crate::images::snapshot::{RESTORED, Saved};
use crate::networks::reach::Reach;
use crate::networks::{attach, network, project_network};

/// What the members that one process creates have in common.
#[derive(Debug, Default)]
pub struct Shared {
    pub engines: Arc<Engines>,
    pub images: Images,
    pub reach: Arc<Reach>,
    /// By the directory of the cluster.
    pub address_locks: Mutex<HashMap<PathBuf, Arc<tokio::sync::RwLock<()>>>>,
    /// Held while a cluster's network is looked for and made.
    networks: tokio::sync::Mutex<()>,
}

impl Shared {
    /// Makes the container, or adopts the one that an interrupted call of this run made.
    pub async fn make_container(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &mut Spec,
        state: &mut State,
        saved: Option<&Saved>,
    ) -> Result<String> {
        let (subnet, mut address) = saved.and_then(|it| it.place.clone()).unzip();
        let network = self
            .network(engine, cx, settings, state, subnet.as_deref())
            .await?;
        if let (Some(name), Some(subnet)) = (&network, &subnet)
            && !network::is_pinned(engine, name, subnet).await
        {
            address = None;
        }
        let first = &mut settings.first_network;
        first.ip = first.ip.or_else(|| address?.parse().ok());
        let mut image = self.image(engine, cx, settings, state, saved).await?;
        if settings.has_login() {
            Login::default().save(state);
        }
        attach::reach_linked_containers(engine, cx, settings).await?;
        let name = settings.instance_name.clone();
        let name = name.unwrap_or_else(|| labels::container_name(&cx.identity));
        state.set(NAME, name.clone());
        if settings.is_built() {
            state.set(IMAGE, image.clone());
        }
        state.checkpoint()?;
        cx.note(format!("creating the container {name} from {image}"))
            .await;
        let _lock = if settings.uses_project_network(cx) {
            Some(project_network::ensure(engine, cx, state).await?)
        } else {
            None
        };
        let network = network.as_deref();
        let mut hold = None;
        if saved.is_none() && !settings.is_built() {
            let held = self.images.hold(engine, cx, settings, &image).await;
            hold = Some(held.inspect_err(|_| drop(state.remove(NAME)))?);
        }
        let mut made = request(engine, cx, settings, &name, network, &image, state).await;
        drop(hold);
        if made
            .as_ref()
            .is_err_and(|error| cause(error) == Cause::NoImage && saved.is_none())
        {
            let images = &self.images;
            let brought = images.bring(engine, cx, settings, image).await;
            let _hold;
            (image, _hold) = brought.inspect_err(|_| {
                // Nothing can have been made, so destroy need not look for it.
                state.remove(NAME);
            })?;
            if settings.is_built() {
                state.set(IMAGE, image.clone());
            }
            made = request(engine, cx, settings, &name, network, &image, state).await;
        }
        match made {
            Ok(id) => Ok(id),
            Err(error) if cause(&error) == Cause::Conflict => {
                find::adopt(engine, cx, &name).await?.ok_or_else(|| {
                    state.remove(NAME);
                    engine.error("create the container", error)
                })
            }
            Err(error) => {
                if matches!(
                    error,
                    bollard::errors::Error::DockerResponseServerError { .. }
                ) {
                    state.remove(NAME);
                }
                Err(engine.error("create the container", error))
            }
        }
    }

    /// The image to create the container from. `settings` loses a preparation that failed.
    async fn image(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &mut Spec,
        state: &mut State,
        saved: Option<&Saved>,
    ) -> Result<String> {
        note_removable_image(cx, settings, state)?;
        if let Some(Saved { image, .. }) = saved {
            state.set(RESTORED, &**image);
            return Ok(image.clone());
        }
        let is_prepared = settings.preparation.is_some();
        let image = self
            .images
            .ensure_or_fall_back(engine, cx, settings)
            .await?;
        if is_prepared && settings.preparation.is_none() {
            let base = settings.image(&cx.identity.platform);
            let reason = format!("preparing the image {base} failed, so it is used as it is");
            state.set(NOT_PREPARED, reason);
        } else {
            state.remove(NOT_PREPARED);
        }
        // After a fallback, this is another image.
        note_removable_image(cx, settings, state)?;
        Ok(image)
    }

    /// The network to join: the section's, the cluster's, the project's, or none but the engine's own.
    async fn network(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Spec,
        state: &mut State,
        subnet: Option<&str>,
    ) -> Result<Option<String>> {
        if settings.network.is_some() {
            return Ok(settings.network.clone());
        }
        let Some(cluster) = &cx.identity.cluster else {
            return Ok(settings
                .uses_project_network(cx)
                .then(|| project_network::name(cx)));
        };
        let wanted = state.str(NETWORK).map(String::from);
        let wanted = wanted.unwrap_or_else(|| labels::network_name(cluster, &cx.identity));
        state.set(NETWORK, wanted.clone());
        state.checkpoint()?;
        let name = {
            let _turn = self.networks.lock().await;
            network::ensure(engine, cx, cluster, &wanted, subnet).await?
        };
        state.set(NETWORK, name.clone());
        Ok(Some(name))
    }
}

fn note_removable_image(cx: &Context, settings: &Spec, state: &mut State) -> Result<()> {
    if !settings.is_built() || !settings.remove_images {
        return Ok(());
    }
    let origin = build::origin(cx, settings, &cx.identity.platform);
    state.set(BUILT, json!(origin));
    state.checkpoint()
}

/// Asks the engine to create the container, and returns its id.
async fn request(
    engine: &Engine,
    cx: &Context,
    settings: &Spec,
    name: &str,
    network: Option<&str>,
    image: &str,
    state: &State,
) -> Result<String, bollard::errors::Error> {
    let options = CreateContainerOptions {
        name: Some(name.to_owned()),
        platform: settings.platform().unwrap_or_default().to_owned(),
    };
    let mut adjusted = settings.container_settings(cx, &engine.endpoint);
    let proxies = proxies::defaults(settings, &engine.endpoint, &settings.environment());
    adjusted.env.0.extend(proxies);
    let mut body = container::body(&adjusted, &cx.identity, image, network);
    if let Some(network) = network.filter(|it| container::is_user_defined(it)) {
        let endpoint = attach::endpoint(&settings.first_network, cx, settings);
        body.networking_config = Some(NetworkingConfig {
            endpoints_config: Some([(network.to_owned(), endpoint)].into()),
        });
    }
    binds::require_sources(body.host_config.get_or_insert_default());
    replace::mount(
        &replace::inherited(state),
        body.host_config.get_or_insert_default(),
    );
    if settings.keys.systemd {
        systemd::configure(engine, settings, &mut body).await?;
    }
    let (exposed, _) = values::ports(&settings.keys.expose.0).unwrap_or_default();
    body.exposed_ports.get_or_insert_default().extend(exposed);
    loopback::restrict_ports(engine, cx, image, &mut body).await?;
    let own = labels::of_container(&cx.identity, name);
    body.labels.get_or_insert_default().extend(own);
    crate::networks::proxy_bypass::add_to_container(engine, cx, &mut body).await;
    let making = engine.docker.create_container(Some(options), body);
    let created = engine.patiently(cx, "create the container", making).await?;
    // An engine drops a limit that its kernel lacks, and says so only here.
    for warning in created.warnings {
        cx.note(format!("the engine warns: {warning}")).await;
    }
    Ok(created.id)
}
