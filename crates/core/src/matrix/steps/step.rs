//! A single step.

use std::collections::HashSet;
use std::sync::{Arc, LazyLock};

use banquet_sdk::Section;

use super::super::Instance;
use super::super::filter::filter;
use super::declare::{Draft, Parser};
use super::form::{Form, Sides, Syntax};
use super::names::{is_pattern, plain, share};
use super::options::{STEP_KEY, options};
use super::parsed::{Body, Parsed};
use super::sides::split_groups;
use super::{Reader, inline_keys};
use crate::config::{Map, Node, Problem, Span, Value, nearest, section};
use crate::matrix::model::options::StepOptions;
use crate::matrix::model::step::Step;
use crate::matrix::model::time_limit::TimeLimit;
use crate::matrix::sections::overrides::Keyed;
use crate::matrix::values::fields::{Fields, Incomplete, incomplete};

/// Later errors suggest no suite, because each search takes time in proportion to the suites.
const MAX_SUGGESTIONS: usize = 20;
const MAX_LISTED_SUITES: usize = 50;

impl Reader<'_> {
    /// A step written as `text`, with the options in `map`, of which `node` is the whole. Keys in
    /// `further` may stand beside the step's own, and are read elsewhere.
    pub fn step(
        &mut self,
        text: &str,
        span: Span,
        node: &Node,
        map: &Map,
        further: &[&str],
    ) -> Option<Parsed> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let text = words.join(" ");
        let text = text.as_str();
        let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let rest = rest.trim();
        let before = self.problems.list.len();
        let parsed = match Form::of_line(word, Some(self.faults)) {
            Some(form) if form.syntax == Syntax::EachMember && self.is_group(rest) => {
                self.group(form, rest, span, (node, map))
            }
            _ => self.single_step(word, rest, span, (node, map), further),
        };
        if parsed.is_none()
            && !map.contains_key("command")
            && let Some(step) = self.with_keys_moved(text)
        {
            self.problems.list.truncate(before);
            let message =
                format!("the step `{text}` has more than an action and members in its line");
            return self.report(message, span, &format!("write `{step}`"));
        }
        parsed
    }

    /// The right form of `text`, if it has keys after its members.
    pub(super) fn with_keys_moved(&self, text: &str) -> Option<String> {
        let last = text.rsplit(' ').next()?;
        let may_be_typo =
            !self.suites.has(last) && last.len() > 2 && last.starts_with(char::is_alphabetic);
        let suites = self.suites.names.iter().take(MAX_LISTED_SUITES).copied();
        if may_be_typo && nearest(last, suites).is_some() {
            return None;
        }
        inline_keys::rewrite(text, |word| {
            let name = word.trim_end_matches(',');
            let name = share(name).map_or(name, |it| it.1);
            ["all", "rest", "|", ">"].contains(&name)
                || is_pattern(name)
                || self.suites.has(plain(name))
                || self.roles.contains_key(plain(name))
        })
    }

    /// The step `WORD REST`, which acts on one suite, on none, or on the members of a fault.
    pub(super) fn single_step(
        &mut self,
        word: &str,
        rest: &str,
        span: Span,
        (node, map): (&Node, &Map),
        further: &[&str],
    ) -> Option<Parsed> {
        let text = format!("{word} {rest}");
        let text = text.trim_end();
        let Some(form) = Form::of_line(word, Some(self.faults)) else {
            return self.no_action(word, text, span);
        };
        let (mut suite, mut groups) = (None, Vec::new());
        match form.syntax {
            Syntax::EachMember => suite = Some(self.suite(word, rest, span)?),
            Syntax::Groups(sides) => groups = self.groups(word, sides, rest, span)?,
            Syntax::Text | Syntax::Map => {}
        }
        let before = self.problems.list.len();
        let filter = filter(node, self.sources, self.problems)?;
        let common = self.limit;
        let lacks_condition = !form.conditions.is_empty()
            && !form.conditions.iter().any(|key| map.contains_key(*key));
        let ready = self
            .ready(rest)
            .filter(|_| lacks_condition)
            .map(|mut keys| {
                keys.extend(map.clone());
                keys
            });
        let mut fields = Fields::new(
            ready.as_ref().unwrap_or(map),
            form.declared_keys,
            self.sources,
            self.problems,
        );
        fields.skip(STEP_KEY.name);
        let read = read_options(&mut fields, common).and_then(|options| {
            let mut draft = Draft {
                word,
                operand: rest,
                options,
                is_beside: self.beside,
                own_faults: Some(self.faults),
                ..Draft::default()
            };
            let action = form.read_step(&mut fields, &mut draft)?;
            Ok((draft.options, action))
        });
        let settings = fields.rest();
        let acts_on = self.acted_on(suite.as_deref());
        let keyed = Keyed {
            form,
            further,
            members: acts_on,
            settings: &settings,
            plugins: self.plugins,
            sources: self.sources,
        };
        let replaced_settings = keyed.replaced_settings();
        let warnings = keyed.misread_numbers();
        for problem in keyed.problems() {
            self.problems.push(problem);
        }
        self.problems.list.extend(warnings);
        let (options, action) = self.complete(read, before, span)?;
        self.changes_members |= form.changes_members();
        let step = Step {
            suite,
            groups,
            options: StepOptions {
                replaced_settings,
                ..options
            },
            rolling: self.rolling,
            origin: self.sources.origin(span),
            overrides: self.overrides(&settings),
            ..Step::new(text, action)
        };
        Some(Parsed {
            filter,
            body: Body::Step(Arc::new(step), span, None),
        })
    }

    /// Most steps have no settings, and share one empty section.
    fn overrides(&self, settings: &Map) -> Arc<Section> {
        static EMPTY: LazyLock<Arc<Section>> = LazyLock::new(Arc::default);
        if settings.is_empty() {
            return EMPTY.clone();
        }
        Arc::new(section(settings, self.sources))
    }

    /// A block, or a step that is the key of a map, with options beside it.
    pub(super) fn map_step(&mut self, form: &Form, map: &Map, node: &Node) -> Option<Parsed> {
        if let Some(Parser::Block(read)) = form.parser() {
            return read(self, map, node);
        }
        if let Some(inner) = map.get(form.word).and_then(|entry| entry.node.as_map()) {
            let mut inner = Fields::new(inner, &[], self.sources, self.problems);
            for key in form
                .block_keys
                .iter()
                .skip(1)
                .filter(|key| map.contains_key(key.name))
            {
                inner.report_idle(
                    key.name,
                    "here, because the step has it too",
                    "Remove one of them.",
                );
            }
        }
        let (word, map) = (form.word, &nest_side_keys(form, map));
        let span = map.get(word).map_or(node.span, |entry| entry.key);
        let (before, common) = (self.problems.list.len(), self.limit);
        let mut draft = Draft {
            word,
            is_beside: self.beside,
            own_faults: Some(self.faults),
            ..Draft::default()
        };
        let mut fields = Fields::new(map, form.block_keys, self.sources, self.problems);
        let options = read_options(&mut fields, common);
        fields.take(word);
        let read = options.and_then(|options| {
            draft.options = options;
            let mut inner = fields.inner(word).ok_or_else(|| {
                incomplete(
                    format!("`{word}` says nothing"),
                    format!("write its settings below `{word}:`"),
                )
            })?;
            inner.declare(form.block_keys);
            let action = form.read_step(&mut inner, &mut draft)?;
            inner.finish(&format!("`{word}`"));
            Ok(action)
        });
        fields.finish("a step");
        let action = self.complete(read, before, span)?;
        if let Some(from) = &draft.from {
            self.suite(&format!("{word} from"), from, span)?;
        }
        let (members, check) = draft.members.unzip();
        if !members
            .iter()
            .flatten()
            .all(|name| self.is_known(name, word, span))
        {
            return None;
        }
        let text = draft.options.name.clone().unwrap_or_else(|| word.into());
        let step = Step {
            suite: draft.from,
            groups: Vec::from_iter(members),
            options: draft.options,
            origin: self.sources.origin(span),
            ..Step::new(text, action)
        };
        Some(Parsed {
            filter: filter(node, self.sources, self.problems)?,
            body: Body::Step(Arc::new(step), span, check),
        })
    }

    /// Reports an incomplete step, unless an error after the first `count` problems explains it.
    fn complete<T>(&mut self, read: Result<T, Incomplete>, count: usize, span: Span) -> Option<T> {
        let mut added = self.problems.list.iter().skip(count);
        let is_explained = added.any(Problem::is_error);
        match read {
            Err(wrong) if !is_explained => self.incomplete(&wrong, span),
            read => read.ok(),
        }
    }

    fn no_action<T>(&mut self, word: &str, text: &str, span: Span) -> Option<T> {
        let help = match nearest(
            word,
            words()
                .into_iter()
                .chain(self.faults.keys().map(String::as_str)),
        ) {
            _ if Form::named(word).is_some_and(Form::is_key) => {
                format!("it is the key of a map: `kitchen help {word}` has an example")
            }
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("the actions are: {}", words().join(", ")),
        };
        self.report(
            format!("unknown action `{word}` in the step `{text}`"),
            span,
            &help,
        )
    }

    pub(super) fn suite(&mut self, action: &str, name: &str, span: Span) -> Option<String> {
        if self.suites.known.contains(name) {
            return Some(name.to_owned());
        }
        let message = if name.is_empty() {
            format!("the step `{action}` names no suite")
        } else {
            format!("the step `{action} {name}` names no known suite")
        };
        let may_suggest = self.problems.list.len() < MAX_SUGGESTIONS;
        let candidates = self.suites.names.iter().take_while(|_| may_suggest);
        let help = match nearest(name, candidates.copied()) {
            _ if name == "for" => {
                format!("`for` does not belong in the line: `kitchen help {action}` shows its keys")
            }
            Some(near) if !name.is_empty() => format!("did you mean `{near}`?"),
            _ if name.is_empty() => format!(
                "write `{action} all` or `{action} SUITE`; {}",
                self.known_suites()
            ),
            _ => self.known_suites(),
        };
        self.report(message, span, &help)
    }

    /// For who names another suite.
    pub(crate) fn known_suites(&self) -> String {
        match self.suites.names.as_slice() {
            [] => "there are no suites: add `suites:`".into(),
            suites if suites.len() > MAX_LISTED_SUITES => format!(
                "the suites are: {}, and {} more",
                suites[..MAX_LISTED_SUITES].join(", "),
                suites.len() - MAX_LISTED_SUITES
            ),
            suites => format!("the suites are: {}", suites.join(", ")),
        }
    }

    fn groups(
        &mut self,
        word: &str,
        sides: Sides,
        rest: &str,
        span: Span,
    ) -> Option<Vec<Vec<String>>> {
        let groups = match split_groups(word, sides, rest) {
            Ok(groups) => groups,
            Err(wrong) => return self.incomplete(&wrong, span),
        };
        for name in groups.iter().flatten() {
            let name = share(name).map_or(name.as_str(), |it| it.1);
            if !(name == "rest"
                || self.roles.contains_key(plain(name))
                || self.is_known(name, word, span))
            {
                return None;
            }
        }
        Some(groups)
    }

    /// Whether `name` may mean a member; if it cannot, that is reported.
    pub(super) fn is_known(&mut self, name: &str, word: &str, span: Span) -> bool {
        if share(name).is_some() || self.roles.contains_key(plain(name)) {
            self.report::<()>(
                format!(
                    "`{name}` is chosen when a step runs, and `{word}` needs its members before"
                ),
                span,
                "write suites, a pattern or a role of suites",
            );
            return false;
        }
        let known = is_pattern(name) || name == "all" || self.suites.has(plain(name));
        known || self.suite(word, name, span).is_some()
    }

    /// The keys of `ready`, if the suite has it.
    pub fn ready(&self, suite: &str) -> Option<Map> {
        let service = &self.suites.by_suite.get(suite)?.first()?.service;
        service.ready.is_some().then(|| service.ready_keys.clone())
    }

    /// The instances that a step on `suite` acts on.
    fn acted_on(&self, suite: Option<&str>) -> Vec<&'_ Instance> {
        let Some(suite) = suite else {
            return Vec::new();
        };
        let placements = self.placements.iter().filter(|placement| {
            let mut filters = self.filters.iter();
            filters.all(|filter| placement.passes_for(filter, suite))
        });
        let platforms = placements.filter_map(|placement| placement.platform_of(suite));
        let platforms: HashSet<&str> = platforms.collect();
        let instances = self.suites.by_suite.get(suite).into_iter().flatten();
        let instances = instances.filter(|instance| platforms.contains(instance.platform.as_str()));
        instances.copied().collect()
    }
}

/// A step without `timeout` gets the `common` limit of all steps.
fn read_options(
    fields: &mut Fields<'_, '_>,
    common: Option<&TimeLimit>,
) -> Result<StepOptions, Incomplete> {
    let mut options = options(fields)?;
    if options.timeout.is_none() {
        options.limit = common.cloned();
    }
    Ok(options)
}

/// Moves the keys that stand beside the word of a step into the map below that word.
fn nest_side_keys(form: &Form, map: &Map) -> Map {
    let mut map = map.clone();
    for key in form.block_keys.iter().skip(1) {
        if let Some(entry) = map.shift_remove(key.name)
            && let Value::Map(inner) = &mut map[form.word].node.value
        {
            inner.insert(key.name.into(), entry);
        }
    }
    map
}

/// The words with which a line can begin.
fn words() -> Vec<&'static str> {
    Form::all()
        .filter(|it| it.is_line())
        .map(|it| it.word)
        .collect()
}
