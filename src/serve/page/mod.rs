//! The live page. The shell has no data and needs no token. Its script fetches `/view`, whose
//! markup is made here with the parts of the HTML report, and follows the events of a run.

mod file;
mod labels;
mod local;
mod network;
mod project;
mod remote;
mod run;
mod sites;

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::http::{Uri, header};
use axum::response::{Html, IntoResponse};
use maud::{DOCTYPE, Markup, html};

use super::api::request::parse_query;
use super::error::ApiError;
use super::model::SiteView;
use super::server::Server;
use super::tokens::Caller;
use crate::report::formats::html::STYLE;
use crate::report::formats::html::markup::Text;
use crate::serve::links::{Location, SITES_LINK, project_link};

/// The timeline of the report places its bars with `style` attributes.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
                      connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; \
                      frame-ancestors 'none'";

/// If the sites have more projects, only their overview lists them.
const MOST_REMOTE_LINKS: usize = 24;

pub async fn shell() -> impl IntoResponse {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { "Banquet" }
                link rel="icon" href="data:,";
                link rel="stylesheet" href="page.css";
                script src="page.js" defer {}
            }
            body {
                p #notice role="alert" hidden {}
                p #announcement .unseen role="status" {}
                noscript { "This page needs JavaScript. The API does not: see openapi.json." }
                main {
                    form #login hidden {
                        h1 { "Banquet" }
                        label for="token" { "Token " }
                        input #token type="password" autocomplete="off" required;
                        " " button { "Sign in" }
                    }
                    div #view {}
                    // The report's links to its log lead to this id.
                    section #l0 aria-labelledby="h-output" hidden {
                        h2 #h-output { "Output" }
                        div.tools {
                            select #output-who aria-label="Member" { option value="" { "All members" } }
                            select #output-stream aria-label="Kind of lines" {
                                option value="" { "All lines" }
                                option value="problems" { "Errors and warnings" }
                            }
                            input #output-search type="search" placeholder="Search" aria-label="Search the output";
                            output #output-count aria-live="off" {}
                        }
                        pre #output .output tabindex="0" role="group" aria-labelledby="h-output" {}
                    }
                }
            }
        }
    };
    (
        [(header::CONTENT_SECURITY_POLICY, POLICY)],
        Html(page.into_string()),
    )
}

pub async fn script() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "text/javascript; charset=utf-8")],
        concat!(include_str!("output.js"), include_str!("page.js")),
    )
}

pub async fn style() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "text/css; charset=utf-8")],
        [STYLE, include_str!("page.css")].concat(),
    )
}

/// Elements with ids. The script replaces those that have changed.
pub async fn view(
    State(server): State<Arc<Server>>,
    Extension(caller): Extension<Caller>,
    uri: Uri,
) -> Result<Html<String>, ApiError> {
    let location: Location = parse_query(&uri)?;
    let name = location
        .project
        .as_ref()
        .or_else(|| server.projects.keys().next());
    let Some(name) = name.filter(|_| location.sites.is_none()).cloned() else {
        let all = server.sites.views();
        return Ok(Html(
            navigation(&server, &all, "", &caller).0 + &sites::overview(&all).0,
        ));
    };
    let (remote, can_write) = (server.sites.project(&name), !caller.is_read_only);
    let content = match &remote {
        Some(project) => remote::render(&server, project, location, can_write).await?,
        None => local::render(server.clone(), server.project(&name)?, location, can_write).await?,
    };
    let all = server.sites.views();
    let notes = sites::notes(&all, remote.map(|it| it.site.name.as_str()));
    Ok(Html(
        navigation(&server, &all, &name, &caller).0 + &notes.0 + &content.0,
    ))
}

/// `current` is empty on the overview of the sites.
fn navigation(server: &Server, sites: &[SiteView], current: &str, caller: &Caller) -> Markup {
    let remote = sites.iter().flat_map(|it| &it.projects).map(|it| &it.name);
    let has_room = remote.clone().count() <= MOST_REMOTE_LINKS;
    html! {
        nav #projects aria-label="Projects" data-project=(current) {
            @for name in server.projects.keys().chain(remote.filter(|it| has_room || *it == current)) {
                a href=(project_link(name)) aria-current=[(name == current).then_some("true")] { (Text(name)) }
            }
            @if !sites.is_empty() { a href=(SITES_LINK) aria-current=[current.is_empty().then_some("true")] { "Sites" } }
            small { (Text(&caller.name)) @if caller.is_read_only { ", read-only" } }
        }
    }
}
