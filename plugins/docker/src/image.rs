//! The image of an instance: there already, pulled, or built; once a run however many members want
//! it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use banquet_sdk::{Context, Error, Identity, Result};
use bollard::models::CreateImageInfo;
use bollard::query_parameters::CreateImageOptionsBuilder;
use futures::StreamExt;
use tokio::sync::OnceCell;

use crate::endpoint::Surroundings;
use crate::engine::Engine;
use crate::settings::{Pull, Settings};
use crate::spec::Spec;
use crate::{build, credentials, prepare, snapshot};

/// What this process has pulled or built already. Each image is worked on by one call at a time.
#[derive(Debug, Default)]
pub struct Images {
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
        if settings.is_built() {
            let plan = self.plan(cx, settings, &cx.identity.platform).await?;
            let turn = self.turn(engine, &plan.tag);
            let mut done = turn.lock().await;
            if let Some(tag) = &*done
                && engine.asked.inspect_image(tag).await.is_ok()
            {
                return Ok(tag.clone());
            }
            if settings.dockerfile.is_none() && engine.asked.inspect_image(&plan.tag).await.is_err()
            {
                self.ensure_base(engine, cx, settings).await?;
            }
            let tag = build::run(engine, cx, settings, &plan).await?;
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
            match self.ensure(engine, cx, spec).await {
                Err(error) if prepare::is_failure(&error) => *failure = Some(error.message),
                result => return result,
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

    /// Pulls a missing base image. The builder would do so even with `pull: never`.
    async fn ensure_base(&self, engine: &Engine, cx: &Context, settings: &Settings) -> Result<()> {
        let base = settings.image(&cx.identity.platform);
        if base != "scratch" && snapshot::inspect(engine, &base).await?.is_none() {
            self.pull(engine, cx, settings, &base).await?;
        }
        Ok(())
    }

    /// The name of an image that the engine turned out not to have, now that it is there: `image`
    /// was never pulled, or somebody has removed it since it was built.
    pub async fn bring(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Spec,
        image: String,
    ) -> Result<String> {
        if settings.is_built() {
            return self.ensure(engine, cx, settings).await;
        }
        self.pull(engine, cx, settings, &image).await?;
        Ok(image)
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
            let mut plans = self.plans.lock().unwrap_or_else(PoisonError::into_inner);
            plans.retain(|[run, ..], _| *run == key[0]);
            plans.entry(key).or_default().clone()
        };
        let reading = || async {
            let (cx, settings, platform) = (cx.clone(), settings.clone(), platform.to_owned());
            let reading =
                tokio::task::spawn_blocking(move || build::Plan::of(&cx, &settings, &platform));
            let plan = reading.await;
            plan.map_err(|error| Error::machine(error.to_string()))?
                .map(Arc::new)
        };
        planned.get_or_try_init(reading).await.cloned()
    }

    /// Pulls `image`, once a process.
    pub async fn pull(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Settings,
        image: &str,
    ) -> Result<()> {
        if settings.pull() == Pull::Never {
            return Err(Error::config(
                "/image",
                format!("the engine has no image {image} and pull is never"),
            )
            .hint(format!(
                "Build it (docker build -t {image} .), load it (docker load), or set pull: missing."
            )));
        }
        let turn = self.turn(engine, image);
        let mut done = turn.lock().await;
        if done.is_none() {
            pull(engine, cx, settings, image).await?;
            *done = Some(image.to_owned());
        }
        Ok(())
    }

    fn turn(&self, engine: &Engine, name: &str) -> Turn {
        let mut turns = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (engine.endpoint.host.clone(), name.to_owned());
        turns.entry(key).or_default().clone()
    }
}

async fn pull(engine: &Engine, cx: &Context, settings: &Settings, image: &str) -> Result<()> {
    let doing = format!("pull the image {image}");
    let config = Surroundings::real().docker_config();
    let credentials = credentials::for_image(config.as_deref(), image)
        .await
        .map_err(|error| error.while_doing(&doing))?;
    cx.note(format!("pulling the image {image}")).await;
    let tagged = with_tag(image);
    let mut options = CreateImageOptionsBuilder::default().from_image(&tagged);
    if let Some(platform) = settings.platform() {
        options = options.platform(platform);
    }
    let stream = engine
        .docker
        .create_image(Some(options.build()), None, credentials);
    futures::pin_mut!(stream);
    let mut progress = Progress::default();
    while let Some(info) = stream.next().await {
        let info = info.map_err(engine.doing(&doing))?;
        if let Some(line) = progress.line(&info) {
            cx.note(line).await;
        }
    }
    Ok(())
}

/// Without a tag or digest the API would pull every tag that there is.
fn with_tag(image: &str) -> String {
    let name = image.rsplit('/').next().unwrap_or(image);
    if name.contains([':', '@']) {
        image.to_owned()
    } else {
        format!("{image}:latest")
    }
}

/// Keeps the lines of a pull worth showing: each layer's state once, no progress bars.
#[derive(Default)]
struct Progress(HashMap<String, String>);

impl Progress {
    fn line(&mut self, info: &CreateImageInfo) -> Option<String> {
        let status = info.status.clone()?;
        let Some(layer) = info.id.clone() else {
            return Some(status);
        };
        let shown = ["Pull complete", "Already exists", "Pulling from"];
        if !shown.iter().any(|word| status.starts_with(word)) {
            return None;
        }
        let before = self.0.insert(layer.clone(), status.clone());
        (before.as_ref() != Some(&status)).then(|| format!("{layer}: {status}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_tag_is_pulled() {
        for (image, wanted) in [
            ("debian", "debian:latest"),
            ("debian:12", "debian:12"),
            ("host:5000/app", "host:5000/app:latest"),
            ("app@sha256:ab", "app@sha256:ab"),
        ] {
            assert_eq!(with_tag(image), wanted);
        }
    }

    #[test]
    fn a_pull_is_reported_without_its_bars() {
        let mut progress = Progress::default();
        let info = |id: Option<&str>, status: &str| CreateImageInfo {
            id: id.map(Into::into),
            status: Some(status.into()),
            ..CreateImageInfo::default()
        };
        assert_eq!(progress.line(&info(Some("a"), "Downloading")), None);
        let done = info(Some("a"), "Pull complete");
        assert_eq!(progress.line(&done).as_deref(), Some("a: Pull complete"));
        assert_eq!(progress.line(&done), None);
        assert!(progress.line(&info(None, "Status: Downloaded")).is_some());
    }
}
