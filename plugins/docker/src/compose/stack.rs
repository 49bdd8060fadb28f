//! Writes the isolated Compose file of a cluster, and calls Compose on it.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use banquet_sdk::{Context, Error, Identity, Result, Stdin};
use banquet_sdk_tools::compose::Project;
use banquet_sdk_tools::{private, process};
use serde_json::{Value, json};

use super::explain::{self, StartError};
use super::host_ports;
use super::isolation::{Isolation, entries, escape, project_name, unescape};
use super::mounts::copies::Copies;
use super::mounts::policy::Source;
use super::mounts::rewrite::redirect_mounts;
use super::progress::Progress;
use super::settings::{Settings, no_service};
use super::shared::{Cluster, Resolved};
use super::stored_file::{EXTENSION, FORMAT, file_path, read_file};
use crate::engine::client::{Engine, Engines};
use crate::helper::Helpers;

const BUILD_LIMIT: Duration = Duration::from_secs(3600);

fn read_copies(model: &Value) -> Copies {
    let text = model[EXTENSION]["copies"].as_str().unwrap_or_default();
    serde_json::from_str(&unescape(text)).unwrap_or_default()
}

/// The variables that lead Compose to `engine`.
pub fn engine_variables(engines: &Engines, engine: &Engine, cx: &Context) -> Vec<(String, String)> {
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
    pub engines: &'a Engines,
    pub helpers: &'a Helpers,
    pub cluster: &'a Cluster,
    pub project: &'a Project,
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
        for (suite, instance) in entries(&stored[EXTENSION]["instances"]) {
            let instance = unescape(instance.as_str().unwrap_or_default());
            instances.entry(suite.clone()).or_insert(instance);
        }
        let run = stored[EXTENSION]["run"].as_str();
        let identity = Identity {
            run: run.unwrap_or(&self.cx.identity.run).to_owned(),
            ..self.cx.identity.clone()
        };
        let (policy, mut copies) = (
            self.cx.config::<Settings>()?.policy(self.cx)?,
            read_copies(&stored),
        );
        let sources = policy.sources_to_copy(&resolved.outline);
        copies
            .add(
                (self.engine, self.helpers),
                self.cx,
                &policy,
                sources,
                &resolved.model["volumes"],
            )
            .await?;
        let ports = host_ports::list_ports(&resolved.outline, policy.options.publishes_ports);
        let isolation = Isolation {
            model: &redirect_mounts(&resolved.model, &policy, &copies),
            outline: &resolved.outline,
            identity: &identity,
            instances: &instances,
        };
        let mut model = isolation.apply();
        for member in members {
            let service = model["services"].get_mut(member);
            let service = service.ok_or_else(|| no_service(self.project, member))?;
            if service.get("provider").is_some() {
                let message = format!("the service {member} has a `provider`, and no container");
                return Err(Error::unsupported(message).hint("Put it into a profile."));
            }
            host_ports::add_published(service, member, &ports);
            change(service);
        }
        for kind in ["services", "networks", "volumes"] {
            for (name, old) in entries(&stored[kind]) {
                if kind != "services" || !members.contains(&name.as_str()) {
                    model[kind][name] = old.clone();
                }
            }
        }
        let instances: Value = instances
            .iter()
            .map(|(suite, it)| (suite, escape(it)))
            .collect();
        model[EXTENSION] = json!({"format": FORMAT, "run": identity.run, "instances": instances});
        if !copies.directory.is_empty() {
            model[EXTENSION]["copies"] =
                escape(&serde_json::to_string(&copies).map_err(std::io::Error::from)?).into();
        }
        private::replace(&file_path(self.cx), format!("{model:#}\n").as_bytes())?;
        Ok(model)
    }

    /// Builds the images of `members`, each once.
    pub async fn build(&self, model: &Value, members: &[&str]) -> Result<(), StartError> {
        let mut images = HashSet::new();
        for member in members {
            let service = &model["services"][member];
            if service["build"].is_object() && images.insert(service["image"].as_str()) {
                self.cx
                    .note(format!("building the image of {member}"))
                    .await;
                let built = self
                    .run(&["build", "--force-rm", "--"], &[member], BUILD_LIMIT)
                    .await;
                if let Err(error) = built {
                    let error = error.while_doing(format!("build the service {member}"));
                    return Err(StartError::in_service(member, error));
                }
            }
        }
        Ok(())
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
        let started = self.run(&arguments, members, limit).await;
        started.map_err(|error| {
            let (mut failure, copies) = (
                explain::failed_start(error, model, members, self.project),
                read_copies(model),
            );
            if !copies.directory.is_empty() {
                let prefix = Source::Path("/".into()).copy_in(&copies.directory);
                failure.error.message = failure.error.message.replace(&prefix, "");
            }
            failure
        })
    }

    async fn run(&self, arguments: &[&str], services: &[&str], limit: Duration) -> Result<()> {
        let cx = self.cx;
        let mut command = self
            .cluster
            .program()
            .await?
            .command_for(self.project, &cx.root);
        command.args(["--project-name", &project_name(&cx.identity), "--file"]);
        command.arg(file_path(cx)).args(arguments).args(services);
        command.env_remove("DOCKER_CONTEXT");
        command.envs(engine_variables(self.engines, self.engine, cx));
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
