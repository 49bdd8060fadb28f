//! Maps the files, services and containers of the user's project to those of its copy.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use banquet_sdk::project_copy::EngineDetour;
use banquet_sdk::releases::COMMAND_VARIABLE;
use banquet_sdk::{Context, Result};
use banquet_stack::compose::{Model, Outline, Project, read_env_file};
use banquet_system::files::locate;
use banquet_system::os::is_same_file;
use banquet_system::process;
use banquet_system::tasks::block_on_own_thread;
use bollard::{API_DEFAULT_VERSION, Docker};
use serde::{Deserialize, Serialize};

use super::arguments::Arguments;
use crate::compose::explain::PROJECT_LABEL;
use crate::compose::isolation::project_name;
use crate::compose::settings::Settings;
use crate::compose::stored_file::{file_path, upgrade_path};

const LOOKUP_SECONDS: u64 = 60;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Redirection {
    /// The user's Compose files, and then those of other releases.
    pub files: Vec<PathBuf>,
    pub env_files: Vec<PathBuf>,
    /// The hashes of the variables with which the kitchen reads those files.
    pub known_variables: BTreeSet<String>,
    pub outline: Outline,
    /// Whether `shared` lists the user's project. Calls then act on that while there is no copy.
    pub is_shared: bool,
    pub copy_name: String,
    pub copy_file: PathBuf,
    pub upgrade_file: PathBuf,
    pub kitchen_dir: PathBuf,
    /// Those of the key `compose`.
    pub variables: BTreeMap<String, String>,
    pub detour: EngineDetour,
    pub has_redirected_ports: bool,
    pub has_memory_volumes: bool,
}

/// The surroundings of one call.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    pub directory: PathBuf,
    pub variables: BTreeMap<String, String>,
    /// The real program.
    pub program: PathBuf,
    /// Whether that is `docker-compose`.
    pub is_standalone: bool,
}

impl Caller {
    /// Whether it is the project's own command for an upgrade.
    pub fn is_upgrade(&self) -> bool {
        self.variables.contains_key(COMMAND_VARIABLE)
    }

    /// The output of the real program, if it succeeds. The time limit is that of the calling step.
    pub fn ask(&self, words: &[String], unset: &[&str]) -> Option<String> {
        let variables = self
            .variables
            .iter()
            .filter(|(name, _)| !unset.contains(&name.as_str()));
        let output = Command::new(&self.program)
            .args(words)
            .env_clear()
            .envs(variables)
            .output()
            .ok()?;
        output
            .status
            .success()
            .then(|| String::from_utf8_lossy(&output.stdout).into())
    }
}

fn hash_variable(name: &str, value: &str) -> String {
    blake3::hash(format!("{name}={value}").as_bytes()).to_string()
}

impl Redirection {
    pub fn new(cx: &Context, outline: &Outline, detour: &EngineDetour) -> Result<Self> {
        let settings: Settings = cx.config()?;
        let (project, policy) = (settings.project(cx)?, settings.policy(cx)?);
        let mut files: Vec<PathBuf> = project
            .files
            .iter()
            .map(|file| locate(file, &cx.root))
            .collect();
        let mut known: Vec<(String, String)> = process::variables().collect();
        known.extend(project.environment.clone());
        for named in settings.list_releases(cx) {
            let of_release = named.project.files.iter();
            files.extend(of_release.map(|file| locate(file, &named.release.root)));
            known.extend(named.release.variables.clone());
        }
        Ok(Self {
            files,
            env_files: project.list_env_files(&cx.root),
            known_variables: known
                .iter()
                .map(|(name, value)| hash_variable(name, value))
                .collect(),
            outline: outline.clone(),
            is_shared: policy.lists(&[&outline.name]),
            copy_name: project_name(&cx.identity),
            copy_file: file_path(cx),
            upgrade_file: upgrade_path(cx),
            kitchen_dir: cx.kitchen_dir.clone(),
            variables: project.environment.clone(),
            detour: detour.clone(),
            has_redirected_ports: false,
            has_memory_volumes: policy.options.has_memory_volumes,
        })
    }

    /// The Compose file of the copy, or of the release that a command for an upgrade deploys.
    pub fn find_file(&self, is_upgrade: bool) -> &Path {
        if is_upgrade {
            &self.upgrade_file
        } else {
            &self.copy_file
        }
    }

    /// The variables that the test has set, apart from those that steer Compose itself.
    pub fn list_changed_variables<'a>(&self, caller: &'a Caller) -> Vec<&'a str> {
        let changed = caller
            .variables
            .iter()
            .filter(|(name, value)| !self.known_variables.contains(&hash_variable(name, value)));
        let is_for_tools = |name: &str| {
            ["PATH", "HOME", "PWD", "NO_PROXY", "no_proxy"].contains(&name)
                || ["DOCKER_HOST", "DOCKER_CONFIG", "DOCKER_CONTEXT", "COMPOSE_"]
                    .iter()
                    .any(|it| name.starts_with(it))
        };
        changed
            .map(|it| it.0.as_str())
            .filter(|it| !is_for_tools(it))
            .collect()
    }

    /// Whether Compose would choose the user's project. Removes the options that choose it.
    pub fn is_selected(&self, global: &mut Arguments, caller: &Caller) -> bool {
        let directory = caller.directory.join(
            global
                .take(&["--project-directory"])
                .pop()
                .unwrap_or_default(),
        );
        let env_file = global
            .take(&["--env-file"])
            .pop()
            .map(|it| caller.directory.join(it));
        let variable = |name: &str, file: Option<&Path>| {
            caller
                .variables
                .get(name)
                .cloned()
                .or_else(|| read_variable(file?, name, caller))
                .filter(|it| !it.is_empty())
        };
        let name = global.take(&["-p", "--project-name"]).pop();
        let mut files = Vec::from_iter(
            global
                .take(&["-f", "--file"])
                .into_iter()
                .map(PathBuf::from),
        );
        if files.is_empty() && name.as_ref() == Some(&self.outline.name) {
            return true;
        }
        if name
            .or_else(|| variable("COMPOSE_PROJECT_NAME", env_file.as_deref()))
            .is_some_and(|it| it != self.outline.name)
        {
            return false;
        }
        if files.is_empty() {
            let project = Project {
                env_file: env_file
                    .iter()
                    .map(|file| file.to_string_lossy().into())
                    .collect(),
                environment: caller.variables.clone(),
                ..Project::default()
            };
            // COMPOSE_FILE is relative to the working directory, and the usual names to that of the project.
            let is_listed = variable(
                "COMPOSE_FILE",
                Some(&env_file.unwrap_or_else(|| directory.join(".env"))),
            )
            .is_some();
            let base = if is_listed {
                &caller.directory
            } else {
                &directory
            };
            files.extend(
                project
                    .find_files(&directory)
                    .iter()
                    .map(|file| base.join(file)),
            );
        }
        files.is_empty()
            || files.iter().any(|file| {
                self.files
                    .iter()
                    .any(|own| is_same_file(own, &caller.directory.join(file)))
            })
    }

    /// The members whose containers run. Empty if Compose does not answer.
    pub fn list_running(&self, caller: &Caller) -> Vec<String> {
        let mut on_engine = caller.clone();
        on_engine.variables.extend(self.variables.clone());
        on_engine.variables.extend(self.detour.variables.clone());
        let words = [
            "compose",
            "--project-name",
            &self.copy_name,
            "ps",
            "--services",
            "--status=running",
        ]
        .map(String::from);
        let removed: Vec<&str> = self
            .detour
            .removed_variables
            .iter()
            .map(String::as_str)
            .collect();
        let output = on_engine.ask(&words[usize::from(caller.is_standalone)..], &removed);
        output
            .unwrap_or_default()
            .lines()
            .map(String::from)
            .collect()
    }

    /// In the options of `compose run`, replaces the engine's names of the user's volumes by their keys,
    /// which lead to those of the copy.
    pub fn redirect_volumes(&self, arguments: &mut Arguments) {
        let volumes = &self.outline.volumes;
        for (option, value) in &mut arguments.options {
            if ["-v", "--volume"].contains(&option.as_str())
                && let Some((source, rest)) = value.as_ref().and_then(|text| text.split_once(':'))
                && !volumes.contains_key(source)
                && let Some((key, _)) = volumes.iter().find(|(_, name)| *name == source)
            {
                *value = Some(format!("{key}:{rest}"));
            }
        }
    }

    /// Leads the `words` of `docker volume`, `docker system` or `docker run` to the volumes of the copy, which `model` has.
    pub fn redirect_volume_call(
        &self,
        command: &str,
        words: &[String],
        model: &Model,
    ) -> Vec<String> {
        let mut words = words.to_vec();
        for (key, name) in &self.outline.volumes {
            let Some(copy) = model.volumes.get(key).map(|volume| &volume.name) else {
                continue;
            };
            let mut is_mount = false;
            for word in &mut words {
                if command == "volume" && word == name {
                    word.clone_from(copy);
                } else if is_mount && word.starts_with(&format!("{name}:"))
                    || word.starts_with(&format!("--volume={name}:"))
                {
                    *word = word.replacen(&format!("{name}:"), &format!("{copy}:"), 1);
                }
                is_mount = ["-v", "--volume"].contains(&word.as_str());
            }
        }
        let has_volumes = command == "volume" || words.iter().any(|word| word == "--volumes");
        if has_volumes && words.first().is_some_and(|word| word == "prune") {
            words.push(format!("--filter=label={PROJECT_LABEL}={}", self.copy_name));
        }
        words
    }

    /// The member for the name or id of a container in the user's project, or in the copy.
    pub fn member_for_container(&self, word: &str) -> Option<String> {
        let is_id = word.len() >= 12 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
        let found = is_id.then(|| self.find_name(word)).flatten();
        let name = found.as_deref().unwrap_or(word).trim_start_matches('/');
        self.outline.services.iter().find_map(|service| {
            let found = service.members.iter().zip(1..).find(|(member, number)| {
                let usual = format!("{}-{}-{number}", self.outline.name, service.name);
                service.container_name.as_ref().unwrap_or(&usual) == name
                    || self.container_of(member) == name
            });
            found.map(|it| it.0.clone())
        })
    }

    /// It asks the guard itself, because a call of `docker` would double the time of the command.
    fn find_name(&self, id: &str) -> Option<String> {
        let address = self.detour.variables.get("DOCKER_HOST")?;
        let ask = async || {
            let engine = Docker::connect_with_local(address, LOOKUP_SECONDS, API_DEFAULT_VERSION);
            engine.ok()?.inspect_container(id, None).await.ok()?.name
        };
        block_on_own_thread(ask).ok()?
    }

    pub fn container_of(&self, member: &str) -> String {
        format!("{}-{member}", self.copy_name)
    }
}

fn read_variable(file: &Path, name: &str, caller: &Caller) -> Option<String> {
    let assignments = read_env_file(file, &|name| caller.variables.get(name).cloned());
    let (_, value) = assignments.into_iter().rfind(|(other, _)| other == name)?;
    Some(value)
}
