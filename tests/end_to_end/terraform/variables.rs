//! Compares the values that the module receives with those in kitchen.yml.

use banquet_test_kit::needs;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::{Value, json};

use super::*;

/// The places of a value, from the lowest precedence to the highest. Names with a dot are files.
const PLACES: [&str; 7] = [
    "environment",
    "module/terraform.tfvars.json",
    "module/a.auto.tfvars.json",
    "driver",
    "driver.tfvars.json",
    "provisioner.tfvars.json",
    "provisioner",
];

#[derive(Clone, Debug)]
struct Variable {
    type_name: &'static str,
    is_sensitive: bool,
    is_named_like_secret: bool,
    /// Whether kitchen.yml has the value as text in the tool's language, as kitchen-terraform demands.
    is_text: bool,
    /// One for each of [`PLACES`].
    values: Vec<Option<Value>>,
}

impl Variable {
    fn name(&self, index: usize) -> String {
        format!(
            "v{index}{}",
            if self.is_named_like_secret {
                "_password"
            } else {
                ""
            }
        )
    }
}

fn any_text() -> impl Strategy<Value = String> {
    let pieces = [
        "$", "%", "{a}", "${a}", "[1]", "\"", "\\n", "\n", "\t", " ", "#", "=", "'", "ä🎉", "007",
        "true", "null", "for",
    ];
    vec(proptest::sample::select(pieces.to_vec()), 0..4).prop_map(|pieces| pieces.concat())
}

fn any_value(type_name: &str) -> BoxedStrategy<Value> {
    match type_name {
        "string" => any_text().prop_map(Value::from).boxed(),
        "bool" => any::<bool>().prop_map(Value::from).boxed(),
        "number" => prop_oneof![any::<i64>().prop_map(Value::from), Just(json!(-0.25))].boxed(),
        "list(string)" => vec(any_text(), 0..3).prop_map(Value::from).boxed(),
        "map(string)" => btree_map(any_text(), any_text(), 0..3)
            .prop_map(|map| json!(map))
            .boxed(),
        _ => (
            any_value("number"),
            any_value("bool"),
            any_value("map(string)"),
        )
            .prop_map(|parts| json!([parts, null]))
            .boxed(),
    }
}

fn any_variable() -> impl Strategy<Value = Variable> {
    let types = vec![
        "string",
        "bool",
        "number",
        "list(string)",
        "map(string)",
        "any",
    ];
    proptest::sample::select(types).prop_flat_map(|type_name| {
        let values = vec(
            proptest::option::weighted(0.3, any_value(type_name)),
            PLACES.len(),
        );
        (any::<[bool; 3]>(), values).prop_map(
            move |([is_sensitive, is_named_like_secret, is_text], values)| Variable {
                type_name,
                is_sensitive,
                is_named_like_secret,
                is_text,
                values,
            },
        )
    })
}

fn to_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other
            .to_string()
            .replace('$', "\\u0024")
            .replace('%', "\\u0025"),
    }
}

fn write_project(variables: &[Variable]) -> Project {
    let mut project = project("", "");
    let mut module = String::new();
    let mut places = PLACES.map(|_| json!({}));
    for (index, variable) in variables.iter().enumerate() {
        let name = variable.name(index);
        module += &format!(
            "variable \"{name}\" {{\n  type = {}\n  sensitive = {}\n  default = null\n}}\n\
             output \"{name}\" {{\n  value = [var.{name}]\n  sensitive = true\n}}\n",
            variable.type_name, variable.is_sensitive
        );
        for ((place, values), value) in PLACES.into_iter().zip(&mut places).zip(&variable.values) {
            let Some(value) = value else { continue };
            match place {
                "environment" => project = project.env(&format!("TF_VAR_{name}"), &to_text(value)),
                "driver" | "provisioner" if variable.is_text => {
                    values[&name] = to_text(value).into();
                }
                _ => values[&name] = value.clone(),
            }
        }
    }
    let mut config = json!({"platforms": [{"name": "local"}], "suites": [{"name": "app"}]});
    for (place, values) in PLACES.into_iter().zip(places).skip(1) {
        if place.contains('.') {
            project.write(place, &values.to_string());
        } else {
            config[place] = json!({"name": "terraform", "variables": values, "variable_files": [format!("{place}.tfvars.json")]});
        }
    }
    config["driver"]["root_module_directory"] = json!("module");
    project
        .file("kitchen.yml", &format!("{config:#}"))
        .file("module/main.tf", &module)
}

#[needs("opentofu")]
#[test]
fn the_last_place_wins_for_every_type_and_spelling() {
    let config = Config {
        cases: 4,
        max_shrink_iters: 0,
        failure_persistence: None,
        ..Config::default()
    };
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let result = runner.run(&vec(any_variable(), 150), |variables| {
        let project = write_project(&variables);
        project.kitchen("converge").succeeds();
        let state = project.read(&format!(
            "module/terraform.tfstate.d/{WORKSPACE}/terraform.tfstate"
        ));
        let state: Value = serde_json::from_str(&state).unwrap();
        for (index, variable) in variables.iter().enumerate() {
            let expected = variable.values.iter().flatten().last();
            assert_eq!(
                state["outputs"][variable.name(index)]["value"],
                json!([expected]),
                "{variable:?}"
            );
        }
        Ok(())
    });
    assert!(result.is_ok(), "the failed variable is printed above");
}

#[needs("opentofu")]
#[test]
fn the_developers_own_values_lose_and_a_named_file_is_reported() {
    let driver = r#"variable_files: [test.tfvars], variables: {database: '{ name = \"scratch\" }', text: loses}"#;
    let module = r#"
variable "database" {
  type      = map(string)
  sensitive = true
}
variable "kitchen_cluster" {}
resource "terraform_data" "schema" {
  provisioner "local-exec" { command = "echo ${var.database.name} ${var.kitchen_cluster} > applied" }
}
"#;
    let project = project(driver, "")
        .file("module/more.tf", module)
        .file(
            "module/terraform.tfvars",
            "database = { name = \"production\" }\nkitchen_cluster = \"production\"\n",
        )
        .file("test.tfvars", "text = \"wins\"\n");
    project
        .kitchen("test")
        .succeeds()
        .prints("`text` of the driver's `variables` is overridden by test.tfvars");
    assert_eq!(project.read("module/applied"), "scratch app-local\n");
}
