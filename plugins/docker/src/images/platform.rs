//! Platforms of images (`os/architecture/variant`), and what an engine builds and runs natively.

use std::fmt;

use banquet_sdk::Result;
use bollard::models::ImageInspect;

use crate::engine::client::Engine;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Platform {
    pub os: String,
    pub architecture: String,
    /// Empty if there is none.
    pub variant: String,
}

impl Platform {
    /// Accepts the other names that engines accept, such as `aarch64` for `linux/arm64`.
    pub fn parse(text: &str) -> Self {
        let text = text.to_lowercase();
        let (os, rest) = match text.split_once('/') {
            Some(parts) => parts,
            None if ["linux", "windows"].contains(&text.as_str()) => (text.as_str(), ""),
            None => ("linux", text.as_str()),
        };
        let (architecture, variant) = match rest.split_once('/').unwrap_or((rest, "")) {
            ("x86_64" | "x86-64", variant) => ("amd64", variant),
            ("aarch64", variant) => ("arm64", variant),
            ("i386", _) => ("386", ""),
            ("armhf", _) => ("arm", "v7"),
            ("armel", _) => ("arm", "v6"),
            other => other,
        };
        Self {
            os: os.into(),
            architecture: architecture.into(),
            variant: variant.into(),
        }
    }

    pub fn of_image(image: &ImageInspect) -> Self {
        let parts = [&image.os, &image.architecture, &image.variant];
        Self::parse(&parts.map(|it| it.as_deref().unwrap_or_default()).join("/"))
    }

    /// Whether they agree in every part that both have.
    pub fn matches(&self, other: &Self) -> bool {
        let agree = |one: &str, other: &str| one.is_empty() || other.is_empty() || one == other;
        agree(&self.os, &other.os)
            && agree(&self.architecture, &other.architecture)
            && agree(&self.variant, &other.variant)
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = format!("{}/{}/{}", self.os, self.architecture, self.variant);
        f.write_str(text.trim_end_matches('/'))
    }
}

/// The properties of an engine that decide how images are pulled and built.
#[derive(Clone, Debug, Default)]
pub struct EngineTraits {
    pub platform: Platform,
    pub is_podman: bool,
    pub version: String,
    /// Whether its BuildKit knows heredocs and `COPY --link` by itself: Docker 23, or API 1.42.
    pub has_current_frontend: bool,
    /// Whether containerd stores its images, as by default in Docker 29 and Docker Desktop.
    pub has_containerd_store: bool,
}

impl EngineTraits {
    pub async fn ask(engine: &Engine) -> Result<Self> {
        let answer = engine.asked.version().await;
        let answer = answer.map_err(engine.doing("ask for the engine's version"))?;
        let platform = [answer.os, answer.arch].map(Option::unwrap_or_default);
        let mut components = answer.components.iter().flatten();
        let api = engine.asked.client_version();
        let has_current_frontend = (api.major_version, api.minor_version) >= (1, 42);
        Ok(Self {
            platform: Platform::parse(&platform.join("/")),
            is_podman: components.any(|it| it.name.contains("Podman")),
            version: answer.version.unwrap_or_default(),
            has_current_frontend,
            has_containerd_store: has_current_frontend && has_containerd_store(engine).await,
        })
    }
}

/// False if the engine does not say, because a proxy in front of it may forbid the question.
async fn has_containerd_store(engine: &Engine) -> bool {
    let status = engine
        .asked
        .info()
        .await
        .ok()
        .and_then(|it| it.driver_status);
    let mut words = status.iter().flatten().flatten();
    words.any(|it| it.starts_with("io.containerd.snapshotter"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn platforms_match_by_any_of_their_names() {
        for (one, other, expected) in [
            ("linux/amd64", "x86_64", true),
            ("linux/arm64/v8", "Linux/aarch64", true),
            ("linux", "linux/s390x", true),
            ("linux/arm/v6", "linux/armhf", false),
            ("linux/amd64", "linux/arm64", false),
            ("linux/amd64", "windows/amd64", false),
        ] {
            let found = Platform::parse(one).matches(&Platform::parse(other));
            assert_eq!(found, expected, "{one} {other}");
        }
    }
}
