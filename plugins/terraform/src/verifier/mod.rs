//! The verifier: runs the verifier `inspec` for each host of each of the `systems`.

mod systems;

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{
    CaseStatus, Connection, Context, Error, ErrorKind, Finding, LocalPath, Placement, PluginInfo,
    Result, Section, State, TestCase, Tests, Verifier,
};
use banquet_sdk_tools::tool::lookup::tests_in;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::NAME;
use crate::members::{OUTPUTS, VARIABLES, output_values};
use systems::{Applied, System};

/// The keys of the verifier.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
struct Settings {
    /// The targets of InSpec, in order.
    systems: Vec<System>,
    /// Whether the first system or host with a failure ends the verify; default: yes.
    fail_fast: Option<bool>,
    /// Whether the output has colours; default: no.
    color: bool,
    /// The program; default: `inspec`, otherwise `cinc-auditor`.
    inspec: Option<String>,
}

/// Tests the resources of a module with InSpec, which gets the outputs as inputs.
#[derive(Clone)]
pub struct TerraformVerifier {
    inspec: Arc<dyn Verifier>,
}

impl TerraformVerifier {
    /// `inspec` has the keys of the verifier `inspec`, and takes its target from `target_options`.
    pub fn new(inspec: Arc<dyn Verifier>) -> Self {
        Self { inspec }
    }

    async fn verify_host(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
        label: &str,
    ) -> Result<Vec<TestCase>> {
        cx.note(format!("verifying {label}")).await;
        let mut cases = self.inspec.verify(cx, connection, state).await?;
        for case in &mut cases {
            case.name = format!("{label}: {}", case.name);
        }
        Ok(cases)
    }
}

/// The suite's own profile, which a system without `profile_locations` runs.
fn own_tests(cx: &Context) -> Result<Tests> {
    tests_in(cx.tests(), "*.rb", |path| {
        path.ends_with(".rb") || path.ends_with("inspec.yml")
    })
}

/// The context of InSpec for `system`. `values` are its further settings.
fn inspec_context(
    cx: &Context,
    settings: &Settings,
    system: &System,
    mut values: Value,
) -> Result<Context> {
    let mut profiles = system.profile_locations.0.clone();
    if profiles.is_empty() && !own_tests(cx)?.files().is_empty() {
        profiles.push(cx.tests().display().to_string());
    }
    values["inspec_tests"] = json!(profiles);
    values["color"] = json!(settings.color);
    values["inspec"] = json!(settings.inspec);
    let mut section = Section::default();
    if let Value::Object(values) = values {
        section.values = values;
    }
    let mut inner = cx.clone();
    inner.section = Arc::new(section.written());
    Ok(inner)
}

/// Moves the key of `error` from the system or from InSpec's settings to the verifier's.
fn at_system(index: usize) -> impl Fn(Error) -> Error {
    move |mut error| {
        let key = error
            .key
            .map(|it| it.replace("/inspec_tests", "/profile_locations"));
        error.key = key.map(|key| format!("/systems/{index}{key}"));
        error
    }
}

#[async_trait]
impl Verifier for TerraformVerifier {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>(
            NAME,
            "InSpec, with the outputs of the module as inputs and hosts",
        )
        .placement(|_| Placement::LocalController)
        .paths([
            LocalPath::file("/systems/*/attrs/*"),
            LocalPath::command("/inspec"),
        ])
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        let systems = cx.config::<Settings>()?.systems;
        // Another system may have tests even if the directory has none.
        let own = own_tests(cx)?;
        let is_named = |it: &System| !it.profile_locations.0.is_empty();
        let uses_own = !systems.iter().all(is_named)
            && (!own.files().is_empty() || !systems.iter().any(is_named));
        Ok(if uses_own { own } else { Tests::Settings })
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let settings: Settings = cx.config()?;
        for (index, system) in settings.systems.iter().enumerate() {
            let inner = inspec_context(cx, &settings, system, json!({}))?;
            self.inspec.check(&inner).map_err(at_system(index))?;
        }
        Ok(())
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        if !cx.section.values.contains_key("groups") {
            return Vec::new();
        }
        let message = "`groups` is from kitchen-terraform 3, and tests nothing";
        vec![Error::config("/groups", message).hint("Replace it with `systems`.")]
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        let settings: Settings = cx.config()?;
        settings.systems.iter().try_for_each(|system| {
            self.inspec
                .check_workstation(&inspec_context(cx, &settings, system, json!({}))?)
        })
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let settings: Settings = cx.config()?;
        if state.get(OUTPUTS).is_none() {
            return Err(
                Error::unsupported("the instance has no outputs of a module")
                    .hint("Converge it first, with the driver and the provisioner terraform."),
            );
        }
        let applied = Applied {
            outputs: output_values(state),
            variables: state
                .get(VARIABLES)
                .and_then(Value::as_object)
                .cloned()
                .unwrap_or_default(),
        };
        for file in settings
            .systems
            .iter()
            .flat_map(|it| it.missing_key_files(&cx.root))
        {
            cx.note(format!("warning: the key file {file} does not exist"))
                .await;
        }
        let (fail_fast, mut cases) = (settings.fail_fast.unwrap_or(true), Vec::new());
        for (label, inner) in list_runs(cx, &settings, &applied)? {
            match self.verify_host(&inner, connection, state, &label).await {
                Ok(more) => cases.extend(more),
                Err(error)
                    if !fail_fast
                        && matches!(error.kind, ErrorKind::Action | ErrorKind::Machine) =>
                {
                    cases.push(TestCase::broken(label, error.message));
                }
                Err(error) => return Err(error.while_doing(label)),
            }
            if fail_fast && cases.iter().any(|it| it.status == CaseStatus::Failed) {
                break;
            }
        }
        Ok(cases)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let settings: Settings = cx.config()?;
        match settings.systems.first() {
            Some(system) => {
                self.inspec
                    .doctor(&inspec_context(cx, &settings, system, json!({}))?)
                    .await
            }
            None => Ok(Vec::new()),
        }
    }
}

/// A label and a context for each run of InSpec. A wrong name of an output fails before any of them.
fn list_runs(
    cx: &Context,
    settings: &Settings,
    applied: &Applied,
) -> Result<Vec<(String, Context)>> {
    let mut runs = Vec::new();
    for (index, system) in settings.systems.iter().enumerate() {
        let values = system.inspec_settings(applied).map_err(at_system(index))?;
        for host in system.list_hosts(applied).map_err(at_system(index))? {
            let mut values = values.clone();
            let options = system.target_options(host.as_deref(), applied, &cx.root);
            values["target_options"] = options.map_err(at_system(index))?;
            let name = &system.name.0;
            let label = host.map_or_else(|| name.clone(), |host| format!("{name} on {host}"));
            runs.push((label, inspec_context(cx, settings, system, values)?));
        }
    }
    Ok(runs)
}
