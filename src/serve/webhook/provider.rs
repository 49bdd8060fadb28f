//! Sends one commit status to GitHub or GitLab.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use banquet_sdk_tools::provider::http::{self, Link, Tls, Uri};
use banquet_system::encoding::url_component;
use jiff::Timestamp;
use serde_json::json;

use crate::serve::hosts::Provider;
use crate::serve::model::Status;
use crate::serve::settings::Webhook;

const LIMIT: Duration = Duration::from_secs(15);

/// GitHub asks for this pause after a rate limit that names none. Its limits last at most an hour.
const USUAL_PAUSE: i64 = 60;
const LONGEST_PAUSE: i64 = 3600;

#[derive(PartialEq)]
pub struct CommitStatus {
    pub status: Status,
    /// GitHub allows 140 characters.
    pub description: String,
    pub link: String,
}

pub struct NotSent {
    pub message: String,
    /// For how long the provider wants no request at all.
    pub pause: Option<Duration>,
}

impl NotSent {
    fn new(message: impl std::fmt::Display) -> Self {
        let message = message.to_string();
        Self {
            message,
            pause: None,
        }
    }
}

pub struct Client<'a> {
    pub webhook: &'a Webhook,
    pub token: &'a str,
    pub api: String,
    /// The name under which the provider shows the status.
    pub context: String,
    pub tls: Tls,
}

impl Client<'_> {
    pub async fn send(&self, commit: &str, status: &CommitStatus) -> Result<(), NotSent> {
        let (provider, repository) = (self.webhook.provider, &self.webhook.repository);
        let mut body = json!({
            "state": state(provider, status.status),
            "description": status.description,
            "target_url": status.link,
        });
        let (path, header, credentials) = match provider {
            Provider::Github => {
                body["context"] = self.context.clone().into();
                (
                    format!("repos/{repository}"),
                    "Authorization",
                    format!("Bearer {}", self.token),
                )
            }
            Provider::Gitlab => {
                body["name"] = self.context.clone().into();
                body["ref"] = self.webhook.branch.clone().into();
                (
                    format!("projects/{}", url_component(repository)),
                    "PRIVATE-TOKEN",
                    self.token.into(),
                )
            }
        };
        let url: Uri = format!("{}/{path}/statuses/{commit}", self.api)
            .parse()
            .map_err(NotSent::new)?;
        let head = http::Request::post(url.path())
            .header("Content-Type", "application/json")
            .header("User-Agent", concat!("banquet/", env!("CARGO_PKG_VERSION")))
            .header(header, credentials);
        let mut link = Link::open_by_proxy(&url, &self.tls, LIMIT)
            .await
            .map_err(NotSent::new)?;
        let response = link
            .send(head, body.to_string().into(), LIMIT)
            .await
            .map_err(NotSent::new)?;
        let (code, text) = (response.status(), http::excerpt(response.body()));
        // GitLab refuses `pending` and `running` for a commit that is already running.
        let is_needless = !status.status.is_final() && text.contains("Cannot transition status");
        if code.is_success() || is_needless {
            return Ok(());
        }
        Err(NotSent {
            pause: requested_pause(code, response.headers(), &text, Timestamp::now()),
            message: format!("{code}: {text}"),
        })
    }
}

fn requested_pause(
    code: StatusCode,
    headers: &HeaderMap,
    text: &str,
    now: Timestamp,
) -> Option<Duration> {
    let number = |name: &str| headers.get(name)?.to_str().ok()?.trim().parse::<i64>().ok();
    let reset = number("x-ratelimit-reset").filter(|_| number("x-ratelimit-remaining") == Some(0));
    let is_limited = code.is_client_error() && text.contains("secondary rate limit");
    let seconds = number("retry-after")
        .or(reset.map(|it| it.saturating_sub(now.as_second())))
        .or(is_limited.then_some(USUAL_PAUSE))?;
    Some(Duration::from_secs(
        seconds.clamp(1, LONGEST_PAUSE).unsigned_abs(),
    ))
}

/// Only a test that has failed is a failure.
fn state(provider: Provider, status: Status) -> &'static str {
    match (provider, status) {
        (Provider::Gitlab, Status::Running) => "running",
        (_, Status::Queued | Status::Running) => "pending",
        (_, Status::Passed) => "success",
        (Provider::Github, Status::Failed) => "failure",
        (Provider::Github, _) => "error",
        (Provider::Gitlab, Status::Failed) => "failed",
        (Provider::Gitlab, _) => "canceled",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_follows_the_rate_limit() {
        let pause = |pairs: &[(&str, &str)], text| {
            let headers = pairs
                .iter()
                .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
            let now = Timestamp::from_second(1000).unwrap();
            requested_pause(StatusCode::FORBIDDEN, &headers.collect(), text, now)
                .map(|it| it.as_secs())
        };
        let quota = |left| {
            [
                ("x-ratelimit-remaining", left),
                ("x-ratelimit-reset", "1090"),
            ]
        };
        assert_eq!(pause(&[("retry-after", "7")], ""), Some(7));
        assert_eq!(pause(&[("retry-after", "99999999999")], ""), Some(3600));
        assert_eq!(pause(&quota("0"), ""), Some(90));
        assert_eq!(
            pause(&quota("9"), "You have exceeded a secondary rate limit"),
            Some(60)
        );
        assert_eq!(pause(&quota("9"), "Resource not accessible"), None);
    }
}
