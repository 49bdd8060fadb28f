//! Reports the status of each run of a webhook to its commit.

use std::collections::HashMap;
use std::time::Duration;

use axum::http::StatusCode;
use banquet_sdk_tools::encoding::url_component;
use banquet_sdk_tools::http::{self, Link, Tls, Uri};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::serve::model::Status;
use crate::serve::project::Project;
use crate::serve::project::queue::Request;
use crate::serve::server::Server;
use crate::serve::settings::{Provider, Webhook};

const LIMIT: Duration = Duration::from_secs(15);

/// The pause after a failure doubles from one second. These attempts take about 17 minutes.
const ATTEMPTS: u32 = 11;

struct NotSent {
    message: String,
    is_temporary: bool,
}

/// Sends each status that differs from the last one sent, in order, until `done`.
pub async fn report(server: &Server, project: &Project, done: &CancellationToken) {
    let webhook = project.settings.webhook.as_ref();
    let Some((webhook, token)) = webhook.and_then(|it| Some((it, it.token.as_deref()?))) else {
        return;
    };
    let (tls, mut changes) = (Tls::default(), project.queue.subscribe());
    let mut failures: HashMap<String, u32> = HashMap::new();
    loop {
        let is_last_round = done.is_cancelled();
        let is_due = |it: &Request| {
            it.push
                .as_ref()
                .is_some_and(|push| push.reported != Some(it.status))
        };
        for request in project.queue.select(is_due) {
            let (name, id) = (&project.name, &request.id);
            let link = format!("{}?project={}&run={id}", server.url(), url_component(name));
            let attempts = failures.remove(id).unwrap_or_default() + 1;
            if let Err(error) = send(webhook, token, &tls, &request, (name, &link)).await {
                server.log(&format!(
                    "{name}, run {id}: report the commit status: {}",
                    error.message
                ));
                if error.is_temporary && attempts < ATTEMPTS {
                    failures.insert(id.clone(), attempts);
                    continue;
                }
            }
            // If this is not stored, the next server repeats a status, which does no harm.
            let _ = project.queue.update(id, |it| {
                if let Some(push) = &mut it.push {
                    push.reported = Some(request.status);
                }
            });
        }
        if is_last_round {
            return;
        }
        let pause = failures
            .values()
            .min()
            .map(|it| Duration::from_secs(1 << (it - 1)));
        tokio::select! {
            _ = changes.changed() => {}
            () = tokio::time::sleep(pause.unwrap_or_default()), if pause.is_some() => {}
            () = done.cancelled() => {}
        }
    }
}

async fn send(
    webhook: &Webhook,
    token: &str,
    tls: &Tls,
    request: &Request,
    (project, link): (&str, &str),
) -> Result<(), NotSent> {
    let temporary = |error: banquet_sdk::Error| NotSent {
        message: error.message,
        is_temporary: true,
    };
    let permanent = |message| NotSent {
        message,
        is_temporary: false,
    };
    let commit = request.push.as_ref().map_or("", |it| &it.commit);
    let (api, repository) = (webhook.api_url(), &webhook.repository);
    let (url, name_key) = match webhook.provider {
        Provider::Github => (
            format!("{api}/repos/{repository}/statuses/{commit}"),
            "context",
        ),
        Provider::Gitlab => (
            format!(
                "{api}/projects/{}/statuses/{commit}",
                url_component(repository)
            ),
            "name",
        ),
    };
    let url: Uri = url
        .parse()
        .map_err(|error| permanent(format!("{url}: {error}")))?;
    let mut body = json!({
        "state": state(webhook.provider, request.status),
        name_key: format!("kitchen/{project}"),
        "description": format!("kitchen test: {}", request.status.word()),
        "target_url": link,
    });
    let head = http::Request::post(url.path())
        .header("Content-Type", "application/json")
        .header("User-Agent", concat!("banquet/", env!("CARGO_PKG_VERSION")));
    let head = match webhook.provider {
        Provider::Github => head.header("Authorization", format!("Bearer {token}")),
        Provider::Gitlab => {
            body["ref"] = webhook.branch.clone().into();
            head.header("PRIVATE-TOKEN", token)
        }
    };
    let mut connection = Link::open_by_proxy(&url, tls, LIMIT)
        .await
        .map_err(temporary)?;
    let response = connection
        .send(head, body.to_string().into(), LIMIT)
        .await
        .map_err(temporary)?;
    let status = response.status();
    if status.is_success() {
        return Ok(());
    }
    Err(NotSent {
        message: format!("{status}: {}", http::excerpt(response.body())),
        // GitLab answers 409 while another update of the same commit is going on.
        is_temporary: status.is_server_error()
            || [StatusCode::TOO_MANY_REQUESTS, StatusCode::CONFLICT].contains(&status),
    })
}

fn state(provider: Provider, status: Status) -> &'static str {
    match (provider, status) {
        (Provider::Gitlab, Status::Running) => "running",
        (_, Status::Queued | Status::Running) => "pending",
        (_, Status::Passed) => "success",
        (Provider::Github, Status::Failed) => "failure",
        (Provider::Github, _) => "error",
        (Provider::Gitlab, Status::Cancelled) => "canceled",
        (Provider::Gitlab, _) => "failed",
    }
}
