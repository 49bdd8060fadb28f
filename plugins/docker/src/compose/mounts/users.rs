//! Finds the user as whom services run, for a copy whose source has no real owner.

use std::collections::BTreeSet;

use banquet_sdk::{Context, Result};
use banquet_stack::compose::model::{Definition, Model};
use bollard::models::ContainerCreateBody;
use bollard::query_parameters::CreateContainerOptions;

use crate::compose::explain::PROJECT_LABEL;
use crate::compose::isolation::{container_name, project_name};
use crate::containers::archive::read_archive_start;
use crate::containers::{labels, remove};
use crate::engine::client::Engine;

/// The first user that the file gives to one of `services` as a number.
pub fn find_written_user(model: &Model, services: &BTreeSet<String>) -> Option<u32> {
    let users = services
        .iter()
        .filter_map(|name| model.services[name].user.as_deref());
    users
        .filter_map(|user| without_group(user).parse().ok())
        .find(|id| *id != 0)
}

/// None if the users differ. Root counts as unknown, because an entry script may change to any user.
pub async fn find_common_user(
    engine: &Engine,
    cx: &Context,
    model: &Model,
    services: &BTreeSet<String>,
) -> Result<Option<u32>> {
    let mut users = BTreeSet::new();
    for name in services {
        users.insert(find_user(engine, cx, &model.services[name]).await?);
    }
    Ok(users
        .pop_first()
        .flatten()
        .filter(|id| *id != 0 && users.is_empty()))
}

async fn find_user(engine: &Engine, cx: &Context, service: &Definition) -> Result<Option<u32>> {
    let written = service.user.clone();
    if let Some(id) = written
        .as_deref()
        .and_then(|user| without_group(user).parse().ok())
    {
        return Ok(Some(id));
    }
    let (Some(image), None) = (service.image.clone(), &service.build) else {
        return Ok(None);
    };
    let found = engine.asked.inspect_image(&image).await.ok();
    let user = found
        .and_then(|found| written.or(found.config?.user))
        .unwrap_or_default();
    let name = without_group(&user);
    if name.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(name.parse().ok());
    }
    let accounts = read_accounts(engine, cx, image).await?;
    let account = accounts
        .lines()
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    Ok(account.and_then(|fields| fields.split(':').nth(1)?.parse().ok()))
}

/// The container is never started. It has the name and the labels by which `destroy` finds it.
async fn read_accounts(engine: &Engine, cx: &Context, image: String) -> Result<String> {
    let name = container_name(&cx.identity, &format!("users-{:x}", rand::random::<u32>()));
    let mut all_labels = labels::of_container(&cx.identity, &name);
    all_labels.insert(PROJECT_LABEL.into(), project_name(&cx.identity));
    let body = ContainerCreateBody {
        image: Some(image),
        cmd: Some(vec!["unused".into()]),
        labels: Some(all_labels),
        ..ContainerCreateBody::default()
    };
    let options = CreateContainerOptions {
        name: Some(name),
        ..CreateContainerOptions::default()
    };
    let created = engine.docker.create_container(Some(options), body).await;
    let id = created
        .map_err(engine.doing("read the users of an image"))?
        .id;
    let bytes = read_archive_start(engine, &id, "/etc/passwd").await;
    remove::remove_one(engine, cx, &id).await?;
    let mut archive = tar::Archive::new(&bytes[..]);
    let entry = archive.entries()?.next().and_then(Result::ok);
    let mut table = Vec::new();
    let read = entry.and_then(|mut entry| std::io::Read::read_to_end(&mut entry, &mut table).ok());
    Ok(read
        .map(|_| banquet_system::text::from_bytes(table))
        .unwrap_or_default())
}

fn without_group(user: &str) -> &str {
    user.split(':').next().unwrap_or(user)
}
