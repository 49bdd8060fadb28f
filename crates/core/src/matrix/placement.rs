//! The platform of each suite in one cluster. `multisuites::platforms` makes placements, and the
//! steps and members of the cluster follow from one.

use std::collections::HashMap;
use std::sync::Arc;

use super::filter::Filter;
use super::model::platform_choice::PlatformChoice;

#[derive(Debug, Default)]
pub(crate) struct Placement {
    /// The platform, or the name of the combination (`server-centos-7-client-debian-12`).
    pub name: String,
    /// In the order of the multisuite's `platforms`. Empty if it has none.
    pub choices: Vec<PlatformChoice>,
    layout: Arc<Layout>,
}

/// What all combinations of a multisuite share.
#[derive(Debug, Default)]
pub(super) struct Layout {
    pub sources: HashMap<String, PlatformSource>,
    /// The suites of each key.
    pub suites_by_key: Vec<Vec<String>>,
}

/// Where a suite gets its platform from.
#[derive(Debug)]
pub(super) enum PlatformSource {
    /// The index of a key.
    Key(usize),
    Fixed(String),
}

/// How many of the platforms in question pass a filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Acceptance {
    None,
    Some,
    All,
}

impl Placement {
    /// All suites are on `platform`.
    pub(super) fn single(platform: &str) -> Self {
        Self {
            name: platform.to_owned(),
            ..Self::default()
        }
    }

    pub(super) fn combined(choices: Vec<PlatformChoice>, layout: Arc<Layout>) -> Self {
        let mut parts = Vec::new();
        for choice in &choices {
            let key = choice.key.replace(['*', '?'], "");
            parts.extend([key.trim_matches('-').to_owned(), choice.platform.clone()]);
        }
        parts.retain(|part| !part.is_empty());
        Self {
            name: parts.join("-"),
            choices,
            layout,
        }
    }

    pub(super) fn keys(&self) -> Vec<String> {
        self.choices
            .iter()
            .map(|choice| choice.key.clone())
            .collect()
    }

    /// The platform of all suites, unless this is a combination.
    pub fn single_platform(&self) -> Option<&str> {
        self.choices.is_empty().then_some(&self.name)
    }

    /// `None` in a combination, if there is no such suite.
    pub(super) fn platform_of(&self, suite: &str) -> Option<&str> {
        match self.layout.sources.get(suite) {
            Some(PlatformSource::Key(index)) => Some(&self.choices[*index].platform),
            Some(PlatformSource::Fixed(platform)) => Some(platform),
            None => self.single_platform(),
        }
    }

    pub(super) fn suites_by_key(&self) -> &[Vec<String>] {
        &self.layout.suites_by_key
    }

    /// Whether `filter` accepts the cluster, and the platforms of all its keys.
    pub(super) fn passes(&self, filter: &Filter) -> bool {
        self.judge(filter, []) == Acceptance::All
    }

    pub(super) fn passes_for(&self, filter: &Filter, suite: &str) -> bool {
        self.judge(filter, [suite]) == Acceptance::All
    }

    /// How many of `suites` pass `filter`. Without any, the keys count. A name that is not a suite leaves it open.
    pub(super) fn judge<'a>(
        &self,
        filter: &Filter,
        suites: impl IntoIterator<Item = &'a str>,
    ) -> Acceptance {
        if !filter.lets_combination(&self.choices) {
            return Acceptance::None;
        }
        let platforms = suites.into_iter().map(|suite| self.platform_of(suite));
        let Some(mut platforms) = platforms.collect::<Option<Vec<&str>>>() else {
            return Acceptance::Some;
        };
        if platforms.is_empty() {
            platforms.extend(self.choices.iter().map(|choice| &*choice.platform));
            platforms.extend(self.single_platform());
        }
        match platforms.iter().filter(|name| filter.lets(name)).count() {
            0 => Acceptance::None,
            count if count == platforms.len() => Acceptance::All,
            _ => Acceptance::Some,
        }
    }
}
