//! The driver's section.

use std::collections::BTreeMap;

use banquet_sdk::lenient::{List, Seconds, Text, Texts};
use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::settings::seconds;
use banquet_sdk_tools::with_defaults;
use banquet_system::files::locate;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::api::{Access, is_name};

with_defaults! {
    /// Settings of the driver `kubernetes`.
    #[derive(Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Settings {
        /// The kubeconfig file; default: KUBECONFIG, ~/.kube/config, or the service account of the kitchen's pod.
        kubeconfig: Option<String>,
        /// The context in the kubeconfig; default: the current one.
        context: Option<Text>,
        /// An existing namespace for the pods; default: that of the context.
        pub namespace: Option<Text>,
        /// Whether each cluster gets a namespace of its own, which `destroy` deletes.
        pub create_namespace: bool,
        /// The image; default: from the platform's name (`ubuntu-22.04` is `ubuntu:22.04`).
        pub image: Option<String>,
        /// `Always`, `IfNotPresent` or `Never`; default: Kubernetes decides.
        pub image_pull_policy: Option<PullPolicy>,
        /// Names of Secrets with passwords of registries.
        pub image_pull_secrets: Texts,
        /// A command that starts with the pod and after each `start`. `/sbin/init` boots systemd.
        pub run_command: Option<String>,
        /// Capabilities of the container. Network faults need `NET_ADMIN`, and systemd needs `SYS_ADMIN`.
        pub cap_add: Texts,
        /// Whether the container has all rights on its node.
        pub privileged: bool,
        /// Variables of the container. Everybody who can read pods sees them.
        pub env: BTreeMap<String, Text>,
        /// More labels of the pod.
        pub labels: BTreeMap<String, Text>,
        /// More annotations of the pod.
        pub annotations: BTreeMap<String, Text>,
        /// Labels that the node must have.
        pub node_selector: BTreeMap<String, Text>,
        /// Tolerations, as Kubernetes writes them.
        pub tolerations: List<Map<String, Value>>,
        /// The service account of the pod. Its token is mounted only if you name one.
        pub service_account: Option<Text>,
        /// `requests` and `limits`, as Kubernetes writes them.
        #[schemars(extend("x-quantity" = "number"))]
        pub resources: Map<String, Value>,
        /// Volumes, each with its `path` and a source of Kubernetes: `{path: /etc/app, configMap: {name: app}}`.
        pub volumes: List<Volume>,
        /// Directories that are volumes of their own: on the `claim`, or else on the disk of the node.
        pub keep: Texts,
        /// A PersistentVolumeClaim for `keep`, one for each member: `{size: 1Gi, storage_class: fast}`.
        pub claim: Option<Claim>,
        /// A part of a pod's manifest, or a file with one. It is merged last.
        pub pod_template: Option<Template>,
        /// Name of the container in which commands run.
        pub container: String = "default".into(),
        /// Longest wait for a pod to start or to vanish.
        pub timeout: Seconds = seconds(300),
        /// Longest wait for a pod that has a problem which can pass, such as no free node or a silent one.
        pub pending_timeout: Seconds = seconds(60),
        /// Longest wait for an answer of the API server, also while it is busy or restarts.
        pub answer_timeout: Seconds = seconds(60),
        /// How long `destroy` waits for a pod that a killed run has requested.
        pub consistency_wait: Seconds = seconds(2),
    }
}

#[derive(Clone, Copy, Deserialize, serde::Serialize, JsonSchema)]
pub enum PullPolicy {
    Always,
    IfNotPresent,
    Never,
}

#[derive(Clone, Deserialize, serde::Serialize, JsonSchema)]
pub struct Volume {
    /// Where the container has it.
    pub path: String,
    /// Whether the container cannot write to it.
    #[serde(default)]
    pub read_only: bool,
    #[serde(flatten)]
    pub source: Map<String, Value>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Claim {
    /// A quantity, such as `1Gi`.
    #[schemars(extend("x-quantity" = "size"))]
    pub size: Text,
    /// Default: the default class of the cluster.
    pub storage_class: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(untagged, expecting = "a map, or the path of a file")]
pub enum Template {
    File(String),
    Manifest(Map<String, Value>),
}

impl Settings {
    /// An error names the key that is wrong.
    pub fn of(cx: &Context) -> Result<Self> {
        let it: Self = cx.section.written().parse()?;
        let namespace = it.namespace.as_ref().map(|name| &name.0);
        for (key, name) in [
            ("/namespace", namespace),
            ("/container", Some(&it.container)),
        ] {
            if let Some(name) = name.filter(|name| !is_name(name)) {
                let hint = "Use at most 63 small letters, digits and hyphens.";
                return Err(
                    Error::config(key, format!("{name:?} is no name in Kubernetes")).hint(hint),
                );
            }
        }
        if it.create_namespace && namespace.is_some() {
            let message = "`create_namespace` chooses the name of the namespace";
            return Err(Error::config("/namespace", message).hint("Remove one of the two keys."));
        }
        if it.claim.is_some() && it.keep.0.is_empty() {
            return Err(Error::config("/claim", "nothing would be on the claim")
                .hint("Name directories in `keep`."));
        }
        Ok(it)
    }

    pub fn access(&self, cx: &Context) -> Access {
        let file = self.kubeconfig.as_ref().map(|path| locate(path, &cx.root));
        Access {
            files: Vec::from_iter(file),
            context: self.context.clone().map(|name| name.0),
        }
    }

    /// Whether `run_command` is an init, which must be process 1.
    pub fn boots(&self) -> bool {
        let program = self
            .run_command
            .iter()
            .flat_map(|it| it.split_whitespace())
            .next();
        let name = program.and_then(|path| path.rsplit('/').next());
        matches!(name, Some("init" | "systemd"))
    }
}
