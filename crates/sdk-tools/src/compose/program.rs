//! Finds and calls Compose.

use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, Result};
use serde_json::Value;
use tokio::process::Command;

use super::project::Project;
use crate::files::locate;
use crate::process;
use crate::tool::on_path;

/// Time limit of a call that needs no engine. `include` may fetch a repository.
const LIMIT: Duration = Duration::from_secs(120);
const INSTALL: &str =
    "Install Docker Compose 2 or later, as `docker compose` or as `docker-compose` on the PATH.";

/// Compose of version 2 or later.
#[derive(Clone, Debug)]
pub struct Program {
    path: PathBuf,
    arguments: &'static [&'static str],
}

impl Program {
    /// `docker compose`, or else `docker-compose`.
    pub async fn find() -> Result<Self> {
        let candidates = [("docker", &["compose"][..]), ("docker-compose", &[])];
        let ask = |(name, arguments)| async move {
            let path = on_path(name)?;
            let program = Self { path, arguments };
            let mut command = program.command();
            command.args(["version", "--short"]);
            let output = capture(command).await.ok()?;
            let version = String::from_utf8_lossy(&output.stdout).trim().to_owned();
            output.status.success().then_some((program, version))
        };
        let mut message = "Docker Compose is not installed".to_owned();
        for candidate in candidates {
            match ask(candidate).await {
                Some((program, version)) if !is_too_old(&version) => return Ok(program),
                Some((program, version)) => {
                    let path = program.path.display();
                    message = format!("Docker Compose {version} ({path}) is too old");
                }
                None => {}
            }
        }
        Err(Error::new(ErrorKind::Config, message).hint(INSTALL))
    }

    fn command(&self) -> Command {
        let mut command = crate::os::command(&self.path);
        command.args(self.arguments);
        command
    }

    /// A call with the directory and the variables of `project`, but without its files.
    pub fn command_for(&self, project: &Project, root: &Path) -> Command {
        let mut command = self.command();
        // Files use `${PWD}`, which is another directory after `kitchen -C`.
        command
            .current_dir(root)
            .env("PWD", root)
            .envs(&project.environment);
        command.args(["--ansi", "never", "--project-directory"]);
        command.arg(project.directory(root));
        for file in &project.env_file {
            command.arg("--env-file").arg(locate(file, root));
        }
        command
    }

    /// The model of `project` with everything resolved, and Compose's warnings. In the model, each
    /// `$` is written `$$`, so Compose can read it again. It can contain secrets.
    pub async fn resolve(&self, project: &Project, root: &Path) -> Result<(Value, Vec<String>)> {
        let print = |format: &str| {
            let mut command = self.command_for(project, root);
            for file in &project.files {
                command.arg("--file").arg(locate(file, root));
            }
            for profile in &project.profiles {
                command.arg(format!("--profile={profile}"));
            }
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
            return Err(refusal(errors.join("\n")).with_hints(warnings));
        }
        let model = super::model::combine(&json.stdout, &yaml.stdout);
        let model = model.ok_or_else(|| refusal("it printed neither JSON nor YAML".into()))?;
        Ok((model, warnings))
    }
}

/// A build from source calls itself `dev`, and is not old.
fn is_too_old(version: &str) -> bool {
    let major = version.trim_start_matches('v').split('.').next();
    major
        .and_then(|it| it.parse::<u32>().ok())
        .is_some_and(|major| major < 2)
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
