//! Leads the tool in hooks, steps and verifiers to the instance's deployment.
//!
//! `TF_WORKSPACE` and `TF_DATA_DIR` do that, but they would also redirect a call for another module,
//! and can name only one deployment. So `local_commands.sh` stands before the tool on the `PATH`, and
//! corrects them for the directory of each call.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Result, State};
use banquet_sdk_tools::process::PATH_PREFIX;
use banquet_sdk_tools::{files, os, private, tool};

use crate::deployment::place::{self, Place};
use crate::deployment::record::Record;
use crate::deployment::{DATA_VARIABLE, WORKSPACE_VARIABLE, recovery};
use crate::settings::Module;
use crate::tool::client;

const SCRIPT: &str = include_str!("local_commands.sh");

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
    let chosen = choose_target(&targets, own);
    let mut variables = Vec::new();
    // The script reads these words as its settings.
    let mut words = vec![own.unwrap_or_default().to_owned()];
    for (name, value) in [
        (WORKSPACE_VARIABLE, chosen.map(|target| &target.workspace)),
        (DATA_VARIABLE, chosen.map(|target| &target.data_directory)),
    ] {
        let value = value.filter(|value| !value.is_empty());
        let original = std::env::var(name).unwrap_or_default();
        words.extend([value.unwrap_or(&original).clone(), original]);
        variables.extend(value.map(|value| (name.to_owned(), value.clone())));
    }
    let works_anywhere =
        chosen.is_some_and(|target| target.has_other_client && !target.workspace.is_empty());
    if let Some((cx, _)) = members.first()
        && !os::IS_WINDOWS
        && !works_anywhere
    {
        for target in targets {
            words.extend([
                target.suite.into(),
                target.module.display().to_string(),
                target.workspace,
                target.data_directory,
            ]);
        }
        let directory = install_scripts(cx).map_err(|error| {
            Error::from(error).while_doing("prepare the tool for local commands")
        })?;
        variables.push(("KITCHEN_DEPLOYMENTS".into(), shell_words::join(words)));
        variables.push((PATH_PREFIX.into(), directory.display().to_string()));
    }
    Ok(variables)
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
        if tool::on_path(name).is_none() {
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
