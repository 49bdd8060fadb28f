//! Keeps or reports the spelling of variables, which YAML changes: `1.10` is 1.1, and `NO` is false.
//! The logins of management controllers keep theirs too.

use serde_json::Value as Json;

use super::key::BLOCK_KEYS;
use super::node::{Node, Value};
use super::problem::Problem;
use super::source::{Source, Span};

use std::collections::HashSet;
use std::sync::Arc;

/// Keys whose value is a map of variables.
const VARIABLE_KEYS: [&str; 5] = [
    "environment",
    "env",
    "env_vars",
    "environment_vars",
    "environment_variables",
];

/// The key for the variables of a module of Terraform. They have types, so their values stay.
const MODULE_VARIABLES: &str = "variables";

/// Keys that lead to the maps of variables. Below other keys, such as `attributes`, `environment` is data.
const STRUCTURE_KEYS: [&str; 12] = [
    "platforms",
    "suites",
    "lifecycle",
    "provisioner",
    "provisioner_config",
    "verifier",
    "verifier_config",
    "shellout_opts",
    "multisuites",
    "supersuites",
    "wait",
    "ready",
];

/// Texts below `driver` that are taken as written. A plugin sees only the parsed value, and a
/// controller locks the account after a few wrong passwords.
const LITERAL_DRIVER_PATHS: [&[&str]; 3] = [
    &["hosts", "bmc", "username"],
    &["hosts", "bmc", "password"],
    &["hosts", "bmc", "fingerprint"],
];

/// In multisuites, turns the values of variables into the text that was written. Elsewhere the
/// values stay as Test Kitchen reads them, with a warning if that changes the text.
pub(super) fn preserve_variables(
    document: &mut Node,
    source: &Arc<Source>,
    warnings: &mut Vec<Problem>,
) {
    let places = warnings.iter().filter_map(Problem::place);
    let reported = places.map(|place| place.span).collect();
    Walker {
        source,
        warnings,
        reported,
    }
    .visit(document, false);
}

struct Walker<'a> {
    source: &'a Arc<Source>,
    warnings: &'a mut Vec<Problem>,
    reported: HashSet<Span>,
}

impl Walker<'_> {
    fn visit(&mut self, node: &mut Node, in_multisuite: bool) {
        match &mut node.value {
            Value::Scalar(_) => {}
            Value::List(list) => list
                .iter_mut()
                .for_each(|item| self.visit(item, in_multisuite)),
            Value::Map(map) => {
                for (key, entry) in map {
                    let key = key.as_str();
                    let is_hook = ["pre_", "post_", "finally_"]
                        .iter()
                        .any(|it| key.starts_with(it));
                    if let (true, Value::Map(variables)) =
                        (VARIABLE_KEYS.contains(&key), &mut entry.node.value)
                    {
                        for (name, variable) in variables {
                            self.check_variable(name, &mut variable.node, in_multisuite);
                        }
                    } else if key == MODULE_VARIABLES {
                        self.check_module_variables(key, &entry.node);
                    } else if matches!(key, "driver" | "driver_config") {
                        if let Value::Map(settings) = &entry.node.value
                            && let Some(variables) = settings.get(MODULE_VARIABLES)
                        {
                            self.check_module_variables(MODULE_VARIABLES, &variables.node);
                        }
                        for path in LITERAL_DRIVER_PATHS {
                            self.restore_spelling(&mut entry.node, path);
                        }
                    } else if is_hook || STRUCTURE_KEYS.contains(&key) || BLOCK_KEYS.contains(&key)
                    {
                        let is_multisuites = matches!(key, "multisuites" | "supersuites");
                        self.visit(&mut entry.node, in_multisuite || is_multisuites);
                    }
                }
            }
        }
    }

    fn restore_spelling(&self, node: &mut Node, path: &[&str]) {
        match (&mut node.value, path) {
            (Value::List(list), _) => {
                for item in list {
                    self.restore_spelling(item, path);
                }
            }
            (Value::Map(map), [key, rest @ ..]) => {
                if let Some(entry) = map.get_mut(*key) {
                    self.restore_spelling(&mut entry.node, rest);
                }
            }
            (Value::Scalar(value), []) if !value.is_null() => {
                if let Some(written) = self.source.spelling(node.span, value) {
                    *value = written.into();
                }
            }
            _ => {}
        }
    }

    fn check_variable(&mut self, name: &str, node: &mut Node, in_multisuite: bool) {
        let Value::Scalar(value @ (Json::Number(_) | Json::Bool(_) | Json::Null)) = &node.value
        else {
            return;
        };
        let Some(written) = self.source.spelling(node.span, value) else {
            return;
        };
        if in_multisuite {
            node.value = Value::Scalar(written.into());
        } else {
            self.report_change(name, node, Problem::warning);
        }
    }

    fn check_module_variables(&mut self, name: &str, node: &Node) {
        match &node.value {
            Value::Scalar(_) => self.report_change(name, node, Problem::advice),
            Value::List(items) => {
                for item in items {
                    self.check_module_variables(name, item);
                }
            }
            Value::Map(entries) => {
                for (key, entry) in entries {
                    self.check_module_variables(key, &entry.node);
                }
            }
        }
    }

    fn report_change(&mut self, name: &str, node: &Node, to_problem: fn(String) -> Problem) {
        if let Value::Scalar(value @ (Json::Number(_) | Json::Bool(_))) = &node.value
            && let Some(written) = self.source.spelling(node.span, value)
            && value.to_string().as_str() != written
            && self.reported.insert(node.span)
        {
            let problem = to_problem(format!("YAML changes the value of the variable {name}"));
            let problem =
                problem.in_source(self.source.clone(), node.span, &format!("read as {value}"));
            self.warnings
                .push(problem.help("Put the value in quotes to keep its spelling."));
        }
    }
}
