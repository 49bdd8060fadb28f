//! Requests to the API server. Each one is repeated while the server is busy or restarts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use banquet_sdk::{Error, Result, wording};
use banquet_sdk_tools::provider::cloud::back_off;
use hyper::{Method, Request};
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout_at};

use super::object::Object;
use super::refusal::Refusal;

/// An API server, and the connections to it.
pub struct Server {
    pub client: Client,
    pub url: String,
    /// None inside a pod.
    pub context: Option<String>,
    /// Silence is a restart only if the server has answered before. Else the address is wrong.
    has_answered: AtomicBool,
}

impl Server {
    pub fn new(client: Client, url: String, context: Option<String>) -> Self {
        let has_answered = AtomicBool::new(false);
        Self {
            client,
            url,
            context,
            has_answered,
        }
    }

    /// Whether the certificate of a credential plugin has expired. Tokens renew themselves.
    pub fn has_expired(&self) -> bool {
        self.client
            .valid_until()
            .is_some_and(|end| end <= Timestamp::now())
    }
}

/// The API of one server. Cheap to clone.
#[derive(Clone)]
pub struct Api {
    pub server: Arc<Server>,
    /// The time for one request with its repetitions.
    pub limit: Duration,
}

impl Api {
    /// Repeats `attempt` until it succeeds, is refused for good, or the limit has passed.
    pub async fn retry<T, F>(&self, attempt: impl Fn() -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<T, kube::Error>>,
    {
        let end = Instant::now() + self.limit;
        let (mut failures, mut restarts) = (0, false);
        loop {
            let Ok(answer) = timeout_at(end, attempt()).await else {
                let limit = wording::time(self.limit);
                return Err(Refusal::Silence(format!(
                    "silent for {limit} (`answer_timeout`)"
                )));
            };
            let refusal = match answer {
                Ok(answer) => {
                    self.server.has_answered.store(true, Ordering::Relaxed);
                    return Ok(answer);
                }
                Err(error) => Refusal::from(error),
            };
            let is_silent = matches!(refusal, Refusal::Silence(_));
            restarts |= is_silent && self.server.has_answered.load(Ordering::Relaxed);
            // A server that starts refuses everybody until it has read the Roles.
            let passes =
                refusal.is_transient() || (restarts && (is_silent || refusal.has_status(403)));
            failures += 1;
            // A server that is overloaded asks for a pause of one second.
            let pause =
                back_off(failures + 2 * u32::from(refusal.has_status(429))).min(self.limit / 8);
            if !passes || Instant::now() + 2 * pause >= end {
                return Err(refusal);
            }
            sleep(pause).await;
        }
    }

    /// The error of `doing` something ("create pod ci/db").
    pub fn error(&self, doing: impl std::fmt::Display, refusal: Refusal) -> Error {
        refusal.into_error(&self.server.url).while_doing(doing)
    }

    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, Refusal> {
        let attempt = || async {
            self.server
                .client
                .request(request(method.clone(), path, body)?)
                .await
        };
        self.retry(attempt).await
    }

    /// None if the object does not exist.
    pub async fn get(&self, object: &Object) -> Result<Option<Value>> {
        match self.send(Method::GET, &object.path(), None).await {
            Ok(found) => Ok(Some(found)),
            Err(refusal) if refusal.has_status(404) => Ok(None),
            Err(refusal) => Err(self.error(format!("get {object}"), refusal)),
        }
    }

    /// The items at the path of a list.
    pub async fn list(&self, path: &str) -> Result<Vec<Value>> {
        Ok(self.list_with_version(path).await?.0)
    }

    /// The items at the path of a list, and the version from which a watch goes on.
    pub async fn list_with_version(&self, path: &str) -> Result<(Vec<Value>, String)> {
        let kind = path.split('?').next().and_then(|it| it.rsplit('/').next());
        let failed = |refusal| self.error(format!("list {}", kind.unwrap_or_default()), refusal);
        let mut list = self.send(Method::GET, path, None).await.map_err(failed)?;
        let version = text(&list, "/metadata/resourceVersion").to_owned();
        match list.get_mut("items").map(Value::take) {
            Some(Value::Array(items)) => Ok((items, version)),
            // This must not pass for "nothing is left".
            _ => Err(failed(Refusal::Silence("the answer is no list".into()))),
        }
    }

    /// Asks for the deletion of the object with this `uid`, and of no other one of its name. With a
    /// `grace` of 0 seconds, a pod vanishes without waiting for its node.
    pub async fn delete(&self, object: &Object, uid: &str, grace: u32) -> Result<()> {
        let options = json!({"gracePeriodSeconds": grace, "preconditions": {"uid": uid}});
        match self
            .send(Method::DELETE, &object.path(), Some(&options))
            .await
        {
            Err(refusal) if !refusal.has_status(404) && !refusal.has_status(409) => {
                Err(self.error(format!("delete {object}"), refusal))
            }
            _ => Ok(()),
        }
    }

    /// The text at `path`; none if it cannot be had. For details of an error.
    pub async fn text(&self, path: &str) -> Option<String> {
        let attempt = || async {
            self.server
                .client
                .request_text(request(Method::GET, path, None)?)
                .await
        };
        self.retry(attempt).await.ok()
    }

    /// The time by the clock of the server, which may differ from ours.
    pub async fn now(&self) -> Option<Timestamp> {
        let attempt = || async {
            let request = request(Method::GET, "/version", None)?;
            self.server.client.send(request.map(Into::into)).await
        };
        let answer = self.retry(attempt).await.ok()?;
        let date = answer.headers().get("date")?.to_str().ok()?;
        Some(jiff::fmt::rfc2822::parse(date).ok()?.timestamp())
    }
}

pub fn request(
    method: Method,
    path: &str,
    body: Option<&Value>,
) -> Result<Request<Vec<u8>>, kube::Error> {
    let body = body.map(Value::to_string).unwrap_or_default();
    let request = Request::builder().method(method).uri(path);
    let request = request.header("content-type", "application/json");
    request
        .body(body.into_bytes())
        .map_err(kube::Error::HttpError)
}

/// The text at a JSON pointer of an object; empty if there is none.
pub fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// The list at a JSON pointer of an object; empty if there is none.
pub fn items<'a>(object: &'a Value, pointer: &str) -> &'a [Value] {
    object
        .pointer(pointer)
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}
