//! Decides which images a cluster builds.
//!
//! A test must not run old code, so a service with `build` is always built, unless its `pull_policy`
//! asks for the published image, and the engine has that and not just an earlier build.

use std::path::Path;

use serde_json::Value;

use super::isolation::{entries, unescape};

/// A service that has both `image` and `build`, and prefers the image.
pub struct Published {
    pub service: String,
    pub image: String,
    /// Whether an image on the engine is good enough without a pull.
    pub accepts_local: bool,
    /// Whether its Dockerfile is on the workstation.
    pub has_sources: bool,
}

pub fn list_published(model: &Value) -> Vec<Published> {
    let with_build =
        entries(&model["services"]).filter(|(_, service)| service["build"].is_object());
    let published = with_build.filter_map(|(name, service)| {
        let accepts_local = match service["pull_policy"].as_str()? {
            "build" | "never" => return None,
            policy => ["missing", "if_not_present"].contains(&policy),
        };
        Some(Published {
            service: name.clone(),
            image: unescape(service["image"].as_str()?),
            accepts_local,
            has_sources: has_dockerfile(&service["build"]),
        })
    });
    published.collect()
}

fn has_dockerfile(build: &Value) -> bool {
    let context = unescape(build["context"].as_str().unwrap_or_default());
    let name = unescape(build["dockerfile"].as_str().unwrap_or("Dockerfile"));
    let context = Path::new(&context);
    context.is_dir() && (build["dockerfile_inline"].is_string() || context.join(name).is_file())
}

impl Published {
    /// Call it if the engine has the image.
    pub fn remove_build(&self, model: &mut Value) {
        if let Some(keys) = model["services"][&self.service].as_object_mut() {
            keys.remove("build");
            keys.remove("pull_policy");
        }
        let reference = format!("service:{}", self.service);
        for (_, service) in model["services"].as_object_mut().into_iter().flatten() {
            let contexts = service.pointer_mut("/build/additional_contexts");
            for (_, context) in contexts
                .and_then(Value::as_object_mut)
                .into_iter()
                .flatten()
            {
                if *context == reference {
                    *context = format!("docker-image://{}", self.image).into();
                }
            }
        }
    }
}
