//! Finds a workspace that has no record: kitchen-terraform has made it, or files in `.kitchen` were lost.

use std::path::PathBuf;

use banquet_sdk::{Context, Result, State};
use banquet_sdk_tools::files;
use serde_json::Value;

use super::place::Place;
use super::record::{Inputs, Record};
use crate::NAME;
use crate::members::WORKSPACE;
use crate::settings::Module;
use crate::variables::Variables;

/// A file in a workspace of the default backend, with the id of the deployment that has made it.
const OWNER_FILE: &str = "kitchen-owner";

/// The directory of a workspace in the default backend. Asking another backend would need an `init`.
fn local_directory(cx: &Context, module: &Module, workspace: &str) -> PathBuf {
    module
        .path(&cx.root)
        .join("terraform.tfstate.d")
        .join(workspace)
}

fn exists_locally(cx: &Context, module: &Module, workspace: &str) -> bool {
    local_directory(cx, module, workspace).is_dir()
}

/// Labels a new workspace whose name does not say who has made it. The tool deletes the label with it.
pub(super) fn label_workspace(cx: &Context, place: &Place, module: &Module) -> Result<()> {
    let file = local_directory(cx, module, &place.usual_workspace()).join(OWNER_FILE);
    Ok(files::if_exists(std::fs::write(file, place.id())).map(drop)?)
}

/// The local workspace that has the name or the label of `place`.
fn find_own_workspace(cx: &Context, place: &Place, module: &Module) -> Option<String> {
    let (own, usual) = (place.own_workspace(), place.usual_workspace());
    let owner = std::fs::read_to_string(local_directory(cx, module, &usual).join(OWNER_FILE));
    if owner.is_ok_and(|it| it == place.id()) {
        return Some(usual);
    }
    exists_locally(cx, module, &own).then_some(own)
}

/// The deployment that `state` or a workspace itself proves to be the instance's.
pub(crate) fn of_instance(cx: &Context, state: &State) -> Option<(Place, Record)> {
    let (place, module) = (Place::of_instance(cx), Module::of(cx).ok()?);
    let is_from_gem = cx.identity.cluster.is_none()
        && state.str("last_action").is_some()
        && state.get("hostname").is_none();
    let workspace = match state.get(WORKSPACE) {
        Some(Value::String(name)) => name.clone(),
        None if is_from_gem => place.usual_workspace(),
        _ => find_own_workspace(cx, &place, &module)?,
    };
    let shared = Place::of_cluster(cx).filter(|it| it.own_workspace() == workspace);
    rebuild(cx, shared.unwrap_or(place), module, workspace)
}

/// The deployment of a cluster whose members have no states.
pub(crate) fn of_cluster(cx: &Context) -> Option<(Place, Record)> {
    let (place, module) = (Place::of_cluster(cx)?, Module::of(cx).ok()?);
    let workspace = find_own_workspace(cx, &place, &module)?;
    rebuild(cx, place, module, workspace)
}

fn rebuild(
    cx: &Context,
    place: Place,
    module: Module,
    workspace: String,
) -> Option<(Place, Record)> {
    let members = cx
        .peers
        .0
        .iter()
        .filter(|it| place.is_shared && it.driver == NAME);
    let mut suites: Vec<String> = members.map(|it| it.suite.clone()).collect();
    if suites.is_empty() {
        suites.push(cx.identity.suite.clone());
    }
    let variables = Variables::configured(cx).ok()?;
    let mut record = Record::new(cx, &place, module);
    (record.workspace, record.is_applied) = (Some(workspace), true);
    record.applied = Inputs { variables, suites };
    Some((place, record))
}

/// A warning if the instance's usual workspace exists, although nothing shows who has made it.
pub(crate) fn describe_foreign_workspace(cx: &Context) -> Option<String> {
    let (module, workspace) = (
        Module::of(cx).ok()?,
        Place::of_instance(cx).usual_workspace(),
    );
    (cx.identity.cluster.is_none() && exists_locally(cx, &module, &workspace)).then(|| {
        format!(
            "warning: the workspace {workspace} in {} stays, because this instance has not created it. If it is yours, run `terraform destroy` or `tofu destroy` in it",
            module.name()
        )
    })
}
