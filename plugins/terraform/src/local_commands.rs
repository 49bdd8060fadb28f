//! Leads the tool in hooks, steps and verifiers to the instance's deployment.
//!
//! `TF_WORKSPACE` and `TF_DATA_DIR` do that, but they would also redirect a call for another module,
//! and can name only one deployment. So `local_commands.sh` stands before the tool on the `PATH`, and
//! corrects them for the directory of each call.

use std::collections::BTreeMap;
use std::path::PathBuf;

use banquet_sdk::{Context, Error, Result, State};
use banquet_system::process::PATH_PREFIX;
use banquet_system::{files, os, private};

use crate::deployment::place::{self, Place};
use crate::deployment::record::Record;
use crate::deployment::{DATA_VARIABLE, WORKSPACE_VARIABLE, recovery};
use crate::settings::Module;
use crate::tool::client;

const SCRIPT: &str = include_str!("local_commands.sh");
/// The tool refuses this name, so a call that avoids the script cannot reach the user's own deployment.
const INVALID_WORKSPACE: &str = "the kitchen has no single workspace for this command";

/// The deployment of one member. Texts are empty for the parts that do not exist.
struct Target<'a> {
    suite: &'a str,
    module: PathBuf,
    workspace: String,
    data_directory: String,
    /// Whether the client is a program such as Terragrunt, which may run the tool in any directory.
    has_other_client: bool,
}

impl<'a> Target<'a> {
    fn may_have_other_deployment(&self) -> bool {
        let has_files = ["terraform.tfstate", ".terraform"]
            .iter()
            .any(|name| self.module.join(name).exists());
        has_files
            || [WORKSPACE_VARIABLE, DATA_VARIABLE]
                .iter()
                .any(|name| std::env::var_os(name).is_some())
    }

    fn find(cx: &'a Context, state: &State) -> Result<Self> {
        let stored = match Place::find(cx) {
            Some(place) => Record::read(&place)?.map(|record| (place, record)),
            None => recovery::of_instance(cx, state),
        };
        let (module, workspace, data_directory) = match stored {
            Some((place, record)) if record.workspace.is_some() => {
                let data_directory =
                    Some(place.data_directory()).filter(|directory| directory.is_dir());
                (record.module, record.workspace, data_directory)
            }
            _ => (Module::from_context(cx)?, None, None),
        };
        let client = module
            .options
            .client
            .as_ref()
            .map(|client| client::name(client.as_ref()));
        Ok(Self {
            suite: &cx.identity.suite,
            module: module.path(&cx.root),
            workspace: workspace.unwrap_or_default(),
            data_directory: data_directory.unwrap_or_default().display().to_string(),
            has_other_client: client.is_some_and(|name| !client::PROGRAMS.contains(&name.as_str())),
        })
    }
}

/// The variables of a command that belongs to the suite `own`, or else to the whole cluster.
pub(crate) fn list_variables(
    members: &[(Context, State)],
    own: Option<&str>,
) -> Result<Vec<(String, String)>> {
    let targets = members
        .iter()
        .map(|(cx, state)| Target::find(cx, state))
        .collect::<Result<Vec<_>>>()?;
    let chosen = choose_target(&targets, own).filter(|target| !target.workspace.is_empty());
    let has_script = !os::IS_WINDOWS && !chosen.is_some_and(|target| target.has_other_client);
    let mut variables = BTreeMap::new();
    if let Some(target) = chosen {
        variables.insert(WORKSPACE_VARIABLE, target.workspace.clone());
        variables.insert(DATA_VARIABLE, target.data_directory.clone());
        variables.retain(|_, value| !value.is_empty());
    } else if targets.iter().any(Target::may_have_other_deployment) {
        variables.insert(WORKSPACE_VARIABLE, INVALID_WORKSPACE.into());
    }
    if has_script && let Some((cx, _)) = members.first() {
        let directory = install_scripts(cx).map_err(|error| {
            Error::from(error).while_doing("prepare the tool for local commands")
        })?;
        variables.insert(
            "KITCHEN_DEPLOYMENTS",
            format_script_settings(own, &variables, targets),
        );
        variables.insert(PATH_PREFIX, directory.display().to_string());
    }
    Ok(variables
        .into_iter()
        .map(|(name, value)| (name.into(), value))
        .collect())
}

/// The arguments of `choose_deployment` in the script.
fn format_script_settings(
    own: Option<&str>,
    variables: &BTreeMap<&str, String>,
    targets: Vec<Target<'_>>,
) -> String {
    let mut words = vec![own.unwrap_or_default().to_owned()];
    for name in [WORKSPACE_VARIABLE, DATA_VARIABLE] {
        let original = std::env::var(name).unwrap_or_default();
        words.extend([variables.get(name).unwrap_or(&original).clone(), original]);
    }
    for target in targets {
        words.extend([
            target.suite.into(),
            target.module.display().to_string(),
            target.workspace,
            target.data_directory,
        ]);
    }
    shell_words::join(words)
}

/// The deployment of the suite `own`, or else the only one.
fn choose_target<'a>(targets: &'a [Target<'a>], own: Option<&str>) -> Option<&'a Target<'a>> {
    if let Some(target) = targets.iter().find(|target| Some(target.suite) == own) {
        return Some(target);
    }
    let mut existing = targets.iter().filter(|target| !target.workspace.is_empty());
    let first = existing.next()?;
    existing
        .all(|target| target.workspace == first.workspace)
        .then_some(first)
}

/// Only an installed program gets a script, so that `command -v` still tells which one is there.
fn install_scripts(cx: &Context) -> std::io::Result<PathBuf> {
    let directory = cx.kitchen_dir.join(place::DIRECTORY).join("bin");
    private::directory(&directory.join("empty"))?;
    for name in client::PROGRAMS {
        let path = directory.join(name);
        if os::on_path(name).is_none() {
            files::remove_if_exists(&path)?;
            continue;
        }
        if std::fs::read_to_string(&path).ok().as_deref() != Some(SCRIPT) {
            // A command of another instance must never find it missing or not executable.
            let new = os::ordinary_tempfile(&directory)?.into_temp_path();
            std::fs::write(&new, SCRIPT)?;
            os::set_mode(&new, 0o700)?;
            new.persist(&path)?;
        }
    }
    Ok(directory)
}
