//! Limits on the size of the matrix, checked before it is built.
//!
//! Suites are multiplied by the platforms, so a small file can describe more than fits
//! into memory. So can settings: an instance whose suite or platform has its own section gets a
//! copy of the common one. Steps are counted in `multisuites::step_count`.

use std::collections::HashSet;

use banquet_sdk::names;

use super::filter::Filter;
use crate::config::{self, Config, Node, Problem, Span, Value};
use crate::matrix::model::cluster::Matrix;
use crate::matrix::sections::levels::Item;

pub(super) const MAX_INSTANCES: usize = 200_000;
/// Pairs of a suite or multisuite and a platform, including those that filters exclude.
const MAX_COMBINATIONS: usize = 2_000_000;
/// Merged sections of all instances together, as [`estimate_bytes`] counts them.
const MAX_SETTINGS_BYTES: u64 = 1 << 30;
/// Approximate memory for one value and its origin, without their text.
const BYTES_PER_VALUE: u64 = 200;
const SECTIONS: [&str; 5] = [
    "driver",
    "transport",
    "provisioner",
    "verifier",
    "lifecycle",
];

/// Fails if the matrix of `config` would exceed a limit.
pub(super) fn check(
    config: &Config,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
) -> Result<(), Problem> {
    let refuse = |description: String, limit: usize| {
        let span = config.tree.get("platforms").map(|entry| entry.key);
        Err(Problem::error(format!("{description}, and the limit is {limit}"))
            .at(&config.sources, span.unwrap_or_default(), "multiplied by these")
            .help("Check the loops of the template, or split the configuration into several files."))
    };
    let rows = suites.len() + config::tree::multisuites(&config.tree).count();
    let combinations = rows.saturating_mul(platforms.len());
    if combinations > MAX_COMBINATIONS {
        let columns = platforms.len();
        return refuse(
            format!("{rows} suites on {columns} platforms are {combinations} possible instances"),
            MAX_COMBINATIONS,
        );
    }
    let (instances, oversized_suite) = measure_instances(config, suites, platforms);
    if instances > MAX_INSTANCES {
        return refuse(
            format!("the configuration has {instances} instances"),
            MAX_INSTANCES,
        );
    }
    let Some(span) = oversized_suite else {
        return Ok(());
    };
    let limit = MAX_SETTINGS_BYTES >> 30;
    let message = format!("the settings of all instances together take more than {limit} GiB");
    Err(Problem::error(message)
        .at(&config.sources, span, "the limit is passed at this suite")
        .help("Each instance inherits the common settings. Put large data into a file of its own."))
}

/// Counts the instances, and finds the suite at which their settings pass [`MAX_SETTINGS_BYTES`].
fn measure_instances(
    config: &Config,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
) -> (usize, Option<Span>) {
    let common = SECTIONS.map(|key| {
        config
            .tree
            .get(key)
            .map_or(0, |it| estimate_bytes(&it.node, 0))
    });
    // The index of the item and the size, for each section that a suite or platform has.
    let own_sections = |item: &Item<'_>| {
        SECTIONS.map(|key| Some((item.first, estimate_bytes(item.sections.get(key)?, 0))))
    };
    let of_platforms = Vec::from_iter(platforms.iter().map(own_sections));
    let (mut instances, mut oversized_suite) = (0, None);
    let (mut bytes, mut merged) = (0, HashSet::new());
    for suite in suites {
        let of_suite = own_sections(suite);
        for platform in accepted_platforms(suite.node, platforms) {
            instances += 1;
            let of_platform = &of_platforms[platform.first];
            for (section, common) in common.iter().enumerate() {
                let levels = [of_suite[section], of_platform[section]];
                let size = common + levels[0].map_or(0, |it| it.1) + levels[1].map_or(0, |it| it.1);
                // Instances share a merged section if the same levels contribute to it.
                if size > 0 && bytes <= MAX_SETTINGS_BYTES && merged.insert((section, levels)) {
                    bytes += size;
                }
            }
        }
        if bytes > MAX_SETTINGS_BYTES {
            oversized_suite.get_or_insert(suite.node.span);
        }
    }
    (instances, oversized_suite)
}

/// Estimates the bytes of `node` in a section, which stores the path of every value.
pub(super) fn estimate_bytes(node: &Node, path_bytes: u64) -> u64 {
    let content = match &node.value {
        Value::Scalar(_) => node.as_str().map_or(0, str::len) as u64,
        Value::List(list) => list
            .iter()
            .map(|item| estimate_bytes(item, path_bytes + 2))
            .sum(),
        Value::Map(map) => map
            .iter()
            .map(|(key, entry)| estimate_bytes(&entry.node, path_bytes + key.len() as u64 + 1))
            .sum(),
    };
    BYTES_PER_VALUE + path_bytes + content
}

/// Refuses the first instance or cluster whose name is too long for the names of its files.
pub(super) fn check_names(matrix: &Matrix, config: &Config) -> Option<Problem> {
    let instances = matrix.instances.iter().map(|it| (&it.name, &it.origin));
    let clusters = matrix.clusters.iter().map(|it| (&it.name, &it.origin));
    let mut names = instances.chain(clusters);
    let (name, origin) = names.find(|(name, _)| name.len() > names::LONGEST)?;
    let problem = Problem::error(format!(
        "the name of an instance or cluster has {} bytes, and the limit is {}",
        name.len(),
        names::LONGEST
    ))
    .help("Shorten the name of the suite, the multisuite or the platform.");
    Some(match origin {
        Some(origin) => problem.at_origin(&config.sources, origin, "here"),
        None => problem,
    })
}

/// The platforms that the filter of `node` accepts. An invalid filter is reported later.
fn accepted_platforms<'a>(node: &Node, platforms: &'a [Item<'a>]) -> Vec<&'a Item<'a>> {
    let accepted = |filter: Filter| platforms.iter().filter(|it| filter.lets(it.name)).collect();
    Filter::of_suite(node).map(accepted).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use crate::matrix::tests::load;
    use crate::matrix::{Matrix, NoPlugins};

    fn list(prefix: &str, count: usize, keys: &str) -> String {
        let items: Vec<_> = (0..count)
            .map(|number| format!("{{name: {prefix}{number}{keys}}}"))
            .collect();
        format!("[{}]", items.join(", "))
    }

    fn build(suites: &str, platforms: usize, steps: &str) -> Result<Matrix, String> {
        let mut text = format!(
            "suites: {suites}\nplatforms: {}\n",
            list("p", platforms, "")
        );
        if !steps.is_empty() {
            text += &format!("multisuites: [{{name: all, steps: [{steps}]}}]\n");
        }
        Matrix::build(&load(&text).unwrap(), &NoPlugins)
            .map_err(|error| error.problems[0].message.clone())
    }

    #[test]
    fn too_many_instances_are_refused() {
        assert_eq!(
            build(&list("s", 500, ""), 500, "").err().unwrap(),
            "the configuration has 250000 instances, and the limit is 200000"
        );
        let message = build(&list("s", 1500, ""), 1500, "").err().unwrap();
        assert!(message.contains("2250000 possible instances"), "{message}");
    }

    #[test]
    fn a_name_too_long_for_a_file_is_refused() {
        let with_length = |length| build(&list(&"s".repeat(length), 1, ""), 1, "").err();
        assert_eq!(with_length(236), None);
        assert!(with_length(237).unwrap().contains("241 bytes"));
    }

    #[test]
    fn inherited_settings_have_a_limit() {
        let own = format!(", driver: {{a: [{}]}}", "1, ".repeat(6000));
        let text = format!(
            "suites: {}\nplatforms: {}\n",
            list("s", 1, &own),
            list("p", 1000, ", driver: {b: 1}")
        );
        let error = Matrix::build(&load(&text).unwrap(), &NoPlugins).unwrap_err();
        assert!(error.to_string().ends_with("more than 1 GiB"), "{error}");
    }

    #[test]
    fn excluded_instances_do_not_count() {
        let matrix = build(&list("s", 500, ", includes: [p7]"), 500, "").unwrap();
        assert_eq!(matrix.instances.len(), 500);
    }

    #[test]
    fn chaos_schedule_has_a_limit() {
        let with_chaos = |keys: &str| {
            let steps = format!("converge s0, converge s1, chaos: {{faults: [kill], {keys}}}");
            build(&list("s", 2, ""), 1, &steps).err()
        };
        assert_eq!(with_chaos("every: 1s, for: 7d"), None);
        assert_eq!(
            with_chaos("every: 1ms, for: 1h").unwrap(),
            "`chaos` would set 3599999 faults, and the limit is 1000000"
        );
    }
}
