//! Removes the containers of an instance, and what goes with them.

use std::time::Duration;

use banquet_sdk::{Context, Result, State};
use banquet_sdk_tools::provider::removal;
use bollard::query_parameters::RemoveContainerOptionsBuilder;

use crate::config::spec::Spec;
use crate::containers::find;
use crate::containers::find::{BUILT, Found, NAME, NETWORK};
use crate::containers::labels::Origin;
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause};
use crate::images::{build, built, snapshot};
use crate::networks::{network, project_network};

/// Longest wait for a container that another call is removing.
const REMOVAL: Duration = Duration::from_secs(60);

/// Removes all that the engine has of the instance.
pub async fn instance(engine: &Engine, cx: &Context, settings: &Spec, state: &State) -> Result<()> {
    let found = find::to_remove(engine, cx, state).await?;
    let has_moved = matches!(found, Found::Noted(_));
    remove_all(engine, cx, found).await?;
    if let Some(name) = state.str(NETWORK).filter(|_| has_moved) {
        network::remove_unused(engine, cx, name).await?;
    }
    if state.get(project_network::KEY).is_some() || settings.uses_project_network(cx) {
        project_network::release(engine, cx, state).await?;
    }
    snapshot::release(engine, state).await?;
    let origins = to_remove(cx, settings, state);
    // The state says that a build has begun; where the state is lost, the engine does.
    if let Some(origin) = origins.first()
        && state.str(NAME).is_none()
        && (state.get(BUILT).is_some() || built::is_unfinished(engine, origin).await?)
    {
        built::settle(engine, cx).await?;
    }
    built::remove_of(engine, cx, &origins).await
}

/// Removes these containers and every other one of the instance, until the engine lists none. What
/// was found is the first list: the engine is asked again only once something was to be removed.
async fn remove_all(engine: &Engine, cx: &Context, found: Found) -> Result<()> {
    let (first, noted) = match found {
        Found::Labelled(ids) => (ids, Vec::new()),
        Found::Noted(ids) => (ids.clone(), ids),
    };
    let (mut first, noted) = (Some(first), &noted);
    let list = || {
        let first = first.take();
        async move {
            match first {
                Some(ids) => Ok(ids),
                None => find::remaining(engine, cx, noted).await,
            }
        }
    };
    remove_listed(engine, cx, list).await
}

/// Removes one container, until the engine does not list it any more.
pub(crate) async fn remove_one(engine: &Engine, cx: &Context, id: &str) -> Result<()> {
    remove_listed(engine, cx, || find::listed(engine, id)).await
}

/// As [`remove_one`], but its anonymous volumes stay.
pub async fn remove_without_volumes(engine: &Engine, cx: &Context, id: &str) -> Result<()> {
    let list = || find::listed(engine, id);
    let request = |id: String| async move { remove(engine, &id, false).await };
    removal::remove_listed(cx, "containers", REMOVAL, list, request, |_| async {}).await
}

pub async fn remove_listed<L>(engine: &Engine, cx: &Context, list: impl FnMut() -> L) -> Result<()>
where
    L: Future<Output = Result<Vec<String>>>,
{
    removal::remove_listed(
        cx,
        "containers",
        REMOVAL,
        list,
        |id| async move { remove(engine, &id, true).await },
        |id| async move {
            let short = &id[..id.len().min(12)];
            cx.note(format!("removing the container {short}")).await;
        },
    )
    .await
}

/// Asks for the removal of a container. One that the engine does not know,
/// or removes already, is no error: its list says when it is gone.
async fn remove(engine: &Engine, id: &str, with_volumes: bool) -> Result<()> {
    let options = RemoveContainerOptionsBuilder::default()
        .force(true)
        .v(with_volumes)
        .build();
    match engine.docker.remove_container(id, Some(options)).await {
        Err(error) if !matches!(cause(&error), Cause::Absent | Cause::Conflict) => {
            Err(engine.error("remove the container", error))
        }
        _ => Ok(()),
    }
}

/// The images that go with the container: those of these settings, where they say so, and one that
/// others asked for when it was built.
fn to_remove(cx: &Context, settings: &Spec, state: &State) -> Vec<Origin> {
    let noted = state.get(BUILT).cloned().map(serde_json::from_value);
    let noted = noted.and_then(std::result::Result::ok);
    match (settings.is_built(), settings.remove_images) {
        (true, false) => Vec::new(),
        (false, _) => noted.into_iter().collect(),
        (true, true) => {
            let wanted = build::origin(cx, settings, &cx.identity.platform);
            noted.into_iter().chain([wanted]).collect()
        }
    }
}
