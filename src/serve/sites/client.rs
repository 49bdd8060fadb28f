//! Single requests to a site. The status of an error tells whether the site may have acted:
//! not after a refusal or 503, but possibly after 502 and 504.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderMap, Method, Request, Response, StatusCode, Uri, header};
use banquet_sdk::ErrorKind;
use banquet_sdk::wording::time;
use banquet_sdk_tools::provider::http::{Link, StreamedBody, Tls};
use banquet_system::Secrets;
use serde::de::DeserializeOwned;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::settings::{SiteSettings, is_loopback};
use crate::serve::error::ApiError;
use crate::serve::headers::RELAYED;

const CONNECT_LIMIT: Duration = Duration::from_secs(5);

/// A site may need a minute to read a configuration.
pub const ANSWER_LIMIT: Duration = Duration::from_secs(75);

/// Parsed JSON needs many times its length.
const LONGEST_PARSED: usize = 16 << 20;
const LONGEST_REFUSAL: usize = 64 << 10;

/// Statuses that mean the same for our client. A 401 would sign the user out.
const PASSED_ON: [u16; 7] = [400, 403, 404, 409, 413, 429, 503];

const CERTIFICATE_ADVICE: &str =
    "The certificate must name the host of `url`, and `ca` must contain it or its authority";

#[derive(Default)]
pub struct Call {
    pub method: Method,
    /// Below `/api/v1/`, encoded, with its query.
    pub path: String,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl Call {
    pub fn get(path: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            ..Self::default()
        }
    }
}

/// A limit for the bytes that the bodies which share it have in memory together.
#[derive(Clone)]
pub struct Budget {
    total: usize,
    free: Arc<Semaphore>,
}

impl Budget {
    pub fn new(total: usize) -> Self {
        Self {
            total,
            free: Arc::new(Semaphore::new(total)),
        }
    }

    fn reserve(&self, bytes: usize) -> Result<OwnedSemaphorePermit, ApiError> {
        let permit = self
            .free
            .clone()
            .try_acquire_many_owned(bytes.try_into().unwrap_or(u32::MAX));
        permit.map_err(|_| {
            bad_answer(format!(
                "its answers are longer than {} MiB",
                self.total >> 20
            ))
        })
    }
}

pub struct Client {
    url: Uri,
    token: String,
    tls: Tls,
    secrets: Secrets,
}

impl Client {
    pub fn new(url: Uri, settings: SiteSettings) -> Self {
        let mut tls = Tls::default();
        tls.authorities = settings.ca;
        Self {
            url,
            secrets: Secrets::new([settings.token.clone()]),
            token: settings.token,
            tls,
        }
    }

    /// Returns a successful answer with its whole body.
    pub async fn fetch(&self, call: &Call, budget: &Budget) -> Result<Response<String>, ApiError> {
        let (head, body) = self.open(call, budget).await?.into_parts();
        Ok(Response::from_parts(head, body.read_to_end().await?))
    }

    /// Returns a successful answer. A redirect is an error, because the token is only for this URL.
    pub async fn open(&self, call: &Call, budget: &Budget) -> Result<Response<Body>, ApiError> {
        let mut head = Request::builder()
            .method(&call.method)
            .uri(format!(
                "{}/api/v1/{}",
                self.url.path().trim_end_matches('/'),
                call.path
            ))
            .header(
                header::HOST,
                self.url.authority().map_or("", |it| it.as_str()),
            )
            .header(header::AUTHORIZATION, format!("Bearer {}", self.token))
            .header(RELAYED, "true");
        for (name, value) in &call.headers {
            head = head.header(name, value);
        }
        let response = self
            .connect()
            .await?
            .stream(head, call.body.clone(), ANSWER_LIMIT)
            .await;
        let (head, source) = response.map_err(no_answer)?.into_parts();
        let body = Body {
            source,
            buffer: Vec::new(),
            reserved: budget.reserve(0)?,
            budget: budget.clone(),
            secrets: self.secrets.clone(),
        };
        if !head.status.is_success() {
            return Err(refusal(
                head.status,
                &body.read_to_end().await.unwrap_or_default(),
            ));
        }
        Ok(Response::from_parts(head, body))
    }

    async fn connect(&self) -> Result<Link, ApiError> {
        let link = if is_loopback(&self.url) {
            Link::open(&self.url, &self.tls, CONNECT_LIMIT).await
        } else {
            Link::open_by_proxy(&self.url, &self.tls, CONNECT_LIMIT).await
        };
        link.map_err(|error| match error.kind {
            ErrorKind::Config => ApiError::unavailable(format!("{error}. {CERTIFICATE_ADVICE}")),
            _ => ApiError::unavailable(error),
        })
    }
}

pub struct Body {
    source: StreamedBody,
    buffer: Vec<u8>,
    reserved: OwnedSemaphorePermit,
    budget: Budget,
    secrets: Secrets,
}

impl Body {
    /// Reads at least one whole message of an event stream.
    pub async fn read_messages(&mut self) -> Result<String, ApiError> {
        loop {
            let searched = self.buffer.len().saturating_sub(1);
            if !self.read_more().await? {
                return Err(no_answer("it has closed the stream"));
            }
            if let Some(end) = self.buffer[searched..]
                .windows(2)
                .rposition(|it| it == b"\n\n")
            {
                return Ok(self.take_text(searched + end + 2));
            }
        }
    }

    async fn read_to_end(mut self) -> Result<String, ApiError> {
        while self.read_more().await? {}
        Ok(self.take_text(self.buffer.len()))
    }

    /// Returns false at the end.
    async fn read_more(&mut self) -> Result<bool, ApiError> {
        let Some(chunk) = self.source.next_chunk().await.map_err(no_answer)? else {
            return Ok(false);
        };
        self.reserved.merge(self.budget.reserve(chunk.len())?);
        self.buffer.extend_from_slice(&chunk);
        Ok(true)
    }

    /// Masks the token here, because later code may cut or escape it.
    fn take_text(&mut self, length: usize) -> String {
        let text = self
            .secrets
            .mask(&String::from_utf8_lossy(&self.buffer[..length]))
            .into_owned();
        self.buffer = self.buffer[length..].to_vec();
        drop(self.reserved.split(length));
        text
    }
}

fn refusal(status: StatusCode, body: &str) -> ApiError {
    let explained = Some(body)
        .filter(|it| it.len() <= LONGEST_REFUSAL)
        .and_then(|it| parse::<ApiError>(it).ok());
    match explained {
        _ if status == StatusCode::UNAUTHORIZED => {
            ApiError::unavailable("it refuses the `token` of --config")
        }
        Some(it) if PASSED_ON.contains(&status.as_u16()) => ApiError::new(status, it.error),
        Some(it) => bad_answer(format!("it answers {status}: {}", it.error)),
        None => bad_answer(format!("it answers {status}")),
    }
}

pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T, ApiError> {
    if text.len() > LONGEST_PARSED {
        return Err(bad_answer(format!(
            "its answer is longer than {} MiB",
            LONGEST_PARSED >> 20
        )));
    }
    serde_json::from_str(text).map_err(|_| foreign_answer())
}

/// The media type of an answer, without its parameters.
pub fn media_type(headers: &HeaderMap) -> &str {
    let value = headers
        .get(header::CONTENT_TYPE)
        .and_then(|it| it.to_str().ok());
    value
        .and_then(|it| it.split(';').next())
        .unwrap_or_default()
        .trim()
}

pub async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let result = tokio::time::timeout(limit, work).await;
    result.map_err(|_| {
        no_answer(format!(
            "it has sent no complete answer within {}",
            time(limit)
        ))
    })?
}

pub fn foreign_answer() -> ApiError {
    bad_answer("its answer is not one of `kitchen serve`")
}

pub fn bad_answer(message: impl Display) -> ApiError {
    ApiError::new(StatusCode::BAD_GATEWAY, message)
}

pub fn no_answer(message: impl Display) -> ApiError {
    ApiError::new(StatusCode::GATEWAY_TIMEOUT, message)
}
