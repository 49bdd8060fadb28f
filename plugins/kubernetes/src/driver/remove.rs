//! Finds and deletes objects by their labels.

use banquet_sdk::{Error, Identity, Orphan, Result, State};
use banquet_sdk_tools::provider::removal::remove_listed;

use jiff::Timestamp;
use serde_json::Value;

use super::member::Member;
use super::names;
use crate::api::{Kind, Object, Watch, text};
use crate::keys::{self, CLAIM, POD, REQUESTED, SERVER};
use crate::pod::is_on_lost_node;

/// Deletes the pods and claims of the instance.
pub async fn instance(member: &Member<'_>, state: &mut State) -> Result<()> {
    check_server(member, state).await?;
    pods(member, state).await?;
    if member.settings.claim.is_some() || state.str(CLAIM).is_some() {
        all(member, Kind::Claim).await?;
    }
    Ok(())
}

/// Deletes the pods of the instance, also one that a killed run has only requested.
pub async fn pods(member: &Member<'_>, state: &mut State) -> Result<()> {
    let noted = state.str(REQUESTED);
    if noted.is_some() || (member.cx.after_crash && state.str(POD).is_none()) {
        let is_claim = noted.is_some() && noted == state.str(CLAIM);
        let kind = if is_claim { Kind::Claim } else { Kind::Pod };
        let appears =
            Watch::new(&member.api, selection(member, kind), None).until(|it| it.is_some());
        // The list that follows reports an error of the API too.
        let _ = tokio::time::timeout(member.settings.consistency_wait.0, appears).await;
    }
    all(member, Kind::Pod).await?;
    forget(state, &keys::OF_POD)
}

/// Deletes an object if it exists and belongs to `owner`.
pub async fn one(member: &Member<'_>, object: &Object, owner: &Identity) -> Result<()> {
    let found = member.api.get(object).await?;
    let Some(found) = found.filter(|it| names::belongs_to(it, owner)) else {
        return Ok(());
    };
    let (api, uid) = (&member.api, text(&found, "/metadata/uid"));
    let watch = || Watch::new(api, object.selection(), None);
    let is_gone = |it: Option<&Value>| it.is_none_or(|it| it["metadata"]["uid"] != uid);
    member.cx.note(format!("deleting {object}")).await;
    // A pod vanishes when its node has ended the processes.
    api.delete(object, uid, 1).await?;
    let node = text(&found, "/spec/nodeName");
    if !node.is_empty() {
        let ends = watch().until(|it| is_gone(it) || it.is_some_and(is_on_lost_node));
        let last = tokio::time::timeout(member.settings.pending_timeout.0, ends).await;
        if last
            .ok()
            .transpose()?
            .is_some_and(|it| is_gone(it.as_ref()))
        {
            return Ok(());
        }
        let note = format!(
            "{node} has not ended {object}: deleting it by force. Its processes can run until the node is back"
        );
        member.cx.note(note).await;
        api.delete(object, uid, 0).await?;
    }
    let what = format!("deleting {object}, which finalizers hold,");
    member.in_time(what, watch().until(is_gone)).await.map(drop)
}

/// The objects of all projects in the namespace. With `create_namespace`, in all namespaces.
pub async fn orphans(member: &Member<'_>) -> Result<Vec<Orphan>> {
    let Member { api, settings, .. } = member;
    let namespace = if settings.create_namespace {
        ""
    } else {
        &member.namespace
    };
    let kinds = [
        Some(Kind::Pod),
        settings.claim.as_ref().map(|_| Kind::Claim),
        settings.create_namespace.then_some(Kind::Namespace),
    ];
    let mut found = Vec::new();
    for kind in kinds.into_iter().flatten() {
        let items = api
            .list(&names::selection(&kind.path(namespace), None))
            .await?;
        found.extend(items.into_iter().map(|item| (kind, item)));
    }
    let now = api.now().await;
    let orphan = |(kind, item): (Kind, Value)| {
        let object = object(kind, &item);
        let created = text(&item, "/metadata/creationTimestamp")
            .parse::<Timestamp>()
            .ok();
        Some(Orphan {
            age: now
                .zip(created)
                .and_then(|(now, created)| now.duration_since(created).as_secs().try_into().ok()),
            names: vec![object.name.clone()],
            ..Orphan::new(names::owner(&item)?, object.to_string())
        })
    };
    Ok(found.into_iter().filter_map(orphan).collect())
}

/// Another Kubernetes has none of our pods, which must not pass for "all are gone". A server that has
/// the pod is the same one at a new address.
pub async fn check_server(member: &Member<'_>, state: &State) -> Result<()> {
    let (now, instance) = (&member.api.server.url, &member.cx.identity.instance);
    match state.str(SERVER).filter(|noted| noted != now) {
        Some(noted) if member.pod(state).await?.is_none() => Err(Error::machine(format!(
            "the pod was created at {noted}, but the kubeconfig now leads to {now}"
        ))
        .hint(format!(
            "Restore the kubeconfig. If that Kubernetes is gone, remove .kitchen/{instance}.yml."
        ))),
        _ => Ok(()),
    }
}

async fn all(member: &Member<'_>, kind: Kind) -> Result<()> {
    let (owner, selection) = (&member.cx.identity, selection(member, kind));
    let list = || async {
        let items = member.api.list(&selection).await?;
        let own = items.iter().filter(|it| names::belongs_to(it, owner));
        Ok(own.map(|it| object(kind, it).name).collect())
    };
    let remove = |name: String| async move {
        one(member, &kind.named(&member.namespace, &name), owner).await
    };
    remove_listed(
        member.cx,
        kind.word(),
        member.settings.timeout.0,
        list,
        remove,
        |_| async {},
    )
    .await
}

fn selection(member: &Member<'_>, kind: Kind) -> String {
    names::selection(&kind.path(&member.namespace), Some(&member.cx.identity))
}

fn object(kind: Kind, item: &Value) -> Object {
    kind.named(
        text(item, "/metadata/namespace"),
        text(item, "/metadata/name"),
    )
}

/// Takes these keys out of the state.
pub fn forget(state: &mut State, keys: &[&str]) -> Result<()> {
    let removed = keys.iter().filter_map(|key| state.remove(key)).count();
    if removed == 0 {
        Ok(())
    } else {
        state.checkpoint()
    }
}
