//! Reads a project of a site for the page, which shows the last answers during an outage.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use banquet_system::encoding::{url_component, url_path};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::client::{Call, parse};
use super::mirror::{Mirror, RemoteRun};
use super::site::Site;
use crate::serve::error::ApiError;
use crate::serve::headers::DIRECTORY;
use crate::serve::model::{ProjectView, Status};
use crate::serve::threads::{blocking, locked};

const KEPT_ANSWERS: usize = 64;
const LONGEST_KEPT_ANSWER: usize = 1 << 20;
const KEPT_MIRRORS: usize = 8;

/// The copies of one site by their routes, the most recently used first.
pub(super) struct Copies {
    directory: PathBuf,
    answers: Mutex<VecDeque<(String, String)>>,
    mirrors: Mutex<VecDeque<(String, Arc<Mirror>)>>,
}

impl Copies {
    pub fn new(directory: PathBuf) -> Self {
        Self {
            directory,
            answers: Mutex::default(),
            mirrors: Mutex::default(),
        }
    }
}

pub struct RemoteProject<'a> {
    /// The name on this server, `NAME@SITE`.
    pub name: &'a str,
    pub site: &'a Arc<Site>,
    /// Its route at the site.
    pub path: String,
    pub(super) copies: &'a Copies,
}

impl RemoteProject<'_> {
    pub async fn view(&self) -> Result<ProjectView, ApiError> {
        let listed = self
            .site
            .view()
            .projects
            .into_iter()
            .find(|it| it.name == self.name);
        if let Some(project) = listed.filter(|it| it.unreachable_since.is_some()) {
            return Ok(project);
        }
        Ok(ProjectView {
            name: self.name.into(),
            error: self.fetch::<ProjectView>(&self.path).await?.error,
            site: Some(self.site.name.clone()),
            unreachable_since: None,
        })
    }

    /// The answer of a route below the project. While the site is out of reach, the last one.
    pub async fn read<T: Serialize + DeserializeOwned + Send + 'static>(
        &self,
        route: &str,
    ) -> Result<T, ApiError> {
        let path = format!("{}/{route}", self.path);
        let result = self.fetch(&path).await;
        let mut answers = locked(&self.copies.answers);
        if let Ok(value) = &result {
            answers.retain(|it| it.0 != path);
            if let Some(json) = serde_json::to_string(value)
                .ok()
                .filter(|it| it.len() <= LONGEST_KEPT_ANSWER)
            {
                answers.push_front((path, json));
                answers.truncate(KEPT_ANSWERS);
            }
        } else if self.site.state.borrow().unreachable_since.is_some()
            && let Some((_, json)) = answers.iter().find(|it| it.0 == path)
        {
            return parse(json);
        }
        result
    }

    /// The run `id`, and the copy of its record if it has one.
    pub async fn run(&self, id: &str) -> Result<(RemoteRun, Option<Arc<Mirror>>), ApiError> {
        let route = run_route(id)?;
        let run: RemoteRun = self.read(&route).await?;
        if run.summary.started.is_none() || run.summary.status == Status::Unreadable {
            return Ok((run, None));
        }
        let path = format!("{}/{route}", self.path);
        let mut mirrors = locked(&self.copies.mirrors);
        let position = mirrors.iter().position(|it| it.0 == path);
        let mirror = match position.and_then(|it| mirrors.remove(it)) {
            Some((_, mirror)) if !mirror.needs_restart() => mirror,
            _ => Arc::new(Mirror::start(
                self.site,
                &path,
                &run.summary,
                &self.copies.directory,
            )?),
        };
        mirrors.push_front((path, mirror.clone()));
        mirrors.truncate(KEPT_MIRRORS);
        Ok((run, Some(mirror)))
    }

    /// The text of a collected file, and whether it lists a directory.
    pub async fn collected(&self, id: &str, name: &str) -> Result<(String, bool), ApiError> {
        if !name.trim_end_matches('/').split('/').all(is_path_segment) {
            return Err(ApiError::not_found("there is no such file"));
        }
        let path = format!("{}/{}/files/{}", self.path, run_route(id)?, url_path(name));
        let answer = self.site.fetch(&Call::get(path)).await;
        let (head, text) = answer.map_err(|it| self.site.label(it))?.into_parts();
        Ok((text, head.headers.contains_key(DIRECTORY)))
    }

    async fn fetch<T: DeserializeOwned + Send + 'static>(&self, path: &str) -> Result<T, ApiError> {
        let answer = self.site.fetch(&Call::get(path)).await;
        blocking(move || parse(answer?.body()))
            .await
            .map_err(|it| self.site.label(it))
    }
}

fn run_route(id: &str) -> Result<String, ApiError> {
    let route = is_path_segment(id).then(|| format!("runs/{}", url_component(id)));
    route.ok_or_else(|| ApiError::not_found("there is no such run"))
}

/// A proxy before the site could resolve any other name to another route, and send the token there.
pub(super) fn is_path_segment(name: &str) -> bool {
    !name.contains('/') && !name.split('\\').any(|it| matches!(it, "" | "." | ".."))
}
