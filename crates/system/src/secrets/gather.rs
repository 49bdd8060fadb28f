//! Finds the secrets in settings, states and environments.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

use super::embedded::{self, Syntax};
use super::forms::forms;
use super::matcher::Around;
use super::names::{self, is_secret};
use super::{addresses, files, shapes};

/// Keys whose values name users.
const USERS: [&str; 2] = ["user", "username"];
/// Words in the names of settings whose items are `NAME=value`.
const VARIABLE_LISTS: [&str; 8] = [
    "args",
    "env",
    "environment",
    "release",
    "to",
    "upgrade",
    "variables",
    "vars",
];
/// What a line may begin with before its key.
const OPENING: [char; 5] = [' ', '\t', '-', '{', ','];

/// A value that is longer is masked line by line, and long lines in pieces of this many bytes.
const LONGEST: usize = 4096;

/// How sure it is that a value is a secret, the surest last; of a short one that decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    /// A variable of the workstation that is named like a secret.
    Environment,
    /// A setting, or something that a driver noted.
    Setting,
    /// The project names it in `secrets`.
    Declared,
}

/// Values that must not be shown, as they are found.
#[derive(Clone, Default)]
pub struct Gather {
    /// Names of keys and variables that the project declares.
    declared: BTreeSet<String>,
    /// Names of users, which are no secrets where they are passwords as well.
    users: BTreeSet<String>,
    values: BTreeMap<String, Source>,
}

impl Gather {
    /// Also keys and variables of these names hold secrets, of whatever length.
    pub fn declaring(names: impl IntoIterator<Item = String>) -> Self {
        Self {
            declared: names.into_iter().collect(),
            ..Self::default()
        }
    }

    /// The secrets of a tree of settings: all text and all numbers below names of secrets, and
    /// passwords in addresses and command lines.
    pub fn tree(&mut self, tree: &Value) {
        self.note_users(tree);
        self.visit("", None, tree);
    }

    /// As [`Gather::tree`], without the entries that are the same in `before`.
    pub fn changes(&mut self, map: &Map<String, Value>, before: &Map<String, Value>) {
        self.note_users_of_map(map);
        // Such a key gets its meaning from the keys beside it.
        if map.contains_key("value") {
            return self.map("", None, map);
        }
        for (key, value) in map {
            if before.get(key) != Some(value) {
                self.visit(key, None, value);
            }
        }
    }

    /// A variable of the workstation.
    pub fn variable(&mut self, name: &str, value: &str) {
        if self.declared.contains(name) {
            self.add(value, Source::Declared);
        } else if is_secret(name, value) {
            self.add(value, Source::Environment);
        }
        self.text(name, value, Source::Environment);
    }

    /// The credentials in a command line, such as `PGPASSWORD=… psql` or `curl -u user:…`.
    pub fn command(&mut self, text: &str) {
        self.text("", text, Source::Setting);
    }

    /// The credentials in a script, a configuration file, or a file such as `.netrc`, whose content is `text`.
    pub fn file(&mut self, path: &Path, text: &str) {
        for value in files::find_credentials(path, text) {
            self.add(&value, Source::Environment);
        }
    }

    /// All variables of this process.
    pub fn environment(&mut self) {
        for (name, value) in crate::process::variables() {
            self.variable(&name, &value);
        }
    }

    /// A value that is a secret, wherever it comes from.
    pub fn value(&mut self, value: &str) {
        self.add(value, Source::Setting);
    }

    /// What looks like a secret in a file that cannot be read as settings: `name: value` and
    /// `NAME=value`, line by line.
    pub fn lines(&mut self, text: &str) {
        let settings = || text.lines().filter_map(setting);
        let users = settings().filter(|(name, _)| USERS.contains(name));
        self.users.extend(users.map(|(_, user)| user.to_owned()));
        for (name, value) in settings() {
            if is_secret(name, value) || self.declared.contains(name) {
                self.add(value, Source::Setting);
            }
        }
        for line in text.lines() {
            self.text("", line.trim_start_matches(OPENING), Source::Setting);
        }
    }

    /// The values, in no order that means anything.
    pub fn into_values(self) -> Vec<String> {
        self.values.into_keys().collect()
    }

    /// All forms of all values that can be distinguished from ordinary text.
    pub(super) fn patterns(self) -> BTreeMap<String, Around> {
        let mut patterns = BTreeMap::new();
        for (value, source) in self.values {
            let Some(around) = around(&value, source) else {
                continue;
            };
            let forms = match value.chars().count() {
                0..=3 => BTreeSet::from([value.clone()]),
                _ => forms(&value),
            };
            for form in forms.into_iter().filter(|form| !form.is_empty()) {
                // Encoded it is no word of any language.
                let around = if form == value { around } else { Around::Any };
                let known = patterns.entry(form).or_insert(around);
                *known = around.min(*known);
            }
        }
        patterns
    }

    fn note_users(&mut self, value: &Value) {
        match value {
            Value::Object(map) => self.note_users_of_map(map),
            Value::Array(list) => list.iter().for_each(|value| self.note_users(value)),
            _ => {}
        }
    }

    fn note_users_of_map(&mut self, map: &Map<String, Value>) {
        for (key, value) in map {
            match value {
                Value::String(user) if USERS.contains(&key.as_str()) => {
                    self.users.insert(user.clone());
                }
                _ => self.note_users(value),
            }
        }
    }

    /// `room` is the name of a key further up below which all is secret.
    fn visit(&mut self, name: &str, room: Option<&str>, value: &Value) {
        if self.declared.contains(name) {
            return self.declare(value);
        }
        match value {
            Value::Object(map) => self.map(name, room, map),
            Value::Array(list) => {
                let room = room.or_else(|| names::is_room(name).then_some(name));
                for value in list {
                    let assignment = value.as_str().and_then(variable).filter(|(_, value)| {
                        room.is_some()
                            || holds_variables(name)
                            || !value.contains(char::is_whitespace)
                    });
                    match assignment {
                        Some((name, value)) => self.visit(name, room, &value.into()),
                        None => self.visit("", room, value),
                    }
                }
            }
            Value::String(text) => {
                let inside = room.is_some_and(|room| !names::is_beside(name, room));
                if (inside && !names::is_known(name, text)) || is_secret(name, text) {
                    self.add(text, Source::Setting);
                }
                self.text(name, text, Source::Setting);
            }
            Value::Number(number) => {
                let inside = room.is_some_and(|room| !names::is_beside(name, room));
                if inside || names::has_numbers(name) {
                    self.add(&number.to_string(), Source::Setting);
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn map(&mut self, name: &str, room: Option<&str>, map: &Map<String, Value>) {
        // An output of Terraform: `{sensitive: true, type: …, value: …}`.
        if let (Some(Value::Bool(is_sensitive)), Some(value)) =
            (map.get("sensitive"), map.get("value"))
            && map.contains_key("type")
            && map.len() == 3
        {
            if *is_sensitive {
                self.sensitive(value);
            }
            return self.visit(name, room, value);
        }
        // A list of variables or tags: `{name: DB_PASS, value: …}`.
        let label = ["name", "key", "variable"]
            .iter()
            .find_map(|key| map.get(*key)?.as_str());
        if let (Some(label), Some(value)) = (label, map.get("value"))
            && map.len() <= 3
        {
            return self.visit(label, room, value);
        }
        let room = room.or_else(|| names::is_room(name).then_some(name));
        for (key, value) in map {
            self.visit(key, room, value);
        }
    }

    /// All below a key that the project declares.
    fn declare(&mut self, value: &Value) {
        match value {
            Value::Object(map) => map.values().for_each(|value| self.declare(value)),
            Value::Array(list) => list.iter().for_each(|value| self.declare(value)),
            Value::String(text) => self.add(text, Source::Declared),
            Value::Number(number) => self.add(&number.to_string(), Source::Declared),
            Value::Null | Value::Bool(_) => {}
        }
    }

    /// All below `value`, except texts so short that masking them would garble ordinary output.
    fn sensitive(&mut self, value: &Value) {
        match value {
            Value::Object(map) => map.values().for_each(|value| self.sensitive(value)),
            Value::Array(list) => list.iter().for_each(|value| self.sensitive(value)),
            _ if crate::text::unquoted(value).chars().count() < 3 => {}
            _ => self.declare(value),
        }
    }

    /// The credentials inside of a text, which is the value of `name`.
    fn text(&mut self, name: &str, text: &str, source: Source) {
        let mut found = embedded::find_credentials(text, Syntax::Plain);
        if text.contains(['/', '@', ':']) {
            found.extend(addresses::find_by_name(name, text));
        }
        for value in found {
            self.add(&value, source);
        }
        if names::is_private_key(text) {
            self.add(text, source);
        }
    }

    fn add(&mut self, value: &str, source: Source) {
        let known = source != Source::Declared
            && (names::is_known("", value)
                || names::is_reference(value)
                || self.users.contains(value));
        if value.trim().is_empty() || known {
            return;
        }
        // Laravel writes its key with this prefix.
        let token = value
            .strip_prefix("base64:")
            .unwrap_or(shapes::strip_scheme(value));
        if token.len() < value.len() {
            self.add(token, source);
        }
        if let Some(password) = decode_basic_password(token) {
            self.add(&password, source);
        }
        // Logs show text line by line; in a variable the lines of a key may be joined by `\n`.
        let lines = value
            .lines()
            .flat_map(|line| line.split("\\n"))
            .map(str::trim);
        let lines = lines.filter(|line| !line.is_empty() && !names::is_fence(line));
        let pieces = lines.flat_map(pieces);
        let whole = [value, value.trim()]
            .into_iter()
            .filter(|it| it.len() <= LONGEST);
        for text in pieces.chain(whole) {
            let noted = self.values.entry(text.to_owned()).or_insert(source);
            *noted = source.max(*noted);
        }
    }
}

/// What must stand around a value; none where it cannot be distinguished from ordinary text.
fn around(value: &str, source: Source) -> Option<Around> {
    let all = |is: fn(char) -> bool| value.chars().all(is);
    Some(match value.chars().count() {
        0 => return None,
        1 | 2 if source < Source::Declared => return None,
        3 if source < Source::Setting => return None,
        1..=3 => Around::NoWord,
        4..=7 if source == Source::Environment => Around::NoWord,
        4..=7 if all(|it| it.is_ascii_digit()) => Around::NoDigit,
        // `test` is in `latest`.
        4..=5 if all(char::is_alphabetic) => Around::NoWord,
        _ => Around::Any,
    })
}

/// A long line in pieces.
fn pieces(line: &str) -> impl Iterator<Item = &str> {
    let mut rest = line;
    std::iter::from_fn(move || {
        let (piece, left) = rest.split_at(rest.floor_char_boundary(LONGEST));
        rest = left;
        (!piece.is_empty()).then_some(piece)
    })
}

/// Name and value of a line `name: value`, as YAML and JSON have it.
fn setting(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.trim_start_matches(OPENING).split_once(':')?;
    let value = value.trim().trim_end_matches(['}', ',']);
    Some((unquoted(name.trim()), unquoted(value)))
}

fn unquoted(text: &str) -> &str {
    text.trim_matches(['"', '\''])
}

/// Name and value of a variable that is written `NAME=value`, with or without quotes around it.
fn variable(text: &str) -> Option<(&str, &str)> {
    let (name, value) = text.split_once('=')?;
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    (!name.is_empty() && name.chars().all(is_name)).then(|| (name, unquoted(value)))
}

/// Whether the setting `name` holds variables. In other lists, `NAME=value more` is a command.
fn holds_variables(name: &str) -> bool {
    names::has_word(name, &VARIABLE_LISTS)
}

/// The password in the value of a header `Authorization: Basic …`.
fn decode_basic_password(value: &str) -> Option<String> {
    let login = String::from_utf8(STANDARD.decode(value).ok()?).ok()?;
    addresses::password_of(&login, ':').filter(|password| !password.contains(char::is_control))
}
