//! Sends the requests that change something at a site. Each has a key, so it can be repeated.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;

use axum::http::{HeaderValue, Response, StatusCode, header};
use banquet_core::state::unique_id;
use banquet_system::encoding::url_component;
use serde::de::IgnoredAny;
use tokio::time::{Instant, sleep};

use super::client::{ANSWER_LIMIT, Call, no_answer, parse};
use super::site::Site;
use crate::serve::error::{ApiError, JSON};
use crate::serve::headers::{IDEMPOTENCY_KEY, USER};
use crate::serve::threads::locked;

const ATTEMPTS: usize = 3;
const PAUSE: Duration = Duration::from_millis(500);

/// After this time, an equal request without a key is taken to ask for a new run.
const REMEMBERED: Duration = Duration::from_secs(15 * 60);

/// The keys that this server made for requests whose outcome is unknown, by a hash of the request.
#[derive(Default)]
pub struct Commands {
    unanswered: Mutex<HashMap<blake3::Hash, Vec<(HeaderValue, Instant)>>>,
}

/// Remembers its key when it is dropped with an unknown outcome, also if the client has gone.
struct Attempt<'a> {
    commands: &'a Commands,
    /// None if the key is the client's.
    request: Option<blake3::Hash>,
    key: HeaderValue,
    since: Instant,
    is_unknown: bool,
}

impl Commands {
    /// `key` is the client's `Idempotency-Key`.
    pub async fn send(
        &self,
        site: &Site,
        mut call: Call,
        user: &str,
        key: Option<HeaderValue>,
    ) -> Result<Response<String>, ApiError> {
        if let Some(reason) = site.state.borrow().read_only_reason {
            return Err(ApiError::new(
                StatusCode::FORBIDDEN,
                format!("it can only be watched, because {reason}"),
            ));
        }
        let request = [
            site.name.as_bytes(),
            user.as_bytes(),
            call.path.as_bytes(),
            &call.body,
        ];
        let mut attempt = self.begin(blake3::hash(&request.join(&0)), key)?;
        call.headers.insert(IDEMPOTENCY_KEY, attempt.key.clone());
        call.headers
            .insert(USER, header_value(url_component(user))?);
        call.headers
            .insert(header::CONTENT_TYPE, HeaderValue::from_static(JSON));
        call.headers
            .insert(header::CONTENT_LENGTH, call.body.len().into());

        let started = Instant::now();
        let mut result = attempt.send(site, &call).await;
        for _ in 1..ATTEMPTS {
            if attempt.is_unknown && started.elapsed() < ANSWER_LIMIT {
                sleep(PAUSE).await;
                result = attempt.send(site, &call).await;
            }
        }
        match result {
            Err(error) if attempt.is_unknown => Err(no_answer(format!(
                "{}. It may have carried out the request, which is safe to repeat with `Idempotency-Key: {}`",
                error.error,
                String::from_utf8_lossy(attempt.key.as_bytes())
            ))),
            result => result,
        }
    }

    fn begin(
        &self,
        request: blake3::Hash,
        client_key: Option<HeaderValue>,
    ) -> Result<Attempt<'_>, ApiError> {
        let mut unanswered = locked(&self.unanswered);
        // A client that has taken over a key repeats the request by itself.
        unanswered.retain(|_, keys| {
            keys.retain(|(key, since)| {
                since.elapsed() < REMEMBERED && Some(key) != client_key.as_ref()
            });
            !keys.is_empty()
        });
        let request = client_key.is_none().then_some(request);
        let earlier = request.and_then(|it| unanswered.get_mut(&it)?.pop());
        let is_unknown = earlier.is_some();
        let (key, since) = match earlier {
            Some(earlier) => earlier,
            None => (
                client_key.map_or_else(|| header_value(unique_id()), Ok)?,
                Instant::now(),
            ),
        };
        Ok(Attempt {
            commands: self,
            request,
            key,
            since,
            is_unknown,
        })
    }
}

impl Attempt<'_> {
    async fn send(&mut self, site: &Site, call: &Call) -> Result<Response<String>, ApiError> {
        let was_unknown = std::mem::replace(&mut self.is_unknown, true);
        let result = site
            .fetch(call)
            .await
            .and_then(|it| parse::<IgnoredAny>(it.body()).map(|_| it));
        self.is_unknown = result.as_ref().is_err_and(|it| match it.status {
            StatusCode::SERVICE_UNAVAILABLE => was_unknown,
            status => status.is_server_error(),
        });
        result
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        if let Some(request) = self.request.filter(|_| self.is_unknown) {
            let mut unanswered = locked(&self.commands.unanswered);
            unanswered
                .entry(request)
                .or_default()
                .push((self.key.clone(), self.since));
        }
    }
}

fn header_value(text: String) -> Result<HeaderValue, ApiError> {
    text.try_into().map_err(ApiError::internal)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn key_is_reused_only_while_the_outcome_is_unknown() {
        let commands = Commands::default();
        let key = |request: &[u8], is_unknown| {
            let mut attempt = commands.begin(blake3::hash(request), None).unwrap();
            attempt.is_unknown = is_unknown;
            attempt.key.clone()
        };
        let first = key(b"test", true);
        assert_ne!(key(b"destroy", false), first);
        assert_eq!(key(b"test", false), first);
        let second = key(b"test", true);
        assert_ne!(second, first);
        sleep(REMEMBERED).await;
        assert_ne!(key(b"test", false), second);
    }
}
