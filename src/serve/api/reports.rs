//! The reports and the log of a run.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use banquet_core::record::Follower;
use banquet_system::encoding::url_component;
use banquet_system::tasks::spawn_blocking;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Deserialize;

use super::request::parse_query;
use crate::report::logs::plain_log::PlainLog;
use crate::report::{Format, Replay};
use crate::serve::error::{ApiError, JSON};
use crate::serve::links::file_link;
use crate::serve::server::Server;
use crate::serve::sites::mirror::{Mirror, Progress};
use crate::serve::sites::project::RemoteProject;
use crate::serve::threads::blocking;
use crate::serve::tokens::are_equal;

const PLAIN: &str = "text/plain; charset=utf-8";

/// The name in the route, the format and the media type.
pub const FORMATS: [(&str, Format, &str); 5] = [
    ("html", Format::Html, "text/html; charset=utf-8"),
    ("junit", Format::Junit, "application/xml"),
    ("json", Format::Json, JSON),
    ("tap", Format::Tap, PLAIN),
    ("terminal", Format::Terminal, PLAIN),
];

/// A report has an origin of its own, so its script cannot read the page's token.
const POLICY: &str = "sandbox allow-scripts; frame-ancestors 'none'";

/// A link to a report stays the same for this many seconds, and is valid for as many more.
const LINK_PERIOD: i64 = 600;

/// A report waits this long for the record of a site.
const COPY_LIMIT: Duration = Duration::from_secs(20);

const LOG_PIECE: usize = 64 << 10;

pub async fn report(
    State(server): State<Arc<Server>>,
    Path((project, id, format)): Path<(String, String, String)>,
) -> Result<impl IntoResponse, ApiError> {
    let format = find_format(&format)?;
    let events = local_record(&server, &project, id).await?;
    render(&server, events, format, Files::Embedded).await
}

/// The format with this name, and its media type.
fn find_format(name: &str) -> Result<(Format, &'static str), ApiError> {
    let found = FORMATS.into_iter().find(|it| it.0 == name);
    let names = FORMATS.map(|it| it.0).join(", ");
    let (_, format, media) =
        found.ok_or_else(|| ApiError::not_found(format!("the formats are {names}")))?;
    Ok((format, media))
}

async fn local_record(server: &Server, project: &str, id: String) -> Result<PathBuf, ApiError> {
    let project = server.project(project)?;
    blocking(move || Ok(project.readable_record(&id)?.events())).await
}

/// A report from a part of the record could hide a failure, so it waits for the rest.
async fn remote_record(project: &RemoteProject<'_>, id: &str) -> Result<Arc<Mirror>, ApiError> {
    let (run, mirror) = project.run(id).await?;
    let mirror = mirror.ok_or_else(|| ApiError::conflict("the run has no readable record"))?;
    let error = match mirror.catch_up(&run, COPY_LIMIT).await? {
        Progress::Complete | Progress::Current => return Ok(mirror),
        Progress::Failed(error, _) => error,
        Progress::Behind => ApiError::unavailable("the record is still being copied; try again"),
    };
    Err(project.site.label(error))
}

/// How a report shows the collected files, which only a request with a token may read.
enum Files {
    Embedded,
    /// What precedes the name of a file in its URL.
    Linked(String),
}

async fn render(
    server: &Server,
    events: PathBuf,
    (format, media): (Format, &'static str),
    files: Files,
) -> Result<Response, ApiError> {
    let _slot = server.report_slots.acquire().await;
    let text = blocking(move || {
        let mut replay = Replay::read(&events).map_err(ApiError::conflict)?;
        replay.link_from(Format::Html, Some(&events));
        replay.file_url = Some(match files {
            Files::Embedded => "../files/".into(),
            Files::Linked(url) => {
                replay.files.clear();
                url
            }
        });
        Ok(replay.text(format)?)
    });
    let headers = [
        (header::CONTENT_TYPE, media),
        (header::CONTENT_SECURITY_POLICY, POLICY),
    ];
    Ok((headers, text.await?).into_response())
}

#[derive(Deserialize)]
struct ReportLink {
    project: String,
    run: String,
    until: i64,
    signature: String,
}

/// A link that opens one HTML report for a short time. A browser sends no token when it follows a link.
pub fn report_link(server: &Server, project: &str, run: &str) -> String {
    let until = (Timestamp::now().as_second() / LINK_PERIOD + 2) * LINK_PERIOD;
    let signature = sign(server, project, run, until);
    let (project, run) = (url_component(project), url_component(run));
    format!("report?project={project}&run={run}&until={until}&signature={signature}")
}

fn sign(server: &Server, project: &str, run: &str, until: i64) -> String {
    let message = serde_json::json!([project, run, until]).to_string();
    blake3::keyed_hash(&server.link_key, message.as_bytes()).to_string()
}

pub async fn linked_report(
    State(server): State<Arc<Server>>,
    uri: Uri,
) -> Result<impl IntoResponse, ApiError> {
    let link = parse_query::<ReportLink>(&uri).ok().filter(|link| {
        let expected = sign(&server, &link.project, &link.run, link.until);
        are_equal(expected.as_bytes(), link.signature.as_bytes())
            && link.until > Timestamp::now().as_second()
    });
    let message = "this link is wrong or has expired; open the report from the page again";
    let link = link.ok_or_else(|| ApiError::new(StatusCode::UNAUTHORIZED, message))?;
    let files = Files::Linked(file_link(&link.project, &link.run));
    let html = find_format("html")?;
    if let Some(project) = server.sites.project(&link.project) {
        let mirror = remote_record(&project, &link.run).await?;
        return render(&server, mirror.events.clone(), html, files).await;
    }
    let events = local_record(&server, &link.project, link.run).await?;
    render(&server, events, html, files).await
}

#[derive(Deserialize, JsonSchema)]
pub struct LogQuery {
    /// Only the lines of this member or cluster.
    #[serde(default)]
    name: String,
}

pub async fn logs(
    State(server): State<Arc<Server>>,
    Path((project, id)): Path<(String, String)>,
    uri: Uri,
) -> Result<impl IntoResponse, ApiError> {
    let LogQuery { name } = parse_query(&uri)?;
    let project = server.project(&project)?;
    let reader = blocking(move || {
        let entry = project.readable_record(&id)?;
        let only = Some(name).filter(|it| !it.is_empty());
        if let Some(name) = &only {
            let subjects = project.verdict(&entry, entry.is_open())?.subjects;
            let names: Vec<&str> = subjects
                .iter()
                .flat_map(|it| it.members.iter().chain([&it.name]))
                .map(String::as_str)
                .collect();
            if !names.contains(&name.as_str()) {
                return Err(ApiError::not_found(format!(
                    "the run has only {}",
                    names.join(", ")
                )));
            }
        }
        let (follower, log) = (Follower::open(&entry.events())?, PlainLog::default());
        Ok(LogReader {
            follower,
            log,
            only,
        })
    })
    .await?;
    let pieces = futures::stream::try_unfold(reader, async |reader| {
        spawn_blocking(move || reader.next_piece()).await?
    });
    Ok(([(header::CONTENT_TYPE, PLAIN)], Body::from_stream(pieces)))
}

struct LogReader {
    follower: Follower,
    log: PlainLog,
    only: Option<String>,
}

impl LogReader {
    fn next_piece(mut self) -> io::Result<Option<(String, Self)>> {
        let mut text = String::new();
        while text.len() < LOG_PIECE
            && let Some((_, line)) = self.follower.next_line()?
        {
            if let Ok(event) = serde_json::from_slice(line) {
                self.log.append(&event, self.only.as_deref(), &mut text);
            }
        }
        Ok((!text.is_empty()).then_some((text, self)))
    }
}
