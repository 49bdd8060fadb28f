//! The images that a project builds.

use std::collections::BTreeSet;

use super::project::Model;

impl Model {
    /// The service whose build makes `image`. Without a name, Compose calls an image `PROJECT-SERVICE`.
    pub fn find_builder(&self, image: &str) -> Option<&str> {
        let (builder, _) = self.services.iter().find(|(name, service)| {
            let default = format!("{}-{name}", self.name);
            let own = service.image.as_ref().unwrap_or(&default);
            service.build.is_some()
                && own.trim_end_matches(":latest") == image.trim_end_matches(":latest")
        })?;
        Some(builder)
    }

    /// Whether the image of `service` is built under a name of the user's, and so could come from a registry.
    pub fn has_named_build(&self, service: &str) -> bool {
        let image = self
            .services
            .get(service)
            .and_then(|own| own.image.as_ref());
        let builder = image.and_then(|image| self.find_builder(image));
        builder.is_some_and(|name| self.services[name].image.is_some())
    }

    /// The services that a build of `names` builds: those with a `build`, and those that they have as contexts.
    pub fn list_built<'a>(&'a self, names: &[&'a str]) -> BTreeSet<&'a str> {
        let mut built = BTreeSet::new();
        let mut pending = names.to_vec();
        while let Some(name) = pending.pop() {
            if let Some(service) = self.services.get(name)
                && let Some(build) = &service.build
                && built.insert(name)
            {
                let contexts = build.additional_contexts.values();
                pending.extend(contexts.filter_map(|context| context.strip_prefix("service:")));
            }
        }
        built
    }

    /// Lets `name`, and the builds that have it as a context, use the image that the engine has.
    pub fn remove_build(&mut self, name: &str) {
        let Some(service) = self.services.get_mut(name) else {
            return;
        };
        service.build = None;
        service.pull_policy = None;
        let image = service.image.clone().unwrap_or_default();
        let services = self.services.values_mut();
        for build in services.filter_map(|service| service.build.as_mut()) {
            for context in build.additional_contexts.values_mut() {
                if context.strip_prefix("service:") == Some(name) {
                    *context = format!("docker-image://{image}");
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
    fn build_also_builds_its_contexts() {
        let built = |contexts| json!({"build": {"additional_contexts": contexts}});
        let model = Model::from_json(json!({"services": {
            "app": built(json!({"a": "service:base", "b": "service:db", "c": "/data"})),
            "base": built(json!({"cycle": "service:app"})),
            "other": built(json!({})),
            "db": {"image": "redis:7"},
        }}));
        let model = model.unwrap();
        assert_eq!(model.list_built(&["app"]), ["app", "base"].into());
        assert_eq!(model.list_built(&["other", "db"]), ["other"].into());
    }
}
