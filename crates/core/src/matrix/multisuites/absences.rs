//! Explains a member whose suite does not run on the platform that its cluster gives it.

use std::collections::HashMap;
use std::sync::Arc;

use indexmap::IndexMap;

use super::membership::SuiteNames;
use super::multisuite::Multisuite;
use crate::config::{Problem, Sources, Span};
use crate::matrix::model::instance::Instance;
use crate::matrix::placement::Placement;
use crate::matrix::sections::levels::Item;

pub(super) struct Absences<'a> {
    suites: HashMap<&'a str, &'a Item<'a>>,
    originals: &'a [Arc<Instance>],
    names: &'a SuiteNames<'a>,
    sources: &'a Sources,
    /// The results of [`propose_platforms`], by the position of the multisuite.
    proposals: HashMap<usize, Option<String>>,
}

impl<'a> Absences<'a> {
    pub fn new(
        suites: &'a [Item<'a>],
        originals: &'a [Arc<Instance>],
        names: &'a SuiteNames<'a>,
        sources: &'a Sources,
    ) -> Self {
        Self {
            suites: suites.iter().map(|suite| (suite.name, suite)).collect(),
            originals,
            names,
            sources,
            proposals: HashMap::new(),
        }
    }

    /// `step` is the place that needs `suite`.
    pub fn explain(
        &mut self,
        suite: &str,
        step: Span,
        multisuite: &Multisuite<'_>,
        placement: &Placement,
    ) -> Problem {
        let name = multisuite.name;
        let platform = placement.platform_of(suite).unwrap_or_default();
        let proposal = self.proposals.entry(multisuite.position);
        let proposal =
            proposal.or_insert_with(|| propose_platforms(multisuite, self.names, self.originals));
        let help = match (placement.single_platform(), proposal) {
            (None, _) => {
                format!("Change `platforms` of `{name}`, or let the suite run on `{platform}`.")
            }
            (Some(_), Some(key)) => format!(
                "No one platform has all members. To give each its own, add `{key}` to `{name}`."
            ),
            (Some(_), None) => format!(
                "Exclude `{platform}` from `{name}` or from this step as well, or let the suite run on it."
            ),
        };
        let filter = self.suites.get(suite).and_then(|item| {
            let map = item.node.as_map()?;
            Some(map.get("includes").or_else(|| map.get("excludes"))?.key)
        });
        let message =
            format!("the suite `{suite}` is excluded on `{platform}`, where `{name}` needs it");
        Problem::error(message)
            .at(self.sources, step, "needed here")
            .at(self.sources, filter.unwrap_or_default(), "excluded here")
            .help(help)
    }
}

/// The key `platforms` for a multisuite whose members have no platform in common.
fn propose_platforms(
    multisuite: &Multisuite<'_>,
    names: &SuiteNames<'_>,
    originals: &[Arc<Instance>],
) -> Option<String> {
    let members = names.named_members(multisuite);
    let mut first_platforms = IndexMap::new();
    let mut counts: HashMap<&str, usize> = HashMap::new();
    for Instance {
        suite, platform, ..
    } in originals.iter().map(AsRef::as_ref)
    {
        if members.contains(suite.as_str()) {
            first_platforms.entry(suite).or_insert(platform);
            *counts.entry(platform).or_default() += 1;
        }
    }
    let has_common = counts.values().any(|count| *count == members.len());
    if has_common || first_platforms.len() < members.len() {
        return None;
    }
    let keys = first_platforms.iter();
    let keys: Vec<String> = keys
        .map(|(suite, platform)| format!("{suite}: {platform}"))
        .collect();
    Some(format!("platforms: {{{}}}", keys.join(", ")))
}
