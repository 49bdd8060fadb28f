//! The `variable` blocks of a module, which decide how a text is read.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk_tools::tool::file_name;
use hcl::edit::parser::parse_body;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::syntax::{self, Assignments};
use crate::sources;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Declarations {
    /// The attributes of each block, such as `type` and `default`.
    blocks: BTreeMap<String, Assignments>,
    /// False if a file could not be read, or if there is none, as in a directory of Terragrunt.
    pub is_complete: bool,
}

pub(super) static UNKNOWN: Declarations = Declarations {
    blocks: BTreeMap::new(),
    is_complete: false,
};

impl Declarations {
    pub fn read(module: &Path) -> Self {
        let mut paths: Vec<PathBuf> = sources::configuration_files(module).collect();
        paths.sort_by_key(|path| is_override(path));
        let mut declarations = Self {
            blocks: BTreeMap::new(),
            is_complete: !paths.is_empty(),
        };
        for path in paths {
            let blocks = read_blocks(&path);
            declarations.is_complete &= blocks.is_some();
            for (name, mut attributes) in blocks.unwrap_or_default() {
                attributes.remove("description");
                declarations
                    .blocks
                    .entry(name)
                    .or_default()
                    .extend(attributes);
            }
        }
        declarations
    }

    pub fn contains(&self, name: &str) -> bool {
        self.blocks.contains_key(name)
    }

    /// Whether it is certain that the module's files do not declare `name`.
    pub fn lacks(&self, name: &str) -> bool {
        self.is_complete && !self.contains(name)
    }

    /// Whether an attribute such as `sensitive` is true.
    pub fn has_flag(&self, name: &str, flag: &str) -> bool {
        self.attribute(name, flag) == Some("true")
    }

    pub fn defaults(&self) -> Assignments {
        self.blocks
            .iter()
            .filter_map(|(name, attributes)| {
                Some((name.clone(), attributes.get("default")?.clone()))
            })
            .collect()
    }

    pub fn type_of(&self, name: &str) -> Option<&str> {
        self.attribute(name, "type")
    }

    /// Files in JSON, and those for Terraform 0.11, have quotes around types and flags.
    fn attribute(&self, name: &str, key: &str) -> Option<&str> {
        Some(self.blocks.get(name)?.get(key)?.trim_matches('"'))
    }

    /// The expression for a text, by the tool's rule for `-var`: it is a string, unless the variable's
    /// type allows a list or a map.
    pub fn text_to_expression(&self, name: &str, text: &str) -> String {
        let trimmed = text.trim();
        let is_collection = trimmed.starts_with(['[', '{']);
        let is_code = match self.type_of(name) {
            None => is_collection && !self.contains(name),
            Some("string" | "number" | "bool") => false,
            Some("any") => is_collection || serde_json::from_str::<Value>(trimmed).is_ok(),
            Some(_) => true,
        };
        if is_code && syntax::is_expression(trimmed) {
            trimmed.into()
        } else {
            syntax::quote(text)
        }
    }
}

/// The tool reads these files last, and their attributes replace the others.
fn is_override(path: &Path) -> bool {
    let name = file_name(path);
    name.starts_with("override.") || name.contains("_override.")
}

fn read_blocks(path: &Path) -> Option<Vec<(String, Assignments)>> {
    let source = sources::read(path)?;
    if path
        .extension()
        .is_some_and(|extension| extension == "json")
    {
        let json: Value = serde_json::from_str(&source).ok()?;
        let Some(variables) = json.as_object()?.get("variable") else {
            return Some(Vec::new());
        };
        let variables = variables.as_object()?.iter();
        return variables
            .map(|(name, block)| Some((name.clone(), syntax::list_properties(block)?)))
            .collect();
    }
    parse_body(&source)
        .ok()?
        .get_blocks("variable")
        .map(|block| {
            let name = block.labels.first()?.as_str().into();
            Some((name, syntax::list_attributes(&block.body, &source)))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_declared_type_decides_whether_a_text_is_code() {
        let module = tempfile::tempdir().unwrap();
        for (name, source) in [
            (
                "a_override.tf",
                "variable \"changed\" { type = list(number) }",
            ),
            (
                "main.tf",
                "variable \"changed\" { type = string }\nvariable \"untyped\" {}\nvariable \"free\" { type = any }",
            ),
            (
                "more.tf.json",
                r#"{"variable": {"policy": {"type": "string"}}}"#,
            ),
        ] {
            std::fs::write(module.path().join(name), source).unwrap();
        }
        let declarations = Declarations::read(module.path());
        for (name, text, expression) in [
            ("changed", " [1]", "[1]"),
            ("changed", "[1", "\"[1\""),
            ("untyped", "[1]", "\"[1]\""),
            ("policy", "{}", "\"{}\""),
            ("free", "7", "7"),
            ("free", "007", "\"007\""),
            ("free", "eu-west-1", "\"eu-west-1\""),
        ] {
            assert_eq!(
                declarations.text_to_expression(name, text),
                expression,
                "{name}"
            );
        }
        assert!(declarations.lacks("other"));
        std::fs::write(module.path().join("broken.tf"), "variable {").unwrap();
        assert!(!Declarations::read(module.path()).lacks("other"));
    }
}
