//! Keeps the state of a site current, so that no list has to wait for one.

use std::convert::Infallible;
use std::time::Duration;

use jiff::Timestamp;
use serde::de::DeserializeOwned;
use tokio::time::sleep;

use super::client::{Budget, Call, bad_answer, parse, within};
use super::site::{Site, describe_outage};
use crate::serve::error::ApiError;
use crate::serve::model::{ProjectView, ServerView, SiteView};

const PROBE_PAUSE: Duration = Duration::from_secs(2);
const PROBE_LIMIT: Duration = Duration::from_secs(10);

/// The site reads every configuration for its list of projects, so that is requested less often.
const LIST_PAUSE: Duration = Duration::from_secs(30);

// Every page repeats the names and errors of all sites.
const LONGEST_ANSWER: usize = 1 << 20;
const MOST_PROJECTS: usize = 500;
const LONGEST_NAME: usize = 255;
const LONGEST_ERROR: usize = 500;

const NEVER_ANSWERED: &str =
    ". It was never reached, so check its settings, and whether it speaks http or https";
const READ_ONLY: &str = "its token in --config is read-only";

/// `log` gets each change between reachable and not, and each new reason.
pub async fn watch(site: &Site, log: impl Fn(&str)) -> Infallible {
    tokio::select! {
        never = watch_reachability(site, log) => never,
        never = watch_configurations(site) => never,
    }
}

async fn watch_reachability(site: &Site, log: impl Fn(&str)) -> Infallible {
    let mut last_answer = None;
    loop {
        let answer = within(PROBE_LIMIT, probe(site)).await;
        let earlier_error = site.state.borrow().error.clone();
        site.state.send_modify(|state| match answer {
            Ok(server) => {
                last_answer = Some(Timestamp::now());
                apply_answer(state, server);
            }
            Err(error) => {
                state.unreachable_since = state.unreachable_since.or(last_answer);
                let hint = last_answer.map_or(NEVER_ANSWERED, |_| "");
                state.error = Some(format!("{:.LONGEST_ERROR$}{hint}", error.error));
            }
        });
        if site.state.borrow().error != earlier_error {
            let outage = describe_outage(&site.state.borrow());
            log(&format!(
                "Site {} is {}",
                site.name,
                outage.as_deref().unwrap_or("reachable")
            ));
        }
        sleep(PROBE_PAUSE).await;
    }
}

async fn probe(site: &Site) -> Result<ServerView, ApiError> {
    let server: ServerView = ask(site, "server").await?;
    let names = &server.projects;
    if names.len() > MOST_PROJECTS || names.iter().any(|name| name.len() > LONGEST_NAME) {
        return Err(bad_answer(format!(
            "it has more than {MOST_PROJECTS} projects, or a name of more than {LONGEST_NAME} bytes"
        )));
    }
    Ok(server)
}

fn apply_answer(state: &mut SiteView, server: ServerView) {
    let mut projects: Vec<ProjectView> = server
        .projects
        .into_iter()
        .map(|name| ProjectView {
            name,
            ..ProjectView::default()
        })
        .collect();
    copy_errors(&state.projects, &mut projects);
    state.projects = projects;
    state.read_only_reason = server.read_only.then_some(READ_ONLY);
    state.version = Some(format!("{:.LONGEST_NAME$}", server.version));
    state.unreachable_since = None;
    state.error = None;
}

/// One configuration that is slow to read must not put the whole site out of reach.
async fn watch_configurations(site: &Site) -> Infallible {
    let mut changes = site.state.subscribe();
    loop {
        drop(
            changes
                .wait_for(|it| it.unreachable_since.is_none() && it.version.is_some())
                .await,
        );
        if let Ok(listed) = site
            .while_reachable(ask::<Vec<ProjectView>>(site, "projects"))
            .await
        {
            site.state
                .send_modify(|it| copy_errors(&listed, &mut it.projects));
        }
        sleep(LIST_PAUSE).await;
    }
}

fn copy_errors(from: &[ProjectView], to: &mut [ProjectView]) {
    for project in to {
        let same = from
            .iter()
            .take(MOST_PROJECTS)
            .find(|it| it.name == project.name);
        project.error = same.and_then(|it| it.error.clone());
    }
}

async fn ask<T: DeserializeOwned>(site: &Site, path: &str) -> Result<T, ApiError> {
    parse(
        site.client
            .fetch(&Call::get(path), &Budget::new(LONGEST_ANSWER))
            .await?
            .body(),
    )
}
