//! The `proxies` of the user's Docker configuration, as defaults for containers and builds.

use std::collections::BTreeMap;

use crate::config::settings::Settings;
use crate::engine::client_config::ClientConfig;
use crate::engine::endpoint::{Endpoint, Surroundings};

/// The variables that neither the proxy keys of `settings` nor `own` set. An empty key counts as set.
pub fn defaults(
    settings: &Settings,
    endpoint: &Endpoint,
    own: &BTreeMap<String, String>,
) -> BTreeMap<String, String> {
    let config = ClientConfig::load(Surroundings::real().docker_config().as_deref());
    config.proxies(&endpoint.host, |name| {
        own.contains_key(name)
            || match name {
                "http_proxy" => settings.http_proxy.is_some(),
                "https_proxy" => settings.https_proxy.is_some(),
                "no_proxy" => settings.no_proxy.is_some(),
                _ => false,
            }
    })
}
