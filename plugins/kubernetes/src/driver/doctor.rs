//! Asks the API server which rights are missing, and whether it would take the pod.

use banquet_sdk::{Finding, Result};
use futures::future::try_join_all;
use hyper::Method;
use serde_json::json;

use super::member::Member;
use super::{manifest, names};
use crate::api::Kind;

/// A resource, its verbs, and what needs them.
type Right = (&'static str, &'static [&'static str], &'static str);

const MANAGE: &[&str] = &["create", "get", "list", "watch", "delete"];
/// The Role on the plugin's page.
const RIGHTS: [Right; 5] = [
    ("pods", MANAGE, "every test"),
    ("pods/exec", &["get", "create"], "every command"),
    (
        "pods/portforward",
        &["get", "create"],
        "`wait` and `ready` with `port` or `http`",
    ),
    (
        "pods/log",
        &["get"],
        "the last words of a container that ends",
    ),
    (
        "events",
        &["list"],
        "the cause if a volume or the network does not come up",
    ),
];

pub async fn findings(member: &Member<'_>) -> Result<Vec<Finding>> {
    let Member {
        cx,
        settings,
        api,
        namespace,
        ..
    } = member;
    let mut rights = RIGHTS.to_vec();
    rights.extend(
        settings
            .claim
            .as_ref()
            .map(|_| ("persistentvolumeclaims", MANAGE, "`claim`")),
    );
    rights.extend(settings.create_namespace.then_some((
        "namespaces",
        MANAGE,
        "`create_namespace`",
    )));
    let each = rights
        .iter()
        .flat_map(|right| right.1.iter().map(move |verb| lack(member, right, verb)));
    let mut findings: Vec<_> = try_join_all(each).await?.into_iter().flatten().collect();
    if findings.is_empty() && !settings.create_namespace {
        let object = Kind::Pod.named(namespace, &names::fresh(&cx.identity.instance));
        let pod = manifest::pod(cx, settings, &object, None)?;
        let path = format!(
            "{}?fieldValidation=Strict&dryRun=All",
            Kind::Pod.path(namespace)
        );
        let refusal = api.send(Method::POST, &path, Some(&pod)).await.err();
        findings.extend(refusal.map(|it| api.error("try to create the pod", it).into()));
    }
    Ok(findings)
}

async fn lack(
    member: &Member<'_>,
    (whole, _, purpose): &Right,
    verb: &str,
) -> Result<Option<Finding>> {
    let (resource, subresource) = whole.split_once('/').unwrap_or((whole, ""));
    let (namespace, place, role) = if member.settings.create_namespace {
        ("", "all namespaces".into(), "ClusterRole")
    } else {
        (
            &*member.namespace,
            format!("namespace {}", member.namespace),
            "Role",
        )
    };
    let attributes = json!({"namespace": namespace, "verb": verb, "resource": resource, "subresource": subresource});
    let question = json!({"spec": {"resourceAttributes": attributes}});
    let path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
    let answer = member.api.send(Method::POST, path, Some(&question)).await;
    let answer = answer.map_err(|it| member.api.error("ask for the user's rights", it))?;
    Ok((answer["status"]["allowed"] != true).then(|| Finding {
        message: format!("the user may not {verb} {whole} in {place}; {purpose} needs this"),
        advice: format!("Add it to the user's {role}: see plugins/kubernetes/README.md."),
    }))
}
