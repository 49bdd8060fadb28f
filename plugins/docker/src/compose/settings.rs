//! The settings of the driver and of the provisioner.

use std::collections::BTreeMap;
use std::time::Duration;

use banquet_sdk::lenient::{Seconds, Text};
use banquet_sdk::project_copy::AWAITED_EXIT;
use banquet_sdk::{Context, Error, Result};
use banquet_stack::compose::{
    CopyOptions, Outline, Project, ProjectRelease, Service, read_outline,
};
use banquet_stack::release::find_release;
use schemars::JsonSchema;
use serde::Deserialize;

use super::mounts::policy::Policy;

const START_TIMEOUT: Duration = Duration::from_secs(600);

/// Settings of the driver `compose`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Settings {
    /// The service may exit or restart without failing the test.
    allow_exit: bool,
    /// A service that its policy restarts more often than this crashes in a loop. That ends a wait
    /// for it, and fails the test; default: no limit.
    pub max_restarts: Option<u32>,
    /// Time limit in seconds to pull images, start the services and wait until they are healthy;
    /// default: 600.
    start_timeout: Option<Seconds>,
    /// Address of the engine; default: as for the driver `docker`.
    socket: Option<String>,
    /// Set by the kitchen: the key `compose`, by platform.
    #[schemars(with = "BTreeMap<String, serde_json::Value>")]
    projects: BTreeMap<String, Variant>,
    /// Set by the kitchen: the names in the key `secrets`.
    pub masked: Vec<String>,
}

/// The key `compose` for one platform.
#[derive(Clone, Debug, Deserialize)]
struct Variant {
    #[serde(flatten)]
    project: Project,
    #[serde(default)]
    copy: CopyOptions,
    /// The working tree, and the releases that the file names. Empty if it has no use for any.
    #[serde(default)]
    releases: Vec<ProjectRelease>,
}

/// Settings of the provisioner `compose`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Update {
    /// The image of the service, in place of its `image` or `build`.
    pub image: Option<String>,
    /// Variables of the container. They are also variables of the Compose files for this service.
    pub environment: BTreeMap<String, Text>,
}

impl Settings {
    pub fn start_timeout(&self) -> Duration {
        self.start_timeout.as_ref().map_or(START_TIMEOUT, |it| it.0)
    }

    pub fn allows_exit(&self, cx: &Context) -> bool {
        self.allow_exit || cx.environment.get(AWAITED_EXIT).is_some()
    }

    pub fn keeps_restart_policy(&self, cx: &Context) -> bool {
        self.variant(cx)
            .is_ok_and(|it| it.copy.keeps_restart_policies)
    }

    pub fn checks_health_directly(&self, cx: &Context) -> bool {
        self.variant(cx)
            .is_ok_and(|it| it.copy.checks_health_directly)
    }

    pub fn project(&self, cx: &Context) -> Result<&Project> {
        Ok(&self.variant(cx)?.project)
    }

    /// The services of the working tree, and those that only other releases have.
    pub fn outline(&self, cx: &Context) -> Result<Outline> {
        let project = self.project(cx)?;
        let mut outline = read_outline(project, &cx.root)?;
        for other in self.list_releases(cx) {
            outline.add_missing(other.read_outline(project, &cx.root)?);
        }
        Ok(outline)
    }

    pub fn list_releases(&self, cx: &Context) -> &[ProjectRelease] {
        self.variant(cx).map_or(&[], |variant| &variant.releases)
    }

    /// `kitchen step` can name a release that the file does not.
    pub fn find_release(&self, cx: &Context, words: &[String]) -> Result<ProjectRelease> {
        let mut known = self.list_releases(cx).iter();
        match known.find(|named| named.release.words == words) {
            Some(named) => Ok(named.clone()),
            None => {
                ProjectRelease::new(find_release(words, &cx.root)?, self.project(cx)?, &cx.root)
            }
        }
    }

    pub fn policy(&self, cx: &Context) -> Result<Policy> {
        let Variant { project, copy, .. } = self.variant(cx)?;
        Ok(Policy {
            options: copy.clone(),
            directory: project.directory(&cx.root),
        })
    }

    fn variant(&self, cx: &Context) -> Result<&Variant> {
        self.projects.get(&cx.identity.platform).ok_or_else(|| {
            Error::config("/name", "the driver `compose` is not named directly").hint(
                "Remove this `driver`, and write `compose: compose.yaml` at the top of the file. Its services become suites.",
            )
        })
    }

    /// The service of the instance, without a call of the engine.
    pub fn service(&self, cx: &Context) -> Result<Service> {
        let (project, suite) = (self.project(cx)?, &cx.identity.suite);
        let outline = self.outline(cx)?;
        let service = outline.service_of(suite).cloned();
        service.ok_or_else(|| no_service(project, suite))
    }
}

pub fn no_service(project: &Project, suite: &str) -> Error {
    let message = format!("{} has no active service {suite}", project.name());
    Error::new(banquet_sdk::ErrorKind::Config, message)
}
