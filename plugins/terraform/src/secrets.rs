//! Finds the secrets that only the module's own files reveal: values in files of variables, and values
//! of variables that the module declares `sensitive`.

use std::path::{Path, PathBuf};

use banquet_sdk::Context;
use banquet_sdk_tools::{Secrets, files};
use serde_json::Value;

use crate::settings::Module;
use crate::sources;
use crate::variables::Variables;

/// The secrets for the driver's context `cx`. The tool reports the files that cannot be read.
pub(crate) fn find(cx: &Context) -> Vec<String> {
    let (Ok(module), Ok(variables)) = (Module::from_context(cx), Variables::configured(cx)) else {
        return Vec::new();
    };
    let directory = module.path(&cx.root);
    let named = variables.files().map(|it| files::locate(it, &cx.root));
    let paths: Vec<PathBuf> = named.chain(sources::variable_files(&directory)).collect();
    let of_files = paths.iter().filter_map(|it| sources::parse(it));
    let sensitive = list_sensitive_variables(&directory);
    let mut secrets = Vec::new();
    for values in of_files.chain([variables.values()]) {
        for value in sensitive.iter().filter_map(|name| values.get(name)) {
            add_leaves(value, &mut secrets);
        }
        Secrets::collect(&Value::Object(values), &mut secrets);
    }
    secrets
}

fn list_sensitive_variables(directory: &Path) -> Vec<String> {
    let sources = sources::configuration_files(directory).filter_map(|it| sources::parse(&it));
    let declared = sources.filter_map(|mut source| match source.remove("variable")? {
        Value::Object(variables) => Some(variables),
        _ => None,
    });
    let sensitive = declared.flatten().filter(|(_, it)| it["sensitive"] == true);
    sensitive.map(|(name, _)| name).collect()
}

fn add_leaves(value: &Value, secrets: &mut Vec<String>) {
    match value {
        Value::Object(map) => map.values().for_each(|it| add_leaves(it, secrets)),
        Value::Array(list) => list.iter().for_each(|it| add_leaves(it, secrets)),
        Value::String(text) => secrets.push(text.clone()),
        Value::Number(number) => secrets.push(number.to_string()),
        Value::Null | Value::Bool(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};
    use serde_json::json;

    use super::*;

    #[test]
    fn secrets_are_known_by_their_name_or_their_declaration() {
        let root = tempfile::tempdir().unwrap();
        let module = "variable \"licence\" {\n  type = map(string)\n  sensitive = true\n}\nvariable \"size\" {}\n\
                      resource \"a\" \"b\" { c = [for x in var.y : \"${x}\" if x != null] }\n";
        for (name, text) in [
            ("main.tf", module),
            ("broken.tf", "variable {"),
            (
                "pin.tf.json",
                r#"{"variable": {"pin": {"sensitive": true}}}"#,
            ),
            (
                "named.tfvars",
                "db_password = \"in-named\"\nsize = \"large\"\n",
            ),
            ("a.auto.tfvars.json", r#"{"licence": {"code": "in-auto"}}"#),
            ("unused.tfvars", "db_password = \"unused\"\n"),
        ] {
            std::fs::write(root.path().join(name), text).unwrap();
        }
        let mut section = Section::default();
        section
            .values
            .insert("variable_files".into(), json!(["named.tfvars"]));
        section
            .values
            .insert("variables".into(), json!({"pin": 4711}));
        let cx = Context::for_tests(Identity::for_tests(), root.path().into(), section);
        assert_eq!(find(&cx), ["in-named", "in-auto", "4711"]);
    }
}
