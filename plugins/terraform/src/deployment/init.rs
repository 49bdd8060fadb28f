//! Installs a deployment's providers and modules, and creates its workspace.

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::{files, private};

use super::Deployment;
use super::calls::{WORKSPACE_VARIABLE, show_nothing};
use super::local_workspaces::LocalWorkspaces;
use super::record::{Installation, Running};
use crate::tool::cache::{Cache, without_cache};
use crate::tool::client::{self, Version};
use crate::tool::supervisor::Call;
use crate::variables::backend_arguments;

/// Shows the downloads, and not the advice for new users.
fn show_downloads(line: &str) -> Option<String> {
    let is_download = ["- Installing ", "- Using ", "Downloading "]
        .iter()
        .any(|it| line.starts_with(it));
    is_download.then(|| line.trim_start_matches("- ").into())
}

impl Deployment<'_> {
    /// Makes the deployment ready for an apply.
    pub async fn prepare(&mut self) -> Result<()> {
        self.initialize(self.record.module.options.upgrade).await?;
        if self.record.workspace.is_none() {
            self.create_workspace().await?;
        }
        Ok(())
    }

    /// Runs the first `init`, unless the data directory has its results.
    pub(super) async fn initialize(&mut self, upgrade: bool) -> Result<()> {
        let call = self.new_call(&[])?;
        let program = client::name(&call.program);
        let is_current = |it: &Installation| it.program == program;
        let has_data = self.place.data_directory().is_dir();
        if has_data && self.record.installation.as_ref().is_some_and(is_current) {
            return Ok(());
        }
        self.record.installation = None;
        let asking = Version::query(&call.program, &call.directory, call.timeout);
        let (version, installed) = tokio::join!(asking, self.install(upgrade));
        let version = version.ok().flatten();
        if version.is_some() || installed.is_ok() {
            self.check_version(&program, version).await?;
        }
        installed?;
        let run = self.cx.identity.run.clone();
        self.record.installation = Some(Installation {
            program,
            version,
            run,
        });
        self.save()
    }

    async fn check_version(&self, program: &str, version: Option<Version>) -> Result<()> {
        let message = match version {
            Some(version) if version.is_supported() => return Ok(()),
            Some(version) => format!(
                "{program} {version} is not supported: it must be 0.11.4 or later, and before 2.0"
            ),
            None => format!("`{program} version` names no version of Terraform or OpenTofu"),
        };
        if self.record.module.options.verify_version {
            return Err(Error::unsupported(message).hint("`verify_version: false` uses it anyway."));
        }
        self.cx.note(format!("warning: {message}")).await;
        Ok(())
    }

    /// Runs `init`. It never gets `-force-copy`, which would move the user's own state to the backend.
    pub(super) async fn install(&mut self, upgrade: bool) -> Result<()> {
        private::directory(&self.place.data_directory())?;
        let mut call = self.new_call(&["init", "-input=false", "-no-color"])?;
        let (cx, module) = (self.cx, &self.record.module);
        if self.record.installation.is_some() {
            // This keeps the backend of the first `init`.
            call.words.push("-backend=false".into());
        } else {
            // A recovered workspace may be gone, and `init` would refuse its name.
            call.environment.push((WORKSPACE_VARIABLE.into(), None));
            call.words.extend(backend_arguments(
                cx,
                &module.backend,
                &self.place.directory,
            )?);
        }
        call.words.extend(upgrade.then(|| "-upgrade=true".into()));
        if let Some(directory) = &module.options.plugin_directory {
            let directory = files::locate(directory, &cx.root);
            call.words
                .push(format!("-plugin-dir={}", directory.display()));
            return self.install_privately(call).await;
        }
        let writing = Cache::open(cx)?.lock_for_init(cx, call.timeout).await?;
        call.environment.extend(writing.environment());
        let ended = self.run(&call, None, show_downloads).await?;
        match self.require_success(ended, ErrorKind::Machine) {
            Ok(_) => writing.finish(),
            Err(error) if error.kind == ErrorKind::Machine && writing.is_reusing() => {
                drop(writing);
                self.install_privately(call).await
            }
            Err(error) => Err(error),
        }
    }

    async fn install_privately(&mut self, mut call: Call) -> Result<()> {
        call.environment.extend(without_cache());
        let ended = self.run(&call, None, show_downloads).await?;
        self.require_success(ended, ErrorKind::Machine).map(drop)
    }

    /// Downloads the child modules again, once in each run, as kitchen-terraform does.
    pub(super) async fn update_modules(&mut self) -> Result<()> {
        let run = &self.cx.identity.run;
        if self
            .record
            .installation
            .as_ref()
            .is_some_and(|it| it.run == *run)
        {
            return Ok(());
        }
        let call = self.new_call(&["get", "-update", "-no-color"])?;
        let ended = self.run(&call, None, show_downloads).await?;
        self.require_success(ended, ErrorKind::Machine)?;
        if let Some(installation) = &mut self.record.installation {
            installation.run.clone_from(run);
        }
        Ok(())
    }

    async fn create_workspace(&mut self) -> Result<()> {
        let (usual, own) = (self.place.usual_workspace(), self.place.own_workspace());
        if self.cx.identity.cluster.is_none() {
            if self.try_new_workspace(&usual).await? {
                return Ok(());
            }
            let warning = format!(
                "warning: the workspace {usual} exists, and this instance has not created it. It stays as it is, and the instance uses {own}"
            );
            self.cx.note(warning).await;
        }
        if !self.try_new_workspace(&own).await? {
            let warning = format!(
                "warning: continuing with the workspace {own}, which an earlier run of this project has left"
            );
            self.cx.note(warning).await;
            (self.record.workspace, self.record.is_applied) = (Some(own), true);
            self.save()?;
        }
        Ok(())
    }

    fn has_backend(&self) -> bool {
        self.place
            .data_directory()
            .join("terraform.tfstate")
            .exists()
    }

    /// None if `init` has found a backend, or if a wrapper such as Terragrunt may work elsewhere.
    pub(super) fn local_workspaces(&self) -> Option<LocalWorkspaces> {
        let program = &self.record.installation.as_ref()?.program;
        let is_local = !self.has_backend() && client::PROGRAMS.contains(&program.as_str());
        is_local.then(|| LocalWorkspaces::in_module(self.cx, &self.record.module))
    }

    /// Returns false if the workspace exists already.
    async fn try_new_workspace(&mut self, name: &str) -> Result<bool> {
        if let Some(workspaces) = self.local_workspaces() {
            let is_new = workspaces.create(name, self.place)?;
            self.record.workspace = is_new.then(|| name.into());
            return self.save().map(|()| is_new);
        }
        let call = self.new_call(&["workspace", "new", "-no-color", name])?;
        let ended = self
            .run_installed(
                &call,
                Some(Running::NewWorkspace(name.into())),
                show_nothing,
            )
            .await?;
        if ended.has_failed_with("already exists") {
            return Ok(false);
        }
        self.require_success(ended, ErrorKind::Machine)?;
        // Behind a wrapper, the workspace may still be in the module.
        let workspaces = LocalWorkspaces::in_module(self.cx, &self.record.module);
        if !self.has_backend() && workspaces.contains(name) {
            workspaces.label(name, self.place)?;
        }
        Ok(true)
    }
}
