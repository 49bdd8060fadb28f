//! YAML text to a tree with positions, read as Ruby's Psych loads it for Test Kitchen: YAML 1.1
//! scalars, merge keys, aliases, the first document only.

mod syntax;
mod typography;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use banquet_yaml::events::{Event, Events, ScalarStyle, Tag};
use banquet_yaml::{limits, psych};
use serde_json::Value as Json;

use super::files;
use super::node::{Entry, Map, Node, Value};
use super::problem::Problem;
use super::source::{Source, Span};
use super::tree::MULTISUITES;

type Step = (Event, Span);

/// The first document of `source`, which is file number `file`, or null where there is none.
/// Keys that are given twice are reported among the `warnings`: as errors in a multisuite.
pub fn parse(
    source: &Arc<Source>,
    file: u16,
    warnings: &mut Vec<Problem>,
) -> Result<Node, Problem> {
    if let Some(problem) = files::too_large(&source.shown, source.text.len() as u64) {
        return Err(problem);
    }
    let (events, outline) =
        limits::check(&source.text).map_err(|it| syntax::explain_failure(source, file, it))?;
    let mut reader = Reader {
        events,
        source,
        file,
        losses: Vec::new(),
        aliased: outline.aliased,
        anchors: HashMap::new(),
        in_command: false,
        warnings,
    };
    let mut document = reader.document()?;
    let losses = reader.losses;
    if document.as_str().is_some()
        && let Some(problem) = syntax::fence_in_text(source, document.span)
    {
        return Err(problem);
    }
    warnings.extend(syntax::unread_rest(source, file, outline.end));
    if !losses.is_empty() {
        refuse_losses_in_multisuites(&document, &losses, warnings);
    }
    super::spelling::preserve_variables(&mut document, source, warnings);
    Ok(document)
}

/// A repeated key or a dropped tag may lose a step's check or invert it, so in a multisuite it is
/// an error. Elsewhere the file is read as Test Kitchen reads it.
fn refuse_losses_in_multisuites(
    document: &Node,
    losses: &[(usize, Span)],
    warnings: &mut Vec<Problem>,
) {
    let mut spans = HashSet::new();
    let top = document.as_map().into_iter().flatten();
    for (_, entry) in top.filter(|(key, _)| MULTISUITES.contains(&key.as_str())) {
        spans.insert(entry.key);
        entry.node.collect_spans(&mut spans);
    }
    for (index, _) in losses.iter().filter(|(_, span)| spans.contains(span)) {
        warnings[*index].severity = miette::Severity::Error;
    }
    warnings.retain(|it| it.severity != miette::Severity::Advice);
}

struct Reader<'a> {
    events: Events<'a>,
    source: &'a Arc<Source>,
    file: u16,
    /// The index in `warnings`, and the place, of each repeated key and dropped tag.
    losses: Vec<(usize, Span)>,
    /// The anchors that an alias refers to. Only their values are copied.
    aliased: HashSet<usize>,
    anchors: HashMap<usize, Node>,
    /// Whether the nearest key above the current value takes commands.
    in_command: bool,
    warnings: &'a mut Vec<Problem>,
}

impl Reader<'_> {
    fn document(&mut self) -> Result<Node, Problem> {
        match self.next()? {
            Some(step) => self.node(step, false),
            None => Ok(Node::default()),
        }
    }

    fn next(&mut self) -> Result<Option<Step>, Problem> {
        let step = self.events.next_step();
        let step = step.map_err(|error| syntax::explain(self.source, self.file, &error))?;
        Ok(step.map(|(event, place)| (event, syntax::to_span(self.source, self.file, place))))
    }

    fn expect_next(&mut self) -> Result<Step, Problem> {
        self.next()?
            .ok_or_else(|| Problem::error(format!("{} ends too early", self.source.shown)))
    }

    fn problem(&self, message: impl Into<String>, span: Span, label: &str) -> Problem {
        Problem::error(message).in_source(self.source.clone(), span, label)
    }

    fn node(&mut self, (event, span): Step, is_key: bool) -> Result<Node, Problem> {
        let (node, anchor) = match event {
            Event::Scalar(text, style, anchor, tag) => {
                if style == ScalarStyle::Plain && !text.is_ascii() {
                    let plain = typography::Plain {
                        source: self.source,
                        span,
                        is_key,
                        is_command: self.in_command,
                    };
                    self.warnings.extend(plain.check()?);
                }
                (self.scalar(&text, style, tag.as_ref(), span)?, anchor)
            }
            Event::SequenceStart(anchor, tag) => {
                self.refuse_objects(tag.as_ref(), span)?;
                (self.list(span)?, anchor)
            }
            Event::MappingStart(anchor, tag) => {
                self.refuse_objects(tag.as_ref(), span)?;
                (self.map(span)?, anchor)
            }
            Event::Alias(anchor) => return self.alias(anchor, span),
            _ => {
                return Err(self.problem(
                    "YAML that does not belong here".to_owned(),
                    span,
                    "here",
                ));
            }
        };
        if self.aliased.contains(&anchor) {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn alias(&self, anchor: usize, span: Span) -> Result<Node, Problem> {
        self.anchors.get(&anchor).cloned().ok_or_else(|| {
            self.problem(
                "an alias inside of its own anchor",
                span,
                "refers to itself",
            )
            .help("Write the value out where it is needed.")
        })
    }

    fn scalar(
        &mut self,
        text: &str,
        style: ScalarStyle,
        tag: Option<&Tag>,
        span: Span,
    ) -> Result<Node, Problem> {
        self.refuse_objects(tag, span)?;
        let (empty_tag, tag) = match tag {
            Some(tag) if tag.suffix().is_empty() => (true, None),
            other => (false, other),
        };
        if empty_tag {
            let message =
                "YAML drops the `!` before this text, which would invert a command".into();
            // Old versions of Psych write it before quoted words such as `'*'`.
            let is_command = style == ScalarStyle::Plain || text.contains(' ');
            self.report_dropped_tag(message, span, is_command);
        } else if let Some(tag) = tag.filter(|tag| !is_known_tag(tag)) {
            self.report_dropped_tag(
                format!(
                    "YAML drops the `!{}` before this text, as an unknown tag",
                    tag.suffix()
                ),
                span,
                true,
            );
        }
        let value = match (style, tag) {
            (ScalarStyle::Plain, None) => psych::resolve(text).unwrap_or_else(|refused| {
                let problem = self.problem(
                    format!("`{text}` is {} and not text", refused.0),
                    span,
                    "read by YAML's rules",
                );
                self.warnings
                    .push(problem.help(format!("Put it in quotes: '{text}'.")));
                text.into()
            }),
            (_, Some(tag)) => tagged(text, tag),
            _ => text.into(),
        };
        Ok(Node {
            value: Value::Scalar(value),
            span,
        })
    }

    /// Outside of multisuites it stays a warning if `warns_everywhere`, and is removed otherwise.
    fn report_dropped_tag(&mut self, message: String, span: Span, warns_everywhere: bool) {
        let mut problem = self
            .problem(message, span, "after a `!`")
            .help("Put the `!` and the text in quotes: '! COMMAND'.");
        problem.severity = if warns_everywhere {
            miette::Severity::Warning
        } else {
            miette::Severity::Advice
        };
        self.report_loss(problem, span);
    }

    fn report_loss(&mut self, problem: Problem, span: Span) {
        self.losses.push((self.warnings.len(), span));
        self.warnings.push(problem);
    }

    fn refuse_objects(&self, tag: Option<&Tag>, span: Span) -> Result<(), Problem> {
        match tag {
            Some(tag) if tag.suffix().starts_with("ruby/") => Err(self
                .problem(
                    format!("the tag !{} makes a Ruby object", tag.suffix()),
                    span,
                    "not plain data",
                )
                .help("Remove the tag: a configuration is plain data.")),
            _ => Ok(()),
        }
    }

    fn list(&mut self, span: Span) -> Result<Node, Problem> {
        let mut list = Vec::new();
        loop {
            match self.expect_next()? {
                (Event::SequenceEnd, _) => break,
                step => list.push(self.node(step, false)?),
            }
        }
        Ok(Node {
            value: Value::List(list),
            span,
        })
    }

    fn map(&mut self, span: Span) -> Result<Node, Problem> {
        let mut map = Map::new();
        let mut written = HashMap::new();
        loop {
            let (event, key_span) = self.expect_next()?;
            if matches!(event, Event::MappingEnd) {
                break;
            }
            let plain = matches!(&event, Event::Scalar(_, ScalarStyle::Plain, _, None));
            let key = self.node((event, key_span), true)?;
            let step = self.expect_next()?;
            let is_alias = matches!(step.0, Event::Alias(_));
            let takes_commands = key.as_str().is_some_and(typography::takes_commands);
            let outer = std::mem::replace(&mut self.in_command, takes_commands);
            let mut node = self.node(step, false)?;
            self.in_command = outer;
            if plain && key.as_str() == Some("<<") && merge_key(&mut map, &mut node, is_alias) {
                continue;
            }
            let name = self.key_name(&key, plain)?;
            if let Some(first) = written.insert(name.clone(), key.span) {
                self.warn_of_twice(&name, first, key.span);
            }
            let key = key.span;
            map.insert(name, Entry { key, node });
        }
        Ok(Node::map(map, span))
    }

    fn warn_of_twice(&mut self, name: &str, first: Span, second: Span) {
        let message = format!("the key `{name}` is given twice");
        let problem = Problem::warning(message)
            .in_source(self.source.clone(), second, "this one counts")
            .in_source(self.source.clone(), first, "first given here");
        self.report_loss(problem.help("Remove one of them."), second);
    }

    /// Keys must be text, as in Test Kitchen, which makes symbols of them.
    fn key_name(&self, key: &Node, plain: bool) -> Result<String, Problem> {
        match &key.value {
            Value::Scalar(Json::String(text)) => match text.strip_prefix(':') {
                Some(symbol) if plain && !symbol.is_empty() => {
                    Ok(symbol.trim_matches(['"', '\'']).to_owned())
                }
                _ => Ok(text.clone()),
            },
            Value::Map(_) => Err(self
                .problem(
                    "a key must be text, and this is a map",
                    key.span,
                    "not text",
                )
                .help(syntax::QUOTE_EXPRESSION)),
            other => {
                let written = match other {
                    Value::Scalar(value) => value.to_string(),
                    _ => key.described(),
                };
                Err(self
                    .problem(
                        format!("a key must be text, and {written} is {}", key.described()),
                        key.span,
                        "not text",
                    )
                    .help(format!("Put it in quotes: '{written}'.")))
            }
        }
    }
}

fn is_known_tag(tag: &Tag) -> bool {
    matches!(tag.suffix(), "binary" | "str" | "float")
        || matches!(
            tag.standard_name(),
            Some("int" | "bool" | "null" | "map" | "seq")
        )
}

/// What Psych makes of an explicit tag on a scalar.
fn tagged(text: &str, tag: &Tag) -> Json {
    match tag.standard_name() {
        Some("float") => text.parse::<f64>().map_or_else(|_| text.into(), Json::from),
        Some("int" | "bool" | "null") => psych::resolve(text).unwrap_or_default(),
        _ => text.into(),
    }
}

/// Psych's merge key: what it brings replaces what was there, and later keys replace it. False
/// where the value is neither a map nor a list of maps: then `<<` is a key like any other.
fn merge_key(map: &mut Map, node: &mut Node, is_alias: bool) -> bool {
    let mut merge = |from: Map| {
        if map.is_empty() {
            *map = from;
        } else {
            map.extend(from);
        }
    };
    match &mut node.value {
        Value::Map(from) => merge(std::mem::take(from)),
        Value::List(list) if !is_alias && list.iter().all(|item| item.as_map().is_some()) => {
            let maps = list.drain(..).rev().filter_map(Node::into_map);
            maps.for_each(merge);
        }
        _ => return false,
    }
    true
}
