//! The restart policy of a service. With `restart: until-healthy`, it is on only until the service is
//! ready, and when a step asks for it.

use banquet_sdk::{Context, Result};
use bollard::models::{ContainerUpdateBody, RestartPolicy, RestartPolicyNameEnum as Name};

use super::isolation::container_name;
use super::settings::Settings;
use super::stored_file::{find_definition, read_file};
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
    Ok(
        match find_definition(&model, &cx.identity.suite).read_restart_policy() {
            ("always" | "any", _) => (Name::ALWAYS, 0),
            ("unless-stopped", _) => (Name::UNLESS_STOPPED, 0),
            ("on-failure", attempts) => (Name::ON_FAILURE, attempts.unwrap_or_default()),
            _ => OFF,
        },
    )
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
