//! Lets the project's own command deploy a release with the real Compose, and learns from the engine what it has done.
//!
//! The command gets a file of its own with the services of the release. A member takes its definition from there when
//! the engine shows a container that was made from it.

use std::collections::BTreeMap;

use banquet_sdk::releases::{CommandPhase, IMAGE, Participant, Release, is_change_of_files};
use banquet_sdk::{Context, Error, Health, Result, Status};
use banquet_stack::compose::model::{Definition, Model, Named};
use banquet_stack::compose::{Lifetime, Port};
use bollard::models::ContainerInspectResponse;
use tokio::time::Instant;

use super::fingerprint::{self, hash_image};
use super::notes::Notes;
use super::target::{Target, await_members};
use crate::compose::health::find_culprit;
use crate::compose::member;
use crate::compose::stored_file::{
    file_path, find_definition, read_model, require_file, upgrade_path, write_model,
};
use crate::containers::{container, find};

pub async fn prepare(target: &Target<'_>, cx: &Context, members: &mut [Participant]) -> Result<()> {
    let Target {
        engine, resolved, ..
    } = target;
    let stack = target.stack()?;
    let stored = require_file(cx)?;
    for member in members.iter_mut() {
        let definition = find_definition(&stored, &member.cx.identity.suite);
        let found = target.prepare(member, &definition).await?;
        member.image = read_image(target, found.as_ref()).await;
        let service = resolved.outline.service_of(&member.cx.identity.suite);
        let may_end = service.is_some_and(|service| service.lifetime != Lifetime::Server);
        if may_end
            && member::subject(&member.cx, &member.state)?
                .health(engine)
                .await?
                == Health::Finished
        {
            member.state.set(member::HAS_FINISHED, true);
        } else {
            member.state.remove(member::HAS_FINISHED);
        }
    }
    let suites: Vec<&str> = resolved.outline.members().map(|(_, suite)| suite).collect();
    let draft = stack.draft(resolved, BTreeMap::new(), &suites).await?;
    let mut model = draft.model.clone();
    let stored = draft.store(cx, &[])?;
    let mut provided = Vec::new();
    for member in members.iter() {
        let suite = member.cx.identity.suite.as_str();
        let (Some(service), Some(new)) = (
            resolved.outline.service_of(suite),
            model.services.get_mut(suite),
        ) else {
            continue;
        };
        keep_container(new, &stored.services[suite], &member.changes);
        // An image without a name changes only if the command builds it.
        if member.launch.is_empty() || resolved.model.has_named_build(&service.name) {
            provided.push(suite);
        }
    }
    model.add_missing(&Model {
        services: Named::new(),
        networks: Named::new(),
        volumes: Named::new(),
        ..stored
    });
    stack.build(&model, &provided).await?;
    let existing = members.iter().filter(|member| !member.launch.is_empty());
    let mut releases = existing.map(|member| Release::read_words(&member.state));
    let own = &resolved.origin.release.words;
    model.kitchen.replaced_release = releases.find(|words| words != own).unwrap_or(own.clone());
    Ok(write_model(&upgrade_path(cx), &model)?)
}

/// Compose would leave a container alone if at most its files change, so its definition must not change either.
fn keep_container(new: &mut Definition, stored: &Definition, changes: &[String]) {
    let has_same_mounts = changes.is_empty() || new.volumes == stored.volumes;
    if has_same_mounts && changes.iter().all(|change| is_change_of_files(change)) {
        *new = Definition {
            image: new
                .build
                .as_ref()
                .map_or(&stored.image, |_| &new.image)
                .clone(),
            build: new.build.take(),
            depends_on: std::mem::take(&mut new.depends_on),
            fingerprint: fingerprint::read_text(new),
            ..stored.clone()
        };
    }
}

async fn read_image(target: &Target<'_>, found: Option<&ContainerInspectResponse>) -> String {
    let id = found.and_then(|found| found.image.as_deref());
    match id {
        Some(id) => hash_image(&target.engine, id).await.unwrap_or_default(),
        None => String::new(),
    }
}

pub async fn follow(
    target: &Target<'_>,
    cx: &Context,
    members: &mut [Participant],
    phase: CommandPhase,
) -> Result<()> {
    let model = read_model(&upgrade_path(cx))?.unwrap_or_default();
    for member in members.iter_mut() {
        let launch = member.launch.clone();
        if let Some(found) = target.observe(member).await?
            && let Err(error) = adopt(target, &model, member, &found).await
        {
            // The next call tries again.
            member.launch = launch;
            return Err(error);
        }
    }
    if phase == CommandPhase::Running {
        return Ok(());
    }
    let mut subjects = Vec::new();
    let mut workers = Vec::new();
    for member in members.iter_mut() {
        let Some(service) = target
            .resolved
            .outline
            .service_of(&member.cx.identity.suite)
        else {
            continue;
        };
        if service.lifetime == Lifetime::OneShot && member.status == Status::Absent {
            member.state.set(member::HAS_FINISHED, true);
        }
        let mut subject = member::subject(&member.cx, &member.state)?;
        subject.is_dispensable |= target.is_new_and_optional(member);
        // The command can run a job in its own way, such as `run --rm`.
        if subject.has_finished || service.lifetime == Lifetime::OneShot {
            member.changes.clear();
        }
        if member.is_touched {
            // Without a port or a health check, only its past shows that it is a server.
            if !member.image.is_empty()
                && service.lifetime == Lifetime::Unknown
                && !subject.allow_exit
            {
                workers.push(subject.suite.clone());
            }
            subjects.push(subject);
        }
    }
    let engine = &target.engine;
    if let Some(culprit) = find_culprit(engine, &subjects, false).await {
        return Err(culprit.into());
    } else if phase == CommandPhase::Failed {
        return Ok(());
    }
    check_host_ports(target, members).await?;
    let mut off = Vec::new();
    for subject in subjects.iter().filter(|subject| !subject.has_finished) {
        let found = find::inspect(engine, &subject.container).await?;
        let is_off = |found| {
            container::status(&found) == Status::Stopped
                && (!container::has_ended(&found) || workers.contains(&subject.suite))
        };
        if found.is_none_or(is_off) {
            off.push(subject.suite.as_str());
        }
    }
    if !off.is_empty() {
        let message = format!("the command has left {} off", off.join(", "));
        return Err(Error::action(message).hint("Let it end with `docker compose up -d`."));
    }
    await_members(
        engine,
        &subjects,
        Instant::now() + target.settings.start_timeout(),
    )
    .await?;
    for member in members {
        target.review_dispensed(member).await?;
    }
    Ok(())
}

/// The containers of the copy publish no port, so the engine does not notice that an old one is in the way.
async fn check_host_ports(target: &Target<'_>, members: &[Participant]) -> Result<()> {
    let mut taken: Vec<(&str, Port)> = Vec::new();
    for member in members
        .iter()
        .filter(|member| member.status == Status::Running)
    {
        let suite = member.cx.identity.suite.as_str();
        let words = Release::read_words(&member.state);
        let resolved = target.cluster.resolved(&member.cx, &words).await?;
        let Some(service) = resolved.outline.service_of(suite) else {
            continue;
        };
        for port in &service.ports {
            let mut others = taken
                .iter()
                .filter(|(other, _)| !service.members.iter().any(|own| own == other));
            if let Some((other, number)) =
                others.find_map(|(other, known)| Some((other, port.find_clash(known)?)))
            {
                let message = format!(
                    "the command would fail on a server, because {other} and {suite} both need the host port {number}"
                );
                return Err(Error::action(message).hint("Let it remove the old service first, as `docker compose up -d --remove-orphans` does."));
            }
        }
        taken.extend(service.ports.iter().map(|port| (suite, port.clone())));
    }
    Ok(())
}

/// Stores the definition of `member` if its container `found` was made from that, and removes the changes that it has.
async fn adopt(
    target: &Target<'_>,
    model: &Model,
    member: &mut Participant,
    found: &ContainerInspectResponse,
) -> Result<()> {
    let cx = &member.cx.clone();
    let suite = &cx.identity.suite;
    let Some(definition) = model.services.get(suite) else {
        return Ok(());
    };
    member::record_anonymous_volumes(&target.engine, cx, definition, &mut member.state).await?;
    member.has_new_image = read_image(target, Some(found)).await != member.image;
    // A container that was only stopped has not read its new files.
    let is_off = container::has_ended(found) && member.state.get(member::HAS_FINISHED).is_none();
    if !fingerprint::is_made_from(found, definition) || (is_off && definition.fingerprint.is_some())
    {
        return Ok(());
    }
    let _turn = target.cluster.file.lock().await;
    let mut stored = require_file(cx)?;
    stored.take_service(model, suite);
    stored.networks.extend(model.networks.clone());
    write_model(&file_path(cx), &stored)?;
    let mut notes = Notes::read(cx)?;
    notes.add_job(&target.resolved, suite, None);
    notes.write(cx)?;
    target.record_release(member, &stored)?;
    let has_image = member.has_new_image
        || found
            .config
            .as_ref()
            .is_some_and(|config| config.image == definition.image && definition.build.is_none());
    member
        .changes
        .retain(|change| change == IMAGE && !has_image);
    Ok(())
}
