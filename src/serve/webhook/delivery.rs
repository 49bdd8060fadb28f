//! Checks and reads one request of a webhook.

use std::borrow::Cow;
use std::collections::HashMap;

use axum::http::HeaderMap;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::serve::hosts::Provider;
use crate::serve::project::request::Push;
use crate::serve::settings::Webhook;
use crate::serve::tokens::are_equal;

pub enum Delivery {
    Push(Push),
    Ignored(&'static str),
}

/// GitHub signs the body with the secret. GitLab sends the secret itself.
pub fn is_authentic(webhook: &Webhook, headers: &HeaderMap, body: &[u8]) -> bool {
    let (name, expected) = match webhook.provider {
        Provider::Github => ("x-hub-signature-256", signature(&webhook.secret, body)),
        Provider::Gitlab => ("x-gitlab-token", webhook.secret.clone()),
    };
    headers
        .get(name)
        .is_some_and(|it| are_equal(expected.as_bytes(), it.as_bytes()))
}

fn signature(secret: &str, body: &[u8]) -> String {
    let mac =
        Hmac::<Sha256>::new_from_slice(secret.as_bytes()).expect("HMAC takes a key of any length");
    format!(
        "sha256={}",
        hex::encode(mac.chain_update(body).finalize().into_bytes())
    )
}

/// Only a push to the configured branch runs. So no pull request does, from a fork or not.
pub fn read(webhook: &Webhook, headers: &HeaderMap, body: &[u8]) -> Result<Delivery, String> {
    let header = |name| headers.get(name).and_then(|it| it.to_str().ok());
    let (is_push, repository, id) = match webhook.provider {
        Provider::Github => (
            header("x-github-event") == Some("push"),
            "/repository/full_name",
            header("x-github-delivery"),
        ),
        Provider::Gitlab => (
            header("x-gitlab-event") == Some("Push Hook"),
            "/project/path_with_namespace",
            header("idempotency-key").or_else(|| header("x-gitlab-event-uuid")),
        ),
    };
    if !is_push {
        return Ok(Delivery::Ignored("only pushes start a run"));
    }
    let payload: Value =
        serde_json::from_slice(&json_of(body)).map_err(|it| format!("read the payload: {it}"))?;
    let text = |pointer| {
        payload
            .pointer(pointer)
            .and_then(Value::as_str)
            .ok_or(format!("the payload lacks {pointer}"))
    };
    if !text(repository)?.eq_ignore_ascii_case(&webhook.repository) {
        return Ok(Delivery::Ignored("the push is to another repository"));
    }
    if text("/ref")?.strip_prefix("refs/heads/") != Some(&webhook.branch) {
        return Ok(Delivery::Ignored(
            "the push is not to the configured branch",
        ));
    }
    let commit = text("/after")?.to_ascii_lowercase();
    if ![40, 64].contains(&commit.len()) || !commit.bytes().all(|it| it.is_ascii_hexdigit()) {
        return Err("`after` is not the hash of a commit".into());
    }
    if commit.bytes().all(|it| it == b'0') {
        return Ok(Delivery::Ignored("the branch was deleted"));
    }
    // The signature does not cover the id, so a replay could have another one.
    let keys = [Some(body), id.map(str::as_bytes)].into_iter().flatten();
    Ok(Delivery::Push(Push {
        commit,
        keys: keys.map(|it| hex::encode(Sha256::digest(it))).collect(),
        before: text("/before")
            .ok()
            .filter(|it| it.len() <= 64 && it.contains(|it| it != '0'))
            .map(str::to_ascii_lowercase),
        ..Push::default()
    }))
}

/// By default, GitHub sends the JSON as the field `payload` of a form.
fn json_of(body: &[u8]) -> Cow<'_, [u8]> {
    let form = body
        .starts_with(b"payload=")
        .then(|| serde_urlencoded::from_bytes::<HashMap<String, String>>(body));
    let payload = form.and_then(|form| form.ok()?.remove("payload"));
    payload.map_or(body.into(), |it| it.into_bytes().into())
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_signature_is_that_of_the_example_in_githubs_documentation() {
        assert_eq!(
            super::signature("It's a Secret to Everybody", b"Hello, World!"),
            "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
        );
    }
}
