//! Images from registries. Most engines keep one platform under a name, so a pull for another
//! platform changes what the name means. Whoever uses a name holds it meanwhile.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Error, Result};
use bollard::models::{CreateImageInfo, ImageInspect};
use bollard::query_parameters::CreateImageOptionsBuilder;
use futures::StreamExt;
use tokio::sync::{OnceCell, OwnedRwLockReadGuard, RwLock};

use crate::config::settings::{Pull, Settings};
use crate::engine::client::{Engine, lock};
use crate::engine::credentials;
use crate::images::platform::{EngineTraits, Platform};
use crate::images::snapshot;

/// An image by name and platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    pub name: String,
    /// None for the engine's own.
    pub platform: Option<String>,
}

impl Reference {
    pub fn new(name: &str, settings: &Settings) -> Self {
        Self {
            name: name.into(),
            platform: settings.platform().map(String::from),
        }
    }

    /// The name in the same form, however it was written.
    pub fn key(&self) -> String {
        let name = self.name.trim_start_matches("docker.io/");
        with_tag(name.trim_start_matches("library/"))
    }
}

/// What this process has done with one name.
#[derive(Debug, Default)]
pub struct History {
    pulled_platforms: HashSet<Option<String>>,
    /// Platform and id of images that do not match, but for which there is no replacement.
    accepted: HashSet<(Option<String>, Option<String>)>,
}

/// Keeps this process from pulling the name.
pub type Hold = OwnedRwLockReadGuard<History>;

#[derive(Debug, Default)]
pub struct Pulls {
    /// By engine and name.
    names: Mutex<HashMap<[String; 2], Arc<RwLock<History>>>>,
    traits: Mutex<HashMap<String, Arc<OnceCell<EngineTraits>>>>,
}

impl Pulls {
    /// Asks each engine once.
    pub async fn traits(&self, engine: &Engine) -> Result<EngineTraits> {
        let host = engine.endpoint.host.clone();
        let slot = lock(&self.traits).entry(host).or_default().clone();
        let traits = slot.get_or_try_init(|| EngineTraits::ask(engine)).await;
        traits.cloned()
    }

    /// Pulls `image`, once a process.
    pub async fn pull(
        &self,
        engine: &Engine,
        cx: &Context,
        policy: Pull,
        image: &Reference,
    ) -> Result<()> {
        let Reference { name, platform } = image;
        if policy == Pull::Never {
            let message = format!("the engine has no image {name} and pull is never");
            return Err(Error::config("/image", message).hint(format!(
                "Build it (docker build -t {name} .), load it (docker load), or set pull: missing."
            )));
        }
        let history = self.history(engine, image);
        // The write lock would wait for every build that holds the name.
        if history.read().await.pulled_platforms.contains(platform) {
            return Ok(());
        }
        let mut history = history.write().await;
        if !history.pulled_platforms.contains(platform) {
            pull(engine, cx, image).await?;
            history.pulled_platforms.insert(platform.clone());
        }
        Ok(())
    }

    /// Makes the name mean the wanted platform, if the engine has it for another one. A missing
    /// image is not pulled. To hold several names, take them in the order of their keys.
    pub async fn hold(
        &self,
        engine: &Engine,
        cx: &Context,
        policy: Pull,
        image: &Reference,
    ) -> Result<Hold> {
        let history = self.history(engine, image);
        let shared = history.clone().read_owned().await;
        if self.mismatch(engine, &shared, image).await?.is_none() {
            return Ok(shared);
        }
        drop(shared);
        let mut history = history.write_owned().await;
        if let Some((found, wanted)) = self.mismatch(engine, &history, image).await? {
            let traits = self.traits(engine).await?;
            if image.platform.is_some() || was_pulled(engine, &traits, image, &found).await {
                replace(engine, cx, policy, image, &found, &wanted).await?;
            }
        }
        if let Some((found, wanted)) = self.mismatch(engine, &history, image).await? {
            if image.platform.is_none() || !keeps_all_platforms(&found) {
                let (name, actual) = (&image.name, Platform::of_image(&found));
                let warning = format!("warning: the image {name} is for {actual}, not {wanted}");
                cx.note(warning).await;
            }
            history.accepted.insert((image.platform.clone(), found.id));
        }
        Ok(history.downgrade())
    }

    /// The image that has the name and the wanted platform, if they differ.
    async fn mismatch(
        &self,
        engine: &Engine,
        history: &History,
        image: &Reference,
    ) -> Result<Option<(ImageInspect, Platform)>> {
        // The request that uses the image reports any error, and with a better context.
        let Ok(Some(found)) = snapshot::inspect(engine, &image.name).await else {
            return Ok(None);
        };
        let wanted = match &image.platform {
            Some(platform) => Platform::parse(platform),
            None => self.traits(engine).await?.platform,
        };
        let key = (image.platform.clone(), found.id.clone());
        let fits = wanted.matches(&Platform::of_image(&found)) || history.accepted.contains(&key);
        Ok((!fits).then_some((found, wanted)))
    }

    fn history(&self, engine: &Engine, image: &Reference) -> Arc<RwLock<History>> {
        let key = [engine.endpoint.host.clone(), image.key()];
        lock(&self.names).entry(key).or_default().clone()
    }
}

/// Pulls the wanted platform. Without `platform` a failure is no error: an image that exists only
/// for another architecture may run in an emulator.
async fn replace(
    engine: &Engine,
    cx: &Context,
    policy: Pull,
    image: &Reference,
    found: &ImageInspect,
    wanted: &Platform,
) -> Result<()> {
    let result = if policy == Pull::Never {
        let (name, actual) = (&image.name, Platform::of_image(found));
        let message = format!("the image {name} is for {actual}, not {wanted}, and pull is never");
        Err(Error::config("/platform", message)
            .hint(format!(
                "Pull it (docker pull --platform {wanted} {name}), or set pull: missing."
            ))
            .hint("The key `platform` chooses the platform, or else DOCKER_DEFAULT_PLATFORM."))
    } else {
        pull(engine, cx, image).await
    };
    if image.platform.is_none() || keeps_all_platforms(found) {
        return Ok(());
    }
    result
}

/// Docker's containerd store may have more platforms under a name than the one that it shows.
fn keeps_all_platforms(image: &ImageInspect) -> bool {
    image.descriptor.is_some()
}

/// Whether the engine's image with this name is also in a registry, and was not only built or loaded here.
pub async fn is_published(engine: &Engine, cx: &Context, name: &str) -> Result<bool> {
    let found = engine.asked.inspect_image(name).await;
    let found = found.map_err(engine.doing(&format!("inspect the image {name}")))?;
    let traits = EngineTraits::ask(engine).await?;
    if !traits.has_containerd_store {
        let image = Reference {
            name: name.into(),
            platform: None,
        };
        return Ok(was_pulled(engine, &traits, &image, &found).await);
    }
    // That store gives a digest to every image, so only the registry can tell.
    let client = credentials::client(&engine.asked);
    for digest in found.repo_digests.iter().flatten() {
        let credentials = credentials::for_image(cx, digest).await;
        if client
            .inspect_registry_image(digest, credentials)
            .await
            .is_ok()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// False for an image that the user built or loaded, which must not be replaced unasked.
async fn was_pulled(
    engine: &Engine,
    traits: &EngineTraits,
    image: &Reference,
    found: &ImageInspect,
) -> bool {
    let digests = found.repo_digests.as_ref().map_or(0, Vec::len);
    if traits.is_podman {
        // Every image has a digest there. A second one is that of a list of platforms.
        return digests > 1;
    }
    if digests > 0 {
        return true;
    }
    // Docker leaves the digest with the platform that it pulled first. A pull sets no tag time.
    let tagged_at = found
        .metadata
        .as_ref()
        .and_then(|it| it.last_tag_time.as_ref());
    if tagged_at.is_some_and(|time| !time.starts_with("0001-")) {
        return false;
    }
    let key = image.key();
    let repository = key.rsplit_once(':').map_or(key.as_str(), |(name, _)| name);
    let filters = HashMap::from([("reference".into(), vec![repository.into()])]);
    let listed = engine.list_images(&filters).await;
    listed
        .iter()
        .flatten()
        .any(|it| !it.repo_digests.is_empty())
}

async fn pull(engine: &Engine, cx: &Context, image: &Reference) -> Result<()> {
    let name = &image.name;
    let doing = format!("pull the image {name}");
    let credentials = credentials::for_image(cx, name).await;
    cx.note(format!("pulling the image {name}")).await;
    let mut options = CreateImageOptionsBuilder::default().from_image(&with_tag(name));
    if let Some(platform) = &image.platform {
        options = options.platform(platform);
    }
    let client = credentials::client(&engine.docker);
    let stream = client.create_image(Some(options.build()), None, credentials);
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
