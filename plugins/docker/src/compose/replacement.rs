//! Replaces the container of a service by a new one with the stored definition.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::{Context, Result, State};
use banquet_stack::compose::model::Definition;
use bollard::query_parameters::RenameContainerOptions;

use super::isolation::container_name;
use super::stack::Stack;
use super::stored_file::{find_definition, require_file};
use super::{cleanup, member, restart_policy};
use crate::containers::anonymous_volumes::announce_volumes;
use crate::containers::{container, find, remove, replace};
use crate::engine::client::Engine;
use crate::power::{placeholders, switcher};

const FORCE: &str = "--force-recreate";

/// It does not wait for the health of the new container.
pub async fn recreate(
    stack: &Stack<'_>,
    drops_volumes: bool,
    state: &mut State,
    limit: Duration,
) -> Result<()> {
    let (cx, engine) = (stack.cx, stack.engine);
    let (model, suite) = (require_file(cx)?, cx.identity.suite.as_str());
    let sidecars = model.list_sidecars(suite);
    let was_interrupted = state.get(replace::REPLACING).is_some();
    if was_interrupted {
        for member in [&[suite], &sidecars[..]].concat() {
            resolve_duplicate(engine, cx, &container_name(&cx.identity, member)).await?;
        }
    }
    let service = &find_definition(&model, suite);
    if let Some(old) = member::record_anonymous_volumes(engine, cx, service, state).await? {
        let volumes = member::list_anonymous_volumes(engine, &old, service).await?;
        announce_volumes(engine, cx, &old, &volumes, drops_volumes).await;
    }
    release_fixed_addresses(engine, cx, service, state).await?;
    state.set(member::RECREATED, true);
    state.remove(member::SHUT_DOWN);
    replace::begin(state)?;
    let turn = switcher::prepare_start(stack.shared, cx).await?;
    let options: &[&str] = if drops_volumes {
        &[FORCE, "--renew-anon-volumes"]
    } else {
        &[FORCE]
    };
    stack.up(&model, &[suite], options, limit).await?;
    drop(turn);
    // They refer to the network stack of the old container, even if they are off.
    for sidecar in sidecars {
        let name = container_name(&cx.identity, sidecar);
        let Some(old) = find::inspect(engine, &name).await? else {
            continue;
        };
        let stays_off = container::has_ended(&old) && !was_interrupted;
        let options: &[&str] = if stays_off {
            &[FORCE, "--no-start"]
        } else {
            &[FORCE]
        };
        stack.up(&model, &[sidecar], options, limit).await?;
        let policy = old.host_config.and_then(|it| it.restart_policy?.name);
        if policy == Some(restart_policy::OFF.0) {
            restart_policy::set(engine, &name, restart_policy::OFF).await?;
        }
    }
    replace::finish(state)
}

/// After a move, placeholders have the addresses that the definition asks for.
pub async fn release_fixed_addresses(
    engine: &Engine,
    cx: &Context,
    service: &Definition,
    state: &mut State,
) -> Result<()> {
    let fixed: Vec<IpAddr> = service
        .networks
        .values()
        .flatten()
        .flat_map(|attachment| [&attachment.ipv4_address, &attachment.ipv6_address])
        .filter_map(|address| address.as_ref()?.parse().ok())
        .collect();
    placeholders::release(engine, cx, state, &fixed).await
}

/// Compose creates the new container under a temporary name, removes the old one, and then renames
/// the new one. It does not recover from an interruption of that.
async fn resolve_duplicate(engine: &Engine, cx: &Context, name: &str) -> Result<()> {
    let filter = HashMap::from([("name".to_owned(), vec![format!("_{name}$")])]);
    let list = || find::own_ids(engine, filter.clone());
    cleanup::wait_until_stable(&list).await?;
    for id in list().await? {
        if let Some(old) = find::inspect(engine, name).await?.and_then(|it| it.id) {
            remove::remove_without_volumes(engine, cx, &old).await?;
        }
        let options = RenameContainerOptions { name: name.into() };
        engine
            .docker
            .rename_container(&id, options)
            .await
            .map_err(engine.doing("rename the container"))?;
    }
    Ok(())
}
