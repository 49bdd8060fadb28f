//! The manifests of a member's pod and claim.

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::shell::container::default_image;
use banquet_system::text;
use serde_json::{Map, Value, json};

use super::settings::{Claim, Settings, Template};
use super::{names, quantity};
use crate::api::{Kind, Object, items};

/// The largest file for `pod_template`, in bytes.
const MAX_TEMPLATE_SIZE: u64 = 4 << 20;

/// Process 1 of a member: starts `$1`, collects processes that have ended, and survives a power cut.
const INIT: &str = r#"trap exit TERM; [ -z "$1" ] || sh -c "$1" & while :; do sleep 2147483647 & wait $!; done 2>/dev/null"#;

/// Goes before systemd. A container sees its cgroups read-only and under the paths of its node; so
/// systemd gets a namespace of cgroups, and mounts them itself.
const BOOT: &str = "export container=oci; umount -l /sys/fs/cgroup; exec unshare --cgroup";

/// The manifest of the pod `object`. `claim` is the name of its claim.
pub fn pod(
    cx: &Context,
    settings: &Settings,
    object: &Object,
    claim: Option<&str>,
) -> Result<Value> {
    let (volumes, mounts) = volumes(settings, claim);
    let secrets = settings.image_pull_secrets.0.iter();
    let mut pod = json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"labels": settings.labels, "annotations": settings.annotations},
        "spec": {
            "hostname": names::host(&cx.identity.instance),
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "enableServiceLinks": false,
            "serviceAccountName": settings.service_account,
            "automountServiceAccountToken": settings.service_account.is_some(),
            "imagePullSecrets": Vec::from_iter(secrets.map(|name| json!({"name": name}))),
            "nodeSelector": settings.node_selector,
            "tolerations": settings.tolerations.0,
            "volumes": volumes,
            "containers": [container(cx, settings, &mounts)],
        },
    });
    merge(&mut pod, template(cx, settings)?);
    merge(
        &mut pod,
        json!({"metadata": names::metadata(object, &cx.identity)}),
    );
    check(&pod, settings).map(|()| pod)
}

/// The manifest that the settings give, for questions of the plan.
pub fn planned(cx: &Context) -> Result<Value> {
    pod(cx, &Settings::of(cx)?, &Kind::Pod.named("", ""), None)
}

pub fn claim(cx: &Context, claim: &Claim, object: &Object) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": names::metadata(object, &cx.identity),
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": claim.storage_class,
            "resources": {"requests": {"storage": quantity::of_size(&claim.size.0)}},
        },
    })
}

/// Whether the member's container has a capability, such as `NET_ADMIN`.
pub fn has_capability(pod: &Value, name: &str) -> bool {
    let security = &pod["spec"]["containers"][0]["securityContext"];
    let mut added = items(security, "/capabilities/add").iter();
    security["privileged"] == true || added.any(|it| it == name || it == "ALL")
}

/// Whether other containers run beside that of the member.
pub fn has_sidecars(pod: &Value) -> bool {
    let mut early = items(pod, "/spec/initContainers").iter();
    items(pod, "/spec/containers").len() > 1 || early.any(|it| it["restartPolicy"] == "Always")
}

fn container(cx: &Context, settings: &Settings, mounts: &[Value]) -> Value {
    let run_command = settings.run_command.as_deref().unwrap_or_default();
    let booting = format!("{BOOT} {run_command}");
    let code = if settings.boots() { &booting } else { INIT };
    // Kubernetes replaces `$(NAME)`, and reads `$$` as `$`.
    let verbatim = |text: &str| text.replace('$', "$$");
    let variables = settings
        .env
        .iter()
        .map(|(name, value)| json!({"name": name, "value": verbatim(&value.0)}));
    let capabilities = settings
        .cap_add
        .0
        .iter()
        .map(|it| it.to_uppercase().replace("CAP_", ""));
    json!({
        "name": settings.container,
        "image": settings.image.clone().unwrap_or_else(|| default_image(&cx.identity.platform)),
        "imagePullPolicy": settings.image_pull_policy,
        "command": (["sh", "-c", code, "kitchen-init", run_command].map(verbatim)),
        // systemd prints only to a console.
        "tty": settings.boots(),
        "env": Vec::from_iter(variables),
        "resources": quantity::of_resources(&settings.resources),
        "securityContext": {"privileged": settings.privileged, "capabilities": {"add": Vec::from_iter(capabilities)}},
        "volumeMounts": mounts,
    })
}

/// The volumes of the pod, and their mounts in the container.
fn volumes(settings: &Settings, claim: Option<&str>) -> (Vec<Value>, Vec<Value>) {
    let (mut volumes, mut mounts) = (Vec::new(), Vec::new());
    for (number, volume) in settings.volumes.0.iter().enumerate() {
        let name = format!("volume-{number}");
        mounts.push(json!({"name": name, "mountPath": volume.path, "readOnly": volume.read_only}));
        let mut source = Value::Object(volume.source.clone());
        source["name"] = name.into();
        volumes.push(source);
    }
    for path in &settings.keep.0 {
        mounts.push(json!({"name": "keep", "mountPath": path, "subPath": names::label(path)}));
    }
    volumes.extend(settings.keep.0.first().map(|_| match claim {
        Some(name) => json!({"name": "keep", "persistentVolumeClaim": {"claimName": name}}),
        None => json!({"name": "keep", "emptyDir": {}}),
    }));
    (volumes, mounts)
}

fn template(cx: &Context, settings: &Settings) -> Result<Value> {
    let manifest: Map<String, Value> = match &settings.pod_template {
        None => Map::new(),
        Some(Template::Manifest(manifest)) => manifest.clone(),
        Some(Template::File(path)) => {
            let wrong = |cause: String| Error::config("/pod_template", format!("{path}: {cause}"));
            let text = text::read(&cx.root.join(path), MAX_TEMPLATE_SIZE)
                .map_err(|it| wrong(it.to_string()))?;
            banquet_yaml::from_str(&text, banquet_yaml::Dialect::Kubectl)
                .map_err(|it| wrong(it.to_string()).hint("The file is plain YAML, without ERB."))?
        }
    };
    Ok(manifest.into())
}

/// Maps merge by key, and lists of named things (containers, variables) by name. Other lists are
/// appended to, except the words of a command.
fn merge(base: &mut Value, over: Value) {
    match (base, over) {
        (Value::Object(base), Value::Object(over)) => {
            for (key, value) in over {
                let is_command = key == "command";
                match base.get_mut(&key).filter(|_| !is_command) {
                    Some(known) => merge(known, value),
                    None => drop(base.insert(key, value)),
                }
            }
        }
        (Value::Array(base), Value::Array(over)) => {
            for item in over {
                let is_same = |it: &&mut Value| {
                    item["name"].is_string()
                        && it["name"] == item["name"]
                        && it["mountPath"] == item["mountPath"]
                };
                match base.iter_mut().find(is_same) {
                    Some(known) => merge(known, item),
                    None => base.push(item),
                }
            }
        }
        (base, over) => *base = over,
    }
}

fn check(pod: &Value, settings: &Settings) -> Result<()> {
    let wrong = |message: String| Error::config("/pod_template", message);
    for key in ["hostPID", "hostIPC", "hostNetwork", "shareProcessNamespace"] {
        if pod["spec"][key] == true {
            return Err(wrong(format!(
                "`{key}` would let a fault of the member hit others"
            ))
            .hint("Remove it. A member has its own processes and its own network."));
        }
    }
    if !pod["metadata"]["namespace"].is_null() || !pod["metadata"]["generateName"].is_null() {
        return Err(wrong("the driver names the pod and its namespace".into())
            .hint("Use the driver's key `namespace`."));
    }
    if settings.boots() && !has_capability(pod, "SYS_ADMIN") {
        return Err(Error::config(
            "/run_command",
            "systemd mounts file systems, which this pod may not do",
        )
        .hint("Set `cap_add: SYS_ADMIN`. The policy of the namespace must allow it."));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Identity;

    use super::*;
    use crate::api::Kind;

    fn of(values: Value) -> Result<Value> {
        let cx = Context::for_tests(
            Identity::for_tests(),
            "/".into(),
            banquet_sdk_testing::settings(values),
        );
        pod(&cx, &Settings::of(&cx)?, &Kind::Pod.named("ci", "db"), None)
    }

    #[test]
    fn a_template_changes_the_container_of_its_name_and_adds_others() {
        let containers =
            json!([{"name": "side"}, {"name": "default", "env": [{"name": "B", "value": "2"}]}]);
        let pod =
            of(json!({"env": {"A": "$(1)"}, "pod_template": {"spec": {"containers": containers}}}))
                .unwrap();
        let [own, side] = items(&pod, "/spec/containers") else {
            panic!("{pod}")
        };
        assert_eq!(
            own["env"],
            json!([{"name": "A", "value": "$$(1)"}, {"name": "B", "value": "2"}])
        );
        assert_eq!(side["name"], "side");
    }

    #[test]
    fn no_setting_changes_whose_the_pod_is() {
        let forged = json!({"org.banquet.project": "other"});
        let template = json!({"metadata": {"name": "other", "annotations": forged}});
        let pod = of(json!({"labels": forged, "pod_template": template})).unwrap();
        assert_eq!(names::owner(&pod), Some(Identity::for_tests()));
        assert_eq!(pod["metadata"]["name"], "db");
    }

    #[test]
    fn wrong_settings_are_named() {
        for (values, key) in [
            (
                json!({"pod_template": {"spec": {"hostPID": true}}}),
                "/pod_template",
            ),
            (
                json!({"pod_template": {"metadata": {"namespace": "other"}}}),
                "/pod_template",
            ),
            (json!({"pod_template": "no-such-file.yml"}), "/pod_template"),
            (json!({"run_command": "/sbin/init"}), "/run_command"),
            (json!({"namespace": "../other"}), "/namespace"),
            (
                json!({"namespace": "ci", "create_namespace": true}),
                "/namespace",
            ),
            (json!({"claim": {"size": "1Gi"}}), "/claim"),
        ] {
            assert_eq!(of(values).unwrap_err().key.as_deref(), Some(key));
        }
    }
}
