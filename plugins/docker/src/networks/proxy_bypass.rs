//! Puts the members of a cluster into `no_proxy` of containers that have a proxy.

use std::collections::BTreeMap;

use banquet_sdk::{Context, Result, State};
use banquet_system::no_proxy;
use bollard::models::ContainerCreateBody;

use crate::config::spec::Spec;
use crate::engine::client::Engine;

/// Records the names and fixed addresses that only the driver knows, before any member is created.
pub fn record_aliases(cx: &Context, spec: &Spec, state: &mut State) -> Result<()> {
    let mut aliases = spec.hostname_aliases.0.clone();
    aliases.push(spec.host_name(&cx.identity.instance));
    aliases.extend(spec.instance_name.clone());
    let links = spec.links.0.iter();
    aliases.extend(links.filter_map(|it| it.rsplit(':').next().map(String::from)));
    for network in std::iter::once(&spec.first_network).chain(&spec.more_networks) {
        aliases.extend(network.aliases.clone());
        aliases.extend(network.ip.map(|it| it.to_string()));
        aliases.extend(network.ip6.map(|it| it.to_string()));
    }
    aliases.retain(|it| *it != cx.identity.instance);
    if aliases.is_empty() || cx.identity.cluster.is_none() {
        return Ok(());
    }
    state.set(no_proxy::ALIASES, aliases.join(","));
    state.checkpoint()
}

/// Adds the members that are known by now to the variables of a container's first process.
pub async fn add_to_container(engine: &Engine, cx: &Context, body: &mut ContainerCreateBody) {
    let mut own = parse(body.env.iter().flatten());
    let hosts = cx.environment.get(no_proxy::HOSTS);
    own.extend(hosts.map(|it| (no_proxy::HOSTS.to_owned(), it.to_owned())));
    let own = |name: &str| own.get(name).cloned();
    if no_proxy::variables(own, |_| None).is_empty() {
        return;
    }
    // If the image is missing, the creation fails too, and is repeated after the pull.
    let image = body.image.as_deref().unwrap_or_default();
    let image = engine.docker.inspect_image(image).await.ok();
    let of_image = parse(image.and_then(|it| it.config?.env).iter().flatten());
    let variables = body.env.get_or_insert_default();
    for (name, value) in no_proxy::variables(own, |name| of_image.get(name).cloned()) {
        let prefix = format!("{name}=");
        variables.retain(|it| !it.starts_with(&prefix));
        variables.push(prefix + &value);
    }
}

/// The variables about proxies in a list of `NAME=value`. The last one of a name wins.
pub fn parse<'a>(variables: impl Iterator<Item = &'a String>) -> BTreeMap<String, String> {
    variables
        .filter_map(|it| it.split_once('='))
        .filter(|(name, _)| name.to_ascii_lowercase().ends_with("_proxy"))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}
