//! Tells the containers, volumes and networks of the test from all others.
//!
//! The test has those of its cluster, those that were created through the guard, and those that `shared` lists.

use std::collections::HashMap;

use banquet_sdk::Result;
use bollard::models::Volume;

use super::route::Kind;
use super::rules::{Denial, Rules};
use crate::compose::explain::PROJECT_LABEL;
use crate::compose::mounts::sharing::name_of;
use crate::containers::{find, labels, replace};
use crate::engine::errors::{Cause, cause};

/// Begins the names of the containers and volumes of Buildx.
pub const BUILDER_PREFIX: &str = "buildx_buildkit_";

type Labels = HashMap<String, String>;

/// Something that the test may not change.
pub struct Foreign {
    kind: Kind,
    name: String,
    /// Whether it is a container with BuildKit.
    pub is_builder: bool,
    /// Whether it belongs to the user's own project.
    has_copy: bool,
}

impl Foreign {
    pub fn refuse(&self, verb: &str) -> Denial {
        let Self { kind, name, .. } = self;
        let deed = format!("{verb} the {kind} {name}, which the test did not make");
        if self.has_copy {
            Denial::for_original(deed, name)
        } else {
            Denial::unless_shared(deed, name)
        }
    }
}

impl Rules<'_> {
    /// `reference` is a name or an id. None also if it does not exist: the engine says that by itself.
    pub async fn find_foreign(&self, kind: Kind, reference: &str) -> Result<Option<Foreign>> {
        let mut is_builder = false;
        let (name, labels) = match kind {
            Kind::Container => {
                let Some(found) = find::inspect(self.engine, reference).await? else {
                    return Ok(None);
                };
                let name = found.name.unwrap_or_default().replace('/', "");
                let config = found.config.unwrap_or_default();
                is_builder = name.starts_with(BUILDER_PREFIX)
                    || config
                        .image
                        .is_some_and(|image| image.contains("/buildkit"));
                (name, config.labels.unwrap_or_default())
            }
            Kind::Network => {
                let found = self.engine.asked.inspect_network(reference, None).await;
                let Some(found) = self.unless_absent(found)? else {
                    return Ok(None);
                };
                (
                    found.name.unwrap_or_default(),
                    found.labels.unwrap_or_default(),
                )
            }
            Kind::Volume => return self.find_foreign_volume(reference).await,
        };
        let has_copy = labels.get(PROJECT_LABEL) == Some(&self.cluster.project.name);
        let mut is_own = self.is_of_test(&name, &labels);
        // The user's project takes over a network that a test has left under its name.
        if is_own && has_copy && kind == Kind::Network {
            let inventory = self.cluster.project.take_inventory(self.engine).await?;
            is_own = inventory.containers.is_empty();
        }
        if is_own || self.is_shared(kind, &name, &labels)? {
            return Ok(None);
        }
        Ok(Some(Foreign {
            kind,
            name,
            is_builder,
            has_copy,
        }))
    }

    async fn find_foreign_volume(&self, name: &str) -> Result<Option<Foreign>> {
        let Some(volume) = self.inspect_volume(name).await? else {
            return Ok(None);
        };
        let first_look = self.cluster.look_first(self.engine).await?;
        let is_old = first_look.volumes.contains(name);
        let has_copy = self.cluster.project.volumes.contains(name);
        let is_own = if has_copy && is_old {
            // Even if an earlier test has made it, the user's project may have stored data in it since.
            false
        } else {
            self.is_of_test(name, &volume.labels) || self.is_anonymous_of_test(name, is_old).await?
        };
        if is_own || self.is_shared(Kind::Volume, name, &volume.labels)? {
            return Ok(None);
        }
        Ok(Some(Foreign {
            kind: Kind::Volume,
            name: name.into(),
            is_builder: false,
            has_copy,
        }))
    }

    pub async fn inspect_volume(&self, name: &str) -> Result<Option<Volume>> {
        self.unless_absent(self.engine.asked.inspect_volume(name).await)
    }

    /// The engine creates anonymous volumes by itself, without labels.
    async fn is_anonymous_of_test(&self, name: &str, is_old: bool) -> Result<bool> {
        if !replace::is_generated_name(name) {
            return Ok(false);
        }
        let filter = HashMap::from([("volume".to_owned(), vec![name.to_owned()])]);
        let users = find::list(self.engine, filter).await?;
        if users.is_empty() {
            return Ok(!is_old);
        }
        Ok(users.iter().all(|user| {
            self.is_of_test(
                name_of(user),
                user.labels.as_ref().unwrap_or(&Labels::new()),
            )
        }))
    }

    fn is_of_test(&self, name: &str, found: &Labels) -> bool {
        let own = &self.cluster.cx.identity;
        let is_of_cluster = labels::identity(found).is_some_and(|other| {
            other.project == own.project && other.cluster.is_some() && other.cluster == own.cluster
        });
        is_of_cluster
            || name.contains(&self.copy_name)
            || found.get(labels::TEST) == Some(&self.copy_name)
    }

    fn is_shared(&self, kind: Kind, name: &str, labels: &Labels) -> Result<bool> {
        let outline = &self.cluster.outline;
        let policy = self.read_policy()?;
        let has_listed_project = labels
            .get(PROJECT_LABEL)
            .is_some_and(|project| policy.lists(&[project]));
        Ok(has_listed_project
            || match kind {
                Kind::Container => policy.lists(&[name]),
                Kind::Volume => policy.lists_volume(name, outline),
                Kind::Network => policy.lists_network(name, outline),
            })
    }

    fn unless_absent<T>(&self, answer: Result<T, bollard::errors::Error>) -> Result<Option<T>> {
        match answer {
            Ok(found) => Ok(Some(found)),
            Err(error) if cause(&error) == Cause::Absent => Ok(None),
            Err(error) => Err(self
                .engine
                .error("find out whether the test has made it", error)),
        }
    }
}
