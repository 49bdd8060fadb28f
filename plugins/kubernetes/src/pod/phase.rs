//! What the status of a pod means. Kubernetes reports each kind of problem in another field.

use banquet_sdk::Error;
use serde_json::Value;

use crate::api::{items, text};

/// Where a pod is in its life.
#[derive(Debug)]
pub enum Phase {
    /// Its node pulls the image or starts the containers.
    Starting,
    /// It runs, and has an address.
    Running,
    /// Something is wrong, and Kubernetes tries again.
    Stalled(Error),
    /// It will never start.
    Refused(Error),
    /// Its container has ended, or its node has evicted it.
    Ended(Error),
}

/// Words of registries for an image that no further attempt will get.
const NO_SUCH_IMAGE: [&str; 5] = [
    "not found",
    "manifest unknown",
    "denied",
    "nauthorized",
    "403 Forbidden",
];

impl Phase {
    /// `container` is the name of the member's own container.
    pub fn of(pod: &Value, container: &str) -> Self {
        let all = ["/status/initContainerStatuses", "/status/containerStatuses"];
        let statuses = || all.into_iter().flat_map(|it| items(pod, it));
        let own = statuses().find(|it| it["name"] == container);
        let own = own.map_or(&Value::Null, |it| &it["state"]);
        if let Some(error) = end(pod, own) {
            return Self::Ended(error);
        }
        let (node, address) = (text(pod, "/spec/nodeName"), text(pod, "/status/podIP"));
        if node.is_empty() {
            return unscheduled(pod);
        }
        if is_on_lost_node(pod) || statuses().next().is_none() {
            let error = Error::machine(format!("its node {node} does not answer"));
            return Self::Stalled(error.hint(format!("See `kubectl describe node {node}`.")));
        }
        if let Some(phase) = statuses().find_map(|it| hindrance(&it["state"]["waiting"])) {
            return phase;
        }
        if own["running"].is_object() && !address.is_empty() {
            return Self::Running;
        }
        Self::Starting
    }

    /// What is wrong, if anything.
    pub fn into_error(self) -> Option<Error> {
        match self {
            Self::Starting | Self::Running => None,
            Self::Stalled(error) | Self::Refused(error) | Self::Ended(error) => Some(error),
        }
    }
}

/// Whether `container` has exited or its node has ended the pod, and the log can still be read.
pub fn has_final_log(pod: &Value, container: &str) -> bool {
    let mut statuses = items(pod, "/status/containerStatuses").iter();
    let has_exited =
        statuses.any(|it| it["name"] == container && it["state"]["terminated"].is_object());
    let is_evicted = is_over(pod) && pod["status"]["reason"].is_string();
    (has_exited || is_evicted) && !pod["metadata"]["deletionTimestamp"].is_string()
}

fn is_over(pod: &Value) -> bool {
    matches!(
        pod["status"]["phase"].as_str(),
        Some("Failed" | "Succeeded")
    )
}

/// Only the controller of nodes calls a pod not ready whose containers are ready.
pub fn is_on_lost_node(pod: &Value) -> bool {
    let ready = condition(pod, "Ready");
    let has_gates = ready["reason"] == "ReadinessGatesNotReady";
    ready["status"] == "False"
        && !has_gates
        && condition(pod, "ContainersReady")["status"] == "True"
}

/// Whether the volumes and the network of a pod are up. Before Kubernetes 1.29, only its address says so.
pub fn is_prepared(pod: &Value) -> bool {
    condition(pod, "PodReadyToStartContainers")["status"] == "True"
        || pod["status"]["podIP"].is_string()
}

fn condition<'a>(pod: &'a Value, name: &str) -> &'a Value {
    let mut all = items(pod, "/status/conditions").iter();
    all.find(|it| it["type"] == name).unwrap_or(&Value::Null)
}

/// `REASON: MESSAGE` of a part of a status.
fn cause(part: &Value) -> String {
    let both = format!("{}: {}", text(part, "/reason"), text(part, "/message"));
    both.trim_matches([':', ' ']).into()
}

/// Why the pod has ended. `own` is the state of the member's container.
fn end(pod: &Value, own: &Value) -> Option<Error> {
    let (status, ended) = (&pod["status"], &own["terminated"]);
    if pod["metadata"]["deletionTimestamp"].is_string() {
        let cause = cause(condition(pod, "DisruptionTarget"));
        return Some(deleted(&cause));
    }
    let is_over = is_over(pod);
    if is_over && status["reason"].is_string() {
        let error = Error::machine(format!("its node has ended it: {}", cause(status)));
        return Some(
            error.hint("Check `resources`: a node evicts pods that use more than they ask for."),
        );
    }
    if !ended.is_object() {
        return is_over.then(|| {
            Error::machine("an init container has failed").hint("See `kubectl describe pod`.")
        });
    }
    let cause = cause(ended);
    let error = Error::machine(format!(
        "its container has ended with exit code {}: {cause}",
        ended["exitCode"]
    ));
    Some(if cause.contains("OOMKilled") {
        error.hint("Raise `resources.limits.memory`.")
    } else if cause.contains("executable file not found") {
        error.hint("The image needs `sh`, `sleep`, `head` and `tar`. Add busybox to it.")
    } else {
        error
    })
}

/// The error of a pod that somebody else has deleted; `cause` may be empty.
pub fn deleted(cause: &str) -> Error {
    let message = format!("somebody else has deleted or evicted it: {cause}");
    Error::machine(message.trim_end_matches([':', ' ']))
        .hint("Run the test again. `kubectl get events` may show the cause.")
}

fn unscheduled(pod: &Value) -> Phase {
    let scheduled = condition(pod, "PodScheduled");
    if scheduled["status"] != "False" {
        return Phase::Starting;
    }
    let message = text(scheduled, "/message");
    let error = Error::machine(format!("no node takes it: {message}"));
    if message.contains("persistentvolumeclaim \"") && message.contains("not found") {
        return Phase::Refused(error.hint("Create the claim, or correct `volumes`."));
    }
    Phase::Stalled(error.hint(
        "Check `node_selector`, `tolerations`, `resources` and `claim`, and `kubectl get nodes`.",
    ))
}

/// The problem of a container that waits, if it has one.
fn hindrance(waiting: &Value) -> Option<Phase> {
    let cause = cause(waiting);
    let error = Error::machine(&cause);
    let image = "Check `image`, `image_pull_policy` and `image_pull_secrets`.";
    Some(match text(waiting, "/reason") {
        "" | "ContainerCreating" | "PodInitializing" => return None,
        "ErrImageNeverPull" | "InvalidImageName" => Phase::Refused(error.hint(image)),
        "ErrImagePull" if NO_SUCH_IMAGE.iter().any(|it| cause.contains(it)) => {
            Phase::Refused(error.hint(image))
        }
        "ErrImagePull" | "ImagePullBackOff" => Phase::Stalled(error.hint(image)),
        "CreateContainerConfigError" | "RunContainerError" if !cause.contains("timed out") => {
            Phase::Refused(error.hint("Correct `pod_template`, or create what it refers to."))
        }
        _ => Phase::Stalled(error),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn of(state: &Value, conditions: &Value) -> Phase {
        let containers = json!([{"name": "own", "state": state}]);
        let status =
            json!({"podIP": "10.0.0.2", "conditions": conditions, "containerStatuses": containers});
        Phase::of(
            &json!({"spec": {"nodeName": "one"}, "status": status}),
            "own",
        )
    }

    #[test]
    fn only_a_missing_image_is_refused_at_once() {
        let pull = |message| {
            of(
                &json!({"waiting": {"reason": "ErrImagePull", "message": message}}),
                &json!([]),
            )
        };
        assert!(matches!(
            pull("library/debain:12: not found"),
            Phase::Refused(_)
        ));
        assert!(matches!(pull("pull QPS exceeded"), Phase::Stalled(_)));
    }

    #[test]
    fn a_readiness_probe_that_fails_is_no_lost_node() {
        let unready = |containers| {
            let conditions = json!([{"type": "Ready", "status": "False"}, {"type": "ContainersReady", "status": containers}]);
            of(&json!({"running": {}}), &conditions)
        };
        assert!(matches!(unready("False"), Phase::Running));
        assert!(matches!(unready("True"), Phase::Stalled(_)));
    }
}
