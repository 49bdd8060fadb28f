//! Why a request failed, and what the user can do.

use banquet_sdk::Error;
use kube::client::AuthError;

/// A request that failed.
#[derive(Debug)]
pub enum Refusal {
    /// The API server answered with this HTTP status and message.
    Status(u16, String),
    /// There was no answer, or only a part of one.
    Silence(String),
    /// The credentials could not be had.
    Login(String),
    /// The program in the `exec` of the kubeconfig's user is not installed.
    NoLoginProgram,
}

/// Advice for an answer with a status (0: any) and these words. The first row that fits counts.
const ADVICE: &[(u16, &str, &str)] = &[
    (
        401,
        "",
        "The credentials are wrong or have expired. Log in again, then try `kubectl get pods`.",
    ),
    (
        0,
        "error dialing backend",
        "The API server cannot reach the pod's node: see `kubectl get nodes`.",
    ),
    (
        403,
        "being terminated",
        "The namespace is being deleted. Create it again, or set another `namespace`.",
    ),
    (
        403,
        "exceeded quota",
        "Remove pods that nobody needs (`kitchen gc`), lower `resources`, or ask for a larger quota.",
    ),
    (
        403,
        "failed quota",
        "The quota of the namespace needs the key `resources`, with `requests` and `limits`.",
    ),
    (
        403,
        "violates PodSecurity",
        "The policy of the namespace forbids this pod. Remove `privileged` or `cap_add`, set a `securityContext` in `pod_template`, or use another `namespace`.",
    ),
    (
        403,
        "service account",
        "Create the service account, or change `service_account`.",
    ),
    (
        403,
        "\" cannot ",
        "The user lacks a right. `kitchen doctor` lists all that are missing.",
    ),
    (
        403,
        "",
        "A policy of the cluster refuses this. Change the driver's settings, or ask the administrator.",
    ),
    (
        404,
        "namespaces \"",
        "Create the namespace, set another `namespace`, or set `create_namespace: true`.",
    ),
    (
        400,
        "",
        "Correct the setting that the message names, often in `pod_template`.",
    ),
    (
        422,
        "",
        "Correct the setting that the message names, often in `pod_template`.",
    ),
    (
        429,
        "",
        "The API server is overloaded. Lower `--concurrency`, or raise `answer_timeout`.",
    ),
];

/// Words of answers that a moment later are different.
const TRANSIENT: [&str; 6] = [
    "serviceaccount \"default\" not found",
    "No API token found",
    "Operation cannot be fulfilled on resourcequotas",
    "status unknown for quota",
    "does not have a host assigned",
    "etcdserver: ",
];

impl Refusal {
    pub fn has_status(&self, wanted: u16) -> bool {
        matches!(self, Self::Status(status, _) if *status == wanted)
    }

    /// Whether the server has surely done nothing.
    pub fn is_final(&self) -> bool {
        matches!(self, Self::Status(400..500, _))
    }

    fn mentions(&self, words: &str) -> bool {
        matches!(self, Self::Status(_, message) if message.contains(words))
    }

    /// Whether the server is busy or not ready, so that the same request can succeed later.
    pub fn is_transient(&self) -> bool {
        let is_busy = [429, 502, 503, 504]
            .into_iter()
            .any(|it| self.has_status(it));
        let is_of_node = self.mentions("error dialing backend");
        (is_busy && !is_of_node) || TRANSIENT.iter().any(|words| self.mentions(words))
    }

    /// The error of a request to `server`.
    pub fn into_error(self, server: &str) -> Error {
        match self {
            Self::Status(status, message) => {
                let fits = |row: &&(u16, &str, &str)| {
                    [0, status].contains(&row.0) && message.contains(row.1)
                };
                let advice = ADVICE.iter().find(fits).map(|row| row.2.to_owned());
                let message: String = message.chars().take(2000).collect();
                Error::machine(format!("{server} answers {status}: {message}"))
                    .with_hints(Vec::from_iter(advice))
            }
            Self::Silence(cause) => Error::machine(format!("no answer from {server}: {cause}"))
                .hint("Try `kubectl get pods`, and check `kubeconfig` and `context`."),
            Self::NoLoginProgram => Error::unsupported(format!(
                "log in to {server}: the login program is not installed"
            ))
            .hint("Install the `exec.command` of the user in the kubeconfig."),
            Self::Login(cause) => Error::machine(format!("log in to {server}: {cause}"))
                .hint("Check the user in the kubeconfig, then try `kubectl get pods`."),
        }
    }
}

impl From<kube::Error> for Refusal {
    fn from(error: kube::Error) -> Self {
        let login = |error: &AuthError| match error {
            // Its standard output can have a token.
            AuthError::AuthExecRun { cmd, out } => {
                let said = String::from_utf8_lossy(&out.stderr);
                Self::Login(format!("{cmd} ended with {}: {}", out.status, said.trim()))
            }
            AuthError::AuthExecStart(error) if error.kind() == std::io::ErrorKind::NotFound => {
                Self::NoLoginProgram
            }
            other => Self::Login(first_line(other)),
        };
        match error {
            kube::Error::Api(status) => Self::Status(status.code, status.message),
            kube::Error::Auth(error) => login(&error),
            kube::Error::Service(error) => match error.downcast_ref() {
                Some(error) => login(error),
                None => Self::Silence(root_cause(&*error)),
            },
            kube::Error::RustlsTls(_) => Self::Login(first_line(&error)),
            other => Self::Silence(root_cause(&other)),
        }
    }
}

/// Errors of YAML go on with an excerpt, which can have a token.
pub fn first_line(error: &dyn std::error::Error) -> String {
    error.to_string().lines().next().unwrap_or_default().into()
}

fn root_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| first_line(error), root_cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_server_is_asked_again_and_a_dead_node_is_not() {
        let is_transient =
            |status, message: &str| Refusal::Status(status, message.into()).is_transient();
        assert!(is_transient(429, "Too many requests"));
        assert!(is_transient(500, "etcdserver: leader changed"));
        assert!(!is_transient(
            502,
            "error dialing backend: no route to host"
        ));
        assert!(!is_transient(403, "exceeded quota"));
    }
}
