//! `count` of a suite. `{name: web, count: 2}` becomes the ordinary suites `web1` and `web2`, which have
//! the role `web`.

use banquet_sdk::values::parse_integer;
use banquet_stack::compose;
use banquet_system::text::unquoted;
use serde_json::json;

use super::generated::{extend_list, insert};
use super::node::{Map, Node, Value};
use super::problem::{Problem, Problems};
use super::source::Sources;

const KEY: &str = "count";

/// The entry of a numbered suite that has the name in the file.
pub(crate) const BASE_NAME: &str = "kitchen/base";

const MAX_COUNT: usize = 1000;
/// The size of all numbered suites together, as JSON.
const MAX_BYTES: usize = 4 << 20;

pub(super) fn expand(tree: &mut Map, sources: &Sources, problems: &mut Problems) {
    let has_multisuites = super::tree::has_multisuites(tree);
    let Some(Value::List(suites)) = tree.get_mut("suites").map(|entry| &mut entry.node.value)
    else {
        return;
    };
    let mut bytes = 0;
    for suite in std::mem::take(suites) {
        let Some(count) = suite.get(KEY).filter(|count| !count.is_null()) else {
            suites.push(suite);
            continue;
        };
        let checked = if is_service(&suite) {
            Err(
                Problem::warning("`count` has no effect on a Compose service").help(
                    "Remove it, and give the service `deploy: {replicas: N}` in the Compose file.",
                ),
            )
        } else if has_multisuites {
            read_count(count, &suite, &mut bytes)
        } else {
            // Test Kitchen ignores the key, and its files must keep their instances.
            Err(Problem::warning("`count` has no effect in a file without multisuites")
                .help("Join the machines into a cluster: `multisuites: [{name: cluster, steps: [converge all, verify all]}]`."))
        };
        match checked {
            Ok(count) => suites.extend((1..=count).filter_map(|number| numbered(&suite, number))),
            Err(problem) => {
                problems.push(problem.at(sources, count.span, "here"));
                suites.push(suite);
            }
        }
    }
}

fn is_service(suite: &Node) -> bool {
    let driver = suite.get("driver").and_then(|driver| driver.get("name"));
    driver.and_then(Node::as_str) == Some(compose::NAME)
}

/// Adds the size of the numbered suites to `bytes`.
fn read_count(node: &Node, suite: &Node, bytes: &mut usize) -> Result<usize, Problem> {
    let count = parse_integer::<usize>(&unquoted(&node.to_json()))
        .ok()
        .filter(|count| (1..=MAX_COUNT).contains(count))
        .ok_or_else(|| {
            Problem::error(format!(
                "`count` must be a number from 1 to {MAX_COUNT}, and is {}",
                node.described()
            ))
        })?;
    *bytes += count * suite.to_json().to_string().len();
    if *bytes > MAX_BYTES {
        return Err(Problem::error(format!(
            "`count` makes the suites larger than {} MiB",
            MAX_BYTES >> 20
        ))
        .help("Lower it, or put large settings into files of their own."));
    }
    Ok(count)
}

/// `None` for a suite without a name, which has its own error.
fn numbered(suite: &Node, number: usize) -> Option<Node> {
    let name = suite.get("name")?;
    let base = name.as_str()?;
    let separator = if base.ends_with(|last: char| last.is_ascii_digit()) {
        "-"
    } else {
        ""
    };
    let mut map = suite.as_map()?.clone();
    insert(
        &mut map,
        "name",
        &json!(format!("{base}{separator}{number}")),
        name.span,
    );
    insert(&mut map, BASE_NAME, &json!(base), name.span);
    if !suite
        .get("roles")
        .is_some_and(|roles| roles.one_or_many().contains(name))
    {
        extend_list(&mut map, "roles", &[base], name.span);
    }
    Some(Node::map(map, suite.span))
}
