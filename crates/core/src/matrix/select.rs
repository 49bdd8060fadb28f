//! Which clusters and instances a command is about.

use std::collections::HashSet;
use std::sync::Arc;

use super::names::joined;
use super::pattern::regex;
use super::{Cluster, Instance, Matrix};
use crate::config;

/// What a command is about, in the order of the configuration.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    pub clusters: Vec<Arc<Cluster>>,
    /// Instances by themselves.
    pub instances: Vec<Arc<Instance>>,
}

impl Selection {
    /// Adds what `other` selects and this does not.
    pub fn add(&mut self, other: Self) {
        let clusters = self.clusters.iter().map(|it| it.name.clone());
        let clusters: HashSet<String> = clusters.collect();
        let new = other.clusters.into_iter();
        self.clusters
            .extend(new.filter(|it| !clusters.contains(&it.name)));
        let instances = self.instances.iter().map(|it| it.name.clone());
        let instances: HashSet<String> = instances.collect();
        let new = other.instances.into_iter();
        self.instances
            .extend(new.filter(|it| !instances.contains(&it.name)));
    }

    /// The names of the clusters, then those of the instances.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        let clusters = self.clusters.iter().map(|it| it.name.as_str());
        clusters.chain(self.instances.iter().map(|it| it.name.as_str()))
    }

    /// The members of the clusters, then the instances.
    pub fn members(&self) -> Vec<Arc<Instance>> {
        let members = self.clusters.iter().flat_map(|it| &it.members);
        members.chain(&self.instances).cloned().collect()
    }

    /// Whether nothing is selected.
    pub fn is_empty(&self) -> bool {
        self.clusters.is_empty() && self.instances.is_empty()
    }
}

/// Why nothing could be selected; the words are Test Kitchen's (command.rb).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectError {
    /// Nothing is called so.
    #[error("No instances for regex `{pattern}', try running `kitchen list'")]
    NoMatch {
        /// What was asked for.
        pattern: String,
        /// The name that is nearest to it, if any is near.
        nearest: Option<String>,
    },
    /// `all`, and there is nothing.
    #[error("No instances defined")]
    NoneDefined,
    /// Not a regular expression.
    #[error(
        "Invalid Ruby regular expression, you may need to single quote the argument. Please try again or consult https://rubular.com/ ({0})"
    )]
    BadPattern(String),
}

impl Matrix {
    /// What `pattern` selects: `all` or nothing given is everything; else the cluster of that name,
    /// else the instance of that name, else what an unanchored regular expression matches: clusters,
    /// and instances where no cluster matches; else what is on the platform of that name. With clusters
    /// in the configuration, everything means all clusters.
    pub fn select(&self, pattern: Option<&str>) -> Result<Selection, SelectError> {
        let found = match pattern {
            None | Some("all") => self.all(),
            Some(pattern) => self.matching(pattern)?,
        };
        match (found.is_empty(), pattern) {
            (false, _) => Ok(found),
            (true, Some("all")) => Err(SelectError::NoneDefined),
            (true, pattern) => {
                let pattern = pattern.unwrap_or_default();
                Err(SelectError::NoMatch {
                    nearest: self.nearest(pattern).map(str::to_owned),
                    pattern: pattern.into(),
                })
            }
        }
    }

    /// What several arguments select together, each as in [`Matrix::select`]; nothing twice. No
    /// arguments select everything.
    pub fn select_many<S: AsRef<str>>(&self, patterns: &[S]) -> Result<Selection, SelectError> {
        if patterns.is_empty() {
            return self.select(None);
        }
        let (mut clusters, mut instances) = (HashSet::new(), HashSet::new());
        for pattern in patterns {
            let found = self.select(Some(pattern.as_ref()))?;
            clusters.extend(found.clusters.iter().map(|cluster| cluster.name.clone()));
            instances.extend(found.instances.iter().map(|instance| instance.name.clone()));
        }
        Ok(Selection {
            clusters: kept(&self.clusters, |cluster| clusters.contains(&cluster.name)),
            instances: kept(&self.instances, |instance| {
                instances.contains(&instance.name)
            }),
        })
    }

    /// A combination whose name contains `name`, if that is the name of an instance too. [`Matrix::select`]
    /// then gives the instance, although `client-debian-12` may have been meant for all clusters with that client.
    pub fn find_shadowed_cluster(&self, name: &str) -> Option<&Arc<Cluster>> {
        self.instances
            .iter()
            .find(|instance| instance.name == name)?;
        self.clusters.iter().find(|cluster| {
            let mut choices = cluster.placement.choices.iter();
            choices.any(|choice| joined(&choice.key, &choice.platform) == name)
        })
    }

    /// As [`Matrix::select`], but among instances only.
    pub fn select_instances(
        &self,
        pattern: Option<&str>,
    ) -> Result<Vec<Arc<Instance>>, SelectError> {
        let instances = Self {
            instances: self.instances.clone(),
            ..Self::default()
        };
        Ok(instances.select(pattern)?.instances)
    }

    /// The name of a cluster, an instance, a multisuite, a suite or a platform that is nearest to
    /// `wrong`; each selects what is called so.
    fn nearest(&self, wrong: &str) -> Option<&str> {
        let clusters = self.clusters.iter();
        let clusters = clusters.flat_map(|it| [&it.name, &it.multisuite, &it.platform]);
        let instances = self.instances.iter();
        let instances = instances.flat_map(|it| [&it.name, &it.suite, &it.platform]);
        config::nearest(wrong, clusters.chain(instances).map(String::as_str))
    }

    fn all(&self) -> Selection {
        let instances = if self.clusters.is_empty() {
            self.instances.clone()
        } else {
            Vec::new()
        };
        Selection {
            clusters: self.clusters.clone(),
            instances,
        }
    }

    fn matching(&self, pattern: &str) -> Result<Selection, SelectError> {
        let mut found = Selection::default();
        if let Some(cluster) = self.clusters.iter().find(|it| it.name == pattern) {
            found.clusters.push(cluster.clone());
            return Ok(found);
        }
        if let Some(instance) = self.instances.iter().find(|it| it.name == pattern) {
            found.instances.push(instance.clone());
            return Ok(found);
        }
        let regex = regex(pattern, "");
        let matches = |name: &str| match &regex {
            Ok(regex) => regex.is_match(name).unwrap_or(false),
            Err(_) => false,
        };
        found.clusters = kept(&self.clusters, |cluster| matches(&cluster.name));
        if !found.clusters.is_empty() {
            return Ok(found);
        }
        found.instances = kept(&self.instances, |instance| matches(&instance.name));
        if found.is_empty() {
            // Names of instances have no dots, those of platforms do.
            found.clusters = kept(&self.clusters, |cluster| {
                let mut members = cluster.members.iter();
                let mut choices = cluster.placement.choices.iter();
                cluster.platform == pattern
                    || members.any(|member| member.platform == pattern)
                    || choices
                        .any(|choice| format!("{}-{}", choice.key, choice.platform) == pattern)
            });
            if found.clusters.is_empty() {
                found.instances = kept(&self.instances, |instance| instance.platform == pattern);
            }
        }
        match (found.is_empty(), regex) {
            (true, Err(error)) => Err(SelectError::BadPattern(error)),
            _ => Ok(found),
        }
    }
}

fn kept<T>(all: &[Arc<T>], keep: impl Fn(&T) -> bool) -> Vec<Arc<T>> {
    all.iter().filter(|it| keep(it)).cloned().collect()
}
