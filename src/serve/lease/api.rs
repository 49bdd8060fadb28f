//! Reads and writes one Lease with the service account of the pod.

use std::path::Path;
use std::time::Duration;

use axum::http::{Method, Request, StatusCode, Uri, header};
use banquet_sdk_tools::provider::http::{Link, Tls, excerpt};
use serde_json::Value;

const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// The limit for connecting, and for the answer.
const LIMIT: Duration = Duration::from_secs(3);

#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error("somebody else has changed it")]
    Conflict,
    /// Trying again does not help.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Unavailable(String),
}

/// The place of the Lease. A write succeeds only if its `resourceVersion` is the current one.
pub trait Store {
    /// Returns null if there is no Lease.
    async fn read(&self) -> Result<Value, StoreError>;

    /// Creates the Lease if it has no `resourceVersion`.
    async fn write(&self, lease: Value) -> Result<(), StoreError>;
}

pub struct Kubernetes {
    url: Uri,
    tls: Tls,
    /// The route of the Leases of the pod's namespace.
    leases: String,
    name: String,
}

impl Kubernetes {
    pub fn from_pod(name: &str) -> Result<Self, String> {
        let is_allowed = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
        if !name
            .split('.')
            .all(|it| !it.is_empty() && it.chars().all(is_allowed))
        {
            return Err(
                "the name of --lease must consist of lower-case letters, digits, `-` and `.`"
                    .into(),
            );
        }
        let outside =
            |reason| format!("--lease needs a pod of Kubernetes with a service account: {reason}");
        let variable =
            |name| std::env::var(name).map_err(|_| outside(format!("{name} is not set")));
        let (host, port) = (
            variable("KUBERNETES_SERVICE_HOST")?,
            variable("KUBERNETES_SERVICE_PORT")?,
        );
        let host = if host.contains(':') {
            format!("[{host}]")
        } else {
            host
        };
        let url = format!("https://{host}:{port}")
            .parse()
            .map_err(|it| outside(format!("{host}:{port}: {it}")))?;
        let namespace = read_account("namespace").map_err(outside)?;
        let mut tls = Tls::default();
        tls.authorities = Some(Path::new(ACCOUNT).join("ca.crt"));
        Ok(Self {
            url,
            tls,
            leases: format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"),
            name: name.into(),
        })
    }

    async fn send(&self, method: Method, body: String) -> Result<Value, StoreError> {
        let path = if method == Method::POST {
            self.leases.clone()
        } else {
            format!("{}/{}", self.leases, self.name)
        };
        // The kubelet replaces the token before it expires.
        let token = read_account("token").map_err(StoreError::Unavailable)?;
        let head = Request::builder()
            .method(&method)
            .uri(path)
            .header(header::AUTHORIZATION, format!("Bearer {token}"))
            .header(header::CONTENT_TYPE, "application/json");
        let exchange = async {
            Link::open(&self.url, &self.tls, LIMIT)
                .await?
                .send(head, body.into(), LIMIT)
                .await
        };
        let answer = exchange
            .await
            .map_err(|it| StoreError::Unavailable(it.to_string()))?;
        let json: Value = serde_json::from_slice(answer.body()).unwrap_or_default();
        let reason = json["message"]
            .as_str()
            .map_or_else(|| excerpt(answer.body()), Into::into);
        let message = format!("Kubernetes answers {}: {reason}", answer.status());
        match answer.status() {
            status if status.is_success() && json["kind"] == "Lease" => Ok(json),
            StatusCode::NOT_FOUND if method == Method::GET && json["kind"] == "Status" => {
                Ok(Value::Null)
            }
            StatusCode::CONFLICT => Err(StoreError::Conflict),
            StatusCode::FORBIDDEN => Err(StoreError::Refused(format!(
                "{message}. The Role needs get, create and update for leases"
            ))),
            StatusCode::UNPROCESSABLE_ENTITY => Err(StoreError::Refused(message)),
            _ => Err(StoreError::Unavailable(message)),
        }
    }
}

impl Store for Kubernetes {
    async fn read(&self) -> Result<Value, StoreError> {
        self.send(Method::GET, String::new()).await
    }

    async fn write(&self, mut lease: Value) -> Result<(), StoreError> {
        let method = if lease["metadata"]["resourceVersion"].is_null() {
            Method::POST
        } else {
            Method::PUT
        };
        lease["apiVersion"] = "coordination.k8s.io/v1".into();
        lease["kind"] = "Lease".into();
        lease["metadata"]["name"] = self.name.as_str().into();
        self.send(method, lease.to_string()).await.map(drop)
    }
}

fn read_account(name: &str) -> Result<String, String> {
    let text = std::fs::read_to_string(Path::new(ACCOUNT).join(name));
    text.map(|it| it.trim().into())
        .map_err(|it| format!("read {ACCOUNT}/{name}: {it}"))
}
