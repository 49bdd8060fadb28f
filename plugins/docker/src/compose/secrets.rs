//! Carries the `secrets` and `configs` of a project into its copy, and lists all inputs that may have secrets.

use std::path::Path;

use banquet_sdk::{Context, Result};
use banquet_stack::compose::model::{FileKind, Model, Named};
use banquet_stack::compose::{ProjectRelease, list_assignments};
use banquet_system::{Gather, text};
use serde_json::{Value, json};

use super::settings::Settings;

const LARGEST_SECRET: u64 = 64 << 10;

/// The copy is one file, so it lacks the variables of included ones and of other releases. Each value gets a variable
/// of its own, because two of those can use one name.
pub fn name_variables(model: &mut Model) {
    for kind in FileKind::ALL {
        for (key, source) in model.files_mut(kind) {
            if source.value.is_some() {
                let hash = blake3::hash(key.as_bytes()).to_hex();
                source.environment = Some(format!(
                    "KITCHEN_{}_{}",
                    kind.word().to_uppercase(),
                    &hash[..16]
                ));
            }
        }
    }
}

/// Gives `member` secrets and configs of its own, because members of several releases run side by side. Their keys are
/// the same in each release, so a new content alone does not make Compose replace the container.
pub fn separate_files(model: &mut Model, member: &str) {
    for kind in FileKind::ALL {
        let mut uses = model.services[member].files(kind).to_vec();
        for used in &mut uses {
            let source = model.files(kind).get(&used.source).cloned();
            used.target = Some(kind.locate(used));
            used.source = format!("{}.{member}", used.source);
            model
                .files_mut(kind)
                .insert(used.source.clone(), source.unwrap_or_default());
        }
        *model.services[member].files_mut(kind) = uses;
    }
    name_variables(model);
}

/// The variables that each call of Compose for the copy needs.
pub fn list_variables(model: &Model) -> impl Iterator<Item = (&String, &String)> {
    let sources = model.all_files();
    sources.filter_map(|source| source.environment.as_ref().zip(source.value.as_ref()))
}

/// A tree in which the masker finds secrets by their names. Those that are certain get the name `secret`.
pub fn list_candidates(cx: &Context, origin: &ProjectRelease, model: &Model) -> Result<Value> {
    let project = &origin.project;
    let mut certain = cx.config::<Settings>()?.masked;
    certain.extend(
        model
            .secrets
            .values()
            .filter_map(|secret| secret.environment.clone()),
    );
    let mut named = list_assignments(project, &origin.release.root);
    named.extend(origin.release.variables.clone());
    named.extend(
        certain
            .iter()
            .filter_map(|name| Some((name.clone(), project.variable(name)?))),
    );
    let mut in_files = Gather::default();
    for service in model.services.values() {
        let check = service.healthcheck.iter().map(|check| &check.test);
        for command in service
            .entrypoint
            .iter()
            .chain(&service.command)
            .chain(check)
        {
            add_command(&mut named, command);
        }
        let arguments = service.build.iter().map(|build| &build.args);
        for map in arguments.chain([&service.environment, &service.logging.options]) {
            add_map(&mut named, map);
        }
        for mount in service
            .volumes
            .iter()
            .filter(|mount| mount.host_path().is_some())
        {
            search_file(&mut in_files, &mount.source, &mount.target);
        }
        for hook in [&service.pre_start, &service.post_start, &service.pre_stop]
            .into_iter()
            .flatten()
        {
            add_command(&mut named, &hook.command);
            add_map(&mut named, &hook.environment);
        }
    }
    named.extend(
        model
            .volumes
            .values()
            .flat_map(|volume| volume.driver_opts.clone()),
    );
    let contents = model
        .configs
        .values()
        .filter_map(|config| config.content.clone());
    named.extend(contents.map(|content| ("content".into(), content)));
    for file in model.all_files().filter_map(|source| source.file.as_ref()) {
        search_file(&mut in_files, file, file);
    }
    let secrets = model.secrets.values();
    let contents = secrets.filter_map(|secret| {
        secret
            .value
            .clone()
            .or_else(|| read_file(secret.file.as_ref()?))
    });
    let values = in_files.into_values().into_iter().chain(contents);
    named.extend(values.map(|value| ("secret".into(), value)));
    let candidates = named.into_iter().map(|(name, value)| {
        if certain.contains(&name) {
            json!({"secret": value})
        } else {
            json!({name: value})
        }
    });
    Ok(candidates.collect())
}

fn read_file(path: &str) -> Option<String> {
    let file = Some(Path::new(path)).filter(|file| file.is_file())?;
    text::read_lossy(file, LARGEST_SECRET).ok()
}

/// `name` is the path that the service sees, which says what format the file has.
fn search_file(found: &mut Gather, path: &str, name: &str) {
    if let Some(content) = read_file(path) {
        found.file(Path::new(name), &content);
    }
}

fn add_map(named: &mut Vec<(String, String)>, map: &Named<Option<String>>) {
    named.extend(
        map.iter()
            .filter_map(|(name, value)| Some((name.clone(), value.clone()?))),
    );
}

fn add_command(named: &mut Vec<(String, String)>, words: &[String]) {
    named.push(("command".into(), words.join(" ")));
    // One of them can be a script.
    named.extend(words.iter().map(|word| ("command".into(), word.clone())));
}
