//! Warnings of every command: keys and hooks that nothing reads.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use banquet_sdk::Section;

use crate::Session;
use crate::config::{self, Config, Node, Problem, Severity};
use crate::matrix::{
    Form, Instance, Kind, Plugins, find_overruled_exclusion, plugin_uses, strangers,
};
use crate::registry::Registry;
use crate::run::check_hook;

impl Session {
    /// Warnings about hooks, and about settings of `instances`, that nothing reads.
    pub fn unknown_keys(&self, instances: &[Arc<Instance>]) -> Vec<Problem> {
        let mut found = unknown_keys(instances, self.registry(), self.configuration());
        let hooks = hooks(self.configuration()).into_iter();
        found.extend(hooks.filter(|it| it.severity == Severity::Warning));
        found
    }
}

/// Each key that a plugin of these instances does not know, once.
pub(super) fn unknown_keys(
    instances: &[Arc<Instance>],
    registry: &Registry,
    config: &Config,
) -> Vec<Problem> {
    let mut known = HashMap::new();
    let (mut sections, mut reported) = (HashSet::new(), HashSet::new());
    let mut found: Vec<Problem> = Vec::new();
    for (instance, kind, plugin) in plugin_uses(instances) {
        if !sections.insert((kind, Arc::as_ptr(&*plugin.section))) {
            continue;
        }
        // Without a name, the section is written for Test Kitchen's default, which is ssh. The
        // transport `docker` itself warns of the keys whose effect is missing.
        let replaces_ssh =
            kind == Kind::Transport && !plugin.named && instance.driver.name == "docker";
        let keys = known
            .entry((kind, plugin.name.as_str(), replaces_ssh))
            .or_insert_with(|| {
                let mut keys = registry.keys(kind, &plugin.name)?;
                if replaces_ssh {
                    keys.extend(registry.keys(kind, "ssh").unwrap_or_default());
                }
                Some(keys)
            });
        let Some(keys) = keys else { continue };
        let what = format!("{} {}", kind.key(), plugin.name);
        let (section, foreign) = (&plugin.section, plugin.section.foreign());
        let sources = &config.sources;
        let unknown = config::unknown_keys(&what, section, keys, foreign, sources, &mut reported);
        let lacks_name = !plugin.named && kind != Kind::Transport && !unknown.is_empty();
        match lacks_name
            .then(|| suggest_name(registry, kind, section))
            .flatten()
        {
            Some(hint) => found.extend(unknown.into_iter().map(|problem| problem.help(&hint))),
            None => found.extend(unknown),
        }
    }
    found
}

/// Names the plugins that know all keys of a section without a `name`.
fn suggest_name(registry: &Registry, kind: Kind, section: &Section) -> Option<String> {
    let mut names = registry.builtin_names(kind);
    names.retain(|name| {
        registry
            .keys(kind, name)
            .is_some_and(|known| section.values.keys().all(|key| known.contains(key)))
    });
    let kind = kind.key();
    (!names.is_empty()).then(|| {
        format!(
            "The {kind} has no `name`. Add one that knows its keys: {}.",
            names.join(", ")
        )
    })
}

/// Hooks that cannot run, keys of `lifecycle` that no action has, and filters of suites and hooks that
/// name no platform, so that what has them never runs.
pub(super) fn hooks(config: &Config) -> Vec<Problem> {
    let known: Vec<String> = ["pre", "post", "finally"]
        .iter()
        .flat_map(|timing| {
            let actions = Form::all().filter(|action| action.doing.is_some());
            actions.map(move |action| format!("{timing}_{}", action.word))
        })
        .collect();
    let platforms = config::items(&config.tree, "platforms").iter();
    let platforms: Vec<&str> = platforms
        .filter_map(|it| it.get("name")?.as_str())
        .collect();
    let strange = |node: &Node| -> Vec<Problem> {
        let strangers = strangers(node, &platforms).into_iter();
        let problem = |(key, text, span)| {
            Problem::warning(format!("`{text}` in `{key}` names no platform"))
                .at(&config.sources, span, "here")
                .suggest(text, platforms.iter().copied())
        };
        let overruled = find_overruled_exclusion(node, &platforms, &config.sources);
        strangers.map(problem).chain(overruled).collect()
    };
    let suites = config::items(&config.tree, "suites").iter();
    let mut found: Vec<Problem> = suites.flat_map(strange).collect();
    for (key, entry) in config
        .sections("lifecycle")
        .filter_map(Node::as_map)
        .flatten()
    {
        if !known.contains(key) {
            let problem = Problem::warning(format!("unknown key `{key}` of `lifecycle`"));
            let problem = problem.at(&config.sources, entry.key, "nothing reads this");
            found.push(problem.suggest(key, known.iter().map(String::as_str)));
            continue;
        }
        let all = entry
            .node
            .as_list()
            .unwrap_or(std::slice::from_ref(&entry.node));
        for hook in all.iter().filter(|hook| !hook.is_null()) {
            found.extend(strange(hook));
            if let Err(reason) = check_hook(&hook.to_json()) {
                let problem = Problem::error(format!("a hook of {key} cannot run: {reason}")).at(
                    &config.sources,
                    hook.span,
                    "here",
                );
                found.push(problem.help(
                    "A hook is a command, `{local, environment, cwd, user}` or `{remote, skippable}`.",
                ));
            }
        }
    }
    found
}
