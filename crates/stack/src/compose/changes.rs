//! Compares the services of the working tree with those of another release, without an engine.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use banquet_sdk::Result;
use banquet_sdk::releases::{IMAGE, MOUNTED_CODE, Release};
use banquet_system::os;
use banquet_system::tasks::block_on_own_thread;
use serde_json::{Value, json};

use super::inputs::find_inputs;
use super::model::{Build, FileKind, Model};
use super::program::Program;
use super::project::Project;
use super::release::ProjectRelease;
use crate::release::Mapping;

const DOCKERFILES: [&str; 2] = ["Dockerfile", "Containerfile"];

/// Its paths are those of the working tree, without symbolic links.
#[derive(Default)]
pub struct Changes {
    /// What differs, by service. It lacks those that stay as they are.
    pub services: BTreeMap<String, Vec<String>>,
    /// The changed files that neither Compose nor a service reads.
    pub unused_files: Vec<PathBuf>,
    /// The services whose images the project does not build.
    given_images: BTreeSet<String>,
    /// Those that the project builds.
    dockerfiles: BTreeSet<PathBuf>,
    top: PathBuf,
}

impl Changes {
    /// `files` are all that differ between `old` and the working tree in `root`. Blocks while Compose runs.
    pub fn find(project: &Project, root: &Path, old: &Release, files: &[PathBuf]) -> Result<Self> {
        let earlier = ProjectRelease::new(old.clone(), project, root)?;
        let (old_model, model) = block_on_own_thread(async || {
            let program = Program::find().await?;
            tokio::try_join!(
                program.resolve(&earlier.project, &old.root),
                program.resolve(project, root)
            )
        })??;
        let mapping = Mapping::new(old, root);
        let [from, to] =
            [&mapping.release_top, &mapping.working_top].map(|top| top.to_string_lossy());
        let old_model = Model::from_json(replace_in_texts(old_model.0, &from, &to))?;
        let model = Model::from_json(model.0)?;
        let mut changes = Self::compare(&old_model, &model, files);
        let inputs = find_inputs(project, root, &|name| project.variable(name));
        changes
            .unused_files
            .retain(|file| !inputs.contents.contains_key(file));
        changes.top = mapping.working_top;
        Ok(changes)
    }

    /// For a cluster without Compose.
    pub fn without_services(files: &[PathBuf]) -> Self {
        Self {
            unused_files: files.into(),
            ..Self::default()
        }
    }

    fn compare(old: &Model, new: &Model, files: &[PathBuf]) -> Self {
        let mut changes = Self::without_services(files);
        for (name, service) in &new.services {
            let mut reasons = list_changed_settings(old, new, name);
            let builder = service
                .image
                .as_ref()
                .and_then(|image| new.find_builder(image));
            let built = new.list_built(&[name, builder.unwrap_or(name)]);
            if built
                .iter()
                .any(|own| own != name && list_changed_settings(old, new, own).contains("build"))
            {
                reasons.insert(IMAGE.into());
            }
            if built.is_empty() {
                changes.given_images.insert(name.clone());
            }
            for (reason, path) in list_sources(new, name, &built) {
                let path = os::real_path(&path).unwrap_or(path);
                if files.iter().any(|file| file.starts_with(&path)) {
                    reasons.insert(reason);
                }
                changes.unused_files.retain(|file| !file.starts_with(&path));
            }
            let dockerfile = service.build.as_ref().map(Build::locate_dockerfile);
            changes
                .dockerfiles
                .extend(dockerfile.and_then(|path| os::real_path(&path).ok()));
            if !reasons.is_empty() {
                changes
                    .services
                    .insert(name.clone(), reasons.into_iter().collect());
            }
        }
        // The clients of a service that is gone may still need it.
        if old
            .services
            .keys()
            .any(|name| !new.services.contains_key(name))
        {
            for name in new.services.keys() {
                changes
                    .services
                    .entry(name.clone())
                    .or_insert(vec!["a service is gone".into()]);
            }
        }
        changes
    }

    pub fn has_given_image(&self, service: &str) -> bool {
        self.given_images.contains(service)
    }

    /// Whether `file` is in or below the directory of a Dockerfile that only another command builds.
    pub fn is_beside_other_dockerfile(&self, file: &Path) -> bool {
        let directories = file
            .ancestors()
            .skip(1)
            .take_while(|own| own.starts_with(&self.top));
        let mut candidates = directories.flat_map(|own| DOCKERFILES.map(|name| own.join(name)));
        candidates.any(|path| path.is_file() && !self.dockerfiles.contains(&path))
    }
}

fn replace_in_texts(value: Value, from: &str, to: &str) -> Value {
    let replace = |inner| replace_in_texts(inner, from, to);
    match value {
        Value::String(text) => text.replace(from, to).into(),
        Value::Array(items) => items.into_iter().map(replace).collect(),
        Value::Object(entries) => entries
            .into_iter()
            .map(|(key, inner)| (key, replace(inner)))
            .collect(),
        other => other,
    }
}

/// The keys of the service `name` that differ.
fn list_changed_settings(old: &Model, new: &Model, name: &str) -> BTreeSet<String> {
    if !old.services.contains_key(name) {
        return ["it is new".into()].into();
    }
    let [old, new] = [old, new].map(|model| describe_settings(model, name));
    let keys = [&old, &new]
        .into_iter()
        .filter_map(Value::as_object)
        .flat_map(|own| own.keys());
    keys.filter(|key| old[key] != new[key] && !key.starts_with("x-"))
        .cloned()
        .collect()
}

/// The definition of a service, with those of the volumes, networks and files that it names.
fn describe_settings(model: &Model, name: &str) -> Value {
    let service = &model.services[name];
    let mut settings = json!(service);
    let volumes = service
        .volumes
        .iter()
        .filter_map(|mount| model.volumes.get(mount.volume_key()?));
    settings["volumes"] = json!([service.volumes, volumes.collect::<Vec<_>>()]);
    let networks = service.networks.keys().map(|key| model.networks.get(key));
    settings["networks"] = json!([service.networks, networks.collect::<Vec<_>>()]);
    for kind in FileKind::ALL {
        let files = service
            .files(kind)
            .iter()
            .map(|used| (used, model.files(kind).get(&used.source)));
        settings[format!("{}s", kind.word())] = json!(files.collect::<Vec<_>>());
    }
    settings
}

/// The paths that go into the service `name`, each with the words for a change there. Its image needs the builds of `built`.
fn list_sources(model: &Model, name: &str, built: &BTreeSet<&str>) -> Vec<(String, PathBuf)> {
    let service = &model.services[name];
    let mut sources = Vec::new();
    for build in built
        .iter()
        .filter_map(|own| model.services[*own].build.as_ref())
    {
        let contexts = build.additional_contexts.values().chain([&build.context]);
        let paths = contexts
            .map(PathBuf::from)
            .chain([build.locate_dockerfile()]);
        sources.extend(paths.map(|path| (IMAGE.into(), path)));
    }
    for mount in &service.volumes {
        let reason = format!("{MOUNTED_CODE}{}", mount.target);
        sources.extend(mount.host_path().map(|path| (reason, path.into())));
    }
    for kind in FileKind::ALL {
        for used in service.files(kind) {
            let file = model
                .files(kind)
                .get(&used.source)
                .and_then(|own| own.file.as_ref());
            sources.extend(file.map(|path| (format!("{}s", kind.word()), path.into())));
        }
    }
    sources.retain(|(_, path): &(String, PathBuf)| path.is_absolute());
    sources
}

#[cfg(test)]
mod tests {
    use super::*;

    fn model(change: impl FnOnce(&mut Value)) -> Model {
        let mut model = json!({
            "name": "shop",
            "services": {
                "api": {"image": "shop:1", "build": {"context": "/shop/api"}},
                "worker": {"image": "shop:1"},
                "web": {"image": "nginx:1", "volumes": [{"type": "bind", "source": "/shop/web", "target": "/etc/nginx"}]},
                "db": {"image": "postgres:16", "volumes": [{"type": "volume", "source": "data", "target": "/data"}]},
            },
            "volumes": {"data": {"name": "shop_data"}},
        });
        change(&mut model);
        Model::from_json(model).unwrap()
    }

    fn describe(change: impl FnOnce(&mut Value), file: &str) -> String {
        let changes = Changes::compare(&model(|_| {}), &model(change), &[file.into()]);
        format!("{:?} {:?}", changes.services, changes.unused_files)
    }

    #[test]
    fn file_changes_the_services_that_build_or_mount_it() {
        assert_eq!(
            describe(|_| {}, "/shop/api/main.go"),
            r#"{"api": ["image"], "worker": ["image"]} []"#
        );
        assert_eq!(
            describe(|_| {}, "/shop/web/site.conf"),
            r#"{"web": ["code in /etc/nginx"]} []"#
        );
        assert_eq!(
            describe(|_| {}, "/shop/website/a"),
            r#"{} ["/shop/website/a"]"#
        );
    }

    #[test]
    fn settings_include_those_of_volumes_and_of_the_builder() {
        let list = |change: fn(&mut Value)| describe(change, "/x").replace(r#" ["/x"]"#, "");
        assert_eq!(
            list(|own| own["services"]["db"]["image"] = "postgres:17".into()),
            r#"{"db": ["image"]}"#
        );
        assert_eq!(
            list(|own| own["volumes"]["data"]["name"] = "other".into()),
            r#"{"db": ["volumes"]}"#
        );
        assert_eq!(
            list(|own| own["services"]["api"]["build"]["args"] = json!({"A": "1"})),
            r#"{"api": ["build"], "worker": ["image"]}"#
        );
    }
}
