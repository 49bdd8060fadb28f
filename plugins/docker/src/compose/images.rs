//! Decides which images a cluster builds.
//!
//! A test must not run old code, so a service with `build` is always built, unless its `pull_policy`
//! asks for the published image, and the engine has that and not just an earlier build.

use std::collections::BTreeSet;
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

/// The tags that a build of `member` writes: its own, and those of the services that it has as contexts.
pub fn list_written_tags<'a>(model: &'a Value, member: &'a str) -> BTreeSet<&'a str> {
    let (mut tags, mut pending) = (BTreeSet::new(), vec![member]);
    while let Some(name) = pending.pop() {
        let service = &model["services"][name];
        let image = service["image"].as_str().and_then(|it| it.rsplit_once(':'));
        if service["build"].is_object() && image.is_some_and(|(_, tag)| tags.insert(tag)) {
            let contexts = entries(&service["build"]["additional_contexts"]);
            pending.extend(contexts.filter_map(|(_, it)| it.as_str()?.strip_prefix("service:")));
        }
    }
    tags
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn build_also_writes_the_tags_of_its_contexts() {
        let built =
            |image, contexts| json!({"image": image, "build": {"additional_contexts": contexts}});
        let model = json!({"services": {
            "app": built("own:app", json!({"a": "service:base", "b": "service:db", "c": "/data"})),
            "base": built("own:base", json!({"cycle": "service:app"})),
            "other": built("own:other", json!({})),
            "db": {"image": "redis:7"},
        }});
        assert_eq!(list_written_tags(&model, "app"), ["app", "base"].into());
        assert_eq!(list_written_tags(&model, "other"), ["other"].into());
    }
}
