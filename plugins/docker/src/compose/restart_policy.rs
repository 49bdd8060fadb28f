//! The restart policy of a service. With `restart: until-healthy`, it is on only until the service is
//! ready, and when a step asks for it.

use banquet_sdk::{Context, Result};
use bollard::models::{ContainerUpdateBody, RestartPolicy, RestartPolicyNameEnum as Name};
use serde_json::Value;

use super::isolation::container_name;
use super::settings::Settings;
use super::stored_file::read_file;
use crate::engine::client::Engine;

/// The name of a policy, and its most attempts. Zero means no limit.
type Policy = (Name, i64);
pub const OFF: Policy = (Name::NO, 0);

/// Whether the service has a policy, and `restart: until-healthy` does not switch it off.
pub fn is_kept(cx: &Context) -> Result<bool> {
    Ok(cx.config::<Settings>()?.keeps_restart_policy(cx) && read_defined(cx)? != OFF)
}

fn read_defined(cx: &Context) -> Result<Policy> {
    let model = read_file(cx)?.unwrap_or_default();
    Ok(read(&model["services"][&cx.identity.suite]))
}

/// A service with `allow_exit` or `restart: keep` always keeps its policy.
pub async fn allow(engine: &Engine, cx: &Context, is_allowed: bool) -> Result<()> {
    let suite = &cx.identity.suite;
    let defined = read_defined(cx)?;
    let settings: Settings = cx.config()?;
    if defined == OFF || settings.allows_exit(cx) || settings.keeps_restart_policy(cx) {
        return Ok(());
    }
    set(
        engine,
        &container_name(&cx.identity, suite),
        if is_allowed { defined } else { OFF },
    )
    .await
}

pub async fn set(engine: &Engine, container: &str, (name, attempts): Policy) -> Result<()> {
    let update = ContainerUpdateBody {
        restart_policy: Some(RestartPolicy {
            name: Some(name),
            maximum_retry_count: Some(attempts),
        }),
        ..ContainerUpdateBody::default()
    };
    let updated = engine.asked.update_container(container, update).await;
    updated.map_err(engine.doing(&format!("change the restart policy of {container}")))
}

/// As in Compose, `deploy.restart_policy` overrides `restart`.
fn read(service: &Value) -> Policy {
    let deployed = &service["deploy"]["restart_policy"];
    let text = if deployed.is_object() {
        &deployed["condition"]
    } else {
        &service["restart"]
    };
    let text = text.as_str().unwrap_or_default();
    let (name, attempts) = text.split_once(':').unwrap_or((text, ""));
    let attempts = deployed["max_attempts"].as_i64().or(attempts.parse().ok());
    match name {
        "always" | "any" => (Name::ALWAYS, 0),
        "unless-stopped" => (Name::UNLESS_STOPPED, 0),
        "on-failure" => (Name::ON_FAILURE, attempts.unwrap_or_default()),
        _ => OFF,
    }
}
