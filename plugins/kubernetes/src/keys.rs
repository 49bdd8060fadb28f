//! The keys of an instance's state.

/// Name of the pod. kitchen-kubernetes has the same key.
pub const POD: &str = "pod_id";
/// Name of the container in which commands run.
pub const CONTAINER: &str = "container";
/// Name of the PersistentVolumeClaim.
pub const CLAIM: &str = "claim";
/// Namespace of the pod and the claim.
pub const NAMESPACE: &str = "namespace";
/// Name of the node, for people and for local commands (`KITCHEN_NODE`).
pub const NODE: &str = "node";
/// The kubeconfig files; an empty list for the service account of the kitchen's own pod.
pub const KUBECONFIG: &str = "kubeconfig";
/// The context in those files.
pub const CONTEXT: &str = "kube_context";
/// URL of the API server.
pub const SERVER: &str = "kube_server";
/// Name of an object whose creation was requested and not answered yet.
pub const REQUESTED: &str = "requested";

/// The keys that end with a pod.
pub const OF_POD: [&str; 8] = [
    POD,
    CONTAINER,
    NODE,
    REQUESTED,
    "hostname",
    "host_name",
    "address",
    banquet_network::addresses::STATE_KEY,
];
/// The keys that end with the instance.
pub const OF_INSTANCE: [&str; 5] = [CLAIM, NAMESPACE, KUBECONFIG, CONTEXT, SERVER];
