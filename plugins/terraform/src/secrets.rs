//! Finds the secrets that only the module's own files reveal: values in files of variables, and values
//! of variables that the module declares `sensitive`.

use banquet_sdk::Context;
use banquet_system::Secrets;
use serde_json::{Map, Value};

use crate::deployment::place::Place;
use crate::deployment::record::Record;
use crate::settings::Module;
use crate::variables::{Variables, parse_value};

/// The secrets for the driver's context `cx`, with those of the last apply, which `destroy` uses. The
/// tool reports the files that cannot be read.
pub(crate) fn find(cx: &Context) -> Vec<String> {
    let mut secrets = Vec::new();
    if let (Ok(module), Ok(variables)) = (Module::from_context(cx), Variables::configured(cx)) {
        add_secrets(
            &variables.with_snapshot(&cx.root, &module.path(&cx.root)),
            &mut secrets,
        );
    }
    if let Some(Ok(Some(record))) = Place::find(cx).as_ref().map(Record::read) {
        add_secrets(&record.applied.variables, &mut secrets);
    }
    secrets
}

fn add_secrets(variables: &Variables, secrets: &mut Vec<String>) {
    let parsed = variables.list_sources().into_iter().map(|source| {
        let assignments = source.assignments.into_iter();
        assignments
            .filter_map(|(name, expression)| Some((name, parse_value(&expression)?)))
            .collect::<Map<_, _>>()
    });
    // The text of a list or map may also be printed as a whole.
    for values in parsed.chain([variables.values()]) {
        for (name, value) in &values {
            if variables.declarations().has_flag(name, "sensitive") {
                add_leaves(value, secrets);
            }
        }
        Secrets::collect(&Value::Object(values), secrets);
    }
}

fn add_leaves(value: &Value, secrets: &mut Vec<String>) {
    match value {
        Value::Object(map) => map.values().for_each(|it| add_leaves(it, secrets)),
        Value::Array(list) => list.iter().for_each(|it| add_leaves(it, secrets)),
        Value::String(text) if text == "true" || text == "false" => {}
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
        let found: std::collections::BTreeSet<String> = find(&cx).into_iter().collect();
        assert_eq!(json!(found), json!(["4711", "in-auto", "in-named"]));
    }
}
