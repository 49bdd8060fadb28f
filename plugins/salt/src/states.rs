//! States, pillars and the top file on their way to the instance (kitchen-salt/states.rb and
//! pillars.rb).

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool::{self, Stage, file_name, list_directory};
use banquet_system::os::quote;
use banquet_system::process;
use serde_json::json;

use crate::minion::{below, yaml};
use crate::settings::{Config, Directory, RemoteStates};

/// Directories of a formula's Python code.
const CODE: [&str; 7] = [
    "_modules",
    "_states",
    "_grains",
    "_renderers",
    "_returners",
    "_runners",
    "_utils",
];

/// Checks that states are configured, and that their files exist.
pub fn check(cx: &Context, config: &Config) -> Result<()> {
    if is_collection(config) {
        collection_directory(cx, config)?;
    } else if let Some(remote) = &config.remote_states {
        if remote.repo != "git" {
            let message = format!("{:?}: repositories of states are `git`", remote.repo);
            return Err(Error::config("/remote_states/repo", message));
        }
    } else if let Some(name) = &config.formula {
        formula_directory(&cx.root, name, "formula")?;
    } else if config.dependencies.0.is_empty() && config.vendor_path.is_none() {
        return Err(Error::config("/formula", "no states are configured").hint(
            "Set `formula`, `state_collection`, `local_salt_root` or `is_file_root: true`.",
        ));
    }
    if config.state_top_from_file {
        top_file(cx, config)?;
    }
    for (name, path) in local_dependencies(config) {
        let path = tool::required(cx, "dependencies", path)?;
        formula_directory(&path, name, "dependencies")?;
    }
    Ok(())
}

/// Puts all of it into the stage.
pub async fn stage(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    check(cx, config)?;
    states(cx, config, stage).await?;
    pillars(cx, config, stage)?;
    top(cx, config, stage)?;
    if let Some(data) = &config.data_path {
        let path = tool::required(cx, "data_path", data)?;
        stage.copy(&path, "data", &keep(config))?;
    }
    Ok(())
}

fn keep(config: &Config) -> impl Fn(&Path) -> bool {
    move |path| !config.salt_copy_filter.0.contains(&file_name(path))
}

/// The states of the project, and the formulas that they need. What both have is the project's.
async fn states(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    // Git clones into an empty directory only.
    if let Some(remote) = remote(config) {
        clone(cx, config, remote, stage).await?;
    }
    needed(cx, config, stage)?;
    if is_collection(config) {
        return collection(cx, config, stage);
    }
    match &config.formula {
        _ if config.remote_states.is_some() => Ok(()),
        Some(name) => formula(config, &cx.root, name, stage, "formula"),
        None => stage.directory(below(&config.salt_file_root)),
    }
}

/// The repository that is cloned. A collection takes precedence over it.
pub fn remote(config: &Config) -> Option<&RemoteStates> {
    config
        .remote_states
        .as_ref()
        .filter(|_| !is_collection(config))
}

fn is_collection(config: &Config) -> bool {
    config.state_collection.is_some() || config.is_file_root || config.local_salt_root.is_some()
}

fn collection_directory(cx: &Context, config: &Config) -> Result<PathBuf> {
    let from = match (&config.local_salt_root, &config.state_collection) {
        (Some(local), _) => tool::required(cx, "local_salt_root", local)?.join("salt"),
        (None, Some(name)) if name.0 != "true" => tool::required(cx, "state_collection", &name.0)?,
        (None, _) => cx.root.clone(),
    };
    if !from.is_dir() {
        let message = format!("{}: no such directory", from.display());
        return Err(Error::missing("/local_salt_root", message));
    }
    Ok(from)
}

/// A directory that holds many states.
fn collection(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let root = below(&config.salt_file_root);
    let from = collection_directory(cx, config)?;
    let name = config.collection_name.as_ref().or(config.formula.as_ref());
    let to = match name {
        Some(name) => format!("{root}/{name}"),
        None => root,
    };
    stage.copy(&from, to, &keep(config))
}

/// Formulas of `vendor_path` and `dependencies` that the workstation has.
fn needed(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    if let Some(vendors) = &config.vendor_path {
        let path = tool::required(cx, "vendor_path", vendors)?;
        for entry in list_directory(&path)?.iter().filter(|path| path.is_dir()) {
            formula(config, &path, &file_name(entry), stage, "vendor_path")?;
        }
    }
    for (name, path) in local_dependencies(config) {
        let path = tool::required(cx, "dependencies", path)?;
        formula(config, &path, name, stage, "dependencies")?;
    }
    Ok(())
}

/// The name and the path of each formula that is copied from the workstation.
fn local_dependencies(config: &Config) -> impl Iterator<Item = (&String, &String)> {
    let local = config.dependencies.0.iter().filter(|it| it.repo.is_none());
    local.filter_map(|it| Some((&it.name, it.path.as_ref()?)))
}

fn formula_directory(path: &Path, name: &str, key: &str) -> Result<PathBuf> {
    let from = path.join(name);
    if !from.is_dir() {
        let message = format!("formula {name}: no directory {}", from.display());
        return Err(Error::missing(format!("/{key}"), message));
    }
    Ok(from)
}

/// Directory `name` of `path`, and the Python code beside it.
fn formula(config: &Config, path: &Path, name: &str, stage: &Stage, key: &str) -> Result<()> {
    let root = below(&config.salt_file_root);
    let from = formula_directory(path, name, key)?;
    stage.copy(&from, format!("{root}/{name}"), &keep(config))?;
    for code in CODE {
        if path.join(code).is_dir() {
            stage.copy(&path.join(code), format!("{root}/{code}"), &keep(config))?;
        }
    }
    Ok(())
}

async fn clone(cx: &Context, config: &Config, remote: &RemoteStates, stage: &Stage) -> Result<()> {
    tool::needs("git", &advice("git"))?;
    let to = stage.path().join(below(&config.salt_file_root));
    let branch = remote.branch.as_ref();
    let branch = branch.map(|it| format!("-b {} ", quote(&it.0)));
    let line = format!(
        "git clone -q {}-- {} {}",
        branch.unwrap_or_default(),
        quote(&remote.name),
        quote(&to.to_string_lossy())
    );
    process::capture(process::local_command(cx, &line))
        .await
        .map_err(|error| error.while_doing(format_args!("clone {}", remote.name)))?;
    match &remote.testingdir {
        Some(directory) => stage.copy(&cx.root, below(directory), &keep(config)),
        None => Ok(()),
    }
}

/// What to do where `program` is missing on the workstation.
pub fn advice(program: &str) -> String {
    format!("Install {program} on the workstation.")
}

fn pillars(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    for directory in &config.pillars_from_directories.0 {
        let (source, to) = match directory {
            Directory::Plain(source) => (source, "/srv/pillar"),
            Directory::Placed { source, dest } => (source, dest.as_str()),
        };
        let from = tool::required(cx, "pillars_from_directories", source)?;
        stage.copy(&from, below(to), &keep(config))?;
    }
    let root = below(&config.salt_pillar_root);
    let files = config.pillars_from_files_dashed.as_ref();
    let files = files.or(config.pillars_from_files.as_ref());
    if config.pillars.is_none() && files.is_none() {
        let local = config.local_salt_root.as_ref();
        let local = local.map(|local| cx.root.join(local).join("pillar"));
        return match local.filter(|path| path.is_dir()) {
            Some(path) => stage.copy(&path, root, &keep(config)),
            None => Ok(()),
        };
    }
    for (name, content) in config.pillars.iter().flatten() {
        stage.write_secret(format!("{root}/{name}"), yaml(content))?;
    }
    for (name, source) in files.into_iter().flatten() {
        let source = source.as_str().unwrap_or_default();
        let from = tool::required(cx, "pillars_from_files", source)?;
        stage.copy(&from, format!("{root}/{name}"), &|_| true)?;
    }
    Ok(())
}

fn top(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let to = below(&config.salt_state_top);
    if !config.state_top_from_file {
        return stage.write(to, yaml(&json!(config.state_top)));
    }
    stage.copy(&top_file(cx, config)?, to, &|_| true)
}

fn top_file(cx: &Context, config: &Config) -> Result<PathBuf> {
    let from = match (&config.local_salt_root, &config.state_collection) {
        (Some(local), _) => format!("{local}/salt/top.sls"),
        (None, Some(name)) if name.0 != "true" => format!("{}/top.sls", name.0),
        (None, _) => "top.sls".into(),
    };
    tool::required(cx, "state_top_from_file", &from)
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};
    use serde_json::Value;

    use super::*;

    fn project(files: &[(&str, &str)]) -> (tempfile::TempDir, Context) {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = root.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let identity = Identity {
            project: "p".into(),
            cluster: None,
            instance: "web-here".into(),
            suite: "web".into(),
            platform: "here".into(),
            run: "r".into(),
        };
        let cx = Context::for_tests(identity, root.path().into(), Section::default());
        (root, cx)
    }

    async fn staged(cx: &Context, values: Value) -> Result<Vec<String>> {
        let config: Config = serde_json::from_value(values).unwrap();
        let place = Stage::new(&cx.kitchen_dir)?;
        stage(cx, &config, &place).await?;
        let mut names = Vec::new();
        let mut open = vec![place.path().to_path_buf()];
        while let Some(directory) = open.pop() {
            for entry in std::fs::read_dir(directory)? {
                let path = entry?.path();
                if path.is_dir() {
                    open.push(path);
                } else {
                    let name = path.strip_prefix(place.path()).unwrap();
                    names.push(name.display().to_string());
                }
            }
        }
        names.sort();
        Ok(names)
    }

    #[tokio::test]
    async fn a_formula_comes_with_its_code_and_dependencies() {
        let (_root, cx) = project(&[
            ("web/init.sls", ""),
            ("web/skipped", ""),
            ("_modules/m.py", ""),
            ("dep/foo/init.sls", ""),
            ("dep/_states/s.py", ""),
            ("other/x", ""),
        ]);
        let values = json!({
            "formula": "web", "salt_copy_filter": ["skipped"], "state_top": {"base": {"*": ["web"]}},
            "dependencies": [{"name": "foo", "path": "./dep"}],
        });
        let want = [
            "srv/salt/_modules/m.py",
            "srv/salt/_states/s.py",
            "srv/salt/foo/init.sls",
            "srv/salt/top.sls",
            "srv/salt/web/init.sls",
        ];
        assert_eq!(staged(&cx, values).await.unwrap(), want);
    }

    #[tokio::test]
    async fn collections_and_roots_are_copied_whole() {
        let (_root, cx) = project(&[
            ("states/top.sls", "own"),
            ("states/a.sls", ""),
            ("setup/salt/b.sls", ""),
            ("setup/pillar/p.sls", ""),
        ]);
        let values = json!({"state_collection": "states", "state_top_from_file": true});
        let want = ["srv/salt/a.sls", "srv/salt/top.sls"];
        assert_eq!(staged(&cx, values).await.unwrap(), want);
        let values = json!({"is_file_root": true, "local_salt_root": "setup/"});
        let want = ["srv/pillar/p.sls", "srv/salt/b.sls", "srv/salt/top.sls"];
        assert_eq!(staged(&cx, values).await.unwrap(), want);
        let values = json!({"is_file_root": true, "collection_name": "all"});
        assert!(
            staged(&cx, values)
                .await
                .unwrap()
                .contains(&"srv/salt/all/states/a.sls".into())
        );
    }

    #[tokio::test]
    async fn formulas_come_with_every_kind_of_states() {
        let (_root, cx) = project(&[
            ("states/foo/own.sls", ""),
            ("states/foo/init.sls", "the project's"),
            ("setup/salt/b.sls", ""),
            ("dep/foo/init.sls", "the formula's"),
            ("dep/foo/map.jinja", ""),
            ("vendor/bar/init.sls", ""),
        ]);
        let formulas = ["bar/init.sls", "foo/init.sls", "foo/map.jinja"];
        for (mode, own) in [
            (json!({"state_collection": "states"}), Some("foo/own.sls")),
            (json!({"local_salt_root": "setup"}), Some("b.sls")),
            (json!({"is_file_root": true}), Some("states/foo/own.sls")),
            (json!({}), None),
        ] {
            let mut values = json!({
                "vendor_path": "vendor", "dependencies": [{"name": "foo", "path": "dep"}],
            });
            values
                .as_object_mut()
                .unwrap()
                .extend(mode.as_object().unwrap().clone());
            let names = staged(&cx, values).await.unwrap();
            for name in formulas.into_iter().chain(own) {
                let name = format!("srv/salt/{name}");
                assert!(names.contains(&name), "{mode}: {name} in {names:?}");
            }
        }
        let values = json!({
            "state_collection": "states", "dependencies": [{"name": "foo", "path": "dep"}],
        });
        let place = Stage::new(&cx.kitchen_dir).unwrap();
        let config = serde_json::from_value(values).unwrap();
        stage(&cx, &config, &place).await.unwrap();
        let both = std::fs::read_to_string(place.path().join("srv/salt/foo/init.sls"));
        assert_eq!(both.unwrap(), "the project's");
    }

    #[tokio::test]
    async fn pillars_come_from_everywhere() {
        let (_root, cx) = project(&[("web/init.sls", ""), ("p/x.sls", ""), ("example", "")]);
        let values = json!({
            "formula": "web",
            "pillars": {"top.sls": {"base": {"*": ["x"]}}},
            "pillars-from-files": {"y.sls": "example"},
            "pillars_from_directories": ["p", {"source": "p", "dest": "srv/pillar/sub"}],
        });
        let want = ["sub/x.sls", "top.sls", "x.sls", "y.sls"].map(|it| format!("srv/pillar/{it}"));
        assert_eq!(staged(&cx, values).await.unwrap()[..4], want);
    }

    #[tokio::test]
    async fn what_is_not_there_is_named_with_its_key() {
        let (_root, cx) = project(&[("web/init.sls", "")]);
        for (values, key) in [
            (json!({}), "/formula"),
            (json!({"formula": "gone"}), "/formula"),
            (json!({"local_salt_root": "gone"}), "/local_salt_root"),
            (json!({"local_salt_root": "web"}), "/local_salt_root"),
            (
                json!({"formula": "web", "state_top_from_file": true}),
                "/state_top_from_file",
            ),
            (
                json!({"remote_states": {"repo": "svn"}}),
                "/remote_states/repo",
            ),
            (
                json!({"formula": "web", "pillars_from_files": {"a": "gone"}}),
                "/pillars_from_files",
            ),
        ] {
            let error = staged(&cx, values.clone()).await.unwrap_err();
            assert_eq!(error.key.as_deref(), Some(key), "{values}");
        }
    }
}
