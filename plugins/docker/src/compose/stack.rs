//! Writes the isolated Compose file of a cluster, and calls Compose on it.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use banquet_sdk::project_copy::HAS_HOST_PORTS;
use banquet_sdk::{Context, Error, Identity, Result, Stdin};
use banquet_stack::compose::Project;
use banquet_system::scratch::Scratch;
use banquet_system::tasks::spawn_blocking;
use banquet_system::{private, process};
use serde_json::{Value, json};
use tokio::process::Command;

use super::build_context::Contexts;
use super::explain::{self, StartError};
use super::images::Published;
use super::isolation::{Isolation, entries, escape, project_name, unescape};
use super::mounts::copies::Copies;
use super::mounts::file_helper::FileHelper;
use super::mounts::memory::create_memory_volumes;
use super::mounts::placement::Placement;
use super::mounts::policy::Policy;
use super::mounts::rewrite::{convert_file_mounts, redirect_mounts};
use super::mounts::stamps::Stamps;
use super::progress::Progress;
use super::releases::fingerprint;
use super::releases::mounted_code::{CodeMove, redirect_to_release};
use super::releases::notes::Notes;
use super::resolved::Resolved;
use super::settings::{Settings, no_service};
use super::shared::Cluster;
use super::shared_originals::read_cluster_policy;
use super::stored_file::{EXTENSION, FORMAT, file_path, read_file, require_file};
use super::{host_ports, images, secrets};
use crate::containers::create::Shared;
use crate::engine::client::{Engine, Engines};
use crate::images::pull::is_published;
use crate::images::turn;

const BUILD_LIMIT: Duration = Duration::from_secs(3600);

/// The variables that lead Compose to `engine`.
fn engine_variables(engines: &Engines, engine: &Engine, cx: &Context) -> Vec<(String, String)> {
    let mut variables = vec![(
        "DOCKER_HOST".into(),
        engines.host_for_tools(cx, &engine.endpoint),
    )];
    if let Some(directory) = &engine.endpoint.certificates {
        variables.push((
            "DOCKER_CERT_PATH".into(),
            directory.to_string_lossy().into(),
        ));
        variables.push(("DOCKER_TLS_VERIFY".into(), "1".into()));
    }
    variables
}

pub struct Stack<'a> {
    pub cx: &'a Context,
    pub engine: &'a Engine,
    pub shared: &'a Shared,
    pub cluster: &'a Cluster,
    /// That of the working tree.
    pub project: &'a Project,
    /// Whether code follows the release, although the file names none.
    pub is_upgrade: bool,
}

impl Stack<'_> {
    /// Stores the definitions of `members` after `change`, and returns the whole model. Other members
    /// keep the definitions with which they were created. It first makes the copies of private mounts.
    pub async fn define(
        &self,
        resolved: &Resolved,
        mut instances: BTreeMap<String, String>,
        members: &[&str],
        change: impl Fn(&mut Value),
    ) -> Result<Value> {
        let _turn = self.cluster.file.lock().await;
        let stored = read_file(self.cx)?.unwrap_or_default();
        let identity = self.recall_members(&stored, &mut instances);
        let settings: Settings = self.cx.config()?;
        let policy = read_cluster_policy(self.cx, &settings, &resolved.outline)?;
        let mut copies = Copies::read(&stored);
        let mut notes = Notes::read(self.cx)?;
        let follows_releases = self.is_upgrade
            || !settings.list_releases(self.cx).is_empty()
            || Stamps::are_missing(self.cx, &copies);
        let stamping = Stamps::record_new(self.cx, &policy, &resolved.outline, &copies);
        let copying = self.copy_mounts(resolved, &policy, &mut copies);
        let mut private_model = if follows_releases {
            Stamps::remove_all(self.cx)?;
            copying.await?
        } else {
            tokio::try_join!(copying, stamping)?.0
        };
        if follows_releases {
            let code_move = CodeMove {
                cx: self.cx,
                cluster: self.cluster,
                file_helper: self.file_helper(),
                resolved,
                policy: &policy,
            };
            code_move
                .update_copies(members, &mut copies, &mut notes)
                .await?;
            redirect_to_release(&mut private_model, &resolved.origin.release, &self.cx.root);
        }
        let mut model = self
            .isolate(resolved, private_model, (&identity, &instances), members)
            .await?;
        if policy.options.has_memory_volumes {
            create_memory_volumes(self.file_helper(), &mut model).await?;
        }
        let has_host_ports = self.cx.environment.get(HAS_HOST_PORTS).is_some();
        let ports = host_ports::list_ports(&resolved.outline, has_host_ports);
        for member in members {
            let service = model["services"].get_mut(member);
            let service = service.ok_or_else(|| no_service(&resolved.origin.project, member))?;
            if service.get("provider").is_some() {
                let message = format!("the service {member} has a `provider`, and no container");
                return Err(Error::unsupported(message).hint("Put it into a profile."));
            }
            host_ports::add_published(service, member, &ports);
            if follows_releases {
                fingerprint::add_label(self.cx, resolved, member, service).await?;
            }
            let image = service["image"].clone();
            change(service);
            notes.add_job(
                resolved,
                member,
                service["image"].as_str().filter(|new| image != *new),
            );
        }
        keep_stored_definitions(&mut model, &stored, members);
        let instances: Value = instances
            .iter()
            .map(|(suite, it)| (suite, escape(it)))
            .collect();
        model[EXTENSION] = json!({"format": FORMAT, "run": identity.run, "instances": instances});
        copies.store(&mut model)?;
        private::replace(&file_path(self.cx), format!("{model:#}\n").as_bytes())?;
        notes.write(self.cx)?;
        Ok(model)
    }

    /// Builds the images that `members` have in `resolved`, and returns a model with their names.
    pub async fn build_without_defining(
        &self,
        resolved: &Resolved,
        members: &[&str],
    ) -> Result<Value> {
        let mut instances = BTreeMap::new();
        let identity = self.recall_members(&require_file(self.cx)?, &mut instances);
        let model = self
            .isolate(
                resolved,
                resolved.model.clone(),
                (&identity, &instances),
                members,
            )
            .await?;
        self.build(&model, members).await?;
        Ok(model)
    }

    /// Adds the stored members to `instances`, and returns the identity with the run that has created the cluster.
    fn recall_members(&self, stored: &Value, instances: &mut BTreeMap<String, String>) -> Identity {
        for (suite, instance) in entries(&stored[EXTENSION]["instances"]) {
            let instance = unescape(instance.as_str().unwrap_or_default());
            instances.entry(suite.clone()).or_insert(instance);
        }
        let run = stored[EXTENSION]["run"].as_str();
        Identity {
            run: run.unwrap_or(&self.cx.identity.run).to_owned(),
            ..self.cx.identity.clone()
        }
    }

    async fn isolate(
        &self,
        resolved: &Resolved,
        mut model: Value,
        (identity, instances): (&Identity, &BTreeMap<String, String>),
        members: &[&str],
    ) -> Result<Value> {
        self.use_published_images(&mut model, resolved, members)
            .await?;
        let isolation = Isolation {
            model: &model,
            outline: &resolved.outline,
            identity,
            instances,
        };
        Ok(isolation.apply())
    }

    pub fn file_helper(&self) -> FileHelper<'_> {
        FileHelper {
            engine: self.engine,
            helpers: &self.shared.reach.helpers,
            identity: &self.cx.identity,
        }
    }

    /// Completes `copies`, and returns the model with mounts that lead to them.
    async fn copy_mounts(
        &self,
        resolved: &Resolved,
        policy: &Policy,
        copies: &mut Copies,
    ) -> Result<Value> {
        let mut model = resolved.model.clone();
        convert_file_mounts(
            &mut model,
            policy,
            &policy.sources_to_copy(&resolved.outline),
        );
        let mut placement = Placement {
            helper: self.file_helper(),
            cx: self.cx,
            policy,
            model: &model,
            compose_has_subpaths: self.cluster.program().await?.supports_subpaths(),
            copies,
            began: SystemTime::now(),
        };
        placement.complete(&resolved.outline).await?;
        Ok(redirect_mounts(&model, policy, copies))
    }

    /// Like Compose, it leaves a service to its `build` if its image cannot be pulled.
    async fn use_published_images(
        &self,
        model: &mut Value,
        resolved: &Resolved,
        members: &[&str],
    ) -> Result<()> {
        let limit = self.cx.config::<Settings>()?.start_timeout();
        for published in images::list_published(model) {
            let exists = || async {
                self.engine
                    .asked
                    .inspect_image(&published.image)
                    .await
                    .is_ok()
            };
            let is_needed = resolved.outline.members().any(|(service, member)| {
                service.name == published.service && members.contains(&member)
            });
            if is_needed && !(published.accepts_local && exists().await) {
                self.cx.note(format!("pulling {}", published.image)).await;
                let command = self
                    .cluster
                    .program()
                    .await?
                    .command_with_files(&resolved.origin.project, &resolved.origin.release.root);
                let arguments = [
                    "pull",
                    "--quiet",
                    "--ignore-pull-failures",
                    "--",
                    &published.service,
                ];
                self.run_on_engine(command, &arguments, limit).await?;
            }
            if exists().await && !self.is_earlier_build(&published, resolved).await? {
                published.remove_build(model);
            }
        }
        Ok(())
    }

    /// Whether the image was built on this engine, from sources that may have changed since.
    async fn is_earlier_build(&self, published: &Published, resolved: &Resolved) -> Result<bool> {
        if !published.has_sources || is_published(self.engine, self.cx, &published.image).await? {
            return Ok(false);
        }
        if resolved.origin.release.root != self.cx.root {
            return Ok(true);
        }
        // Variables can name the image of another version, whose sources are not in the working tree.
        let current = self.cluster.resolved(self.cx, &[]).await?;
        let image = current.model["services"][&published.service]["image"].as_str();
        Ok(image.is_some_and(|image| unescape(image) == published.image))
    }

    /// Builds the images of `members`, each once.
    pub async fn build(&self, model: &Value, members: &[&str]) -> Result<(), StartError> {
        if !members
            .iter()
            .any(|member| model["services"][member]["build"].is_object())
        {
            return Ok(());
        }
        let scratch = Scratch::of(self.cx)?;
        let file = &self
            .write_build_file(model, members, scratch.path())
            .await?;
        let mut images = HashSet::new();
        for member in members {
            let service = &model["services"][member];
            if service["build"].is_object() && images.insert(service["image"].as_str()) {
                // Clusters share their images, and the containerd store fails one of two builds that write
                // a tag at once. The tags are sorted, so no two builds wait for each other.
                let mut turns = Vec::new();
                for tag in images::list_written_tags(model, member) {
                    turns.push(turn::take(self.cx, tag).await?);
                }
                self.cx
                    .note(format!("building the image of {member}"))
                    .await;
                let services = [*member];
                let build = || {
                    self.run(
                        (file, model),
                        &["build", "--force-rm", "--"],
                        &services,
                        BUILD_LIMIT,
                    )
                };
                let built = match build().await {
                    // The classic builder fails if another project removes a cached layer meanwhile.
                    Err(error) if error.message.contains("No such image: sha256:") => build().await,
                    result => result,
                };
                if let Err(error) = built {
                    let error = error.while_doing(format!("build the service {member}"));
                    return Err(StartError::in_service(member, error));
                }
            }
        }
        Ok(())
    }

    /// Writes a Compose file to `scratch` in which no build of `members` has `.kitchen` in its context.
    async fn write_build_file(
        &self,
        model: &Value,
        members: &[&str],
        scratch: &Path,
    ) -> Result<PathBuf> {
        let mut contexts = Contexts::new(&self.cx.kitchen_dir, scratch);
        let mut model = model.clone();
        let members = members.iter().map(|member| (*member).to_owned()).collect();
        let file = scratch.join("compose.json");
        let writing = spawn_blocking(move || {
            contexts.redirect(&mut model, members)?;
            private::write(&file, model.to_string().as_bytes()).map(|()| file)
        });
        let written = writing
            .await
            .map_err(std::io::Error::other)
            .and_then(|result| result);
        written.map_err(|error| Error::from(error).while_doing("copy the context of the build"))
    }

    /// Starts `members` in the order of their dependencies. `options` are those of `up`.
    pub async fn up(
        &self,
        model: &Value,
        members: &[&str],
        options: &[&str],
        limit: Duration,
    ) -> Result<(), StartError> {
        let mut arguments = vec!["up", "--detach", "--no-build", "--quiet-pull"];
        arguments.extend(options);
        if entries(&model["services"]).count() > members.len() {
            arguments.push("--no-deps");
        }
        arguments.push("--");
        let started = self
            .run((&file_path(self.cx), model), &arguments, members, limit)
            .await;
        started.map_err(|error| explain::failed_start(error, model, members, self.project))
    }

    async fn run(
        &self,
        (file, model): (&Path, &Value),
        arguments: &[&str],
        services: &[&str],
        limit: Duration,
    ) -> Result<()> {
        let cx = self.cx;
        let mut command = self
            .cluster
            .program()
            .await?
            .command_for(self.project, &cx.root);
        command.args(["--project-name", &project_name(&cx.identity), "--file"]);
        command.arg(file).envs(secrets::list_variables(model));
        self.run_on_engine(command, &[arguments, services].concat(), limit)
            .await
    }

    async fn run_on_engine(
        &self,
        mut command: Command,
        arguments: &[&str],
        limit: Duration,
    ) -> Result<()> {
        let cx = self.cx;
        command.args(arguments);
        command.env_remove("DOCKER_CONTEXT");
        command.envs(engine_variables(&self.shared.engines, self.engine, cx));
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

/// Only `members` get new definitions. The others may still use what the files no longer have.
fn keep_stored_definitions(model: &mut Value, stored: &Value, members: &[&str]) {
    for kind in ["services", "networks", "volumes", "configs", "secrets"] {
        for (name, old) in entries(&stored[kind]) {
            let is_replaced = match kind {
                "services" => members.contains(&name.as_str()),
                "configs" | "secrets" => !model[kind][name].is_null(),
                _ => false,
            };
            if !is_replaced {
                model[kind][name] = old.clone();
            }
        }
    }
}
