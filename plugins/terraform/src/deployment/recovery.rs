//! Finds a workspace that has no record: kitchen-terraform has made it, or files in `.kitchen` were lost.

use banquet_sdk::{Context, State};
use serde_json::Value;

use super::local_workspaces::LocalWorkspaces;
use super::place::Place;
use super::record::{Inputs, Record};
use crate::NAME;
use crate::members::WORKSPACE;
use crate::settings::Module;
use crate::variables::Variables;

/// The deployment that `state` or a workspace itself proves to be the instance's.
pub(crate) fn of_instance(cx: &Context, state: &State) -> Option<(Place, Record)> {
    let (place, module) = (Place::of_instance(cx), Module::from_context(cx).ok()?);
    let is_from_gem = cx.identity.cluster.is_none()
        && state.str("last_action").is_some()
        && state.get("hostname").is_none();
    let workspace = match state.get(WORKSPACE) {
        Some(Value::String(name)) => name.clone(),
        None if is_from_gem => place.usual_workspace(),
        _ => LocalWorkspaces::in_module(cx, &module).find_own(&place)?,
    };
    let shared = Place::of_cluster(cx).filter(|it| it.own_workspace() == workspace);
    rebuild(cx, shared.unwrap_or(place), module, workspace)
}

/// The deployment of a cluster whose members have no states.
pub(crate) fn of_cluster(cx: &Context) -> Option<(Place, Record)> {
    let (place, module) = (Place::of_cluster(cx)?, Module::from_context(cx).ok()?);
    let workspace = LocalWorkspaces::in_module(cx, &module).find_own(&place)?;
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
    let variables = Variables::configured(cx)
        .ok()?
        .with_snapshot(&cx.root, &module.path(&cx.root));
    let mut record = Record::new(cx, &place, module);
    (record.workspace, record.is_applied) = (Some(workspace), true);
    record.applied = Inputs { variables, suites };
    Some((place, record))
}

/// A warning if the instance's usual workspace exists, although nothing shows who has made it.
pub(crate) fn describe_foreign_workspace(cx: &Context) -> Option<String> {
    let (module, workspace) = (
        Module::from_context(cx).ok()?,
        Place::of_instance(cx).usual_workspace(),
    );
    (cx.identity.cluster.is_none() && LocalWorkspaces::in_module(cx, &module).contains(&workspace)).then(|| {
        format!(
            "warning: the workspace {workspace} in {} stays, because this instance has not created it. If it is yours, run `terraform destroy` or `tofu destroy` in it",
            module.name()
        )
    })
}
