//! Limits on the size of the matrix, checked before it is built.
//!
//! Suites and steps are multiplied by the platforms, so a small file can describe more than fits
//! into memory.

use banquet_sdk::names;

use super::cluster::Matrix;
use super::levels::Item;
use super::names::Filter;
use crate::config::{self, Config, Node, Problem};

const MAX_INSTANCES: usize = 200_000;
/// Pairs of a suite or multisuite and a platform, including those that filters exclude.
const MAX_COMBINATIONS: usize = 2_000_000;
/// Steps of all clusters together.
const MAX_STEPS: usize = 1_000_000;
/// The keys of a step that can contain more steps.
const BLOCK_KEYS: [&str; 6] = [
    "steps",
    "concurrent",
    "during",
    "rolling",
    "before",
    "after",
];

/// Fails if the matrix of `config` would exceed a limit.
pub(super) fn check(
    config: &Config,
    suites: &[Item<'_>],
    platforms: &[Item<'_>],
) -> Result<(), Problem> {
    let multisuites = ["multisuites", "supersuites"].map(|key| config::items(&config.tree, key));
    let multisuites: Vec<&Node> = multisuites.into_iter().flatten().collect();
    let refuse = |description: String, limit: usize| {
        let span = config.tree.get("platforms").map(|entry| entry.key);
        Err(Problem::error(format!("{description}, and the limit is {limit}"))
            .at(&config.sources, span.unwrap_or_default(), "multiplied by these")
            .help("Check the loops of the template, or split the configuration into several files."))
    };
    let rows = suites.len() + multisuites.len();
    let combinations = rows.saturating_mul(platforms.len());
    if combinations > MAX_COMBINATIONS {
        let columns = platforms.len();
        return refuse(
            format!("{rows} suites on {columns} platforms are {combinations} possible instances"),
            MAX_COMBINATIONS,
        );
    }
    if combinations > MAX_INSTANCES {
        let counts = suites.iter().map(|it| count_platforms(it.node, platforms));
        let instances: usize = counts.sum();
        if instances > MAX_INSTANCES {
            let description = format!("the configuration has {instances} instances");
            return refuse(description, MAX_INSTANCES);
        }
    }
    let steps = multisuites
        .iter()
        .map(|node| count_steps(node).saturating_mul(count_platforms(node, platforms)))
        .fold(0, usize::saturating_add);
    if steps > MAX_STEPS {
        return refuse(format!("the clusters have {steps} steps in all"), MAX_STEPS);
    }
    Ok(())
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

/// The number of platforms that the filter of `node` accepts. An invalid filter is reported later.
fn count_platforms(node: &Node, platforms: &[Item<'_>]) -> usize {
    Filter::of(node).map_or(0, |filter| {
        platforms.iter().filter(|it| filter.lets(it.name)).count()
    })
}

fn count_steps(node: &Node) -> usize {
    match node.as_list() {
        Some(steps) => steps.len() + steps.iter().map(count_steps).sum::<usize>(),
        None => BLOCK_KEYS
            .iter()
            .filter_map(|key| node.get(key))
            .map(count_steps)
            .sum(),
    }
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
    fn excluded_instances_do_not_count() {
        let matrix = build(&list("s", 500, ", includes: [p7]"), 500, "").unwrap();
        assert_eq!(matrix.instances.len(), 500);
    }

    #[test]
    fn steps_in_blocks_count_once_for_each_platform() {
        let block = format!("{{concurrent: [{}]}}", "verify s0, ".repeat(1000));
        assert_eq!(
            build("[{name: s0}]", 1000, &block).err().unwrap(),
            "the clusters have 1001000 steps in all, and the limit is 1000000"
        );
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
