//! What all requests and workers share.

use std::collections::BTreeMap;
use std::io::Write;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::http::HeaderMap;
use banquet_system::Secrets;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::error::ApiError;
use super::headers::RELAYED;
use super::metrics::Metrics;
use super::options::Options;
use super::project::Project;
use super::project::request::Request;
use super::sites::Sites;
use super::sites::project::RemoteProject;
use super::tokens::Tokens;

pub struct Server {
    pub projects: BTreeMap<String, Arc<Project>>,
    pub sites: Sites,
    pub tokens: Tokens,
    /// The server's own secrets. Those of a project are masked by its processes.
    pub secrets: Secrets,
    pub options: Options,
    pub address: SocketAddr,
    /// Signs the links to reports.
    pub link_key: [u8; 32],
    pub stopping: CancellationToken,
    pub report_slots: Semaphore,
    pub large_body_slots: Semaphore,
    pub metrics: Metrics,
}

impl Server {
    pub fn project(&self, name: &str) -> Result<Arc<Project>, ApiError> {
        let project = self.projects.get(name).cloned();
        project.ok_or_else(|| ApiError::not_found("there is no such project"))
    }

    /// The project of a site with this name. The request of another server finds none, which ends loops.
    pub fn remote_project<'a>(
        &'a self,
        name: &'a str,
        headers: &HeaderMap,
    ) -> Option<RemoteProject<'a>> {
        self.sites
            .project(name)
            .filter(|_| !headers.contains_key(RELAYED))
    }

    pub fn refuse_if_stopping(&self) -> Result<(), ApiError> {
        if self.stopping.is_cancelled() {
            return Err(ApiError::unavailable("the server is stopping"));
        }
        Ok(())
    }

    /// Returns the id of the run, or `None` for a delivery of a webhook that needs none.
    pub fn submit(&self, project: &Project, request: &Request) -> Result<Option<String>, ApiError> {
        self.refuse_if_stopping()?;
        project.queue.submit(request, self.options.max_queued)
    }

    /// The address of the page, with a slash at its end.
    pub fn url(&self) -> String {
        if let Some(url) = &self.options.public_url {
            return url.to_string();
        }
        let scheme = if self.options.tls.is_some() {
            "https"
        } else {
            "http"
        };
        if self.address.ip().is_unspecified() {
            return format!("{scheme}://localhost:{}/", self.address.port());
        }
        format!("{scheme}://{}/", self.address)
    }

    /// Prints a line on standard error.
    pub fn log(&self, text: &str) {
        log(&self.secrets.mask(text));
    }
}

/// Prints a line without secrets on standard error.
pub fn log(text: &str) {
    let lines: Vec<_> = text
        .lines()
        .map(|it| crate::report::safe(it, false))
        .collect();
    // The server goes on without a reader.
    let _ = writeln!(std::io::stderr(), "-----> {}", lines.join("\n       "));
}
