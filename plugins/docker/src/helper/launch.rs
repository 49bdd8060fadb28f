//! Starts one helper container.

use banquet_sdk::{Identity, Result};
use bollard::container::AttachContainerResults;
use bollard::models::{
    ContainerCreateBody, ContainerInspectResponse, EndpointIpamConfig, EndpointSettings,
    HostConfig, HostConfigLogConfig, NetworkingConfig,
};
use bollard::query_parameters::{AttachContainerOptionsBuilder, CreateContainerOptions};

use super::image;
use super::session::{Interruption, Session};
use crate::containers::{container, labels};
use crate::engine::client::Engine;
use crate::networks::network;

/// Where a helper runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Site {
    /// In the network stack of the engine's machine, without capabilities.
    Host,
    /// On the network of this name, with an address of its own.
    Network(String),
    /// In the network stack of a container.
    Member {
        id: String,
        /// A container gets a new network stack at every start.
        started_at: String,
        /// False if the stack is that of the host or of another container.
        may_change_network: bool,
        userns_mode: Option<String>,
    },
}

impl Site {
    /// In the network stack of `found`.
    pub fn inside(found: &ContainerInspectResponse) -> Self {
        let started_at = found.state.as_ref().and_then(|it| it.started_at.clone());
        let config = found.host_config.as_ref();
        let userns_mode = config.and_then(|it| it.userns_mode.clone());
        Self::Member {
            id: found.id.clone().unwrap_or_default(),
            started_at: started_at.unwrap_or_default(),
            may_change_network: container::address(found, None).is_some(),
            userns_mode: userns_mode.filter(|mode| mode == "host"),
        }
    }

    /// On the first network of `found`. Inside of it if it has no address.
    pub fn beside(found: &ContainerInspectResponse) -> Self {
        container::first_network(found).map_or_else(|| Self::inside(found), Self::Network)
    }
}

/// Creates and starts a helper from `image`. Its labels are its record: `destroy` and `gc` find it
/// by them if it never starts, and the engine removes it when it exits.
pub async fn launch(
    engine: &Engine,
    identity: &Identity,
    image: &str,
    site: &Site,
    interruption: Interruption,
) -> Result<Session> {
    let owner = match site {
        Site::Host | Site::Network(_) => image::owner(identity),
        Site::Member { .. } => identity.clone(),
    };
    let body = ContainerCreateBody {
        stdin_once: Some(true),
        host_config: Some(host_config(site)),
        networking_config: fixed_address(engine, site).await,
        ..ContainerCreateBody::default()
    };
    let name = new_name();
    let attached = start(engine, &owner, image, &name, body).await?;
    Session::open(name, attached.output, attached.input, interruption).await
}

pub fn new_name() -> String {
    format!("banquet-helper-{:012x}", rand::random::<u64>() >> 16)
}

/// Adds what all helpers have to `body`, and starts that container.
pub async fn start(
    engine: &Engine,
    owner: &Identity,
    image: &str,
    name: &str,
    body: ContainerCreateBody,
) -> Result<AttachContainerResults> {
    let body = ContainerCreateBody {
        image: Some(image.into()),
        entrypoint: Some(vec![image::PROGRAM.into()]),
        labels: Some(labels::of_container(owner, name)),
        attach_stdin: Some(true),
        attach_stdout: Some(true),
        attach_stderr: Some(true),
        open_stdin: Some(true),
        ..body
    };
    let options = CreateContainerOptions {
        name: Some(name.into()),
        ..CreateContainerOptions::default()
    };
    let created = engine.asked.create_container(Some(options), body).await;
    created.map_err(engine.doing("create the helper container"))?;
    let options = AttachContainerOptionsBuilder::default()
        .stream(true)
        .stdin(true)
        .stdout(true)
        .stderr(true)
        .build();
    let attached = engine.asked.attach_container(name, Some(options)).await;
    let attached = attached.map_err(engine.doing("attach to the helper container"))?;
    let started = engine.asked.start_container(name, None).await;
    started.map_err(engine.doing("start the helper container"))?;
    Ok(attached)
}

pub fn base_config() -> HostConfig {
    HostConfig {
        auto_remove: Some(true),
        cap_drop: Some(vec!["ALL".into()]),
        // The output has the users' traffic.
        log_config: Some(HostConfigLogConfig {
            typ: Some("none".into()),
            config: None,
        }),
        ..HostConfig::default()
    }
}

pub fn host_config(site: &Site) -> HostConfig {
    let mut config = base_config();
    match site {
        Site::Host => config.network_mode = Some("host".into()),
        Site::Network(name) => config.network_mode = Some(name.clone()),
        Site::Member {
            id,
            may_change_network,
            userns_mode,
            ..
        } => {
            config.network_mode = Some(format!("container:{id}"));
            config.cap_add = may_change_network.then(|| vec!["NET_ADMIN".into()]);
            config.userns_mode.clone_from(userns_mode);
        }
    }
    config
}

/// Members that are restored from a snapshot need their old addresses, which are the lowest ones.
async fn fixed_address(engine: &Engine, site: &Site) -> Option<NetworkingConfig> {
    let Site::Network(name) = site else {
        return None;
    };
    let endpoint = EndpointSettings {
        ipam_config: Some(EndpointIpamConfig {
            ipv4_address: Some(network::high_address(engine, name).await?.to_string()),
            ..EndpointIpamConfig::default()
        }),
        ..EndpointSettings::default()
    };
    Some(NetworkingConfig {
        endpoints_config: Some([(name.clone(), endpoint)].into()),
    })
}
