//! Defines what a call of Compose needs and the copy lacks: services that are not members, because of their profile or for
//! lack of replicas, and the values that a command for an upgrade gives to members.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Result;
use banquet_stack::compose::ProjectRelease;
use banquet_stack::compose::model::{Definition, Model};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::isolation::container_name;
use super::releases::amendments::amend;
use super::resolved::Resolved;
use super::secrets::list_candidates;
use super::stack::Stack;
use super::stored_file::{read_model, require_file, upgrade_path};

/// The path at which the guard answers a wrapper's [`Demand`] with a model.
pub const PATH: &str = "/kitchen/services";

#[derive(Serialize, Deserialize)]
pub struct Demand {
    pub services: Vec<String>,
    pub release: Vec<String>,
    /// Those that a command for an upgrade has set. None for other commands.
    pub variables: Option<BTreeMap<String, String>>,
}

/// Returns the model of the copy for this call.
pub async fn define(stack: &Stack<'_>, demand: &Demand) -> Result<Model> {
    let cx = stack.cx;
    let active = stack.cluster.resolved(cx, &demand.release).await?;
    let mut origin = active.origin.clone();
    let mut model = require_file(cx)?;
    if let Some(variables) = &demand.variables {
        origin.project.environment.extend(variables.clone());
        let program = stack.cluster.program().await?;
        let (printed, _) = program
            .resolve(&origin.project, &origin.release.root)
            .await?;
        let now = Model::from_json(printed)?;
        cx.secrets.learn_from(&list_candidates(cx, &origin, &now)?);
        let before = Model::from_json(json!({"services": active.printed}))?;
        model = read_model(&upgrade_path(cx))?.unwrap_or(model);
        amend(&mut model, &active.outline, &before, &now)?;
    }
    if !demand.services.is_empty() {
        let replaced = demand
            .variables
            .as_ref()
            .map(|_| &model.kitchen.replaced_release[..]);
        let mut added = define_others(stack, origin, &demand.services, replaced).await?;
        // In a test, steps start the members.
        if demand.variables.is_none() {
            for service in added.services.values_mut() {
                service
                    .depends_on
                    .retain(|name, _| !model.services.contains_key(name));
            }
        }
        model.add_missing(&added);
    }
    Ok(model)
}

/// Copies the mounts and builds the images of these services, and of the others of their kind that they depend on.
/// Returns a model that has only them. It lacks a name that the project does not have.
///
/// If a command upgrades from the `replaced` release, an image without a name is that of the last deployment.
async fn define_others(
    stack: &Stack<'_>,
    origin: ProjectRelease,
    services: &[String],
    replaced: Option<&[String]>,
) -> Result<Model> {
    let cx = stack.cx;
    let (resolved, instances) = read_others(stack, origin, services).await?;
    let names: Vec<&str> = instances.keys().map(String::as_str).collect();
    let mut draft = stack.draft(&resolved, instances.clone(), &names).await?;
    let mut model = draft.model.clone();
    draft.model.services.clear();
    draft
        .model
        .kitchen
        .instances
        .clone_from(&draft.stored.kitchen.instances);
    draft.store(cx, &[])?;
    let replaced = replaced.filter(|_| model.kitchen.has_one_checkout);
    for name in names {
        match (replaced, &model.services[name]) {
            (
                Some(words),
                Definition {
                    build: Some(_),
                    image: Some(image),
                    ..
                },
            ) if !resolved.model.has_named_build(name) => {
                if stack.engine.asked.inspect_image(image).await.is_err() {
                    build_as_before(stack, words, name).await?;
                }
            }
            _ => stack.build(&model, &[name]).await?,
        }
    }
    model
        .services
        .retain(|name, _| instances.contains_key(name));
    Ok(model)
}

/// Does nothing if the release with these `words` lacks `service`.
async fn build_as_before(stack: &Stack<'_>, words: &[String], service: &str) -> Result<()> {
    let origin = stack
        .cluster
        .resolved(stack.cx, words)
        .await?
        .origin
        .clone();
    let (resolved, instances) = read_others(stack, origin, &[service.into()]).await?;
    let mut model = resolved.model.clone();
    model.kitchen = require_file(stack.cx)?.kitchen;
    model.kitchen.instances.extend(instances);
    let model = stack.isolate(&resolved, model, &[service]).await?;
    Ok(stack.build(&model, &[service]).await?)
}

/// The release in which `services` and their dependencies are members too, and the instances of those that were none.
async fn read_others(
    stack: &Stack<'_>,
    mut origin: ProjectRelease,
    services: &[String],
) -> Result<(Resolved, BTreeMap<String, String>)> {
    let cx = stack.cx;
    let active = stack.cluster.resolved(cx, &origin.release.words).await?;
    origin.project.profiles = vec!["*".into()];
    let mut resolved = Resolved::read(stack.cluster.program().await?, cx, origin).await?;
    cx.secrets
        .learn_from(&list_candidates(cx, &resolved.origin, &resolved.model)?);
    let outline = &mut resolved.outline;
    let mut needed = BTreeSet::new();
    for service in outline
        .services
        .iter()
        .filter(|service| services.contains(&service.name))
    {
        let all = outline
            .list_dependencies(service)
            .into_iter()
            .chain([service]);
        needed.extend(all.map(|service| service.name.clone()));
    }
    let mut instances = BTreeMap::new();
    for service in &mut outline.services {
        let mut members = active.outline.members();
        let is_active = members.any(|(other, _)| other.name == service.name);
        if !is_active && needed.contains(&service.name) {
            service.members = vec![service.name.clone()];
            instances.insert(
                service.name.clone(),
                container_name(&cx.identity, &service.name),
            );
        } else if !is_active {
            service.members.clear();
        }
    }
    Ok((resolved, instances))
}
