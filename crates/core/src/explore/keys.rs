//! Reads the key `explore`.

use std::collections::BTreeMap;

use super::causes;
use super::rules::{self, promises};
use super::scenarios::list_faults;
use crate::config::file_keys::TOP;
use crate::config::{Config, Node, Place, Problems, Value};
use crate::explore::model::{
    Concurrency, Identity, RuleChange, Settings, Severity, UPGRADE_FAULTS,
};
use crate::matrix::Replicas;
use crate::matrix::values::fields::Fields;
use crate::steps::taps::http::read_answers;

impl Settings {
    pub fn read(config: &Config, problems: &mut Problems) -> Self {
        let mut top = Fields::new(&config.tree, TOP, &config.sources, problems);
        let Some(mut fields) = top.inner("explore") else {
            return Self::default();
        };
        let mut places = BTreeMap::new();
        for key in [
            "only",
            "from",
            "entrance",
            "replicas",
            "accept",
            "outside",
            "allow_outside",
        ] {
            if let Some(node) = fields.take(key) {
                add_places(node, config, &mut places);
            }
        }
        let (rules, promises) = fields.inner("rules").map(read_rules).unwrap_or_default();
        let fail_on = fields.one_of("fail_on", &["any", "damage"]);
        let (read_names, read) = fields.named_commands("read");
        let settings = Self {
            read_names,
            read,
            since: None,
            places,
            rules,
            promises,
            upgrade_from: fields.texts("upgrade_from").unwrap_or_default(),
            upgrade_command: fields.command("upgrade_command"),
            prepare: fields.command("prepare"),
            check: fields.command("check"),
            url: fields.text("url"),
            write: fields.command("write"),
            idempotent: fields.flag("idempotent"),
            outside: fields.words("outside").unwrap_or_default(),
            allow_outside: fields.words("allow_outside").unwrap_or_default(),
            answers: read_answers(&mut fields),
            from: fields.text("from"),
            check_timeout: fields.span("check_timeout"),
            budget: fields.span("budget"),
            fail_fast: fields.flag("fail_fast"),
            only: fields.words("only").unwrap_or_default(),
            experiments: fields.texts("experiments").unwrap_or_default(),
            seed: fields.number("seed"),
            concurrency: read_concurrency(&mut fields),
            fail_on: fail_on.map(|word| match word {
                "damage" => Severity::Damage,
                _ => Severity::Delay,
            }),
            start_timeout: fields.span("start_timeout"),
            damage_after: fields.span("damage_after"),
            entrance: fields.words("entrance").unwrap_or_default(),
            replicas: read_replicas(&mut fields),
            accept: read_accepted(&mut fields).unwrap_or_default(),
        };
        if let Some(url) = fields.take("url").filter(|_| settings.check.is_some()) {
            fields.wrong::<()>("url", url, "left out beside `check`");
        }
        fields.finish("`explore`");
        settings
    }
}

fn add_places(node: &Node, config: &Config, places: &mut BTreeMap<String, Place>) {
    match &node.value {
        Value::List(items) => {
            for item in items {
                add_places(item, config, places);
            }
        }
        Value::Map(entries) => {
            for entry in entries.values() {
                add_places(&entry.node, config, places);
            }
        }
        Value::Scalar(text) => {
            let words = text.as_str().unwrap_or_default().split_whitespace();
            places
                .extend(words.filter_map(|it| Some((it.into(), config.sources.place(node.span)?))));
        }
    }
}

fn read_concurrency(fields: &mut Fields<'_, '_>) -> Option<Concurrency> {
    let node = fields.take("concurrency")?;
    match node.as_str() {
        Some("auto") => Some(Concurrency::Auto),
        Some(text) if text.parse::<usize>().is_err() => {
            fields.wrong("concurrency", node, "a number or `auto`")
        }
        _ => fields.number("concurrency").map(Concurrency::Fixed),
    }
}

/// The rules of faults, and those of an upgrade.
fn read_rules(mut fields: Fields<'_, '_>) -> (Vec<RuleChange>, BTreeMap<&'static str, bool>) {
    let mut changes = Vec::new();
    for rule in rules::ALL {
        match fields.take(rule.key) {
            Some(node) if rule.default_limit.is_none() || node.to_json().is_boolean() => {
                changes.extend((!fields.flag(rule.key)).then_some((rule.word, None)));
            }
            _ => changes.extend(fields.span(rule.key).map(|limit| (rule.word, Some(limit)))),
        }
    }
    let mut switches = BTreeMap::new();
    for promise in promises::ALL {
        if fields.take(promise.key).is_some() {
            switches.insert(promise.word, fields.flag(promise.key));
        }
    }
    fields.finish("`rules`");
    (changes, switches)
}

fn read_replicas(fields: &mut Fields<'_, '_>) -> Option<Replicas> {
    let node = fields.take("replicas")?;
    Replicas::read(node).or_else(|| fields.wrong("replicas", node, Replicas::FORM))
}

fn read_accepted(fields: &mut Fields<'_, '_>) -> Option<Vec<Identity>> {
    const FORM: &str =
        "a list of maps such as `{rule: recovers, suspect: web, cause: old-address}`";
    let node = fields.take("accept")?;
    let list = node
        .as_list()
        .or_else(|| fields.wrong("accept", node, FORM))?;
    let faults = [list_faults(false), list_faults(true), UPGRADE_FAULTS.into()].concat();
    let mut words: Vec<&str> = rules::ALL.iter().map(|rule| rule.word).collect();
    words.extend(promises::ALL.map(|promise| promise.word));
    let causes = causes::list_words();
    let read = |item: &'_ Node, mut inner: Fields<'_, '_>| {
        let rule = inner.one_of("rule", &words);
        let identity = Identity {
            rule: rule.unwrap_or_default().into(),
            suspect: inner.text("suspect"),
            cause: inner.one_of("cause", &causes).map(String::from),
            peer: inner.text("peer"),
            read: inner.texts("read").unwrap_or_default(),
            member: inner.text("member"),
            fault: inner.one_of("fault", &faults).map(String::from),
        };
        let service = inner.take("member").or(inner.take("suspect"));
        if inner.take("rule").and(service).is_none() {
            inner.wrong::<()>("accept", item, FORM);
        }
        inner.finish("`accept`");
        Some(identity)
    };
    let accepted = list.iter().filter_map(|item| match item.as_map() {
        Some(map) => read(item, fields.other(map, fields.inner_keys("accept"))),
        None => fields.wrong("accept", item, FORM),
    });
    Some(accepted.collect())
}
