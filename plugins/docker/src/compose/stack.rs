//! Calls Compose on the isolated file of a cluster.

use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result, Stdin};
use banquet_stack::compose::{Model, Project};
use banquet_system::process;
use tokio::process::Command;

use super::explain::{self, StartError};
use super::isolation::project_name;
use super::mounts::file_helper::FileHelper;
use super::progress::Progress;
use super::secrets;
use super::shared::Cluster;
use super::stored_file::file_path;
use crate::containers::create::Shared;
use crate::engine::client::Engine;

/// With an attestation, each build has a new id, and the containerd store forgets the image that a container runs.
pub const NO_ATTESTATIONS: (&str, &str) = ("BUILDX_NO_DEFAULT_ATTESTATIONS", "1");

pub struct Stack<'a> {
    pub cx: &'a Context,
    pub engine: &'a Engine,
    pub shared: &'a Shared,
    pub cluster: &'a Cluster,
    /// That of the working tree.
    pub project: &'a Project,
    /// Whether members move to a release. Their code then follows it, even if the file names none.
    pub is_upgrade: bool,
}

impl Stack<'_> {
    pub fn file_helper(&self) -> FileHelper<'_> {
        FileHelper {
            engine: self.engine,
            helpers: &self.shared.reach.helpers,
            identity: &self.cx.identity,
        }
    }

    /// Starts `members` in the order of their dependencies. `options` are those of `up`.
    pub async fn up(
        &self,
        model: &Model,
        members: &[&str],
        options: &[&str],
        limit: Duration,
    ) -> Result<(), StartError> {
        let mut arguments = vec!["up", "--detach", "--no-build", "--quiet-pull"];
        arguments.extend(options);
        if model.services.len() > members.len() {
            arguments.push("--no-deps");
        }
        arguments.push("--");
        arguments.extend(members);
        let started = self
            .run(&file_path(self.cx), model, &arguments, limit)
            .await;
        started.map_err(|error| explain::failed_start(error, model, members, self.project))
    }

    pub async fn run(
        &self,
        file: &Path,
        model: &Model,
        arguments: &[&str],
        limit: Duration,
    ) -> Result<()> {
        let cx = self.cx;
        let program = self.cluster.program().await?;
        let mut command = program.command_for(self.project, &cx.root);
        command.args(["--project-name", &project_name(&cx.identity), "--file"]);
        command.arg(file).envs(secrets::list_variables(model));
        self.run_on_engine(command, arguments, limit).await
    }

    pub async fn run_on_engine(
        &self,
        mut command: Command,
        arguments: &[&str],
        limit: Duration,
    ) -> Result<()> {
        let cx = self.cx;
        let endpoint = &self.engine.endpoint;
        command.args(arguments).envs([NO_ATTESTATIONS]);
        command.env_remove("DOCKER_CONTEXT");
        command.env(
            "DOCKER_HOST",
            self.shared.engines.host_for_tools(cx, endpoint),
        );
        if let Some(directory) = &endpoint.certificates {
            command.env("DOCKER_CERT_PATH", directory);
            command.env("DOCKER_TLS_VERIFY", "1");
        }
        let progress = Progress::new(&*cx.output, &project_name(&cx.identity));
        let running = tokio::time::timeout(limit, process::run(command, &Stdin::Empty, &progress));
        let what = format!("`compose {}`", arguments[0]);
        let status = running.await.map_err(|_| Error::timeout(&what, limit))??;
        if status.success() {
            return Ok(());
        }
        let last_lines = progress.last_lines();
        Err(Error::machine(format!(
            "{what}: exit code {}{last_lines}",
            status.0
        )))
    }
}
