//! Carries the `secrets` of a project into its copy, and lists all inputs that may have secrets.

use std::collections::BTreeMap;
use std::path::Path;

use banquet_sdk::{Context, Result};
use banquet_stack::compose::{ProjectRelease, list_assignments};
use banquet_system::{Gather, text};
use serde_json::{Value, json};

use super::isolation::{entries, escape, items, unescape};
use super::settings::Settings;

/// The extension field of a secret that has its value.
const VALUE: &str = "x-kitchen-value";
const LARGEST_SECRET: u64 = 64 << 10;
const HOOKS: [&str; 3] = ["pre_start", "post_start", "pre_stop"];

/// The copy is one file, so it lacks the variables of included ones. Each of their secrets gets a variable
/// of its own, because two of those files can use one name.
pub fn store_values(model: &mut Value, values: BTreeMap<String, String>) {
    for (key, value) in values {
        let hash = blake3::hash(key.as_bytes()).to_hex();
        let secret = &mut model["secrets"][&key];
        secret["environment"] = format!("KITCHEN_SECRET_{}", &hash[..16]).into();
        secret[VALUE] = escape(&value).into();
    }
}

/// The variables that each call of Compose for the copy needs.
pub fn list_variables(model: &Value) -> impl Iterator<Item = (&str, String)> {
    entries(&model["secrets"]).filter_map(|(_, secret)| {
        Some((secret["environment"].as_str()?, read_text(&secret[VALUE])?))
    })
}

/// A tree in which the masker finds secrets by their names. Those that are certain get the name `secret`.
pub fn list_candidates(cx: &Context, origin: &ProjectRelease, model: &Value) -> Result<Value> {
    let settings: Settings = cx.config()?;
    let project = &origin.project;
    let mut certain = settings.masked.clone();
    certain.extend(
        entries(&model["secrets"]).filter_map(|(_, secret)| read_text(&secret["environment"])),
    );
    let mut named = list_assignments(project, &origin.release.root);
    named.extend(origin.release.variables.clone());
    named.extend(
        certain
            .iter()
            .filter_map(|name| Some((name.clone(), project.variable(name)?))),
    );
    let mut in_files = Gather::default();
    for (_, service) in entries(&model["services"]) {
        add_command(&mut named, &service["entrypoint"]);
        add_command(&mut named, &service["healthcheck"]["test"]);
        add_map(&mut named, &service["build"]["args"]);
        for mount in items(&service["volumes"]).filter(|mount| mount["type"] == "bind") {
            search_file(&mut in_files, &mount["source"], &mount["target"]);
        }
        add_map(&mut named, &service["logging"]["options"]);
        let hooks = HOOKS.iter().flat_map(|key| items(&service[key]));
        for process in hooks.chain([service]) {
            add_command(&mut named, &process["command"]);
            add_map(&mut named, &process["environment"]);
        }
    }
    for (_, volume) in entries(&model["volumes"]) {
        add_map(&mut named, &volume["driver_opts"]);
    }
    for (_, config) in entries(&model["configs"]) {
        named.extend(read_text(&config["content"]).map(|content| ("content".into(), content)));
    }
    for (_, source) in entries(&model["configs"]).chain(entries(&model["secrets"])) {
        search_file(&mut in_files, &source["file"], &source["file"]);
    }
    named.extend(
        in_files
            .into_values()
            .into_iter()
            .map(|value| ("secret".into(), value)),
    );
    let contents = entries(&model["secrets"]).filter_map(|(_, secret)| read_secret(secret));
    named.extend(contents.map(|content| ("secret".into(), content)));
    let candidates = named.into_iter().map(|(name, value)| {
        if certain.contains(&name) {
            json!({"secret": value})
        } else {
            json!({name: value})
        }
    });
    Ok(candidates.collect())
}

fn read_secret(secret: &Value) -> Option<String> {
    read_text(&secret[VALUE]).or_else(|| read_file(&secret["file"]))
}

fn read_file(path: &Value) -> Option<String> {
    let file = read_text(path).filter(|file| Path::new(file).is_file())?;
    text::read_lossy(Path::new(&file), LARGEST_SECRET).ok()
}

/// `name` is the path that the service sees, which says what format the file has.
fn search_file(found: &mut Gather, path: &Value, name: &Value) {
    if let Some((content, name)) = read_file(path).zip(read_text(name)) {
        found.file(Path::new(&name), &content);
    }
}

fn add_map(named: &mut Vec<(String, String)>, map: &Value) {
    named.extend(entries(map).filter_map(|(name, value)| Some((name.clone(), read_text(value)?))));
}

fn add_command(named: &mut Vec<(String, String)>, command: &Value) {
    let words: Vec<String> = items(command).filter_map(read_text).collect();
    named.push(("command".into(), words.join(" ")));
    // One of them can be a script.
    named.extend(words.into_iter().map(|word| ("command".into(), word)));
}

fn read_text(value: &Value) -> Option<String> {
    value.as_str().map(unescape)
}
