//! The file of `--config`. It belongs to the server, so a pushed commit cannot change it.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use banquet_system::text;
use banquet_yaml::{Dialect, Verbatim};
use serde::Deserialize;

use super::hosts::{Provider, http_origin};
use super::sites::settings::SiteSettings;

const LONGEST_FILE: u64 = 1 << 20;

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    #[serde(default)]
    pub projects: BTreeMap<String, ProjectSettings>,
    #[serde(default)]
    pub sites: BTreeMap<String, SiteSettings>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProjectSettings {
    /// Variables that only this project gets.
    pub environment: BTreeMap<String, Verbatim>,
    pub webhook: Option<Webhook>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Webhook {
    pub provider: Provider,
    /// `OWNER/NAME`, with all groups on GitLab.
    pub repository: String,
    pub branch: String,
    /// Authenticates the deliveries.
    pub secret: String,
    /// For commit statuses and private repositories. Without it, no status is reported.
    pub token: Option<String>,
    clone_url: Option<String>,
    api_url: Option<String>,
    /// The project's directory in the repository.
    #[serde(default)]
    pub directory: PathBuf,
    /// The clusters to test. The default is all.
    #[serde(default)]
    pub names: Vec<String>,
    #[serde(default)]
    pub gate: bool,
}

impl Settings {
    pub fn read(path: Option<&Path>) -> Result<Self, String> {
        let Some(path) = path else {
            return Ok(Self::default());
        };
        let content = text::read(path, LONGEST_FILE).map_err(|it| it.to_string());
        let settings = content.and_then(|content| Self::parse(&content));
        let mut settings = settings.map_err(|error| format!("read {}: {error}", path.display()))?;
        for ca in settings.sites.values_mut().filter_map(|it| it.ca.as_mut()) {
            *ca = path.with_file_name(&ca);
        }
        Ok(settings)
    }

    fn parse(content: &str) -> Result<Self, String> {
        let settings: Self =
            banquet_yaml::from_str(content, Dialect::Literal).map_err(|it| it.to_string())?;
        for (name, project) in &settings.projects {
            project
                .check()
                .map_err(|error| format!("project {name}: {error}"))?;
        }
        Ok(settings)
    }

    pub fn secrets(&self) -> impl Iterator<Item = &str> {
        let webhooks = self.projects.values().filter_map(|it| it.webhook.as_ref());
        webhooks
            .flat_map(|it| it.token.iter().chain([&it.secret]))
            .chain(self.sites.values().map(|it| &it.token))
            .map(String::as_str)
    }
}

impl ProjectSettings {
    fn check(&self) -> Result<(), String> {
        for name in self.environment.keys() {
            if name.is_empty() || name.contains('=') {
                return Err(format!(
                    "`environment` needs a name without `=` and one value: `{name}`"
                ));
            }
        }
        self.webhook
            .iter()
            .try_for_each(Webhook::check)
            .map_err(Into::into)
    }
}

impl Webhook {
    fn check(&self) -> Result<(), &'static str> {
        let is_plain = |it: char| it.is_ascii_alphanumeric() || "/-_.".contains(it);
        let is_inside = |it| matches!(it, Component::Normal(_) | Component::CurDir);
        if self.secret.is_empty() {
            Err("`secret` is empty")
        } else if !self.repository.contains('/') || !self.repository.chars().all(is_plain) {
            Err("`repository` must be OWNER/NAME")
        } else if self.branch.is_empty() || self.branch.starts_with("refs/") {
            Err("`branch` must be the name of a branch, such as main")
        } else if !self.directory.components().all(is_inside) {
            Err("`directory` must be inside of the repository")
        } else if self
            .api_url
            .as_ref()
            .is_some_and(|it| http_origin(it).is_none())
        {
            Err("`api_url` must be a URL")
        } else {
            Ok(())
        }
    }

    pub fn clone_url(&self) -> String {
        let api = self
            .api_url
            .as_deref()
            .unwrap_or(self.provider.public_api());
        let derived = || self.provider.clone_url_of(api, &self.repository);
        self.clone_url.clone().unwrap_or_else(derived)
    }

    /// Without a slash at its end. `None` if the settings do not tell whose token it is.
    pub fn api_url(&self) -> Option<String> {
        let given = self
            .api_url
            .as_ref()
            .map(|it| it.trim_end_matches('/').into());
        given.or_else(|| self.provider.api_of(&self.clone_url(), &self.repository))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_and_secrets_keep_their_spelling() {
        for written in ["08154711", "1.10", "0755", "NO", "1234e56", "null", ""] {
            let webhook = "{provider: gitlab, repository: a/b, branch: 1.10, secret: 007, gate: y}";
            let content =
                format!("projects: {{a: {{environment: {{V: {written} }}, webhook: {webhook}}}}}");
            let project = &Settings::parse(&content).unwrap().projects["a"];
            assert_eq!(project.environment["V"].0, written);
            let webhook = project.webhook.as_ref().unwrap();
            assert_eq!([&webhook.branch, &webhook.secret], ["1.10", "007"]);
            assert!(webhook.gate);
        }
    }

    #[test]
    fn sections_may_be_empty() {
        for content in [
            "",
            "projects:",
            "projects: {a: , b: {environment: , webhook: }}",
        ] {
            assert_eq!(Settings::parse(content).err(), None);
        }
    }

    #[test]
    fn mistakes_are_named_without_the_secrets() {
        let valid = "provider: github, repository: a/b, branch: main, secret: hunter2";
        for (keys, expected) in [
            (format!("{valid}, brunch: x"), "brunch"),
            (
                format!("{valid}, directory: ../x"),
                "`directory` must be inside",
            ),
            (
                format!("{valid}, api_url: nowhere"),
                "`api_url` must be a URL",
            ),
            (format!("{valid}, names: hunter2"), "line 3"),
            (valid.replace("github", "hunter2"), "github or gitlab"),
            (valid.replace("hunter2", "null"), "expected a string"),
            (valid.replace("a/b", "b"), "OWNER/NAME"),
            (valid.replace("main", "refs/heads/main"), "`branch`"),
            (valid.replace("hunter2", "''"), "`secret` is empty"),
        ] {
            let content = format!("projects:\n  shop:\n    webhook: {{{keys}}}");
            let error = Settings::parse(&content).err().unwrap();
            assert!(
                error.contains(expected) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
