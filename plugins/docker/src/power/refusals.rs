//! The switches that the settings of a container rule out.

use banquet_sdk::Error;
use banquet_sdk::power_control::Switch;

use crate::config::spec::Spec;
use crate::helper;
use crate::networks::{links, shared_network};

/// Why these settings rule `switch` out.
pub fn lacks(spec: &Spec, switch: Switch) -> Option<Error> {
    let refusal = spec
        .network
        .as_deref()
        .and_then(|mode| refuse_network_mode(mode, switch));
    let is_removed = spec
        .fields
        .contains(&("/HostConfig/AutoRemove", true.into()));
    refusal.or_else(|| match switch {
        Switch::SilentKill => links::lacks_rules(spec),
        Switch::StartAtNewAddress => helper::missing_program(),
        Switch::Recreate { .. } if is_removed => Some(
            Error::unsupported(
                "with `--rm`, the engine removes the container's volumes when it stops",
            )
            .hint("Leave `--rm` out of `run_options`."),
        ),
        _ => None,
    })
}

/// Why a container with this network mode cannot do `switch`.
pub fn refuse_network_mode(mode: &str, switch: Switch) -> Option<Error> {
    let service = mode
        .strip_prefix("service:")
        .map(|name| format!("the service {name}"));
    let message = match (
        switch,
        service.or_else(|| shared_network::network_owner(mode)),
    ) {
        (Switch::SilentKill, Some(owner)) => {
            format!("the container shares the network of {owner}, which `silent` would cut off too")
        }
        (Switch::StartAtNewAddress, Some(owner)) => {
            format!("the container shares the network of {owner}, and has no address of its own")
        }
        (Switch::StartAtNewAddress, None) if mode == "none" => {
            "the container has no network, and so no address".into()
        }
        _ => return None,
    };
    Some(
        Error::unsupported(message)
            .hint("Give it a network of its own, or leave it out of the step."),
    )
}
