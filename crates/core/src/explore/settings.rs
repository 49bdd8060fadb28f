//! The key `explore`. The command line overrides its values.

use std::collections::BTreeMap;
use std::time::Duration;

use super::results::Severity;
use super::rules::rule::Rule;
use super::rules::{self, RECOVERS};
use super::scenarios::list_faults;
use super::upgrade::promises;
use crate::config::file_keys::TOP;
use crate::config::{Config, Node, Place, Problems, Value};
use crate::matrix::values::fields::Fields;

/// With the default limits, a failure that lasts for this time is damage.
const DAMAGE_AFTER: Duration = Duration::from_secs(120);
const START_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The word of a rule, and its limit. `None` switches it off.
type RuleChange = (&'static str, Option<Duration>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    Fixed(usize),
    /// As many copies as the workstation bears.
    Auto,
}

/// `config::file_keys` describes the fields.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    pub prepare: Option<String>,
    pub check: Option<String>,
    pub url: Option<String>,
    pub write: Option<String>,
    pub read: Vec<String>,
    pub from: Option<String>,
    pub upgrade_from: Vec<String>,
    pub upgrade_command: Option<String>,
    pub check_timeout: Option<Duration>,
    pub budget: Option<Duration>,
    pub fail_fast: bool,
    pub only: Vec<String>,
    pub seed: Option<u32>,
    pub concurrency: Option<Concurrency>,
    /// The least severity that fails the run. By default, a delay does only if its rule has a written limit.
    pub fail_on: Option<Severity>,
    start_timeout: Option<Duration>,
    damage_after: Option<Duration>,
    pub(super) entrance: Vec<String>,
    pub(super) replicas: Option<BTreeMap<String, Vec<String>>>,
    /// The rules that the file changes.
    pub(super) rules: Vec<RuleChange>,
    /// Whether each rule of an upgrade is on, if the file says so.
    pub(super) promises: BTreeMap<&'static str, bool>,
    pub(super) accept: Vec<Acceptance>,
    /// Where the file has each word that can name a member.
    pub(super) places: BTreeMap<String, Place>,
}

#[derive(Clone, Debug)]
pub(super) struct Acceptance {
    pub rule: &'static str,
    pub member: String,
    pub fault: Option<&'static str>,
}

impl Settings {
    pub(super) fn seed(&self) -> u32 {
        self.seed.unwrap_or(1)
    }

    pub fn read(config: &Config, problems: &mut Problems) -> Self {
        let mut top = Fields::new(&config.tree, TOP, &config.sources, problems);
        let Some(mut fields) = top.inner("explore") else {
            return Self::default();
        };
        let mut places = BTreeMap::new();
        for key in ["only", "from", "entrance", "replicas", "accept"] {
            if let Some(node) = fields.take(key) {
                add_places(node, config, &mut places);
            }
        }
        let (rules, promises) = fields.inner("rules").map(read_rules).unwrap_or_default();
        let settings = Self {
            places,
            rules,
            promises,
            upgrade_from: fields.texts("upgrade_from").unwrap_or_default(),
            upgrade_command: fields.command("upgrade_command"),
            prepare: fields.command("prepare"),
            check: fields.command("check"),
            url: fields.text("url"),
            write: fields.command("write"),
            read: fields.texts("read").unwrap_or_default(),
            from: fields.text("from"),
            check_timeout: fields.span("check_timeout"),
            budget: fields.span("budget"),
            fail_fast: fields.flag("fail_fast"),
            only: fields.words("only").unwrap_or_default(),
            seed: fields.number("seed"),
            concurrency: read_concurrency(&mut fields),
            fail_on: fields
                .one_of("fail_on", &["any", "damage"])
                .map(|word| match word {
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

    pub(super) fn is_on(&self, rule: &Rule) -> bool {
        !self.rules.contains(&(rule.word, None))
    }

    fn written_limit(&self, rule: &Rule) -> Option<Duration> {
        self.rules.iter().find(|(word, _)| *word == rule.word)?.1
    }

    pub(super) fn has_limit(&self, rule: &Rule) -> bool {
        self.written_limit(rule).is_some()
    }

    pub(super) fn limit(&self, rule: &Rule) -> Duration {
        self.written_limit(rule)
            .or_else(|| self.written_limit(rule.inherits_limit_of?))
            .or(rule.default_limit)
            .unwrap_or_default()
    }

    /// The time after which a failure is damage, if `rule` has this `limit`. A low limit says that the
    /// cluster is quick, so the time shrinks with it.
    pub(super) fn patience(&self, rule: &Rule, limit: Duration) -> Duration {
        let Some(usual) = rule.default_limit else {
            return limit;
        };
        let share = limit.div_duration_f64(usual).min(1.0);
        let extra = DAMAGE_AFTER.saturating_sub(usual).mul_f64(share);
        let default = limit + Duration::from_secs_f64(extra.as_secs_f64().round());
        self.damage_after.unwrap_or(default).max(limit)
    }

    pub(super) fn start_timeout(&self) -> Duration {
        let limit = self.limit(&RECOVERS);
        let default = START_TIMEOUT.min(limit.saturating_mul(10)).max(limit);
        self.start_timeout.unwrap_or(default)
    }

    pub(super) fn concurrency(&self) -> Concurrency {
        self.concurrency.unwrap_or(Concurrency::Fixed(1))
    }

    /// Whether a breach of the rule with this word fails the run.
    pub(super) fn fails_on(&self, rule: &str, severity: Severity) -> bool {
        match self.fail_on {
            Some(least) => severity >= least,
            None => {
                severity == Severity::Damage
                    || rules::find(rule).is_some_and(|rule| self.has_limit(rule))
            }
        }
    }

    pub(super) fn budget(&self) -> Duration {
        self.budget.unwrap_or(Duration::from_secs(15 * 60))
    }

    pub(super) fn check_timeout(&self) -> Duration {
        self.check_timeout.unwrap_or(Duration::from_secs(60))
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

fn read_replicas(fields: &mut Fields<'_, '_>) -> Option<BTreeMap<String, Vec<String>>> {
    let node = fields.take("replicas")?;
    let groups = serde_json::from_value(node.to_json()).ok();
    groups.or_else(|| fields.wrong("replicas", node, "a map such as `{web: [blue, green]}`"))
}

fn read_accepted(fields: &mut Fields<'_, '_>) -> Option<Vec<Acceptance>> {
    const FORM: &str = "a list of maps such as `{rule: recovers, member: db}`";
    let node = fields.take("accept")?;
    let list = node
        .as_list()
        .or_else(|| fields.wrong("accept", node, FORM))?;
    let faults = [
        list_faults(false),
        list_faults(true),
        promises::FAULTS.into(),
    ]
    .concat();
    let mut words: Vec<&str> = rules::ALL.iter().map(|rule| rule.word).collect();
    words.extend(promises::ALL.map(|promise| promise.word));
    let read = |item: &'_ Node, mut inner: Fields<'_, '_>| {
        let rule = inner.one_of("rule", &words);
        let (member, fault) = (inner.text("member"), inner.one_of("fault", &faults));
        if inner.take("rule").and(inner.take("member")).is_none() {
            inner.wrong::<()>("accept", item, FORM);
        }
        inner.finish("`accept`");
        Some(Acceptance {
            rule: rule?,
            member: member?,
            fault,
        })
    };
    let accepted = list.iter().filter_map(|item| match item.as_map() {
        Some(map) => read(item, fields.other(map, fields.inner_keys("accept"))),
        None => fields.wrong("accept", item, FORM),
    });
    Some(accepted.collect())
}
