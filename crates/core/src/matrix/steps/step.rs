//! A single step.

use std::sync::Arc;
use std::time::Duration;

use super::super::Instance;
use super::super::fault::Fault;
use super::super::fields::{Fields, Incomplete, incomplete};
use super::super::names::filter;
use super::super::overrides::Keyed;
use super::super::step::{Action, Step, StepOptions, TimeLimit};
use super::actions::{ActionKind, Form, Line, words};
use super::names::{is_pattern, plain, share};
use super::options::{STEP_KEY, idempotent, options};
use super::parsed::{Body, Parsed};
use super::wait::CONDITIONS;
use super::{Reader, fault, heartbeat, inline_keys, workload};
use crate::config::{Map, Node, Severity, Span, Value, nearest, section};

/// Later errors suggest no suite, because each search takes time in proportion to the suites.
const MAX_SUGGESTIONS: usize = 20;
const MAX_LISTED_SUITES: usize = 50;

impl Reader<'_> {
    /// A step written as `text`, with the options in `map`, of which `node` is the whole. Keys in
    /// `further` may stand beside the step's own, and are read elsewhere.
    pub(super) fn step(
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
        let parsed = match Form::named(word) {
            Some(form) if matches!(form.line(), Some(Line::Suite(_))) && self.is_group(rest) => {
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
        let own = self.faults.get(word);
        let form = Form::named(word)
            .filter(|it| it.is_line() && !(own.is_some() && it.yields_to_own_fault()));
        let Some(form) = form.or_else(|| own.map(|_| ActionKind::Fault.form())) else {
            return self.no_action(word, text, span);
        };
        let (mut suite, mut groups) = (None, Vec::new());
        match form.line() {
            Some(Line::Suite(_)) => suite = Some(self.suite(word, rest, span)?),
            Some(Line::Alone(_)) => {}
            _ => groups = self.groups(word, rest, span)?,
        }
        let before = self.problems.list.len();
        let filter = filter(node, self.sources, self.problems)?;
        let common = self.limit;
        let lacks_condition =
            word == "wait" && !CONDITIONS.iter().any(|key| map.contains_key(*key));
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
        let read = options(&mut fields).and_then(|mut options| {
            if form.keys.contains(&"idempotent") {
                idempotent(&mut fields, &mut options)?;
            }
            if form.keys.contains(&"tests_dir") {
                options.tests_dir = fields.text("tests_dir");
                options.allow_empty = fields.flag("allow_empty");
            }
            let action = match form.line() {
                Some(line) => line.read(rest, &mut fields)?,
                None => Action::Fault {
                    fault: Fault::Own(self.faults[word].clone()),
                    lasts: fields.span("for"),
                },
            };
            limited(&mut options, &action, common);
            Ok((options, action))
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
        self.changes_members |= matches!(action, Action::Create | Action::Destroy);
        let step = Step {
            text: text.to_owned(),
            action,
            suite,
            groups,
            choices: Vec::new(),
            options: StepOptions {
                replaced_settings,
                ..options
            },
            overrides: Arc::new(section(&settings, self.sources)),
            rolling: self.rolling,
            origin: self.sources.origin(span),
        };
        Some(Parsed {
            filter,
            body: Body::Step(Arc::new(step), span),
        })
    }

    /// `chaos: {…}` with options beside it.
    pub(super) fn chaos(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        let own = self.faults;
        let read = self.keyed(ActionKind::Chaos, map, node, |inner, _| {
            let members = inner.words("members").unwrap_or_default();
            let fault = |word: &str, keys: &mut Fields<'_, '_>| match Form::named(word)
                .filter(|it| !(own.contains_key(word) && it.yields_to_own_fault()))
                .and_then(|it| Some((it.line()?, it.declared_keys)))
            {
                Some((Line::Fault(read), declared)) => {
                    keys.declare(declared);
                    Some(read(keys))
                }
                _ => own.get(word).map(|it| Ok(Fault::Own(it.clone()))),
            };
            let action = Action::Chaos(fault::chaos(inner, &fault)?);
            Ok((action, None, members))
        })?;
        let (step, span, mut groups) = read;
        if groups.is_empty() {
            groups.push("*".into());
        }
        let known = groups.iter().all(|name| self.is_known(name, "chaos", span));
        let step = Step {
            groups: vec![groups],
            ..step
        };
        known.then(|| self.parsed(step, node, span)).flatten()
    }

    /// `heartbeat: {…}` with options beside it.
    pub(super) fn heartbeat(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        let beside = self.beside;
        let read = self.keyed(ActionKind::Heartbeat, map, node, |inner, options| {
            let from = inner.text("from");
            let beat = heartbeat::heartbeat(inner)?;
            if beat.count.is_none() && !beside && options.timeout.is_none() {
                return Err(incomplete(
                    "a heartbeat by itself that never ends",
                    "give it a `count`, or put it into `during:` of a block with `steps:`",
                ));
            }
            Ok((Action::Heartbeat(beat), from, Vec::new()))
        })?;
        let (step, span, _) = read;
        if let Some(from) = &step.suite {
            self.suite("heartbeat from", from, span)?;
        }
        self.parsed(step, node, span)
    }

    /// `workload: {…}` with `check` and options beside it.
    pub(super) fn workload(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        let mut map = map.clone();
        if let Some(check) = map.shift_remove("check")
            && let Value::Map(inner) = &mut map["workload"].node.value
        {
            inner.insert("check".into(), check);
        }
        let (step, span, _) = self.keyed(ActionKind::Workload, &map, node, |inner, _| {
            Ok((
                Action::Workload(workload::workload(inner)?),
                inner.text("from"),
                Vec::new(),
            ))
        })?;
        if let Some(from) = &step.suite {
            self.suite("workload from", from, span)?;
        }
        self.parsed(step, node, span)
    }

    /// A step that is the key of a map, with options beside it.
    #[allow(clippy::type_complexity, reason = "named by its one use")]
    fn keyed(
        &mut self,
        kind: ActionKind,
        map: &Map,
        node: &Node,
        read: impl FnOnce(
            &mut Fields<'_, '_>,
            &StepOptions,
        ) -> Result<(Action, Option<String>, Vec<String>), Incomplete>,
    ) -> Option<(Step, Span, Vec<String>)> {
        let word = kind.word();
        let span = map.get(word).map_or(node.span, |entry| entry.key);
        let (beside, common) = (self.beside, self.limit);
        let before = self.problems.list.len();
        let mut fields = Fields::new(map, kind.form().block_keys, self.sources, self.problems);
        let options = options(&mut fields);
        fields.take(word);
        let read = options.and_then(|options| {
            let Some(mut inner) = fields.inner(word) else {
                return Err(incomplete(
                    format!("`{word}` says nothing"),
                    format!("write its settings below `{word}:`"),
                ));
            };
            let read = read(&mut inner, &options)?;
            inner.finish(&format!("`{word}`"));
            let endless = beside
                && (word == "workload"
                    || matches!(&read.0, Action::Heartbeat(it) if it.count.is_none()));
            let mut options = options;
            limited(&mut options, &read.0, common.filter(|_| !endless));
            Ok((options, read))
        });
        fields.finish("a step");
        let (options, (action, suite, names)) = self.complete(read, before, span)?;
        let step = Step {
            text: options.name.clone().unwrap_or_else(|| word.into()),
            action,
            suite,
            groups: Vec::new(),
            choices: Vec::new(),
            options,
            overrides: Arc::default(),
            rolling: false,
            origin: self.sources.origin(span),
        };
        Some((step, span, names))
    }

    /// Reports an incomplete step, unless an error after the first `count` problems explains it.
    fn complete<T>(&mut self, read: Result<T, Incomplete>, count: usize, span: Span) -> Option<T> {
        let mut added = self.problems.list.iter().skip(count);
        let is_explained = added.any(|it| it.severity == Severity::Error);
        match read {
            Err(wrong) if !is_explained => self.incomplete(&wrong, span),
            read => read.ok(),
        }
    }

    fn parsed(&mut self, step: Step, node: &Node, span: Span) -> Option<Parsed> {
        Some(Parsed {
            filter: filter(node, self.sources, self.problems)?,
            body: Body::Step(Arc::new(step), span),
        })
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
            _ => self.known_suites(),
        };
        self.report(message, span, &help)
    }

    /// For who names another suite.
    pub(super) fn known_suites(&self) -> String {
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

    fn groups(&mut self, word: &str, rest: &str, span: Span) -> Option<Vec<Vec<String>>> {
        let groups = match fault::groups(word, rest) {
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
    pub(super) fn ready(&self, suite: &str) -> Option<Map> {
        let service = &self.suites.by_suite.get(suite)?.first()?.service;
        service.ready.is_some().then(|| service.ready_keys.clone())
    }

    /// The instances that a step on `suite` acts on.
    fn acted_on(&self, suite: Option<&str>) -> Vec<&'_ Instance> {
        let lets = |it: &Instance| self.filters.iter().all(|filter| filter.lets(&it.platform));
        let of_it = suite.and_then(|suite| self.suites.by_suite.get(suite));
        let of_it = of_it.into_iter().flatten().copied();
        of_it.filter(|it| lets(it)).collect()
    }
}

/// How long a `wait` without `timeout` waits.
const WAIT: Duration = Duration::from_secs(60);

/// How long an `approve` without `timeout` waits.
const APPROVAL: Duration = Duration::from_secs(60 * 60);

/// Gives a step without `timeout` the limit of its action, or the `common` one of all steps.
fn limited(options: &mut StepOptions, action: &Action, common: Option<&TimeLimit>) {
    if options.timeout.is_some() {
        return;
    }
    options.limit = common.cloned();
    // `step_timeout` is meant for machines, and a person usually takes longer.
    if matches!(action, Action::Approve(_)) {
        options.limit = Some(TimeLimit::new(
            APPROVAL,
            "that of an `approve` without `timeout`",
        ));
    }
    if matches!(action, Action::Wait { .. }) {
        options.timeout = Some(WAIT);
        if common.is_none_or(|common| common.length > WAIT) {
            options.limit = Some(TimeLimit::new(WAIT, "that of a `wait` without `timeout`"));
        }
    }
}

impl Line {
    fn read(self, rest: &str, fields: &mut Fields<'_, '_>) -> Result<Action, Incomplete> {
        match self {
            Self::Suite(read) | Self::Members(read) | Self::Alone(read) => read(rest, fields),
            Self::Fault(read) => {
                let fault = fault::directed(read(fields)?, rest);
                let lasts = fault.lasts().then(|| fields.span("for")).flatten();
                Ok(Action::Fault { fault, lasts })
            }
        }
    }
}
