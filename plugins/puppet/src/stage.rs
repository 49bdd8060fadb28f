//! The files that go to the instance.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result, Stdin};
use banquet_sdk_tools::shell::script;
use banquet_sdk_tools::skeleton::peer_facts;
use banquet_sdk_tools::tool::ruby;
use banquet_sdk_tools::tool::{self, Stage, file_name, list_directory};
use banquet_system::{os, process};
use serde_json::Value;

use crate::settings::Config;

/// Directory of the suite's tests that is looked into first.
const TOOL: &str = "puppet";
/// Programs that download modules, with how they are asked to.
const LIBRARIAN: &str = "librarian-puppet";
const R10K: &str = "r10k";

/// The files for the instance.
#[derive(Debug)]
pub struct Files(pub Stage);

impl Files {
    /// Whether the optional file or directory `name` is among them.
    pub fn has(&self, name: &str) -> bool {
        self.0.path().join(name).exists()
    }
}

/// Everything that the keys name or that is found.
pub async fn files(cx: &Context, config: &Config) -> Result<Files> {
    // The tools copy modules whole, and the project often is one.
    let files = Files(Stage::outside(&cx.kitchen_dir)?);
    let stage = &files.0;
    match manifest(cx, config)? {
        Some(path) => stage.copy(&path, "manifests", &|_| true)?,
        None => stage.directory("manifests")?,
    }
    modules(cx, config, stage).await?;
    let directory = |key, configured, name| async move {
        let found = tool::optional_directory(cx, TOOL, key, Option::as_deref(configured), name);
        copy_if_found(stage, found.await, name)
    };
    let file = |key: &str, configured: &Option<String>, names: &[&str], to: &str| {
        copy_if_found(stage, find(cx, key, configured.as_deref(), names)?, to)
    };
    directory("hiera_data_path", &config.hiera_data_path, "hiera").await?;
    for (name, data) in config.hiera_writer_files.0.iter().flatten() {
        // JSON is YAML.
        stage.write(format!("hiera/{name}"), format!("{data:#}\n"))?;
    }
    let (key, names) = ("hiera_config_path", ["hiera.global.yaml", "hiera.yaml"]);
    file(key, &config.hiera_config_path, &names, names[0])?;
    let (key, name) = ("puppet_config_path", "puppet.conf");
    file(key, &config.puppet_config_path, &[name], name)?;
    let (key, name) = ("fileserver_config_path", "fileserver.conf");
    file(key, &config.fileserver_config_path, &[name], name)?;
    directory("files_path", &config.files_path, "files").await?;
    if config.puppet_environment.is_some() {
        let (key, name) = ("puppet_environment_config_path", "environment.conf");
        let to = "environment/environment.conf";
        file(key, &config.puppet_environment_config_path, &[name], to)?;
    }
    if files.has("environment") {
        let key = "puppet_environment_hiera_config_path";
        let path = &config.puppet_environment_hiera_config_path;
        file(key, path, &["hiera.yaml"], "environment/hiera.yaml")?;
    }
    if let Some(enc) = &config.puppet_enc {
        let enc = tool::required(cx, "puppet_enc", enc)?;
        let name = format!("enc/{}", file_name(&enc));
        stage.copy(&enc, &name, &|_| true)?;
        script::clean_copy(&enc, &stage.path().join(name))?;
    }
    facts(cx, config, stage)?;
    specs(cx, config, stage)?;
    if config.hiera_eyaml {
        let keys = &config.hiera_eyaml_key_path;
        directory("hiera_eyaml_key_path", keys, "hiera_keys").await?;
    }
    Ok(files)
}

/// A file that is configured, which must be there, or the first of these names that is found.
fn find(
    cx: &Context,
    key: &str,
    configured: Option<&str>,
    names: &[&str],
) -> Result<Option<PathBuf>> {
    match configured {
        Some(configured) => tool::required(cx, key, configured).map(Some),
        None => Ok(names
            .iter()
            .find_map(|name| tool::lookup(cx, Some(TOOL), name, Path::is_file))),
    }
}

fn copy_if_found(stage: &Stage, from: Option<PathBuf>, to: &str) -> Result<()> {
    from.map_or(Ok(()), |from| stage.copy(&from, to, &|_| true))
}

/// The directory with the manifest, which must be in it; none where a command of the user's needs
/// none.
pub fn manifest(cx: &Context, config: &Config) -> Result<Option<PathBuf>> {
    let path = match &config.manifests_path {
        Some(configured) => tool::required(cx, "manifests_path", configured)?,
        None if config.puppet_apply_command.is_some() => return Ok(None),
        None => tool::lookup(cx, Some(TOOL), "manifests", Path::is_dir).ok_or_else(|| {
            let message = "no directory `manifests` is found";
            Error::missing("/manifests_path", message)
                .hint("Set `manifests_path`, or put one beside the configuration.")
        })?,
    };
    if path.join(&config.manifest).exists() {
        return Ok(Some(path));
    }
    let message = format!(
        "{}: no such manifest in {}",
        config.manifest,
        path.display()
    );
    Err(Error::missing("/manifest", message))
}

/// The project if it is a module, then the modules of `modules_path`; the first of a name wins.
/// All of them replace downloaded modules of the same name.
async fn modules(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    stage.directory("modules")?;
    download(cx, config, stage).await?;
    let mut local: BTreeMap<String, PathBuf> = own_module(cx, config)?.into_iter().collect();
    let paths = match &config.modules_path {
        Some(configured) => os::split_paths(configured)
            .into_iter()
            .map(|path| cx.root.join(path))
            .collect(),
        None => Vec::from_iter(tool::lookup(cx, Some(TOOL), "modules", Path::is_dir)),
    };
    for path in paths {
        if !path.is_dir() {
            cx.note(format!("modules_path: {} is no directory", path.display()))
                .await;
            continue;
        }
        for module in list_directory(&path)? {
            let name = file_name(&module);
            if module.is_dir() && !name.starts_with('.') {
                local.entry(name).or_insert(module);
            }
        }
    }
    for (name, path) in local {
        copy_module(config, &path, &format!("modules/{name}"), stage)?;
    }
    Ok(())
}

/// Copies a module. Exclusions apply only to its top directory: `manifests/pkg/` is code.
fn copy_module(config: &Config, from: &Path, to: &str, stage: &Stage) -> Result<()> {
    let downloaded = stage.path().join(to);
    if downloaded.exists() {
        std::fs::remove_dir_all(downloaded)?;
    }
    stage.directory(to)?;
    let ignored = &config.ignored_paths_from_root.0;
    for entry in list_directory(from)? {
        let name = file_name(&entry);
        let excluded = name.starts_with('.')
            || ["modules", "pkg"].contains(&name.as_str())
            || ignored.iter().any(|it| name.ends_with(it.as_str()));
        if !excluded && entry.exists() {
            stage.copy(&entry, format!("{to}/{name}"), &|_| true)?;
        }
    }
    Ok(())
}

/// The name of the project as a module, where `metadata.json` has one, and where it is.
pub fn own_module(cx: &Context, config: &Config) -> Result<Option<(String, PathBuf)>> {
    let key = "metadata_json_path";
    let configured = config.metadata_json_path.as_deref();
    let Some(path) = find(cx, key, configured, &["metadata.json"])? else {
        return Ok(None);
    };
    let failed = |error: String| {
        let message = format!("the name of the module in {}: {error}", path.display());
        Error::config(format!("/{key}"), message)
    };
    let metadata: Value = tool::read_json(&path).map_err(failed)?;
    let name = metadata["name"]
        .as_str()
        .ok_or_else(|| failed("there is none".into()))?;
    let name = name.rsplit(['-', '/']).next().unwrap_or(name);
    if name.is_empty() || name.starts_with('.') {
        return Err(failed(format!("{name:?} is not a valid name")));
    }
    Ok(Some((name.to_owned(), cx.root.clone())))
}

/// Has the modules of a Puppetfile downloaded by a program of the workstation.
async fn download(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let Some((puppetfile, program)) = downloads(cx, config)? else {
        return Ok(());
    };
    tool::needs(program, &advice(program))?;
    let modules = stage.path().join("modules");
    let (file, modules) = (puppetfile.to_string_lossy(), modules.to_string_lossy());
    let (arguments, directory): (&[&str], &Path) = match program {
        LIBRARIAN => (
            &["install", "--path", &modules],
            puppetfile.parent().unwrap_or(&cx.root),
        ),
        _ => (
            &[
                "puppetfile",
                "install",
                "--puppetfile",
                &file,
                "--moduledir",
                &modules,
            ],
            &cx.root,
        ),
    };
    let mut command = process::local_command(cx, &format!("{program} {}", os::join(arguments)));
    command.current_dir(directory);
    let certificates = match program {
        R10K => config.r10k_ssl_file.as_ref(),
        _ => None,
    };
    if let Some(file) = certificates.or(config.librarian_puppet_ssl_file.as_ref()) {
        command.env("SSL_CERT_FILE", cx.root.join(file));
    }
    cx.note(format!("{program}: modules of {file}")).await;
    let watch = tool::Watch::new(&*cx.output, tool::Tail::see);
    let status = process::run(command, &Stdin::Empty, &watch).await?;
    if status.success() {
        return Ok(());
    }
    let lines = watch.seen().indented();
    let message = format!("{program} of {file}: exit code {}{lines}", status.0);
    Err(Error::action(message))
}

/// The Puppetfile and the program that downloads what it names, if that is wanted.
pub fn downloads(cx: &Context, config: &Config) -> Result<Option<(PathBuf, &'static str)>> {
    let program = match (
        config.resolve_with_librarian_puppet,
        config.resolve_with_r10k,
    ) {
        (true, _) => LIBRARIAN,
        (false, true) => R10K,
        (false, false) => return Ok(None),
    };
    let configured = config.puppetfile_path.as_deref();
    let found = find(cx, "puppetfile_path", configured, &["Puppetfile"])?;
    Ok(found.map(|path| (path, program)))
}

/// What to do where `program` is missing on the workstation.
pub fn advice(program: &str) -> String {
    format!(
        "Install {program} on the workstation for the modules of the Puppetfile (Debian: {program}), \
         or set `resolve_with_librarian_puppet: false` and have them in `modules_path`."
    )
}

/// Facts for Facter as Ruby, and the peers and what cannot be a variable as JSON.
fn facts(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let mut external = peer_facts(cx);
    let structured = config.custom_facts.iter();
    let structured = structured.filter(|(_, value)| value.is_object() || value.is_array());
    external.extend(structured.map(|(name, value)| (name.clone(), value.clone())));
    stage.write(
        "facts/kitchen.json",
        format!("{:#}\n", Value::Object(external)),
    )?;
    if let Some(file) = &config.facter_file {
        let file = tool::required(cx, "facter_file", file)?;
        stage.copy(&file, format!("facter/{}", file_name(&file)), &|_| true)?;
    }
    if config.install_custom_facts && !config.custom_facts.is_empty() {
        let define = |(name, value): (&String, String)| {
            let (name, value) = (ruby::quote(name), ruby::quote(&value));
            format!("Facter.add({name}) {{ setcode {{ {value} }} }}\n")
        };
        let code: String = scalar_facts(config).map(define).collect();
        stage.write("facter/kitchen.rb", code)?;
    }
    Ok(())
}

/// The `custom_facts` that a variable can carry, as text.
pub fn scalar_facts(config: &Config) -> impl Iterator<Item = (&String, String)> {
    let facts = config.custom_facts.iter();
    facts.filter_map(|(name, value)| match value {
        Value::Null => Some((name, String::new())),
        Value::String(text) => Some((name, text.clone())),
        Value::Bool(_) | Value::Number(_) => Some((name, value.to_string())),
        Value::Array(_) | Value::Object(_) => None,
    })
}

fn specs(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let from = match &config.spec_files_path {
        Some(configured) => Some(tool::required(cx, "spec_files_path", configured)?),
        None => tool::lookup(cx, Some(TOOL), "spec", Path::is_dir),
    };
    let keep = |path: &Path| !config.ignore_spec_fixtures || file_name(path) != "fixtures";
    from.map_or(Ok(()), |from| stage.copy(&from, "spec", &keep))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use banquet_sdk::{Identity, Section};
    use banquet_sdk_testing::members;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_local_module_replaces_a_downloaded_one() {
        let root = tempfile::tempdir().unwrap();
        let stage = Stage::new(&root.path().join(".kitchen")).unwrap();
        stage.write("modules/web/downloaded", "").unwrap();
        std::fs::write(root.path().join("local"), "").unwrap();
        copy_module(&Config::default(), root.path(), "modules/web", &stage).unwrap();
        let module = stage.path().join("modules/web");
        assert_eq!(list_directory(&module).unwrap(), [module.join("local")]);
    }

    #[test]
    fn every_fact_of_a_member_is_an_external_fact() {
        let members = members();
        let web = Identity {
            suite: "web".into(),
            instance: "web-here".into(),
            ..Identity::for_tests()
        };
        let mut cx = Context::for_tests(web, "/".into(), Section::default());
        cx.peers = Arc::new(members.clone());
        let root = tempfile::tempdir().unwrap();
        let stage = Stage::new(&root.path().join(".kitchen")).unwrap();
        facts(&cx, &Config::default(), &stage).unwrap();
        let written = std::fs::read(stage.path().join("facts/kitchen.json")).unwrap();
        let facts: Value = serde_json::from_slice(&written).unwrap();
        assert_eq!(facts["kitchen_suite"], "web");
        assert_eq!(facts["kitchen_instance"], "web-here");
        for peer in &members.0 {
            for (fact, value) in json!(peer).as_object().unwrap() {
                let actual = &facts["kitchen_peers"][&peer.suite][fact];
                assert_eq!(actual, value, "{fact} of {}", peer.suite);
            }
        }
    }
}
