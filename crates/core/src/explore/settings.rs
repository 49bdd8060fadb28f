//! The key `explore`. The command line overrides its values.

use std::collections::BTreeMap;
use std::time::Duration;

use super::experiment::{Fault, Rule};
use crate::config::file_keys::TOP;
use crate::config::{Config, Node, Place, Problems, Value};
use crate::matrix::values::fields::Fields;

/// `config::file_keys` describes the fields.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    pub prepare: Option<String>,
    pub check: Option<String>,
    pub url: Option<String>,
    pub from: Option<String>,
    pub check_timeout: Option<Duration>,
    pub budget: Option<Duration>,
    pub fail_fast: bool,
    pub only: Vec<String>,
    pub seed: Option<u32>,
    pub concurrency: Option<usize>,
    pub(super) entrance: Vec<String>,
    pub(super) replicas: Option<BTreeMap<String, Vec<String>>>,
    /// The rules that the file changes. `None` switches one off.
    pub(super) rules: Vec<(Rule, Option<Duration>)>,
    pub(super) accept: Vec<Acceptance>,
    /// Where the file has each word that can name a member.
    pub(super) places: BTreeMap<String, Place>,
}

#[derive(Clone, Debug)]
pub(super) struct Acceptance {
    pub rule: Rule,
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
        let settings = Self {
            places,
            prepare: fields.command("prepare"),
            check: fields.command("check"),
            url: fields.text("url"),
            from: fields.text("from"),
            check_timeout: fields.span("check_timeout"),
            budget: fields.span("budget"),
            fail_fast: fields.flag("fail_fast"),
            only: fields.words("only").unwrap_or_default(),
            seed: fields.number("seed"),
            concurrency: fields.number("concurrency"),
            entrance: fields.words("entrance").unwrap_or_default(),
            replicas: read_replicas(&mut fields),
            rules: fields.inner("rules").map(read_rules).unwrap_or_default(),
            accept: read_accepted(&mut fields).unwrap_or_default(),
        };
        if let Some(url) = fields.take("url").filter(|_| settings.check.is_some()) {
            fields.wrong::<()>("url", url, "left out beside `check`");
        }
        fields.finish("`explore`");
        settings
    }

    pub(super) fn is_on(&self, rule: Rule) -> bool {
        !self.rules.contains(&(rule, None))
    }

    pub(super) fn written_limit(&self, rule: Rule) -> Option<Duration> {
        self.rules.iter().find(|it| it.0 == rule)?.1
    }

    pub(super) fn limit(&self, rule: Rule) -> Duration {
        self.written_limit(rule)
            .unwrap_or(Duration::from_secs(match rule {
                Rule::Recovers => 30,
                Rule::Returns => 60,
                Rule::Answers => 15,
                Rule::FailsOver => 10,
                Rule::Stops => 0,
            }))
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

fn read_rules(mut fields: Fields<'_, '_>) -> Vec<(Rule, Option<Duration>)> {
    let mut rules = Vec::new();
    for rule in Rule::ALL {
        let key = if rule == Rule::FailsOver {
            "fails_over"
        } else {
            rule.word()
        };
        match fields.take(key) {
            Some(node) if rule == Rule::Stops || node.to_json().is_boolean() => {
                rules.extend((!fields.flag(key)).then_some((rule, None)));
            }
            _ => rules.extend(fields.span(key).map(|it| (rule, Some(it)))),
        }
    }
    fields.finish("`rules`");
    rules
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
    let faults = Vec::from_iter(
        Fault::OF_MEMBERS
            .into_iter()
            .chain(Fault::OF_EDGES)
            .map(Fault::word),
    );
    let read = |item: &'_ Node, mut inner: Fields<'_, '_>| {
        let rule = inner.one_of("rule", &Rule::ALL.map(Rule::word));
        let (member, fault) = (inner.text("member"), inner.one_of("fault", &faults));
        if inner.take("rule").and(inner.take("member")).is_none() {
            inner.wrong::<()>("accept", item, FORM);
        }
        inner.finish("`accept`");
        Some(Acceptance {
            rule: Rule::ALL.into_iter().find(|it| Some(it.word()) == rule)?,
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
