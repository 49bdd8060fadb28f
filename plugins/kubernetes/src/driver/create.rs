//! Creates the pod of a member, with its namespace and its claim, and waits until it runs.

use std::time::Duration;

use banquet_sdk::{Discard, Error, Residue, Result, State, wording};
use banquet_sdk_tools::shell::systemd;

use hyper::Method;
use serde_json::Value;
use tokio::time::{Instant, interval_at};

use super::member::Member;
use super::{manifest, names, namespace};
use crate::api::{Kind, Object, text};
use crate::keys::{CLAIM, CONTAINER, NAMESPACE, NODE, POD, REQUESTED};
use crate::pod::{Phase, Pod, is_prepared};

/// How often the events of a pod that does not start are read.
const EVENTS: Duration = Duration::from_secs(5);

/// Returns when systemd has booted.
const BOOTED: &str = "until [ -S /run/systemd/private ]; do sleep 0.1 || sleep 1; done; systemctl is-system-running --wait";

/// Creates a new pod. A claim that exists stays.
pub async fn create(member: &Member<'_>, state: &mut State) -> Result<()> {
    let Member {
        cx,
        settings,
        api,
        namespace,
        ..
    } = member;
    member.access.note(api, state);
    state.set(NAMESPACE, namespace.clone());
    if settings.create_namespace {
        namespace::create(member, state).await?;
    }
    if let Some(claim) = &settings.claim
        && !member.has_claim(state).await?
    {
        let object = Kind::Claim.named(namespace, &names::fresh(&cx.identity.instance));
        request(
            member,
            &object,
            &manifest::claim(cx, claim, &object),
            (state, CLAIM),
        )
        .await?;
    }
    let object = Kind::Pod.named(namespace, &names::fresh(&cx.identity.instance));
    let manifest = manifest::pod(cx, settings, &object, state.str(CLAIM))?;
    state.set(CONTAINER, settings.container.clone());
    let created = request(member, &object, &manifest, (state, POD)).await?;
    let residue = Residue::Resources(vec![object.to_string()]);
    let pod = Pod {
        api: api.clone(),
        object,
        container: settings.container.clone(),
    };
    let started = start(member, &pod, created, state).await;
    started.map_err(|error| error.residue(residue))
}

/// Waits until the pod runs and has booted, and notes its address. `found` is its present state.
pub async fn start(member: &Member<'_>, pod: &Pod, found: Value, state: &mut State) -> Result<()> {
    let found = running(member, pod, found).await?;
    for (key, pointer) in [
        ("hostname", "/status/podIP"),
        ("address", "/status/podIP"),
        ("host_name", "/spec/hostname"),
        (NODE, "/spec/nodeName"),
    ] {
        state.set(key, text(&found, pointer));
    }
    // A pod of a dual-stack cluster has an address in each family.
    let pod_ips = found["status"]["podIPs"].as_array().into_iter().flatten();
    let addresses: Vec<&str> = pod_ips.filter_map(|it| it["ip"].as_str()).collect();
    if addresses.len() > 1 {
        state.set(banquet_network::addresses::STATE_KEY, addresses);
    }
    state.remove(REQUESTED);
    state.checkpoint()?;
    if !member.settings.boots() {
        return Ok(());
    }
    let connection = member.connection(pod);
    let booting = async {
        connection.run_code(BOOTED, &Discard).await?;
        systemd::wait(member.cx, &connection, member.settings.timeout.0, "timeout").await
    };
    let booted = member
        .in_time(format!("booting {}", pod.object), booting)
        .await;
    booted.map_err(|error| {
        error.hint("systemd needs a node that lets it write to its cgroup. Try `privileged: true`.")
    })
}

/// Notes the name of an object under a key of the state, then creates it.
async fn request(
    member: &Member<'_>,
    object: &Object,
    manifest: &Value,
    (state, key): (&mut State, &str),
) -> Result<Value> {
    state.set(key, object.name.clone());
    state.set(REQUESTED, object.name.clone());
    state.checkpoint()?;
    member.cx.note(format!("creating {object}")).await;
    let path = format!(
        "{}?fieldValidation=Strict",
        object.kind.path(&object.namespace)
    );
    let refusal = match member.api.send(Method::POST, &path, Some(manifest)).await {
        Ok(created) => {
            state.remove(REQUESTED);
            return Ok(created);
        }
        Err(refusal) => refusal,
    };
    // The answer to an earlier attempt was lost.
    if refusal.has_status(409)
        && let Some(found) = member.own(object).await?
    {
        return Ok(found);
    }
    if refusal.is_final() {
        state.remove(key);
        state.remove(REQUESTED);
        state.checkpoint()?;
    }
    Err(member.api.error(format!("create {object}"), refusal))
}

/// Watches the pod until it runs, and returns it. A problem that can pass is shown, and fails after
/// `pending_timeout`.
async fn running(member: &Member<'_>, pod: &Pod, mut found: Value) -> Result<Value> {
    let (began, settings) = (Instant::now(), &member.settings);
    let mut watch = pod.watch(Some(found.clone()));
    let mut ticks = interval_at(began + EVENTS, EVENTS);
    let (mut warning, mut shown, mut fine_at) = (None::<String>, String::new(), began);
    loop {
        tokio::select! {
            next = watch.next() => found = next?.unwrap_or_default(),
            _ = ticks.tick() => warning = pod.warning().await,
        }
        let problem = match pod.phase(Some(&found).filter(|it| it.is_object())) {
            Phase::Running => return Ok(found),
            Phase::Refused(error) | Phase::Ended(error) => {
                return Err(pod.with_last_words(error, Some(&found)).await);
            }
            Phase::Stalled(error) => Some(error),
            Phase::Starting if is_prepared(&found) => None,
            Phase::Starting => warning
                .clone()
                .map(|it| Error::machine(it).hint("Check `volumes` and `pod_template`.")),
        };
        let now = Instant::now();
        let Some(problem) = problem else {
            fine_at = now;
            if now - began >= settings.timeout.0 {
                let error = Error::timeout(format!("starting {}", pod.object), settings.timeout.0);
                return Err(error.hint("A large image takes long to pull: raise `timeout`. See `kubectl describe pod`."));
            }
            continue;
        };
        let limit = settings.pending_timeout.0.min(settings.timeout.0);
        if now - fine_at >= limit {
            let hint = format!(
                "The driver has waited {}. Raise `pending_timeout` if the cluster needs longer.",
                wording::time(limit)
            );
            return Err(problem.while_doing(&pod.object).hint(hint));
        }
        // Each pod is without a kubelet's answer for a moment.
        if now - began >= EVENTS && problem.message != shown {
            member
                .cx
                .note(format!("{} waits: {problem}", pod.object))
                .await;
            shown = problem.message;
        }
    }
}
