use std::sync::Arc;

use banquet_sdk::Identity;
use banquet_system::Secrets;
use serde_json::json;
use tempfile::TempDir;

use super::*;

fn layer(values: &Value, files: &[&str]) -> Layer {
    let mut section = Section::default();
    section.values.insert("variables".into(), values.clone());
    section.values.insert("variable_files".into(), json!(files));
    Layer::from_section(&section).unwrap()
}

/// A project whose directory is the module.
struct Project(TempDir);

impl Project {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn write(&self, name: &str, content: &str) {
        std::fs::write(self.0.path().join(name), content).unwrap();
    }

    fn context(&self) -> Context {
        let mut cx = Context::for_tests(
            Identity::for_tests(),
            self.0.path().into(),
            Section::default(),
        );
        cx.secrets = Arc::new(Secrets::new(["hunter22".to_owned()]));
        cx
    }

    fn variables(&self, values: &Value) -> Variables {
        Variables::new(layer(values, &["named.tfvars"]), Layer::default())
            .with_snapshot(self.0.path(), self.0.path())
    }
}

fn resolve_values(variables: &Variables) -> Value {
    let resolved = variables.resolve().into_iter();
    resolved
        .map(|(name, expression)| (name, parse_value(&expression)))
        .collect()
}

#[test]
fn only_texts_with_escaped_quotes_are_unescaped() {
    assert_eq!(unescape(r#"[\"a\", \"b\\\\c\"]"#), r#"["a", "b\\c"]"#);
    for text in [r"A\ B", r"C:\\share", r#"{"a": "say \"b\""}"#, "$(id) `id`"] {
        assert_eq!(unescape(text), text);
    }
}

#[test]
fn a_variable_of_the_environment_is_a_warning() {
    let values = json!({"a": "${PATH}/x", "hash": "$2a$10$NoSuchVariable"});
    let warnings = layer(&values, &[]).warnings();
    let keys: Vec<_> = warnings.into_iter().map(|warning| warning.key).collect();
    assert_eq!(keys, [Some("/variables/a".into())]);
}

#[test]
fn only_plain_values_without_a_declaration_are_arguments() {
    let project = Project::new();
    project.write("main.tf", "variable \"size\" {}");
    let variables = project.variables(&json!({"size": 2, "plain": "a", "all": "[\"hunter22\"]"}));
    let today = variables.snapshot.as_ref().unwrap();
    let arguments = variables
        .to_arguments(&project.context(), today, &Map::new(), project.0.path())
        .unwrap();
    let names: Vec<_> = arguments
        .words
        .iter()
        .filter_map(|word| word.rsplit(std::path::is_separator).next())
        .collect();
    assert_eq!(
        names,
        [
            "-var=plain=a",
            "driver.tfvars",
            "named.tfvars",
            "kitchen-renewed.tfvars"
        ]
    );
    let written = std::fs::read_to_string(project.0.path().join("driver.tfvars")).unwrap();
    assert_eq!(written, "all = [\"hunter22\"]\nsize = \"2\"\n");
}

#[test]
fn only_credentials_and_listed_variables_are_renewed() {
    let values = |place: &str, login: &str| {
        json!({
            "region": place, "api_token": login, "aws_access_key_id": login, "pat": login,
            "clouds": [{"region": place, "password": login}],
            "credentials": {"project": place, "private_key": login},
        })
    };
    let project = Project::new();
    let mut applied = project.variables(&values("west", "old-value-1"));
    applied.renew(
        &project.variables(&values("east", "new-value-2")),
        &["pat".into()],
    );
    assert_eq!(resolve_values(&applied), values("west", "new-value-2"));
}

#[test]
fn a_credential_that_the_apply_has_overridden_is_not_a_renewal() {
    let project = Project::new();
    project.write("terraform.tfvars", "api_token = \"of-production\"");
    let mut applied = project.variables(&json!({"api_token": "of-tests"}));
    applied.renew(&project.variables(&json!({"api_token": null})), &[]);
    assert_eq!(resolve_values(&applied)["api_token"], "of-tests");
}

#[test]
fn a_changed_module_gets_current_values_only_for_changed_declarations() {
    let project = Project::new();
    project.write(
        "main.tf",
        "variable \"region\" {}\nvariable \"old\" {}\nvariable \"zones\" {}",
    );
    let mut applied = project.variables(&json!({"region": "west", "old": "x", "zones": "a"}));
    project.write(
        "main.tf",
        "variable \"region\" {}\nvariable \"new\" {}\nvariable \"zones\" { type = list(string) }",
    );
    let current = project.variables(&json!({"region": "east", "new": "x", "zones": ["a"]}));
    assert_eq!(applied.follow_module(&current), ["new", "zones", "old"]);
    assert_eq!(
        resolve_values(&applied),
        json!({"region": "west", "new": "x", "zones": ["a"]})
    );
}

#[test]
fn a_record_of_format_1_keeps_the_precedence_of_its_apply() {
    let project = Project::new();
    project.write("terraform.tfvars", "all = [\"file\"]\nplain = \"file\"");
    let mut stored: Variables = serde_json::from_value(json!({
        "driver": {"values": {"all": "[\"hunter22\"]", "plain": "own"}, "files": []},
        "provisioner": {"values": {}, "files": []},
    }))
    .unwrap();
    stored.migrate(
        &project.context(),
        stored.take_snapshot(project.0.path(), project.0.path()),
    );
    assert_eq!(
        resolve_values(&stored),
        json!({"all": ["file"], "plain": "own"})
    );
}

#[test]
fn each_value_that_the_module_does_not_get_is_named() {
    let project = Project::new();
    project.write("main.tf", "variable \"size\" {}\nvariable \"same\" {}\nvariable \"stage\" {}\nvariable \"release\" {}");
    project.write("named.tfvars", "size = 3\nsame = 1");
    project.write("terraform.tfvars", "stage = \"production\"");
    let mut variables = project
        .variables(&json!({"size": 2, "same": 1, "stage": null, "zoens": ["a"], "release": 1}));
    variables.provisioner = layer(&json!({"release": 2}), &[]);
    assert_eq!(
        variables.describe_unused_values(),
        [
            "`release` of the driver's `variables` is overridden by the provisioner's `variables`",
            "warning: `size` of the driver's `variables` is overridden by named.tfvars",
            "warning: `zoens` in `variables` has no effect: the module's files do not declare it",
            "warning: `stage` has no value in `variables`, so it comes from terraform.tfvars",
        ]
    );
}
