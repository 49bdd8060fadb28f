//! The image of an instance: there already, pulled, or built; once a run however many members want
//! it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Identity, Result};
use tokio::sync::OnceCell;

use crate::config::settings::{Pull, Settings};
use crate::config::spec::Spec;
use crate::engine::client::{Engine, blocking, lock};
use crate::images::build::{self, BuildError};
use crate::images::pull::{Hold, Pulls, Reference};
use crate::images::snapshot;

/// What this process has pulled or built already. Each image is worked on by one call at a time.
#[derive(Debug, Default)]
pub struct Images {
    pub pulls: Pulls,
    /// By engine and name: the name under which it is there.
    turns: Mutex<HashMap<(String, String), Turn>>,
    /// What is to be built, read once a run: by run, project and recipe.
    plans: Mutex<HashMap<[String; 3], Planned>>,
}

type Turn = Arc<tokio::sync::Mutex<Option<String>>>;
type Planned = Arc<OnceCell<Arc<build::Plan>>>;

impl Images {
    /// The name of the image to make the container from. It is there unless it has never been
    /// pulled: then the engine says so when the container is made, and [`Images::pull`] helps.
    pub async fn ensure(&self, engine: &Engine, cx: &Context, settings: &Spec) -> Result<String> {
        let result = self.build_or_pull(engine, cx, settings).await;
        result.map_err(|failure| failure.error)
    }

    async fn build_or_pull(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Spec,
    ) -> Result<String, BuildError> {
        if settings.is_built() {
            let plan = self.plan(cx, settings, &cx.identity.platform).await?;
            let turn = self.turn(engine, &plan.tag);
            let mut done = turn.lock().await;
            if let Some(tag) = &*done
                && engine.asked.inspect_image(tag).await.is_ok()
            {
                return Ok(tag.clone());
            }
            let tag = self.build(engine, cx, settings, &plan).await?;
            *done = Some(tag.clone());
            return Ok(tag);
        }
        let image = settings.image(&cx.identity.platform);
        if settings.pull() == Pull::Always {
            self.pull(engine, cx, settings, &image).await?;
        }
        Ok(image)
    }

    /// As [`Images::ensure`]. If a preparation by default fails, it warns, takes the preparation
    /// out of `spec`, and returns the image without it.
    pub async fn ensure_or_fall_back(
        &self,
        engine: &Engine,
        cx: &Context,
        spec: &mut Spec,
    ) -> Result<String> {
        let Some(fallback) = spec.fallback() else {
            return self.ensure(engine, cx, spec).await;
        };
        // One attempt a run is enough for all instances with this base image.
        let base = spec.image(&cx.identity.platform);
        let turn = self.turn(engine, &format!("prepare {base} {}", cx.identity.run));
        let mut failure = turn.lock().await;
        if failure.is_none() {
            match self.build_or_pull(engine, cx, spec).await {
                Err(it) if it.is_in_preparation => *failure = Some(it.error.message),
                result => return result.map_err(|it| it.error),
            }
        }
        drop(failure);
        cx.note(format!(
            "warning: preparing the image {base} failed, so it is used as it is. Set `prepare: false` \
             to skip this, or `prepare: true` to make it an error."
        ))
        .await;
        *spec = fallback;
        self.ensure(engine, cx, spec).await
    }

    /// Builds the image of `plan` unless the engine has it, from bases of the right platform.
    async fn build(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Spec,
        plan: &build::Plan,
    ) -> Result<String, BuildError> {
        if build::is_up_to_date(engine, cx, settings, &plan.tag).await {
            return Ok(plan.tag.clone());
        }
        let (traits, policy) = (self.pulls.traits(engine).await?, settings.pull());
        let uses_buildkit = plan.uses_buildkit(&traits, settings)?;
        let bases = plan.bases(&traits, settings);
        // The other builders pull by themselves, but even with `pull: never`.
        if uses_buildkit || settings.dockerfile.is_none() {
            for base in &bases {
                if (uses_buildkit && policy == Pull::Always)
                    || snapshot::inspect(engine, &base.name).await?.is_none()
                {
                    self.pulls.pull(engine, cx, policy, base).await?;
                }
            }
        }
        let mut holds = Vec::new();
        for base in &bases {
            holds.push(self.pulls.hold(engine, cx, policy, base).await?);
        }
        build::run(engine, cx, settings, plan, &traits).await
    }

    /// Makes the name `image` mean the platform of `settings`, until the result is dropped.
    pub async fn hold(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Settings,
        image: &str,
    ) -> Result<Hold> {
        let image = Reference::new(image, settings);
        self.pulls.hold(engine, cx, settings.pull(), &image).await
    }

    /// The name of an image that the engine turned out not to have, now that it is there: `image`
    /// was never pulled, or somebody has removed it since it was built.
    pub async fn bring(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Spec,
        image: String,
    ) -> Result<(String, Option<Hold>)> {
        if settings.is_built() {
            return Ok((self.ensure(engine, cx, settings).await?, None));
        }
        self.pull(engine, cx, settings, &image).await?;
        let hold = self.hold(engine, cx, settings, &image).await?;
        Ok((image, Some(hold)))
    }

    /// What instances of `platform` with these settings are made from. The context is read once a
    /// run, however many members want it.
    pub async fn plan(
        &self,
        cx: &Context,
        settings: &Spec,
        platform: &str,
    ) -> Result<Arc<build::Plan>> {
        let recipe = build::origin(cx, settings, platform).recipe;
        let Identity { run, project, .. } = cx.identity.clone();
        let key = [run, project, recipe.unwrap_or_default()];
        let planned = {
            let mut plans = lock(&self.plans);
            plans.retain(|[run, ..], _| *run == key[0]);
            plans.entry(key).or_default().clone()
        };
        let reading = || async {
            let (cx, settings, platform) = (cx.clone(), settings.clone(), platform.to_owned());
            blocking(move || build::Plan::of(&cx, &settings, &platform).map(Arc::new)).await?
        };
        planned.get_or_try_init(reading).await.cloned()
    }

    /// Pulls `image`, once a process and platform.
    pub async fn pull(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Settings,
        image: &str,
    ) -> Result<()> {
        let image = Reference::new(image, settings);
        self.pulls.pull(engine, cx, settings.pull(), &image).await
    }

    fn turn(&self, engine: &Engine, name: &str) -> Turn {
        let key = (engine.endpoint.host.clone(), name.to_owned());
        lock(&self.turns).entry(key).or_default().clone()
    }
}
