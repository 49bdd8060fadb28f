//! Finds and calls Compose.

use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::files::locate;
use banquet_system::os::on_path;
use banquet_system::{Gather, Secrets, process};
use serde_json::Value;
use tokio::process::Command;

use super::inputs::{find_only_value, find_own_value, list_assignments};
use super::model::Model;
use super::project::Project;

/// Time limit of a call that needs no engine. `include` may fetch a repository.
const LIMIT: Duration = Duration::from_secs(120);
const INSTALL: &str =
    "Install Docker Compose 2 or later, as `docker compose` or as `docker-compose` on the PATH.";

/// Compose of version 2 or later.
#[derive(Clone, Debug)]
pub struct Program {
    path: PathBuf,
    arguments: &'static [&'static str],
    version: String,
}

impl Program {
    /// `docker compose`, or else `docker-compose`.
    pub async fn find() -> Result<Self> {
        let candidates = [("docker", &["compose"][..]), ("docker-compose", &[])];
        let ask = |(name, arguments)| async move {
            let path = on_path(name)?;
            let mut program = Self {
                path,
                arguments,
                version: String::new(),
            };
            let mut command = program.command();
            command.args(["version", "--short"]);
            let output = capture(command).await.ok()?;
            program.version = String::from_utf8_lossy(&output.stdout).trim().into();
            output.status.success().then_some(program)
        };
        let mut message = "Docker Compose is not installed".to_owned();
        for candidate in candidates {
            match ask(candidate).await {
                Some(program) if !is_too_old(&program.version) => return Ok(program),
                Some(Self { path, version, .. }) => {
                    let path = path.display();
                    message = format!("Docker Compose {version} ({path}) is too old");
                }
                None => {}
            }
        }
        Err(Error::new(ErrorKind::Config, message).hint(INSTALL))
    }

    fn command(&self) -> Command {
        let mut command = banquet_system::os::command(&self.path);
        command.args(self.arguments);
        command
    }

    /// Whether it knows the key `subpath` of a volume.
    pub fn supports_subpaths(&self) -> bool {
        !is_older(&self.version, [2, 26])
    }

    fn command_in(&self, project: &Project, root: &Path) -> Command {
        let mut command = self.command();
        // Files use `${PWD}`, which is another directory after `kitchen -C`.
        command
            .current_dir(root)
            .env("PWD", root)
            .envs(&project.environment);
        command.args(["--ansi", "never"]);
        command
    }

    /// A call with the directory and the variables of `project`, but without its files.
    pub fn command_for(&self, project: &Project, root: &Path) -> Command {
        let mut command = self.command_in(project, root);
        command
            .arg("--project-directory")
            .arg(project.directory(root));
        for file in project.list_env_files(root) {
            command.arg("--env-file").arg(file);
        }
        command
    }

    /// A call for the user's own files.
    pub fn command_with_files(&self, project: &Project, root: &Path) -> Command {
        let mut command = self.command_in(project, root);
        for file in &project.env_file {
            command.arg("--env-file").arg(locate(file, root));
        }
        // With `--file`, Compose ignores the `.env` of its working directory.
        let directory = project.directory(root);
        if directory == root || !project.is_default(root) {
            command.arg("--project-directory").arg(directory);
            for file in &project.files {
                command.arg("--file").arg(locate(file, root));
            }
        }
        for profile in &project.profiles {
            command.arg(format!("--profile={profile}"));
        }
        command
    }

    /// Gives the secrets of `model` that come from variables of included files their values. With `takes_all`, all
    /// secrets and configs from variables get theirs.
    ///
    /// Compose prints them only without interpolation. If that fails, a variable counts if all files agree
    /// on its value.
    pub async fn fill_values(
        &self,
        project: &Project,
        root: &Path,
        model: &mut Model,
        takes_all: bool,
    ) -> Result<()> {
        if model
            .secrets
            .values()
            .any(|secret| secret.environment.is_some())
        {
            let mut command = self.command_with_files(project, root);
            command.args(["config", "--no-interpolate", "--format", "json"]);
            let output = capture(command).await?;
            let printed: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            for (key, secret) in &mut model.secrets {
                let printed = &printed["secrets"][key];
                secret.value = match (printed["x-#value"].as_str(), &secret.environment) {
                    (Some(value), Some(_)) => Some(value.to_owned()),
                    (None, Some(name)) if printed["environment"] != **name => {
                        find_only_value(project, root, name)
                    }
                    _ => None,
                };
            }
        }
        for source in model.secrets.values_mut().chain(model.configs.values_mut()) {
            if let (true, None, Some(name)) = (takes_all, &source.value, &source.environment) {
                source.value = find_own_value(project, root, name);
            }
        }
        Ok(())
    }

    /// The model of `project` with everything resolved, and Compose's warnings. It is input for
    /// [`Model::from_json`], and can contain secrets.
    pub async fn resolve(&self, project: &Project, root: &Path) -> Result<(Value, Vec<String>)> {
        let print = |format: &str| {
            let mut command = self.command_with_files(project, root);
            command.args(["config", "--format", format]);
            capture(command)
        };
        let (json, yaml) = tokio::try_join!(print("json"), print("yaml"))?;
        let output = if json.status.success() { &json } else { &yaml };
        let printed = String::from_utf8_lossy(&output.stderr);
        let lines = printed.lines().filter(|line| !line.trim().is_empty());
        let (warnings, errors): (Vec<_>, Vec<_>) = lines.partition(|it| warning_text(it).is_some());
        let warnings = warnings.into_iter().filter_map(warning_text).collect();
        let refusal = |reason: String| {
            let message = format!("Compose cannot read {}: {reason}", project.name());
            Error::new(ErrorKind::Config, message)
        };
        if !output.status.success() {
            let reason = mask_assignments(project, root, &errors.join("\n"));
            return Err(refusal(reason).with_hints(warnings));
        }
        let model = super::printed::combine(&json.stdout, &yaml.stdout);
        let model = model.ok_or_else(|| refusal("it printed neither JSON nor YAML".into()))?;
        Ok((model, warnings))
    }
}

fn is_too_old(version: &str) -> bool {
    is_older(version, [2, 0])
}

/// A build from source calls itself `dev`, and is not old.
fn is_older(version: &str, limit: [u32; 2]) -> bool {
    let parts = version.trim_start_matches('v').split('.');
    let mut numbers = parts.map_while(|part| part.parse().ok());
    numbers
        .next()
        .is_some_and(|major| [major, numbers.next().unwrap_or(0)] < limit)
}

/// Compose quotes the value or the line that it cannot read.
fn mask_assignments(project: &Project, root: &Path, text: &str) -> String {
    let mut found = Gather::default();
    for (name, value) in list_assignments(project, root) {
        found.variable(&name, value.trim_start_matches(['"', '\'']));
    }
    Secrets::of(found).mask(text).into_owned()
}

/// The message of a line such as `time="…" level=warning msg="…"`.
fn warning_text(line: &str) -> Option<String> {
    let (_, quoted) = line.split_once("level=warning msg=")?;
    Some(serde_json::from_str(quoted).unwrap_or_else(|_| quoted.to_owned()))
}

async fn capture(mut command: Command) -> Result<Output> {
    command.stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let failed = |error| Error::from(error).while_doing("run Docker Compose");
    let (child, _bond) = process::spawn(command).map_err(failed)?;
    match tokio::time::timeout(LIMIT, child.wait_with_output()).await {
        Ok(output) => output.map_err(failed),
        Err(_) => Err(Error::timeout("Docker Compose", LIMIT)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_version_1_is_too_old() {
        assert!(is_too_old("1.29.2"));
        for version in ["2.0.0", "v2.24.6-desktop.1", "5.1.1", "dev"] {
            assert!(!is_too_old(version), "{version}");
        }
    }

    #[test]
    fn warnings_lose_their_time_stamp() {
        let line =
            r#"time="2026-01-01T00:00:00Z" level=warning msg="The \"A\" variable is not set.""#;
        assert_eq!(
            warning_text(line).unwrap(),
            r#"The "A" variable is not set."#
        );
        assert_eq!(warning_text("dependency cycle detected"), None);
    }
}
