//! The keys of `rolling`, and the steps of each turn.

use std::collections::HashSet;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::rules::{Rolling, Rollout};
use crate::config::{Map, Node, Span, Value};
use crate::matrix::steps::names::is_pattern;
use crate::step::*;
use crate::steps::blocks::sequence::Sequence;

/// The first three name the steps, and the others apply to the block.
pub(super) const ROLLING_KEYS: &[Key] = keys! {
    /// The step, with a suite, a pattern of suites or a role (`converge web*`).
    step: Text;
    /// Instead of `step`: suites, patterns or roles.
    over: Either(&[Text, List(&Text)]);
    /// The steps for each member of `over`, which is `{{member.suite}}` in them.
    steps: Either(&[List(&Any), STEP]);
    /// Number of members at a time.
    max_unavailable: U16, default "1";
    /// The condition before the next member, with the keys of a wait step.
    wait: ANY_MAP;
    /// Number of members that must pass before the others begin.
    canary: U16, default "0";
    /// Number of other members that must be `ready` when a turn begins.
    min_in_service: U16, default "0";
    /// Times of day at which a turn may begin, with an optional zone: `22:00-06:00 Europe/Berlin`.
    window: Text;
    /// Steps at the start of each turn.
    before: Either(&[List(&Any), STEP]);
    /// Steps at the end of each turn, when the member is ready.
    after: Either(&[List(&Any), STEP]);
    /// `stop`, or `back`.
    on_failure: Text, default "stop";
    /// After a failure: steps for each member whose turn has begun, the last one first.
    back: Either(&[List(&Any), STEP]);
};

/// Keys of `rolling` that are not those of its step.
const OWN: [&str; ROLLING_KEYS.len() - 3] = key_names(ROLLING_KEYS.split_at(3).1);

impl Reader<'_> {
    /// A turn for each suite that `step` or `over` may mean.
    pub(super) fn rolling(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        let entry = map.get("rolling")?;
        let span = entry.key;
        let keys = match entry.node.as_str() {
            Some(_) => entry.node.clone().under("step"),
            None => entry.node.clone(),
        };
        let step = keys.get("step").and_then(Node::as_str);
        let step = step.and_then(|line| line.trim().split_once(char::is_whitespace));
        let over = keys.get("over").filter(|_| keys.get("steps").is_some());
        let over = over.and_then(join_names);
        let (Some(inner), Some(name)) = (
            keys.as_map(),
            step.map(|it| it.1.trim()).or(over.as_deref()),
        ) else {
            return self.report(
                "`rolling` names no step".into(),
                span,
                "write `rolling: converge web*`, or `over` and `steps`",
            );
        };
        let word = step.map(|it| it.0);
        let names = self.member_names(word.unwrap_or("rolling"), name, span, false)?;
        let rules = self.rollout(inner, span)?;
        let (mut turns, mut back, problems) = (Vec::new(), Vec::new(), self.problems.list.len());
        let mut seen = HashSet::new();
        let known = self.suites;
        let suites = names.iter().flat_map(|name| known.meant(name));
        for suite in suites.filter(|suite| seen.insert(*suite)) {
            let steps = self.turn(word, suite, inner, span)?;
            turns.push((suite.into(), self.named(suite.into(), steps, span)));
            if inner.contains_key("back") {
                let steps = self.for_member("back", suite, inner)?;
                let name = format!("back {suite}");
                back.push((suite.into(), self.named(name, steps, span)));
            }
            // Each member has the same problems.
            if word.is_none() && self.problems.list.len() > problems {
                self.problems.list.dedup_by(|a, b| a.message == b.message);
            }
        }
        back.reverse();
        if turns.is_empty() && is_pattern(name) {
            return self.report(
                format!("`{name}` matches no suite"),
                span,
                &self.known_suites(),
            );
        }
        self.whole(
            map,
            node,
            &["rolling"],
            into_content(names, [turns, back], rules, span),
        )
    }

    fn rollout(&mut self, inner: &Map, span: Span) -> Option<Rollout> {
        let mut fields = Fields::new(inner, ROLLING_KEYS, self.sources, self.problems);
        let [max_unavailable, canary, min_in_service] =
            [("max_unavailable", 1), ("canary", 0), ("min_in_service", 0)]
                .map(|(key, default)| fields.number(key).unwrap_or(default));
        let goes_back = fields.one_of("on_failure", &["stop", "back"]) == Some("back");
        let window = if has_window_of_step(inner) {
            None
        } else {
            fields.text("window")
        };
        if !inner.contains_key("step") {
            for key in OWN.into_iter().chain(["over", "steps"]) {
                fields.take(key);
            }
            fields.finish("`rolling`");
        }
        if max_unavailable == 0 {
            return self.report(
                "`max_unavailable` must be 1 or more".into(),
                span,
                "leave it out for one member after the other",
            );
        }
        if goes_back != inner.contains_key("back") {
            return self.report(
                "`on_failure: back` and `back` need each other".into(),
                span,
                "write both, or neither",
            );
        }
        let window = match window.map(|it| it.parse()).transpose() {
            Ok(window) => window,
            Err(message) => {
                let help = "write `window: 22:00-06:00`, or `window: 9:00-11:00, 14:00-16:00 UTC`";
                return self.report(format!("`window`: {message}"), span, help);
            }
        };
        Some(Rollout {
            window,
            max_unavailable,
            canary,
            min_in_service,
        })
    }

    /// `before`, the steps for one suite, what is waited for then, and `after`.
    fn turn(
        &mut self,
        word: Option<&str>,
        suite: &str,
        inner: &Map,
        span: Span,
    ) -> Option<Vec<Parsed>> {
        let mut steps = self.for_member("before", suite, inner)?;
        if let Some(word) = word {
            let mut own = inner.clone();
            let mut of_block = OWN.to_vec();
            if has_window_of_step(inner) {
                of_block.retain(|key| *key != "window");
            }
            own.retain(|key, _| !of_block.contains(&key.as_str()));
            let value = &inner.get("step")?.node;
            steps.push(self.in_turn(|it| {
                it.step(
                    &format!("{word} {suite}"),
                    value.span,
                    value,
                    &own,
                    &of_block,
                )
            })?);
        } else {
            steps.extend(self.for_member("steps", suite, inner)?);
        }
        // Steps that switch a member on wait by themselves.
        let ready = self
            .ready(suite)
            .filter(|_| matches!(word, None | Some("converge" | "exec")));
        let wait = inner.get("wait").map(|it| (it.node.clone(), it.key));
        if let Some((wait, key)) = wait.or_else(|| Some((Node::map(ready?, span), span))) {
            let Some(keys) = wait.as_map() else {
                return self.report(
                    format!("`wait` must be a map, and is {}", wait.described()),
                    key,
                    "write `wait: {http: \":80/health\"}`",
                );
            };
            steps.push(
                self.in_turn(|it| it.step(&format!("wait {suite}"), span, &wait, keys, &[]))?,
            );
        }
        steps.extend(self.for_member("after", suite, inner)?);
        Some(steps)
    }

    /// Reads a step that acts on the member of the turn.
    fn in_turn(&mut self, read: impl FnOnce(&mut Self) -> Option<Parsed>) -> Option<Parsed> {
        self.rolling = true;
        let step = read(self);
        self.rolling = false;
        step
    }

    /// The steps below `key`, in which `member` is `suite`.
    fn for_member(&mut self, key: &str, suite: &str, inner: &Map) -> Option<Vec<Parsed>> {
        let mut own = inner.clone();
        let Some(entry) = own.get_mut(key) else {
            return Some(Vec::new());
        };
        bind(&mut entry.node, suite);
        self.steps_at(key, &own, &inner[key].node)
    }

    fn named(&self, name: String, steps: Vec<Parsed>, span: Span) -> Parsed {
        let content = Content::of_block(Sequence, steps);
        Parsed::named_block(name, self.sources.origin(span), content)
    }
}

fn join_names(node: &Node) -> Option<String> {
    let names: Option<Vec<&str>> = node.one_or_many().iter().map(Node::as_str).collect();
    Some(names?.join(" "))
}

/// Whether `window` is a setting of the step's plugin, and not a range of times.
fn has_window_of_step(rolling: &Map) -> bool {
    static TIMES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"^ *[0-9]+:[0-9:]+ *[-–] *[0-9]+:[0-9]").expect("a valid pattern")
    });
    let is_times = |node: &Node| node.as_str().is_some_and(|it| TIMES.is_match(it));
    let takes_settings = |node: &Node| {
        let word = node.as_str().and_then(|it| it.split_whitespace().next());
        matches!(word, Some("converge" | "setup" | "verify"))
    };
    rolling
        .get("step")
        .is_some_and(|it| takes_settings(&it.node))
        && rolling.get("window").is_some_and(|it| !is_times(&it.node))
}

/// Writes `suite` for `{{member.suite}}`, and `{{peers.SUITE.FACT}}` for the other facts.
fn bind(node: &mut Node, suite: &str) {
    static MEMBER: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\\?\{\{ *member\.(ports\.[0-9]+|[a-z_]+) *\}\}").expect("a valid pattern")
    });
    let fact = |found: &Captures<'_>| match &found[1] {
        _ if found[0].starts_with('\\') => found[0].to_owned(),
        "suite" => suite.to_owned(),
        fact => format!("{{{{peers.{suite}.{fact}}}}}"),
    };
    match &mut node.value {
        Value::Scalar(serde_json::Value::String(text)) => {
            *text = MEMBER.replace_all(text, fact).into_owned();
        }
        Value::Scalar(_) => {}
        Value::List(list) => list.iter_mut().for_each(|it| bind(it, suite)),
        Value::Map(map) => map
            .iter_mut()
            .filter(|it| it.0 != "rolling")
            .for_each(|it| bind(&mut it.1.node, suite)),
    }
}

/// Each cluster takes the turns of the members that `names` mean there.
fn into_content(
    names: Vec<String>,
    [turns, back]: [Vec<(String, Parsed)>; 2],
    rules: Rollout,
    span: Span,
) -> Content {
    let (count, written) = (
        turns.len(),
        names.iter().map(|it| (it.clone(), span)).collect(),
    );
    let (suites, children) = turns.into_iter().chain(back).unzip();
    let mut content = Content::new(children, move |content, cast| {
        let members: HashSet<String> = cast.all_meant(&names, span).into_iter().collect();
        if rules.min_in_service >= members.len().max(1) {
            let message = format!(
                "`min_in_service` is {}, of {} members: no turn could begin",
                rules.min_in_service,
                members.len()
            );
            cast.wrong.push((message, span));
        }
        let [mut turns, back]: [Vec<StepNode>; 2] =
            [0..count, count..content.children.len()].map(|range| {
                range
                    .filter(|index| members.contains(&content.suites[*index]))
                    .filter_map(|index| content.children[index].on(cast))
                    .collect()
            });
        let rolling = Rolling {
            back_count: back.len(),
            rules: rules.clone(),
        };
        turns.extend(back);
        Block::new(rolling, turns)
    });
    (content.suites, content.names) = (suites, written);
    content
}
