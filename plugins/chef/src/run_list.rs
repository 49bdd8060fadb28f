//! Expands the roles of a run list on the workstation.

use std::path::{Path, PathBuf};

use banquet_sdk::{Error, Result};
use banquet_sdk_tools::tool::read_json;
use banquet_system::text;
use serde_json::Value;

use crate::ruby_role;

/// The recipes of `run_list`, each once and in order. A role that is in none of the directories
/// `roles` adds nothing; the client reports it. Nor does one whose list Ruby computes; its name is
/// added to `computed`.
pub fn recipes(
    run_list: &[&str],
    roles: &[PathBuf],
    environment: &str,
    computed: &mut Vec<String>,
) -> Result<Vec<String>> {
    let mut pending: Vec<String> = run_list.iter().rev().map(|it| (*it).to_owned()).collect();
    let (mut recipes, mut seen_roles) = (Vec::new(), Vec::new());
    while let Some(entry) = pending.pop() {
        let inside = |kind: &str| entry.strip_prefix(kind)?.strip_suffix(']');
        if let Some(role) = inside("role[") {
            if !seen_roles.contains(&entry) {
                match of_role(role, roles, environment)? {
                    Some(entries) => pending.extend(entries.into_iter().rev()),
                    None => computed.push(role.to_owned()),
                }
                seen_roles.push(entry);
            }
            continue;
        }
        let recipe = inside("recipe[").unwrap_or(&entry);
        let recipe = recipe.split('@').next().unwrap_or(recipe).to_owned();
        if !recipes.contains(&recipe) {
            recipes.push(recipe);
        }
    }
    Ok(recipes)
}

fn of_role(name: &str, directories: &[PathBuf], environment: &str) -> Result<Option<Vec<String>>> {
    // A later directory overwrites an earlier one on the instance.
    for directory in directories.iter().rev() {
        let json = directory.join(format!("{name}.json"));
        if json.is_file() {
            return of_json_role(&json, environment).map(Some);
        }
        if let Ok(text) = std::fs::read(directory.join(format!("{name}.rb"))).map(text::from_bytes)
        {
            return Ok(ruby_role::run_list(&text, environment));
        }
    }
    Ok(Some(Vec::new()))
}

fn of_json_role(path: &Path, environment: &str) -> Result<Vec<String>> {
    let failed = |error: String| Error::action(format!("read {}: {error}", path.display()));
    let role: Value = read_json(path).map_err(failed)?;
    let list = role["env_run_lists"][environment].as_array();
    let entries = list.or(role["run_list"].as_array()).into_iter().flatten();
    Ok(entries
        .filter_map(Value::as_str)
        .map(String::from)
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_in_json_and_ruby_are_expanded_once() {
        let roles = tempfile::tempdir().unwrap();
        for (name, text) in [
            (
                "a.json",
                r#"{"run_list": ["no"], "env_run_lists": {"test": ["role[b]", "x"]}}"#,
            ),
            (
                "b.rb",
                "name 'b'\nrun_list(\n  'recipe[y::z@1.0]', # it's y\n  \"role[c]\"\n)\ndescription 'no'",
            ),
            ("c.rb", "run_list %w(role[a] recipe[w])\n"),
            ("d.rb", "run_list others"),
        ] {
            std::fs::write(roles.path().join(name), text).unwrap();
        }
        let run_list = ["role[a]", "role[missing]", "role[d]", "recipe[x]"];
        let mut computed = Vec::new();
        let recipes = recipes(&run_list, &[roles.path().into()], "test", &mut computed).unwrap();
        assert_eq!(recipes, ["y::z", "w", "x"]);
        assert_eq!(computed, ["d"]);
    }
}
