//! Removes resources until the cloud lists none of them.

use std::time::Duration;

use banquet_sdk::{Orphan, Result, State};
use banquet_sdk_tools::provider::cloud::{self, key, labels};
use banquet_sdk_tools::provider::http::Method;
use banquet_sdk_tools::provider::removal::remove_listed;
use banquet_system::encoding::url_component;
use banquet_system::tasks::try_join_all;

use crate::api::{Api, text};
use crate::mark;
use crate::resource::{self, KEY_PAIR, KINDS, Kind, PORT, Resource, SECURITY_GROUP, SERVER};

/// Removes what only the instance of the call uses. `known` says whether its state has seen this cloud.
pub async fn instance(api: &Api<'_>, state: &mut State, known: bool) -> Result<()> {
    resource::await_pending(api, state).await?;
    let kinds = KINDS
        .into_iter()
        .filter(|kind| !kind.shared || api.cx.identity.cluster.is_none());
    if !known {
        let any = || async {
            Result::<_>::Ok(
                try_join_all(kinds.clone().map(|kind| kind.of_instance(api)))
                    .await?
                    .into_iter()
                    .flatten()
                    .next(),
            )
        };
        match any().await? {
            Some(first) if first.kind == SERVER => {}
            None if !api.cx.after_crash => return Ok(()),
            // A creation was stopped half way, and its state is lost.
            _ => drop(SERVER.appears(api, &|_| true).await?),
        }
    }
    for kind in kinds {
        all(api, kind).await?;
    }
    Ok(())
}

/// Removes what the members of a cluster shared.
pub async fn cluster(api: &Api<'_>) -> Result<()> {
    if api.cx.after_crash {
        let group = || async { Ok(SECURITY_GROUP.of_instance(api).await?.pop()) };
        cloud::appears(api.cx, api.settings.consistency_wait() / 10, group).await?;
    }
    let shared = KINDS.into_iter().filter(|kind| kind.shared);
    try_join_all(shared.map(|kind| all(api, kind)))
        .await
        .map(drop)
}

/// Removes `orphan` if the cloud still lists it with the same owner.
pub async fn orphan(api: &Api<'_>, orphan: &Orphan) -> Result<()> {
    let noun = orphan.resource.rsplit_once(' ').map(|it| it.0);
    let Some(kind) = KINDS.into_iter().find(|kind| Some(kind.noun) == noun) else {
        return Ok(());
    };
    listed(api, kind, || async {
        let mut found = kind.of_project(api, None).await?;
        found.retain(|it| it.owner == orphan.identity && it.orphan().resource == orphan.resource);
        Ok(found)
    })
    .await
}

pub async fn all(api: &Api<'_>, kind: Kind) -> Result<()> {
    listed(api, kind, || kind.of_instance(api)).await
}

async fn listed<F: Future<Output = Result<Vec<Resource>>>>(
    api: &Api<'_>,
    kind: Kind,
    find: impl Fn() -> F,
) -> Result<()> {
    if kind.shared {
        api.forget(&mark::name(&labels::shared(&api.cx.identity)))
            .await;
    }
    let list = || async { Ok(find().await?.iter().map(|it| it.id().to_owned()).collect()) };
    let remove = |id: String| async move { delete(api, kind, &id).await };
    let note = |id| api.cx.note(format!("removing the {} {id}", kind.noun));
    remove_listed(
        api.cx,
        kind.noun,
        api.settings.patience(),
        list,
        remove,
        note,
    )
    .await
}

async fn delete(api: &Api<'_>, kind: Kind, id: &str) -> Result<()> {
    let path = kind.path_of(id);
    let answer = api.ask(Method::DELETE, kind.service, &path, None).await?;
    match (answer.status, answer.body) {
        (409, Err(error)) if kind == SECURITY_GROUP => {
            let others = free_group(api, id).await?;
            if others.is_empty() {
                return Ok(());
            }
            Err(error.hint(format!(
                "Take these ports out of the group, and run `kitchen destroy` again: {}.",
                others.join(", ")
            )))
        }
        (status, Err(error)) if status != 404 => Err(error),
        _ if kind == KEY_PAIR => key::forget(api.cx, id),
        _ if kind == SERVER => {
            // A server that is not being deleted any more is listed, and deleted, again.
            let ended = || async {
                let now = api.ask(Method::GET, kind.service, &path, None).await?;
                Ok((now.status == 404
                    || now.body?["server"]["OS-EXT-STS:task_state"] != "deleting")
                    .then_some(()))
            };
            api.cx
                .poll(
                    &format!("removing the server {id}"),
                    Duration::from_millis(500),
                    api.settings.patience(),
                    ended,
                )
                .await
        }
        _ => Ok(()),
    }
}

/// Removes the project's ports without a server from a group: they came after their instance was
/// destroyed. Returns the ids of the other ports in the group.
async fn free_group(api: &Api<'_>, group: &str) -> Result<Vec<String>> {
    let mut others = Vec::new();
    for port in PORT
        .list(api, &format!("security_groups={}", url_component(group)))
        .await?
    {
        if !crate::api::items(&port["security_groups"]).contains(&group.into()) {
            continue;
        }
        let (id, owner) = (text(&port["id"]), mark::owner(text(&port["description"])));
        if owner.is_some_and(|it| it.project == api.cx.identity.project) && port["device_id"] == ""
        {
            api.ask(Method::DELETE, PORT.service, &PORT.path_of(id), None)
                .await?;
        } else {
            others.push(id.into());
        }
    }
    Ok(others)
}
