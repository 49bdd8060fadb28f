//! Containers without a network of their own: what they cannot do in a cluster.

use banquet_sdk::{Context, Error};

use crate::config::spec::Spec;

/// Whose network a container with this network mode uses, if not its own.
pub fn network_owner(mode: &str) -> Option<String> {
    match mode.split_once(':') {
        None if mode == "host" => Some("the engine's host".into()),
        Some(("container", name)) => Some(format!("the container {name}")),
        Some(("ns", path)) => Some(format!("the namespace {path}")),
        _ => None,
    }
}

/// Why the container cannot have network faults: their rules would be in somebody else's firewall.
pub fn refuse_faults(spec: &Spec) -> Option<Error> {
    network_owner(spec.network.as_deref()?).map(|owner| fault_error(&owner))
}

pub fn fault_error(owner: &str) -> Error {
    Error::unsupported(format!(
        "the container shares the network of {owner}, which a network fault would hit too"
    ))
    .hint("Leave `network` out, so that the container joins the network of the cluster.")
}

/// Says which promises of a cluster the `network` of a member breaks.
pub fn warning(cx: &Context, spec: &Spec) -> Option<Error> {
    cx.identity.cluster.as_ref()?;
    let mode = spec.network.as_deref()?;
    let consequence = match network_owner(mode) {
        Some(owner) => format!("shares the network of {owner}, cannot have network faults,"),
        None if mode == "none" => "reaches no other member".into(),
        None => return None,
    };
    let message = format!(
        "with `network: {mode}` a member {consequence} and has no address of its own: its name \
         does not resolve, and its `address` is that of the engine (`localhost` for a local one)"
    );
    let hint = "Leave `network` out, so that the container joins the network of the cluster.";
    Some(Error::config("/network", message).hint(hint))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config::flavor::Flavor;
    use crate::config::spec::tests::context;

    #[test]
    fn shared_networks_are_refused_and_reported_in_clusters() {
        for (section, is_refused, is_reported) in [
            (json!({"network": "host"}), true, true),
            (json!({"run_options": "--net=host"}), true, true),
            (json!({"network_mode": "container:db"}), true, true),
            (json!({"network": "none"}), false, true),
            (json!({"network": "lan"}), false, false),
            (json!({}), false, false),
        ] {
            let mut cx = context(section.clone());
            let spec = Spec::of(&cx, Flavor::Docker).unwrap();
            assert_eq!(refuse_faults(&spec).is_some(), is_refused, "{section}");
            assert!(warning(&cx, &spec).is_none(), "{section}");
            cx.identity.cluster = Some("shop".into());
            assert_eq!(warning(&cx, &spec).is_some(), is_reported, "{section}");
        }
    }
}
