//! The settings that a step changes for its own action, and what is wrong with them.

use std::borrow::Cow;

use banquet_sdk::Section;
use indexmap::IndexSet;
use serde_json::Value as Json;

use crate::config::misplaced::find_inner_hint;
use crate::config::{Entry, Map, Node, Problem, Sources, escaped, find_synonym, nearest};
use crate::matrix::model::step::Step;
use crate::matrix::steps::OPTIONS;
use crate::matrix::steps::form::Form;
use crate::matrix::values::misread;
use crate::matrix::{Instance, Kind, PluginUse, Plugins};

/// Keys of a step that hold settings of one kind of plugin: as everywhere in the file, and as the
/// RFC has them.
const CONFIGS: [(&str, Kind); 5] = [
    ("provisioner", Kind::Provisioner),
    ("provisioner_config", Kind::Provisioner),
    ("verifier", Kind::Verifier),
    ("verifier_config", Kind::Verifier),
    ("transport", Kind::Transport),
];

/// Keys of Chef that every `converge` has.
const OF_CHEF: [&str; 2] = ["attributes", "run_list"];

/// The kind of plugin whose settings the key holds.
fn config_of(key: &str) -> Option<Kind> {
    let found = CONFIGS.iter().find(|(config, _)| *config == key);
    found.map(|(_, kind)| *kind)
}

impl Instance {
    /// Like [`Self::for_step`], but it copies the instance only if there is a step that changes it.
    pub(crate) fn seen_by(&self, step: Option<&Step>) -> Cow<'_, Self> {
        step.filter(|step| !step.overrides.values.is_empty())
            .map_or(Cow::Borrowed(self), |step| Cow::Owned(self.for_step(step)))
    }

    /// The instance as `step` sees it: the step's settings are put over those of the plugins that
    /// its action uses. A step that names another plugin brings all of its settings itself.
    #[must_use]
    pub(crate) fn for_step(&self, step: &Step) -> Self {
        let mut instance = self.clone();
        for (at, kind) in step.form().plugins.iter().enumerate() {
            let over = overrides_of(*kind, at == 0, &step.overrides);
            if over.values.is_empty() {
                continue;
            }
            let plugin = match kind {
                Kind::Driver => &mut instance.driver,
                Kind::Transport => &mut instance.transport,
                Kind::Provisioner => &mut instance.provisioner,
                Kind::Verifier => &mut instance.verifier,
            };
            let replaced = step.options.replaced_settings.iter();
            let replaced = replaced.filter(|(of, name, _)| of == kind && *name == plugin.name);
            *plugin = overridden(
                plugin,
                over,
                &Vec::from_iter(replaced.map(|(.., key)| *key)),
            );
        }
        instance
    }
}

/// What a step says of the plugin of this kind; `first` where the step's own keys are settings of
/// that plugin.
fn overrides_of(kind: Kind, first: bool, overrides: &Section) -> Section {
    let mut over = Section::default();
    for (key, value) in &overrides.values {
        match (config_of(key), value) {
            (Some(of), Json::Object(inner)) if of == kind => {
                over.values.extend(inner.clone());
                lift_origins(overrides, &format!("/{key}"), "", &mut over);
            }
            (Some(of), Json::String(_)) if of == kind => {
                over.values.insert("name".into(), value.clone());
                lift_origins(overrides, &format!("/{key}"), "/name", &mut over);
            }
            (None, _) if first => {
                over.values.insert(key.clone(), value.clone());
                let pointer = format!("/{}", escaped(key));
                lift_origins(overrides, &pointer, &pointer, &mut over);
            }
            _ => {}
        }
    }
    over
}

fn overridden(plugin: &PluginUse, mut over: Section, replaced: &[&str]) -> PluginUse {
    let named = over.values.shift_remove("name");
    let name = named.and_then(|name| name.as_str().map(str::to_owned));
    match name {
        Some(name) if name != plugin.name => PluginUse {
            name,
            named: true,
            section: over.into(),
        },
        _ => {
            let mut section = plugin.section.overlaid(&over);
            section
                .values
                .retain(|key, _| !replaced.contains(&key.as_str()));
            PluginUse {
                section: section.into(),
                ..plugin.clone()
            }
        }
    }
}

/// Copies the origins at and below `from`, as `to`.
fn lift_origins(source: &Section, from: &str, to: &str, into: &mut Section) {
    for (pointer, origin) in &source.origins {
        match pointer.strip_prefix(from) {
            Some(rest) if rest.is_empty() || rest.starts_with('/') => {
                let pointer = format!("{to}{rest}");
                if !pointer.is_empty() {
                    into.origins.insert(pointer, origin.clone());
                }
            }
            _ => {}
        }
    }
}

/// A step whose keys are checked.
pub struct Keyed<'a> {
    pub form: &'a Form,
    /// Keys beside those of the action: of `rolling`, in which the step is written.
    pub further: &'a [&'a str],
    /// The instances that it may act on.
    pub members: Vec<&'a Instance>,
    /// The keys that are no options.
    pub settings: &'a Map,
    /// For the keys that they know.
    pub plugins: &'a dyn Plugins,
    /// For the places.
    pub sources: &'a Sources,
}

impl Keyed<'_> {
    /// All that is wrong with the keys.
    pub fn problems(&self) -> Vec<Problem> {
        let mut found = Vec::new();
        for (key, entry) in self.settings {
            match config_of(key) {
                // An option that was not read, since another is wrong.
                None if self.own().any(|own| own == key) => {}
                None => found.extend(self.key(key, entry)),
                Some(kind) => self.config(kind, key, entry, &mut found),
            }
        }
        found
    }

    /// Warnings about numbers in the settings that the step gives to its plugins.
    pub fn misread_numbers(&self) -> Vec<Problem> {
        let below_keys = (self.settings.iter())
            .filter_map(|(key, entry)| Some((config_of(key)?, entry.node.as_map()?)));
        let beside_step = self.form.plugins.first().map(|kind| (*kind, self.settings));
        let mut found = Vec::new();
        for (kind, map) in below_keys.chain(beside_step).filter(|it| !it.1.is_empty()) {
            for name in self.names(kind) {
                found.extend(misread::of_settings(
                    map,
                    kind,
                    &name,
                    self.plugins,
                    self.sources,
                ));
            }
        }
        found
    }

    /// The inherited settings for which the step sets an alternative.
    pub fn replaced_settings(&self) -> Vec<(Kind, String, &'static str)> {
        let mut replaced = Vec::new();
        for (index, kind) in self
            .form
            .plugins
            .iter()
            .copied()
            .enumerate()
            .filter(|_| !self.settings.is_empty())
        {
            let sections = CONFIGS
                .iter()
                .filter(|(_, of)| *of == kind)
                .filter_map(|(key, _)| self.settings.get(*key));
            let is_set = |key: &str| {
                (index == 0 && self.settings.contains_key(key))
                    || sections.clone().any(|it| it.node.get(key).is_some())
            };
            for name in self.names(kind) {
                for pair in self.plugins.alternatives(kind, &name) {
                    match (is_set(pair.winner), is_set(pair.loser)) {
                        (false, true) => replaced.push((kind, name.clone(), pair.winner)),
                        (true, false) if pair.is_exclusive => {
                            replaced.push((kind, name.clone(), pair.loser));
                        }
                        _ => {}
                    }
                }
            }
        }
        replaced
    }

    /// The keys that the action has whatever the plugins are.
    fn own(&self) -> impl Iterator<Item = &str> {
        let own = self
            .form
            .declared_keys
            .iter()
            .map(|key| key.name)
            .chain(self.further.iter().copied());
        own.chain(OPTIONS)
    }

    /// A key beside `step:` that is no option.
    fn key(&self, key: &str, entry: &Entry) -> Option<Problem> {
        let word = self.form.word;
        let kind = self.form.plugins.first();
        let of_driver = || {
            let mut members = self.members.iter();
            members.any(|member| is_driver_key(member, key, self.plugins))
        };
        // A step that has `env` means its own `environment`, although the driver knows `env` too.
        let means_driver = |known: &[String]| {
            let keys = self.own().chain(known.iter().map(String::as_str));
            find_synonym(key, keys).is_none() && of_driver()
        };
        if key.starts_with("driver") || (kind.is_none() && means_driver(&[])) {
            return Some(self.at(driver_key(key), entry));
        }
        let Some(kind) = kind else {
            let problem = Problem::error(format!("`{key}` has no effect on a `{word}` step"));
            return Some(self.at(problem, entry).suggest_key(key, self.own()));
        };
        if *kind == Kind::Provisioner && OF_CHEF.contains(&key) {
            return None;
        }
        for name in self.names(*kind) {
            let known = self.plugins.keys(*kind, &name);
            let is_known = known.as_ref().map(|known| known.iter().any(|it| it == key));
            if is_known.unwrap_or_else(|| self.has(*kind, &name, key)) {
                continue;
            }
            if means_driver(known.as_deref().unwrap_or_default()) {
                return Some(self.at(driver_key(key), entry));
            }
            let Some(known) = known else {
                if !crate::config::resembles_any(key, self.own()) {
                    continue;
                }
                let message = format!("`{key}` is taken as a setting of {} {name}", kind.key());
                let problem = Problem::warning(message);
                let help = match nearest(key, self.own()) {
                    Some(near) => format!("Did you mean the option `{near}`?"),
                    None => format!("`kitchen help {word}` lists the options of the step."),
                };
                return Some(self.at(problem, entry).help(help));
            };
            if let Some(hint) = self.find_better_form(key) {
                let problem =
                    Problem::error(format!("`{key}` is not an option of a `{word}` step"));
                return Some(self.at(problem, entry).help(hint));
            }
            let message = format!(
                "{} {name} does not know the key `{key}`, nor is it an option of a `{word}` step",
                kind.key()
            );
            let mut all: IndexSet<&str> = self.own().collect();
            all.extend(known.iter().map(String::as_str));
            return Some(
                self.at(Problem::error(message), entry)
                    .suggest_key(key, all),
            );
        }
        None
    }

    /// The hint for a key that was meant for the step itself, and not for its plugin.
    fn find_better_form(&self, key: &str) -> Option<String> {
        if self.form.polls && key == "expect" {
            return Some("It waits for the exit code 0. To wait for a text, end the command with `| grep -q TEXT`.".into());
        }
        find_inner_hint(key, self.form.declared_keys)
    }

    /// The settings below `verifier:` and its like.
    fn config(&self, kind: Kind, key: &str, entry: &Entry, found: &mut Vec<Problem>) {
        let word = self.form.word;
        if !self.form.plugins.contains(&kind) {
            let problem = Problem::error(format!("`{key}` has no effect on a `{word}` step"));
            let help = "Put it into a step whose action uses it.";
            found.push(self.at(problem, entry).help(help));
            return;
        }
        let twice = CONFIGS
            .iter()
            .find(|(other, of)| *of == kind && *other != key && self.settings.contains_key(*other));
        if let Some((other, _)) = twice.filter(|_| key.ends_with("_config")) {
            let problem = Problem::error(format!("both `{other}` and `{key}` in a step"));
            let first = self.settings.get(*other).map(|entry| entry.key);
            let problem =
                self.at(problem, entry)
                    .at(self.sources, first.unwrap_or_default(), "the same");
            found.push(problem.help(format!("Put all of it below `{other}:`.")));
            return;
        }
        if entry.node.as_str().is_some() {
            return;
        }
        let Some(map) = entry.node.as_map() else {
            found.push(self.no_config(key, entry));
            return;
        };
        let name = map.get("name").map(|name| &name.node);
        if let Some(name) = name.filter(|name| name.as_str().is_none()) {
            let message = format!(
                "the name of a {} must be text, and is {}",
                kind.key(),
                name.described()
            );
            let problem = Problem::error(message);
            found.push(problem.at(self.sources, name.span, "not text"));
            return;
        }
        for (inner, entry) in map.iter().filter(|(inner, _)| *inner != "name") {
            found.extend(self.inner(kind, inner, entry));
        }
    }

    fn no_config(&self, key: &str, entry: &Entry) -> Problem {
        let is = entry.node.described();
        let problem = Problem::error(format!("`{key}` must be a name or a map, and is {is}"));
        let help = format!("Write the settings below `{key}:`.");
        self.at(problem, entry).help(help)
    }

    /// A key below `verifier:` and its like that its plugin does not read.
    fn inner(&self, kind: Kind, key: &str, entry: &Entry) -> Option<Problem> {
        for name in self.names(kind) {
            let Some(known) = self.plugins.keys(kind, &name) else {
                continue;
            };
            let chef = kind == Kind::Provisioner && OF_CHEF.contains(&key);
            if chef || known.iter().any(|known| known == key) {
                continue;
            }
            let what = kind.key();
            let problem = Problem::error(format!("{what} {name} does not know the key `{key}`"));
            let problem = problem.at(self.sources, entry.key, "nothing reads this");
            let known: IndexSet<_> = known.iter().map(String::as_str).collect();
            return Some(problem.suggest(key, known));
        }
        None
    }

    fn at(&self, problem: Problem, entry: &Entry) -> Problem {
        problem.at(self.sources, entry.key, "here")
    }

    /// The plugins of this kind that the step uses, by name.
    fn names(&self, kind: Kind) -> Vec<String> {
        let name = |node: &Node| match node.as_str() {
            Some(name) => Some(name.to_owned()),
            None => node.get("name")?.as_str().map(str::to_owned),
        };
        let mut configs = CONFIGS.iter().filter(|(_, of)| *of == kind);
        let named = configs.find_map(|(key, _)| name(&self.settings.get(*key)?.node));
        if let Some(named) = named {
            return vec![named];
        }
        let members = self.members.iter();
        let mut names: Vec<_> = members.map(|it| it.plugin(kind).name.clone()).collect();
        names.sort();
        names.dedup();
        names
    }

    /// Whether a member sets the key of its plugin as well.
    fn has(&self, kind: Kind, name: &str, key: &str) -> bool {
        let mut plugins = self.members.iter().map(|member| member.plugin(kind));
        plugins.any(|it| it.name == name && it.section.values.contains_key(key))
    }
}

fn is_driver_key(member: &Instance, key: &str, plugins: &dyn Plugins) -> bool {
    let driver = &member.driver;
    driver.section.values.contains_key(key)
        || plugins
            .keys(Kind::Driver, &driver.name)
            .is_some_and(|keys| keys.iter().any(|known| known == key))
}

fn driver_key(key: &str) -> Problem {
    Problem::error(format!("the driver's key `{key}` in a step")).help(
        "A driver is configured for all steps: put it into `driver:` of the suite or platform.",
    )
}
