//! What would keep a server from being created.

use banquet_sdk::{Error, Finding, Result};
use banquet_system::encoding::url_component;
use serde_json::Value;

use crate::api::{Api, NEUTRON, NOVA, text};
use crate::resource::KEY_PAIR;
use crate::{create, lookup};

/// Fails if the login does.
pub async fn examine(api: &Api<'_>) -> Result<Vec<Finding>> {
    let tenant = url_component(&api.tenant().await?);
    let mut errors = Vec::new();
    let mut keep = |found: Result<Value>| {
        found
            .map_err(|error| errors.push(error))
            .unwrap_or_default()
    };
    let image = keep(lookup::image(api).await);
    let flavor = keep(lookup::flavor(api, &image).await);
    let ports = keep(lookup::networks(api).await.map(|it| it.len().into()));
    let floating = keep(lookup::pool(api).await.map(|it| it.iter().len().into()));
    keep(lookup::security_groups(api).await.map(Value::from));
    keep(create::user_data(api).map(Value::from));
    if let Some(name) = &api.settings.key_name {
        keep(api.get(NOVA, &KEY_PAIR.path_of(&name.0)).await);
    }
    if api.settings.boots_image() && !image.is_null() && image["status"] != "active" {
        errors.push(
            Error::machine(format!(
                "the image {} is {}",
                image["name"],
                text(&image["status"])
            ))
            .hint("Choose an active image."),
        );
    }
    // A cloud may hide its quotas.
    let nova = api
        .get(NOVA, &format!("/os-quota-sets/{tenant}/detail"))
        .await
        .unwrap_or_default();
    let neutron = api
        .get(NEUTRON, &format!("/quotas/{tenant}/details"))
        .await
        .unwrap_or_default();
    let (nova, neutron, one) = (&nova["quota_set"], &neutron["quota"], &Value::from(1));
    for (noun, quota, needed) in [
        ("servers", &nova["instances"], one),
        ("cores", &nova["cores"], &flavor["vcpus"]),
        ("MiB of memory", &nova["ram"], &flavor["ram"]),
        ("ports", &neutron["port"], &ports),
        ("security groups", &neutron["security_group"], one),
        ("floating IPs", &neutron["floatingip"], &floating),
    ] {
        // No limit is -1.
        let Some((limit, needed)) = quota["limit"].as_u64().zip(needed.as_u64()) else {
            continue;
        };
        let used = ["in_use", "used", "reserved"]
            .iter()
            .filter_map(|key| quota[key].as_u64());
        let left = used.fold(limit, u64::saturating_sub);
        if left < needed {
            errors.push(
                Error::machine(format!(
                    "the quota has {left} of {limit} {noun} left, and a server needs {needed}"
                ))
                .hint("Free resources (`kitchen gc`), or have the quota raised."),
            );
        }
    }
    Ok(errors.into_iter().map(Finding::from).collect())
}
