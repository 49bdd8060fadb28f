//! The live page. The shell has no data and needs no token. Its script fetches `/view`, whose
//! markup is made here with the parts of the HTML report, and follows the events of a run.

mod file;
mod labels;
mod network;
mod project;
mod run;

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::http::{Uri, header};
use axum::response::{Html, IntoResponse};
use maud::{DOCTYPE, Markup, html};
use serde::Deserialize;

use super::api::request::parse_query;
use super::error::ApiError;
use super::server::Server;
use super::threads::blocking;
use super::tokens::Caller;
use crate::report::html::STYLE;
use crate::report::html::markup::Text;
use crate::serve::links::project_link;

/// The timeline of the report places its bars with `style` attributes.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
                      connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; \
                      frame-ancestors 'none'";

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

#[derive(Deserialize)]
struct Location {
    project: Option<String>,
    run: Option<String>,
    file: Option<String>,
    #[serde(default)]
    offset: u32,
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
    let project = server.project(name.map_or("", String::as_str))?;
    let navigation = navigation(&server, &project.name, &caller);
    let can_write = !caller.is_read_only;
    let content = match (location.run, location.file) {
        (Some(id), Some(name)) => {
            blocking(move || Ok(file::render(&server, &project, &id, &name))).await?
        }
        (Some(id), None) => {
            blocking(move || run::render(&server, &project, &id, can_write)).await?
        }
        (None, _) => project::render(project, location.offset as usize, can_write).await?,
    };
    Ok(Html(navigation.into_string() + &content.into_string()))
}

fn navigation(server: &Server, current: &str, caller: &Caller) -> Markup {
    html! {
        nav #projects aria-label="Projects" data-project=(current) {
            @for name in server.projects.keys() {
                a href=(project_link(name)) aria-current=[(name == current).then_some("true")] { (Text(name)) }
            }
            small { (Text(&caller.name)) @if caller.is_read_only { ", read-only" } }
        }
    }
}
