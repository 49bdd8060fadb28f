//! What the driver can do beyond that of machines: health, output, updates and names.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::project_copy::{IS_DISPENSED, ProjectCopy};
use banquet_sdk::releases::{Release, Releases};
use banquet_sdk::{Changes, Context, Health, OutputPosition, Result, Section, Services, State};
use banquet_stack::compose::model::Definition;
use banquet_stack::compose::{Project, ProjectRelease};
use serde_json::Value;

use super::driver::Compose;
use super::isolation::container_name;
use super::mounts::memory;
use super::mounts::policy::Policy;
use super::mounts::refresh::Refresh;
use super::releases::edited::find_newer_file;
use super::releases::mounted_code::list_mounted_paths;
use super::resolved::Resolved;
use super::settings::{Settings, Update, no_service};
use super::stack::Stack;
use super::stored_file::{find_definition, read_file, require_file};
use super::{creation, member, names, output, probe, replacement, secrets};
use crate::containers::find;

impl Compose {
    /// Those of the working tree, which is `current`, and of the other releases.
    async fn list_variables(&self, cx: &Context, current: Arc<Resolved>) -> Result<Value> {
        let mut all = vec![current];
        for other in cx.config::<Settings>()?.list_releases(cx) {
            if !other.release.words.is_empty() {
                all.push(
                    self.clusters
                        .get(cx)
                        .resolved(cx, &other.release.words)
                        .await?,
                );
            }
        }
        all.iter()
            .map(|resolved| secrets::list_candidates(cx, &resolved.origin, &resolved.model))
            .collect()
    }
}

#[async_trait]
impl Services for Compose {
    fn as_project_copy(&self) -> Option<&dyn ProjectCopy> {
        Some(self)
    }

    fn as_releases(&self) -> Option<&dyn Releases> {
        Some(self)
    }

    async fn health(&self, cx: &Context, state: &State) -> Result<Health> {
        let engine = self.engine(cx, state).await?;
        member::subject(cx, state)?.health(&engine).await
    }

    async fn confirm_health(&self, cx: &Context, state: &State) -> Result<Health> {
        let engine = self.engine(cx, state).await?;
        let is_recreated = state.get(member::RECREATED).is_some();
        probe::confirm(&engine, &member::subject(cx, state)?, is_recreated).await
    }

    async fn recheck_health(&self, cx: &Context, state: &State) -> Result<Option<Health>> {
        if !cx.config::<Settings>()?.checks_health_directly(cx) {
            return Ok(None);
        }
        probe::recheck(&self.engine(cx, state).await?, &member::subject(cx, state)?).await
    }

    fn require_fillable_volumes(&self, cx: &Context) -> Result<()> {
        memory::require_memory_volume(cx)
    }

    async fn set_volumes_full(
        &self,
        cx: &Context,
        state: &State,
        file: &str,
        is_full: bool,
    ) -> Result<()> {
        let engine = self.engine(cx, state).await?;
        memory::set_full(self.file_helper(cx, &engine), file, is_full).await
    }

    async fn wait_for_listener(&self, cx: &Context, state: &State) -> Result<()> {
        let engine = self.engine(cx, state).await?;
        self.startup(&engine, cx)
            .stays_closed(state)
            .await
            .map(drop)
    }

    async fn read_output(
        &self,
        cx: &Context,
        state: &State,
        position: &mut OutputPosition,
        follow: bool,
    ) -> Result<()> {
        let engine = self.engine(cx, state).await?;
        let container = container_name(&cx.identity, &cx.identity.suite);
        output::read(&engine, &container, position, follow, &*cx.output).await
    }

    async fn update(&self, cx: &Context, state: &mut State, section: &Section) -> Result<Changes> {
        let (settings, update): (Settings, Update) = (cx.config()?, section.written().parse()?);
        let mut origin = settings.find_release(cx, &Release::read_words(state))?;
        let variables = update
            .environment
            .iter()
            .filter(|(name, _)| !configures_compose(name));
        origin
            .project
            .environment
            .extend(variables.map(|(name, value)| (name.clone(), value.0.clone())));
        let (engine, cluster) = (self.engine(cx, state).await?, self.clusters.get(cx));
        let project = Project {
            environment: origin.project.environment.clone(),
            ..settings.project(cx)?.clone()
        };
        let stack = self.stack(cx, &engine, &cluster, &project);
        let updating = update_member(&stack, origin, &settings, &update, state);
        let changes = cx.bounded("updating the service", updating).await?;
        self.startup(&engine, cx).record_image_ports(state).await?;
        member::record_addresses(&engine, self.reach(), cx, state).await?;
        Ok(changes)
    }

    async fn required_uptime(&self, cx: &Context, state: &State) -> Result<Duration> {
        let engine = self.engine(cx, state).await?;
        probe::required_uptime(&engine, &member::subject(cx, state)?).await
    }

    async fn resolve(
        &self,
        cx: &Context,
        state: &State,
        host: &str,
    ) -> Result<Option<(String, Option<IpAddr>)>> {
        let Some(model) = read_file(cx)? else {
            return Ok(None);
        };
        names::resolve(
            &self.engine(cx, state).await?,
            &model,
            &cx.identity.suite,
            host,
        )
        .await
    }

    async fn variables(&self, cx: &Context) -> Result<Value> {
        let Some(model) = read_file(cx)? else {
            return self
                .list_variables(cx, self.clusters.get(cx).resolved(cx, &[]).await?)
                .await;
        };
        let current = cx.config::<Settings>()?.find_release(cx, &[])?;
        secrets::list_candidates(cx, &current, &model)
    }

    async fn variables_after_update(&self, cx: &Context) -> Result<Value> {
        let current = cx.config::<Settings>()?.find_release(cx, &[])?;
        self.list_variables(cx, self.clusters.get(cx).resolve(cx, current).await?)
            .await
    }
}

/// Such a variable of the container would change how Compose itself runs.
fn configures_compose(name: &str) -> bool {
    ["PATH", "HOME"].contains(&name)
        || ["DOCKER_", "COMPOSE_", "LD_"]
            .iter()
            .any(|it| name.starts_with(it))
}

async fn update_member(
    stack: &Stack<'_>,
    origin: ProjectRelease,
    settings: &Settings,
    update: &Update,
    state: &mut State,
) -> Result<Changes> {
    let (cx, engine) = (stack.cx, stack.engine);
    let suite = cx.identity.suite.as_str();
    let stored = require_file(cx)?;
    let old = member::subject(cx, state)?;
    let old_id =
        member::record_anonymous_volumes(engine, cx, &find_definition(&stored, suite), state)
            .await?
            .and_then(|old| old.id);
    let had_ended = !matches!(
        old.health(engine).await?,
        Health::Ready | Health::NotReady(_)
    );
    let resolved = stack.cluster.resolve(cx, origin).await?;
    stack.cluster.keep_update(suite, resolved.clone());
    for key in [member::RECREATED, member::HAS_FINISHED, IS_DISPENSED] {
        state.remove(key);
    }
    member::record_resources(cx, &resolved, state)?;
    state.checkpoint()?;
    let model = stack
        .define(&resolved, BTreeMap::new(), &[suite], |it| apply(update, it))
        .await?;
    let has_new_files = refresh_files(stack, &resolved, &settings.policy(cx)?).await?;
    let service = resolved.outline.service_of(suite);
    member::record_service(
        service.ok_or_else(|| no_service(stack.project, suite))?,
        &model,
        suite,
        state,
    );
    replacement::release_fixed_addresses(engine, cx, &model.services[suite], state).await?;
    let (subjects, limit) = ([member::subject(cx, state)?], settings.start_timeout());
    let options: &[&str] = if has_new_files {
        &["--force-recreate"]
    } else {
        &[]
    };
    creation::start(stack, &model, &subjects, options, limit).await?;
    let new_id = find::inspect(engine, &old.container)
        .await?
        .and_then(|it| it.id);
    if new_id == old_id && had_ended {
        return Ok(Changes::Changed(vec![format!("started {suite} again")]));
    } else if new_id == old_id {
        return Ok(Changes::Unchanged);
    }
    creation::restart_sidecars(stack, &model, &subjects[0], |_| false, limit).await?;
    Ok(Changes::Changed(vec![format!("recreated {suite}")]))
}

/// Brings the user's edits into the copies of the member. Returns whether it has started before a file changed.
async fn refresh_files(stack: &Stack<'_>, resolved: &Resolved, policy: &Policy) -> Result<bool> {
    let suite = &stack.cx.identity.suite;
    let mounts = list_mounted_paths(resolved, policy, suite).into_iter();
    let paths: Vec<_> = mounts.map(|mounted| mounted.path).collect();
    let refresh = Refresh {
        cx: stack.cx,
        helper: stack.file_helper(),
    };
    let _turn = stack.cluster.file.lock().await;
    refresh.bring_edits(Some(&paths)).await?;
    Ok(find_newer_file(stack, resolved, policy, suite)
        .await?
        .is_some())
}

fn apply(update: &Update, service: &mut Definition) {
    for (name, value) in &update.environment {
        service
            .environment
            .insert(name.clone(), Some(value.0.clone()));
    }
    if update.image.is_some() {
        if service.build.take().is_some() {
            service.pull_policy = None;
        }
        service.image.clone_from(&update.image);
    }
}
