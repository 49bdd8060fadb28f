//! Defines the services that are not members, because of their profile or for lack of replicas, when a command names one.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::Result;
use banquet_stack::compose::Model;
use serde::{Deserialize, Serialize};

use super::isolation::container_name;
use super::resolved::Resolved;
use super::settings::Settings;
use super::stack::Stack;

/// The path at which the guard answers a wrapper's [`Demand`] with a model.
pub const PATH: &str = "/kitchen/services";

#[derive(Serialize, Deserialize)]
pub struct Demand {
    pub services: Vec<String>,
    pub release: Vec<String>,
}

/// Copies the mounts and builds the images of these services, and of the others of their kind that they depend on.
/// Returns a model that has only them. It lacks a name that the project does not have.
pub async fn define(stack: &Stack<'_>, demand: &Demand) -> Result<Model> {
    let cx = stack.cx;
    let active = stack.cluster.resolved(cx, &demand.release).await?;
    let mut origin = cx.config::<Settings>()?.find_release(cx, &demand.release)?;
    origin.project.profiles = vec!["*".into()];
    let mut resolved = Resolved::read(stack.cluster.program().await?, cx, origin).await?;
    let outline = &mut resolved.outline;
    let mut needed = BTreeSet::new();
    for service in outline
        .services
        .iter()
        .filter(|service| demand.services.contains(&service.name))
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
    stack.build(&model, &names).await?;
    model
        .services
        .retain(|name, _| instances.contains_key(name));
    Ok(model)
}
