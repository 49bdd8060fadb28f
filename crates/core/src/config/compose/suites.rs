//! Makes one suite for each container of the Compose project.

use std::collections::HashSet;

use banquet_stack::compose::{NAME, Service};
use serde_json::json;

use super::variant::Variant;
use crate::config::check::items;
use crate::config::generated::{extend_list, generated, insert};
use crate::config::merge::merged;
use crate::config::node::{Entry, Map, Node, Value, named_map};
use crate::config::problem::Problem;
use crate::config::source::{Sources, Span};
use crate::config::tree::has_multisuites;

/// Replaces `suites` by those of the services, followed by the user's other suites.
pub(super) fn add(
    tree: &mut Map,
    variants: &[Variant],
    secrets: &[String],
    sources: &Sources,
    span: Span,
) -> Result<(), Problem> {
    let mut seen = HashSet::new();
    let members = variants.iter().flat_map(|it| it.outline.members());
    let members: Vec<_> = members.filter(|(_, member)| seen.insert(*member)).collect();
    seen.extend(members.iter().map(|(service, _)| service.name.as_str()));
    let builder = Builder {
        tree,
        variants,
        secrets,
        sources,
        span,
    };
    let mut suites = Vec::new();
    for (service, member) in &members {
        suites.push(Node::map(builder.suite(service, member)?, span));
    }
    let mut default_steps = default_steps(&suites);
    // Its creation has waited for it, and has accepted a failure.
    for (_, member) in members.iter().filter(|(service, _)| service.is_optional) {
        default_steps.retain(|step| *step != format!("wait {member}"));
    }
    for other in items(tree, "suites") {
        if name_of(other).is_none_or(|name| !seen.contains(name)) {
            builder.check_other_suite(other, &seen)?;
            suites.push(other.clone());
        }
    }
    let node = Node {
        value: Value::List(suites),
        span,
    };
    tree.insert("suites".into(), Entry { key: span, node });
    if !has_multisuites(tree) {
        let multisuite = json!([{"name": "default", "steps": default_steps}]);
        insert(tree, "multisuites", &multisuite, span);
    }
    Ok(())
}

/// The test of a file without multisuites: the suites' own provisioners and verifiers.
fn default_steps(suites: &[Node]) -> Vec<String> {
    let steps = |action: &'static str, key: &'static str| {
        let has_own =
            move |suite: &&Node| suite.get(key).is_some_and(|it| name_of(it) != Some(NAME));
        let names = suites.iter().filter(has_own).filter_map(name_of);
        names.map(move |name| format!("{action} {name}"))
    };
    steps("converge", "provisioner")
        .chain(steps("wait", "ready"))
        .chain(steps("verify", "verifier"))
        .collect()
}

fn name_of(node: &Node) -> Option<&str> {
    node.get("name")?.as_str()
}

struct Builder<'a> {
    tree: &'a Map,
    variants: &'a [Variant],
    secrets: &'a [String],
    sources: &'a Sources,
    span: Span,
}

impl Builder<'_> {
    fn suite(&self, service: &Service, member: &str) -> Result<Map, Problem> {
        let mut suite = self.written_entries(service, member)?;
        let has_member = |it: &&Variant| it.outline.service_of(member).is_some();
        let variants: Vec<&Variant> = self.variants.iter().filter(has_member).collect();
        let projects = variants
            .iter()
            .map(|it| (it.platform.clone(), it.to_setting()));
        let projects: serde_json::Map<_, _> = projects.collect();

        let mut defaults = json!({"ready": {"healthy": true, "timeout": service.ready_seconds}});
        if !self.has_shared_provisioner() {
            defaults["provisioner"] = json!({"name": NAME});
        }
        let platforms = items(self.tree, "platforms").iter().filter_map(name_of);
        let others: Vec<_> = platforms.filter(|it| !projects.contains_key(*it)).collect();
        if !others.is_empty() {
            extend_list(&mut suite, "excludes", &others, self.span);
        }
        for (key, value) in defaults.as_object().into_iter().flatten() {
            if !suite.contains_key(key) {
                insert(&mut suite, key, value, self.span);
            }
        }
        if member != service.name {
            extend_list(&mut suite, "roles", &[&service.name], self.span);
        }
        let mut driver = json!({"name": NAME, "projects": projects});
        if !self.secrets.is_empty() {
            driver["masked"] = json!(self.secrets);
        }
        let own = json!({"name": member, "driver": driver});
        let own = generated(&own, self.span).into_map().unwrap_or_default();
        merged(&suite, &own, self.sources)
    }

    /// The entry of `suites` for the service, with that for one replica over it.
    fn written_entries(&self, service: &Service, member: &str) -> Result<Map, Problem> {
        let mut suite = Map::new();
        let replica = Some(member).filter(|it| *it != service.name);
        for name in std::iter::once(service.name.as_str()).chain(replica) {
            let entries = items(self.tree, "suites").iter();
            for entry in entries.filter(|it| name_of(it) == Some(name)) {
                let driver = entry.get("driver").and_then(|it| named_map(it, "name"));
                let driver_name = driver.as_ref().and_then(|it| it.get("name"));
                if let Some(other) = driver_name.filter(|it| it.node.as_str() != Some(NAME)) {
                    let message =
                        format!("Compose creates the service `{name}`, so its driver is `compose`");
                    return Err(Problem::error(message)
                        .at(self.sources, other.node.span, "another driver")
                        .help("Remove this name, or rename the suite."));
                }
                let mut entry = entry.as_map().cloned().unwrap_or_default();
                entry.retain(|key, it| key != "driver" || it.node.as_map().is_some());
                suite = merged(&suite, &entry, self.sources)?;
            }
        }
        Ok(suite)
    }

    fn shared_sections(&self, key: &str) -> impl Iterator<Item = &Node> {
        let platforms = items(self.tree, "platforms").iter();
        let top = self.tree.get(key).map(|entry| &entry.node);
        top.into_iter()
            .chain(platforms.filter_map(move |it| it.get(key)))
    }

    fn has_shared_provisioner(&self) -> bool {
        self.shared_sections("provisioner").next().is_some()
    }

    /// A suite that is no service needs a driver. Without one, its name is probably misspelt.
    fn check_other_suite(&self, suite: &Node, services: &HashSet<&str>) -> Result<(), Problem> {
        let mut drivers = self.shared_sections("driver").chain(suite.get("driver"));
        let is_other = |it: &Node| name_of(it).or(it.as_str()).is_some_and(|name| name != NAME);
        let Some(name) = name_of(suite).filter(|_| !drivers.any(is_other)) else {
            return Ok(());
        };
        let mut services: Vec<&str> = services.iter().copied().collect();
        services.sort_unstable();
        let files = self.variants.first().map(|it| it.project.name());
        let message = format!(
            "`{name}` is not an active service of {}",
            files.unwrap_or_default()
        );
        let span = suite.get("name").map_or(suite.span, |it| it.span);
        Err(Problem::error(message)
            .at(self.sources, span, "no such service")
            .suggest(name, services))
    }
}
