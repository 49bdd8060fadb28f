//! The release at which a cluster starts, and the members that each release has.

use banquet_sdk::releases::Release;
use serde::Deserialize;
use serde_json::{Value, json};

use super::cluster::Cluster;
use super::instance::Instance;
use crate::config::releases::KEY;

impl Cluster {
    /// The words of its `release`. Empty for the working tree.
    pub(crate) fn first_release(&self) -> Vec<String> {
        let written = self.settings.values.get(KEY);
        let words = written.and_then(|value| Vec::deserialize(value).ok());
        Release::normalize_words(words.unwrap_or_default())
    }
}

impl Instance {
    /// For a Compose service: each release that the file names, with its project and its members.
    pub(crate) fn list_releases(&self) -> &[Value] {
        let projects = self.driver.section.values.get("projects");
        let releases =
            projects.and_then(|projects| projects[&self.platform]["releases"].as_array());
        releases.map_or(&[], Vec::as_slice)
    }

    fn list_releases_without_it(&self) -> impl Iterator<Item = &Value> {
        self.list_releases().iter().filter(|release| {
            let mut members = release["members"].as_array().into_iter().flatten();
            !members.any(|member| *member == self.suite)
        })
    }

    pub(crate) fn is_in_release(&self, words: &[String]) -> bool {
        self.list_releases_without_it()
            .all(|release| release["release"]["words"] != json!(words))
    }

    /// Whether an upgrade can add or remove it.
    pub(crate) fn comes_or_goes(&self) -> bool {
        self.list_releases_without_it().next().is_some()
    }
}
