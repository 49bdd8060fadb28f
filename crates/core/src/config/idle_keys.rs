//! Finds keys and values that are accepted, but have no effect.

use super::check::items;
use super::file_keys::{HOOK_KEYS, PROGRAM};
use super::loaded::Config;
use super::node::{Map, Node};
use super::problem::Problem;
use super::suggestion::resembles_any;

/// Test Kitchen accepts these below `kitchen` too.
const OF_TEST_KITCHEN: [&str; 4] = ["kitchen_root", "log_root", "log_overwrite", "debug"];
/// Options of `kitchen test` that users look for below `kitchen`.
const OPTIONS: [&str; 7] = [
    "strict",
    "require_tests",
    "concurrency",
    "fail_fast",
    "destroy",
    "seed",
    "progress",
];

pub(super) fn find(config: &Config) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let Some(entry) = config
        .tree
        .get("kitchen")
        .filter(|entry| !entry.node.is_null())
    {
        match entry.node.as_map() {
            Some(section) => problems.extend(check_program_keys(section, config)),
            None => problems.push(wrong_type("kitchen", &entry.node, "{gate: true}", config)),
        }
    }
    for lifecycle in config.sections("lifecycle") {
        if lifecycle.as_str().is_some() {
            problems.push(wrong_type(
                "lifecycle",
                lifecycle,
                "{post_create: [COMMAND]}",
                config,
            ));
        }
        let hooks = lifecycle
            .as_map()
            .into_iter()
            .flat_map(Map::values)
            .flat_map(|entry| entry.node.one_or_many());
        problems.extend(
            hooks
                .filter_map(Node::as_map)
                .flat_map(|hook| check_hook_keys(hook, config)),
        );
    }
    let roles = items(&config.tree, "suites")
        .iter()
        .filter_map(|suite| suite.get("roles"));
    for role in roles
        .flat_map(Node::one_or_many)
        .filter(|role| role.as_str().is_none())
    {
        problems.push(wrong_type("roles", role, "[web, cache]", config));
    }
    for platform in items(&config.tree, "platforms") {
        problems.extend(check_system_kind(platform, "os_type", "windows", config));
        problems.extend(check_system_kind(
            platform,
            "shell_type",
            "powershell",
            config,
        ));
    }
    problems
}

/// Every value except `special` means Unix, so only one that resembles it is a mistake.
fn check_system_kind(
    platform: &Node,
    key: &str,
    special: &str,
    config: &Config,
) -> Option<Problem> {
    let node = platform.get(key)?;
    let value = node
        .as_str()
        .filter(|value| *value != special && resembles_any(value, [special]))?;
    let problem = Problem::advice(format!("unknown value `{value}` of `{key}`"));
    Some(
        problem
            .at(&config.sources, node.span, "here")
            .suggest(value, [special]),
    )
}

fn wrong_type(key: &str, node: &Node, example: &str, config: &Config) -> Problem {
    Problem::advice(format!(
        "`{key}` has no effect, because it is {}",
        node.described()
    ))
    .at(&config.sources, node.span, "nothing reads this")
    .help(format!("Write it like `{key}: {example}`."))
}

fn check_program_keys(section: &Map, config: &Config) -> Vec<Problem> {
    let known = || PROGRAM.iter().map(|key| key.name);
    let mut problems = Vec::new();
    for (key, entry) in section {
        let message = format!("unknown key `{key}` of `kitchen`");
        let problem = match key.as_str() {
            "test_base_path" if entry.node.as_str().is_none() && !entry.node.is_null() => {
                problems.push(wrong_type(key, &entry.node, "test/integration", config));
                continue;
            }
            "log_level" => Problem::advice("`log_level` of `kitchen` does not change the output")
                .help("Use `--log-level`, or the variable KITCHEN_LOG."),
            key if known().any(|name| name == key) => continue,
            key if OF_TEST_KITCHEN.contains(&key) => {
                Problem::advice(format!("`{key}` of `kitchen` has no effect")).help("Remove it.")
            }
            key if OPTIONS.contains(&key) => Problem::advice(message).help(format!(
                "It is the option `--{}` of `kitchen test`.",
                key.replace('_', "-")
            )),
            key if resembles_any(key, ["step_timeout", "destroy_timeout", "gate"]) => {
                Problem::warning(message).suggest(key, known())
            }
            key => Problem::advice(message).suggest(key, known()),
        };
        problems.push(problem.at(&config.sources, entry.key, "nothing reads this"));
    }
    problems
}

fn check_hook_keys(hook: &Map, config: &Config) -> Vec<Problem> {
    let is_set = |key: &str| hook.get(key).is_some_and(|entry| !entry.node.is_null());
    // Such a hook has its own error.
    if !is_set("local") && !is_set("remote") {
        return Vec::new();
    }
    let known = || HOOK_KEYS.iter().map(|key| key.name);
    let mut problems = Vec::new();
    for (key, entry) in hook.iter().filter(|(key, _)| is_set(key)) {
        let problem = match key.as_str() {
            "remote" if is_set("local") => Problem::advice("`remote` has no effect beside `local`")
                .help("Write a list of two hooks."),
            "cwd" | "user" if !is_set("local") => {
                Problem::advice(format!("`{key}` has no effect on a remote hook"))
                    .help("Use `cd` or `sudo -u` in its command.")
            }
            "skippable" if is_set("local") => {
                Problem::advice("`skippable` has no effect on a local hook")
                    .help("If it may fail, end its command with `|| true`.")
            }
            key if known().any(|name| name == key) => continue,
            key => {
                Problem::advice(format!("`{key}` has no effect on a hook")).suggest(key, known())
            }
        };
        problems.push(problem.at(&config.sources, entry.key, "nothing reads this"));
    }
    problems
}
