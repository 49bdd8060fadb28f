//! Reads the value of `compose`, at the top of the file or on a platform.

use banquet_stack::compose::{CopyOptions, Project};
use serde_json::Value as Json;

use crate::config::file_keys::COMPOSE_KEYS;
use crate::config::node::{Node, Value};
use crate::config::problem::Problem;
use crate::config::source::Sources;

/// Puts `node` over `project` and `copy`. Lists are replaced, and variables add up.
pub(super) fn apply(
    project: &mut Project,
    copy: &mut CopyOptions,
    node: &Node,
    sources: &Sources,
) -> Result<(), Problem> {
    let Some(map) = node.as_map() else {
        project.files = texts("compose", node, sources)?;
        return Ok(());
    };
    for (key, entry) in map {
        match key.as_str() {
            "files" => project.files = texts(key, &entry.node, sources)?,
            "profiles" => project.profiles = texts(key, &entry.node, sources)?,
            "env_file" => project.env_file = texts(key, &entry.node, sources)?,
            "environment" => add_variables(project, &entry.node, sources)?,
            "mounts" => {
                copy.has_private_mounts =
                    is_first_word(key, ["private", "shared"], &entry.node, sources)?;
            }
            "shared" => copy.shared = texts(key, &entry.node, sources)?,
            "empty" => copy.empty = texts(key, &entry.node, sources)?,
            "ports" => {
                copy.publishes_ports =
                    is_first_word(key, ["publish", "none"], &entry.node, sources)?;
            }
            "restart" => {
                copy.keeps_restart_policies =
                    is_first_word(key, ["keep", "until-healthy"], &entry.node, sources)?;
            }
            "volumes" => {
                copy.has_memory_volumes =
                    is_first_word(key, ["memory", "disk"], &entry.node, sources)?;
            }
            "health" => {
                copy.checks_health_directly =
                    is_first_word(key, ["direct", "engine"], &entry.node, sources)?;
            }
            _ => {
                return Err(Problem::error(format!("unknown key `{key}` in `compose`"))
                    .at(sources, entry.key, "nothing reads this")
                    .suggest(key, COMPOSE_KEYS.iter().map(|it| it.name)));
            }
        }
    }
    Ok(())
}

fn is_first_word(
    key: &str,
    [first, second]: [&str; 2],
    node: &Node,
    sources: &Sources,
) -> Result<bool, Problem> {
    match node.as_str() {
        Some(word) if word == first || word == second => Ok(word == first),
        _ => Err(wrong_type(
            key,
            &format!("`{first}` or `{second}`"),
            node,
            sources,
        )),
    }
}

fn add_variables(project: &mut Project, node: &Node, sources: &Sources) -> Result<(), Problem> {
    if node.as_map().is_none() && !node.is_null() {
        return Err(wrong_type("environment", "a map", node, sources));
    }
    for (name, entry) in node.as_map().into_iter().flatten() {
        let value = text(name, &entry.node, sources)?;
        project.environment.insert(name.clone(), value);
    }
    Ok(())
}

fn texts(key: &str, node: &Node, sources: &Sources) -> Result<Vec<String>, Problem> {
    let given = node.one_or_many().iter().filter(|item| !item.is_null());
    given.map(|item| text(key, item, sources)).collect()
}

/// A number stays as it is written: version `1.10` is not `1.1`.
fn text(key: &str, node: &Node, sources: &Sources) -> Result<String, Problem> {
    match &node.value {
        Value::Scalar(Json::String(text)) => Ok(text.clone()),
        Value::Scalar(Json::Null) => Ok(String::new()),
        Value::Scalar(value) => Ok(sources.spelling(node.span, value)),
        _ => Err(wrong_type(key, "text", node, sources)),
    }
}

fn wrong_type(key: &str, expected: &str, node: &Node, sources: &Sources) -> Problem {
    let message = format!("`{key}` must be {expected}, and is {}", node.described());
    Problem::error(message).at(sources, node.span, "here")
}
