//! Bounds the settings that instances inherit. An instance whose suite or platform has its own
//! section gets a copy of the common one, so a small file can describe gigabytes.

use std::collections::HashSet;

use super::levels::Item;
use super::names::filter;
use crate::config::{Config, Node, Problem, Problems, Value};

/// Most bytes that the merged sections of all instances may take, as [`size`] estimates them.
const INHERITED_BYTES_LIMIT: u64 = 1 << 30;

/// Approximate memory for one value and its origin, without their text.
const BYTES_PER_VALUE: u64 = 200;

const SECTIONS: [&str; 5] = [
    "driver",
    "transport",
    "provisioner",
    "verifier",
    "lifecycle",
];

/// Returns an error if the merged sections would pass the limit.
pub(super) fn check(
    config: &Config,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
) -> Option<Problem> {
    let sections = SECTIONS.map(|key| Sizes::new(config, key, suites, platforms));
    let bounds = sections.iter().map(Sizes::upper_bound);
    if bounds.fold(0, u64::saturating_add) <= INHERITED_BYTES_LIMIT {
        return None;
    }
    let (mut total, mut merged) = (0, HashSet::new());
    for suite in suites {
        let Some(filter) = filter(suite.node, &config.sources, &mut Problems::default()) else {
            continue;
        };
        for platform in platforms.iter().filter(|it| filter.lets(it.name)) {
            for (section, sizes) in sections.iter().enumerate() {
                let (of_suite, of_platform) =
                    (sizes.suites[suite.first], sizes.platforms[platform.first]);
                // Instances share a merged section if the same levels contribute to it.
                let levels = (
                    of_suite.map(|_| suite.first),
                    of_platform.map(|_| platform.first),
                );
                if merged.insert((section, levels)) {
                    total += sizes.common + of_suite.unwrap_or(0) + of_platform.unwrap_or(0);
                }
            }
            if total > INHERITED_BYTES_LIMIT {
                return Some(too_large(config, suite));
            }
        }
    }
    None
}

fn too_large(config: &Config, suite: &Item<'_>) -> Problem {
    let limit = INHERITED_BYTES_LIMIT >> 30;
    Problem::error(format!(
        "the settings of all instances together take more than {limit} GiB"
    ))
    .at(
        &config.sources,
        suite.node.span,
        "the limit is passed at this suite",
    )
    .help("Each instance inherits the common settings. Put large data into a file of its own.")
}

/// The size of one section at each level that has it.
struct Sizes {
    common: u64,
    suites: Vec<Option<u64>>,
    platforms: Vec<Option<u64>>,
}

impl Sizes {
    fn new(config: &Config, key: &str, suites: &[Item<'_>], platforms: &[Item<'_>]) -> Self {
        let of_item = |item: &Item<'_>| item.node.get(key).map(|node| size(node, 0));
        Self {
            common: config.tree.get(key).map_or(0, |entry| size(&entry.node, 0)),
            suites: suites.iter().map(of_item).collect(),
            platforms: platforms.iter().map(of_item).collect(),
        }
    }

    /// The total size if no suite has `includes` or `excludes`.
    fn upper_bound(&self) -> u64 {
        let variants = |sizes: &[Option<u64>]| sizes.iter().flatten().count() as u64 + 1;
        let sum = |sizes: &[Option<u64>]| sizes.iter().flatten().sum::<u64>();
        let (suites, platforms) = (variants(&self.suites), variants(&self.platforms));
        (self.common.saturating_mul(suites * platforms))
            .saturating_add(sum(&self.suites).saturating_mul(platforms))
            .saturating_add(sum(&self.platforms).saturating_mul(suites))
    }
}

/// Estimates the bytes of `node` in a section, which stores the path of every value.
fn size(node: &Node, path_bytes: u64) -> u64 {
    let content = match &node.value {
        Value::Scalar(_) => node.as_str().map_or(0, str::len) as u64,
        Value::List(list) => list.iter().map(|item| size(item, path_bytes + 2)).sum(),
        Value::Map(map) => map
            .iter()
            .map(|(key, entry)| size(&entry.node, path_bytes + key.len() as u64 + 1))
            .sum(),
    };
    BYTES_PER_VALUE + path_bytes + content
}
