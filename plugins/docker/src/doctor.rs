//! Tells `kitchen doctor` by which path the workstation reaches containers.

use std::sync::Arc;

use banquet_sdk::{Context, Discard, Result};

use crate::config::spec::Spec;
use crate::containers::{container, labels};
use crate::engine::client::Engine;
use crate::helper::{self, Site};
use crate::networks::network;
use crate::networks::reach::{Path, Reach};

/// Measures with a helper on a network like the instance's, and removes all that it has made.
pub async fn report_path(engine: &Engine, cx: &Context, spec: &Spec) -> Result<()> {
    // A cluster of its own keeps the trial apart from a run, and lets `gc` remove it after a kill.
    let cluster = format!("doctor-{:08x}", rand::random::<u32>());
    let mut trial = cx.clone();
    trial.identity.cluster = Some(cluster.clone());
    trial.output = Arc::new(Discard);
    let measuring = async {
        let named = spec
            .network
            .clone()
            .filter(|it| container::is_user_defined(it));
        let network = match named {
            Some(name) if engine.asked.inspect_network(&name, None).await.is_ok() => name,
            _ if cx.identity.cluster.is_none() && !spec.uses_project_network(cx) => "bridge".into(),
            _ => {
                let name = labels::network_name(&cluster, &trial.identity);
                network::ensure(engine, &trial, &cluster, &name, None).await?
            }
        };
        let (reach, identity) = (Reach::default(), &trial.identity);
        let helper = reach
            .helpers
            .get(engine, identity, Site::Network(network))
            .await?;
        let subject = reach.look_up(engine, identity, helper.container()).await?;
        subject.path().await
    };
    let path = measuring.await;
    helper::remove_for_owner(engine, &trial).await?;
    network::remove(engine, &trial, &cluster).await?;
    let path = match path? {
        Path::Direct(reason) => format!("directly: {reason}"),
        Path::ThroughEngine(reason) => format!("through a helper container: {reason}"),
    };
    let host = &engine.endpoint.host;
    cx.note(format!("The containers of {host} are reached {path}."))
        .await;
    Ok(())
}
