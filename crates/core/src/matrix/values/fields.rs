//! The keys of a step, taken one by one; what is left over are settings of a plugin.

use std::time::Duration;

use banquet_sdk::values::{self, ParseError, SizeBase};
use banquet_sdk::wording::commands;
use serde_json::Value as Json;

use super::notation::{self, Quantity};
use crate::config::key::Key;
use crate::config::misplaced::find_inner_hint;
use crate::config::reproducer::EXPERIMENT_FILE;
use crate::config::{Entry, Map, Node, Problem, Problems, Sources, Value};
use crate::matrix::model::time_limit::TimeLimit;

type Parser<T> = fn(&str) -> Result<T, ParseError>;

/// The keys of one map. A value of the wrong kind is reported, and then counts as not given.
pub struct Fields<'a, 'p> {
    map: &'a Map,
    /// The keys that may be read.
    declared: Vec<&'static [Key]>,
    /// In the order in which they were asked for, each once.
    taken: Vec<&'static str>,
    sources: &'p Sources,
    problems: &'p mut Problems,
}

impl<'a, 'p> Fields<'a, 'p> {
    /// All keys of `map`, of which `keys` may be read.
    pub fn new(
        map: &'a Map,
        keys: &'static [Key],
        sources: &'p Sources,
        problems: &'p mut Problems,
    ) -> Self {
        Self {
            map,
            declared: vec![keys],
            taken: Vec::new(),
            sources,
            problems,
        }
    }

    /// Allows reading `keys` too.
    pub fn declare(&mut self, keys: &'static [Key]) {
        self.declared.push(keys);
    }

    fn declaration(&self, name: &str) -> Option<&'static Key> {
        self.declared
            .iter()
            .copied()
            .flatten()
            .find(|key| key.name == name)
    }

    pub fn is_declared(&self, key: &str) -> bool {
        self.declaration(key).is_some()
    }

    /// The keys that are declared for the map at `key`.
    pub fn inner_keys(&self, key: &str) -> &'static [Key] {
        self.declaration(key)
            .map_or(&[], |it| it.value.inner_keys())
    }

    /// Marks a key that the caller has already read from the map.
    pub fn skip(&mut self, key: &'static str) {
        if !self.taken.contains(&key) {
            self.taken.push(key);
        }
    }

    /// The value of `key`. In tests it panics if the key is not declared, whether or not it is given.
    pub fn take(&mut self, key: &'static str) -> Option<&'a Node> {
        debug_assert!(self.is_declared(key), "`{key}` is not declared");
        self.skip(key);
        self.map.get(key).map(|entry| &entry.node)
    }

    /// Text. Numbers and booleans count as text, as they are written: `1.10` is not `1.1`.
    pub fn text(&mut self, key: &'static str) -> Option<String> {
        let node = self.take(key)?;
        match &node.value {
            // An empty check holds always.
            Value::Scalar(Json::String(text)) if text.trim().is_empty() => {
                self.wrong(key, node, "text that is not empty")
            }
            Value::Scalar(Json::String(text)) => Some(text.clone()),
            Value::Scalar(value @ (Json::Number(_) | Json::Bool(_))) => {
                Some(self.sources.spelling(node.span, value))
            }
            _ => self.wrong(key, node, "text"),
        }
    }

    /// The value of a variable: any scalar as text, which is empty for null.
    pub fn variable(&mut self, name: &str, node: &Node) -> Option<String> {
        match &node.value {
            Value::Scalar(Json::Null) => Some(String::new()),
            Value::Scalar(Json::String(text)) => Some(text.clone()),
            Value::Scalar(value) => Some(self.sources.spelling(node.span, value)),
            _ => self.wrong(name, node, "text"),
        }
    }

    /// A command of a shell, that does something.
    pub fn command(&mut self, key: &'static str) -> Option<String> {
        let command = self.text(key)?;
        if commands(&command).next().is_some() {
            return Some(command);
        }
        let node = self.take(key)?;
        self.wrong(key, node, "a command, and this is a comment")
    }

    /// `true` or `false`; not given is `false`.
    pub fn flag(&mut self, key: &'static str) -> bool {
        let node = self.take(key);
        node.and_then(|node| self.parse_value(key, node, values::parse_boolean))
            .unwrap_or(false)
    }

    /// A whole number that a `T` can hold.
    pub fn number<T: TryFrom<i128>>(&mut self, key: &'static str) -> Option<T> {
        self.quantity(key, Quantity::Number, values::parse_integer)
    }

    pub fn port(&mut self, key: &'static str) -> Option<u16> {
        self.quantity(key, Quantity::Port, values::parse_port)
    }

    /// One port or a list, sorted. Empty if the key is not given.
    pub fn ports(&mut self, key: &'static str) -> Vec<u16> {
        let Some(list) = self
            .take(key)
            .and_then(Node::as_list)
            .filter(|it| !it.is_empty())
        else {
            return self.port(key).into_iter().collect();
        };
        let misread = list
            .iter()
            .filter_map(|node| notation::warning(key, node, Quantity::Port, self.sources));
        self.problems.list.extend(misread);
        let ports = list
            .iter()
            .filter_map(|node| self.parse_value(key, node, values::parse_port));
        Vec::from_iter(std::collections::BTreeSet::from_iter(ports))
    }

    /// A length of time.
    pub fn duration(&mut self, key: &'static str) -> Option<Duration> {
        self.quantity(key, Quantity::Duration, values::parse_duration)
    }

    /// Parses the value that YAML has read, and warns if it is not the obvious one.
    fn quantity<T>(
        &mut self,
        key: &'static str,
        quantity: Quantity,
        parse: Parser<T>,
    ) -> Option<T> {
        let node = self.take(key)?;
        let warning = notation::warning(key, node, quantity, self.sources);
        self.problems.list.extend(warning);
        self.parse_value(key, node, parse)
    }

    /// Parses the value as it is written, whatever number YAML makes of it.
    pub fn parse_spelling<T>(&mut self, key: &'static str, parse: Parser<T>) -> Option<T> {
        let node = self.take(key)?;
        let Value::Scalar(number @ Json::Number(_)) = &node.value else {
            return self.parse_value(key, node, parse);
        };
        let warning = notation::spelling_warning(key, node, self.sources);
        self.problems.list.extend(warning);
        let written = self.sources.spelling(node.span, number);
        parse(&written).map_or_else(
            |error| self.refuse(key, node, &format!("`{written}`"), &error),
            Some,
        )
    }

    fn parse_value<T>(&mut self, key: &str, node: &Node, parse: Parser<T>) -> Option<T> {
        let parsed = match &node.value {
            Value::Scalar(Json::String(text)) => parse(text),
            Value::Scalar(value) => parse(&value.to_string()),
            _ => parse(""),
        };
        parsed.map_or_else(
            |error| self.refuse(key, node, &node.described(), &error),
            Some,
        )
    }

    fn refuse<T>(&mut self, key: &str, node: &Node, found: &str, error: &ParseError) -> Option<T> {
        let expected = error.expected();
        let mut problem = Problem::error(format!("`{key}` must be {expected}, and is {found}"));
        problem.help = error.reason().map(sentence);
        self.report(problem, node, "here")
    }

    /// A length of time that is to pass: nothing happens in none.
    pub fn span(&mut self, key: &'static str) -> Option<Duration> {
        let length = self.duration(key)?;
        if !length.is_zero() {
            return Some(length);
        }
        let node = self.take(key)?;
        self.wrong(key, node, "a duration above 0")
    }

    /// The length of time at `key` as a limit that says where it is set.
    pub fn limit(&mut self, key: &'static str) -> Option<TimeLimit> {
        let length = self.span(key)?;
        let place = self.sources.place(self.map.get(key)?.node.span);
        // The user has not written the file of an experiment, and it does not stay.
        let place = place.filter(|place| !place.source.path.ends_with(EXPERIMENT_FILE));
        let place = place.map(|place| format!(", {}", place.shown()));
        let from = format!("`{key}`{}", place.unwrap_or_default());
        Some(TimeLimit::new(length, from))
    }

    /// A number of bytes.
    pub fn size(&mut self, key: &'static str) -> Option<u64> {
        self.parse_spelling(key, |text| values::parse_size(text, SizeBase::Decimal))
    }

    pub fn one_of(&mut self, key: &'static str, words: &[&'static str]) -> Option<&'static str> {
        let (node, text) = (self.take(key)?, self.text(key)?);
        let found = words.iter().copied().find(|it| *it == text);
        found.or_else(|| self.wrong(key, node, &format!("one of {}", words.join(", "))))
    }

    /// The keys of another map, whose problems go to the same place.
    pub fn other(&mut self, map: &'a Map, keys: &'static [Key]) -> Fields<'a, '_> {
        Fields::new(map, keys, self.sources, self.problems)
    }

    /// A regular expression that searches output. It cannot look around, so its time is linear.
    pub fn pattern(&mut self, key: &'static str) -> Option<String> {
        self.check_pattern(key, |text| {
            let error = regex::Regex::new(text).err()?.to_string();
            // The lines before the reason only repeat the text.
            Some(error.rsplit("error: ").next()?.to_owned())
        })
    }

    /// A regular expression for command lines, which can look around.
    pub fn process_pattern(&mut self, key: &'static str) -> Option<String> {
        self.check_pattern(key, |text| {
            Some(fancy_regex::Regex::new(text).err()?.to_string())
        })
    }

    fn check_pattern(
        &mut self,
        key: &'static str,
        find_error: fn(&str) -> Option<String>,
    ) -> Option<String> {
        let text = self.text(key)?;
        // An expression is only known to be a pattern once it is evaluated.
        if text.contains("{{") {
            return Some(text);
        }
        let Some(error) = find_error(&text) else {
            return Some(text);
        };
        let node = self.take(key)?;
        let message = format!("`{text}` is not a regular expression: {error}");
        self.report(Problem::error(message), node, "here")
    }

    /// A list of texts; one text is a list as well.
    pub fn words(&mut self, key: &'static str) -> Option<Vec<String>> {
        let node = self.take(key)?;
        let list = match node.as_list() {
            Some(list) => list.iter().map(Node::as_str).collect::<Option<Vec<_>>>(),
            None => node.as_str().map(|one| one.split([' ', ',']).collect()),
        };
        match list {
            Some(list) => Some(
                list.into_iter()
                    .filter(|word| !word.is_empty())
                    .map(str::to_owned)
                    .collect(),
            ),
            None => self.wrong(key, node, "a list of words"),
        }
    }

    /// As [`Fields::words`], but one text is not split.
    pub fn texts(&mut self, key: &'static str) -> Option<Vec<String>> {
        if self.take(key)?.as_list().is_some() {
            self.words(key)
        } else {
            self.text(key).map(|it| vec![it])
        }
    }

    /// One command, a list of them, or a map by their names. Returns the names, if there are any, and the commands.
    pub fn named_commands(&mut self, key: &'static str) -> (Vec<String>, Vec<String>) {
        let node = self.take(key);
        let mut items = node.and_then(Node::as_list).into_iter().flatten();
        if let Some(item) = items.find(|item| item.as_map().is_some()) {
            let form =
                "a list of commands, or one map such as `{orders: ./orders, mails: ./mails}`";
            return self.wrong(key, item, form).unwrap_or_default();
        }
        let Some(map) = node.and_then(Node::as_map) else {
            let mut commands = self.texts(key).unwrap_or_default();
            commands.retain(|command| !command.trim().is_empty());
            return (Vec::new(), commands);
        };
        let named = map.iter().filter_map(|(name, entry)| {
            match entry.node.as_str().filter(|text| !text.trim().is_empty()) {
                Some(command) => Some((name.clone(), command.to_owned())),
                None => self.wrong(name, &entry.node, "a command"),
            }
        });
        named.unzip()
    }

    /// A map inside of this one.
    pub fn inner(&mut self, key: &'static str) -> Option<Fields<'a, '_>> {
        let node = self.take(key)?;
        match node.as_map() {
            Some(map) => Some(self.other(map, self.inner_keys(key))),
            None => self.wrong(key, node, "a map"),
        }
    }

    /// The keys that were not taken.
    pub fn rest(&self) -> Map {
        self.map
            .iter()
            .filter(|(key, _)| !self.taken.contains(&key.as_str()))
            .map(|(key, entry)| (key.clone(), entry.clone()))
            .collect()
    }

    /// Says that what was not taken means nothing here.
    pub fn finish(self, what: &str) {
        for (key, entry) in self.rest() {
            let problem = unknown(what, &key, &entry, self.sources);
            let declared = self.declared.iter().copied().flatten();
            let given = declared.filter(|outer| self.map.contains_key(outer.name));
            self.problems.push(match find_inner_hint(&key, given) {
                Some(hint) => problem.help(hint),
                None => problem.suggest(&key, self.taken.iter().copied()),
            });
        }
    }

    /// Says that `key`, if it is given, has no effect in this `situation`.
    pub fn report_idle(&mut self, key: &str, situation: &str, help: &str) {
        if let Some(entry) = self.map.get(key) {
            let problem = Problem::advice(format!("`{key}` has no effect {situation}")).help(help);
            self.problems
                .push(problem.at(self.sources, entry.key, "nothing reads this"));
        }
    }

    /// Says that `key` must be `expected`.
    pub fn wrong<T>(&mut self, key: &str, node: &Node, expected: &str) -> Option<T> {
        let message = format!("`{key}` must be {expected}, and is {}", node.described());
        self.report(Problem::error(message), node, "here")
    }

    /// Reports that `name` in `node` is not one of the `known` names of a `what`.
    pub fn report_unknown_name<'n>(
        &mut self,
        node: &Node,
        what: &str,
        name: &str,
        known: impl IntoIterator<Item = &'n str>,
    ) {
        let problem = Problem::error(format!("unknown {what} `{name}`")).suggest(name, known);
        self.report::<()>(problem, node, "here");
    }

    fn report<T>(&mut self, problem: Problem, node: &Node, label: &str) -> Option<T> {
        let known = self
            .map
            .values()
            .find(|entry| std::ptr::eq(&entry.node, node));
        let span = match known {
            Some(entry) if node.is_null() => entry.key,
            _ => node.span,
        };
        self.problems.push(problem.at(self.sources, span, label));
        None
    }
}

/// Why a step is incomplete, and what to write.
pub struct Incomplete {
    pub message: String,
    pub help: String,
}

pub fn incomplete(message: impl Into<String>, help: impl Into<String>) -> Incomplete {
    Incomplete {
        message: message.into(),
        help: help.into(),
    }
}

/// An error about a key that means nothing in `what`.
pub fn unknown(what: &str, key: &str, entry: &Entry, sources: &Sources) -> Problem {
    Problem::error(format!("unknown key `{key}` in {what}")).at(
        sources,
        entry.key,
        "means nothing here",
    )
}

/// The reason of a [`ParseError`] as a sentence.
pub fn sentence(reason: &str) -> String {
    format!("{}.", banquet_system::text::capitalize(reason))
}
