//! Shows the right form of a step whose keys were written in its line, such as `kill web for 2s`.

use banquet_sdk::values::parse_duration;

use super::form::{Form, Syntax};
use super::options::OPTIONS;

/// The step as an item of `steps`. None if `text` is not an action and members, followed by keys.
pub(super) fn rewrite(text: &str, is_member: impl Fn(&str) -> bool) -> Option<String> {
    let (word, rest) = text.split_once(' ')?;
    let form = Form::named(word)?;
    let rest = rest
        .strip_prefix("for ")
        .filter(|_| form.polls)
        .unwrap_or(rest);
    if form.polls && !is_member(rest) && parse_duration(rest).is_ok() {
        return Some(format!("- sleep {rest}"));
    }
    let words = Vec::from_iter(rest.split(' '));
    let (members, tail) = words.split_at(words.iter().position(|it| !is_member(it))?);
    // In `exec db web: uptime`, the colon follows the last member.
    if members.is_empty()
        || tail[0].strip_suffix(':').is_some_and(&is_member)
        || !form.is_line()
        || form.syntax == Syntax::Text
    {
        return None;
    }
    let mut keys = read_keys(form, tail)?;
    // A wait needs any one of several keys.
    let needed = form
        .needs
        .filter(|_| form.conditions.is_empty())
        .and_then(|it| it.split_once(": "));
    let needed = needed.filter(|(name, _)| !keys.iter().any(|(key, _)| key == name));
    keys.insert(0, ("step", format!("{word} {}", members.join(" "))));
    let mut entries = Vec::from_iter(
        keys.iter()
            .map(|(key, value)| format!("{key}: {}", scalar(value))),
    );
    entries.extend(needed.map(|(key, example)| format!("{key}: {example}")));
    Some(format!("- {{{}}}", entries.join(", ")))
}

/// Accepts `for 2s`, `for: 2s`, `for=2s` and `--for 2s`.
fn read_keys(form: &Form, words: &[&str]) -> Option<Vec<(&'static str, String)>> {
    let mut keys: Vec<(&str, String)> = Vec::new();
    for word in words {
        let (name, value) = word.split_once(['=', ':']).unwrap_or((word, ""));
        let mut known = form.keys().chain(OPTIONS);
        let key = known.find(|it| *it == name.trim_start_matches("--") && !value.starts_with("//"));
        match (key, keys.last_mut()) {
            (_, Some(("command", text))) | (None, Some((_, text))) => {
                *text = format!("{text} {word}").trim().into();
            }
            (Some(key), _) => keys.push((key, value.into())),
            (None, None) => keys.push((implied_key(form, word)?, (*word).into())),
        }
    }
    keys.iter()
        .all(|(_, value)| !value.is_empty())
        .then_some(keys)
}

/// The key of a value that stands right after the members.
fn implied_key(form: &Form, value: &str) -> Option<&'static str> {
    let candidates: &[&str] = if value.trim_end_matches('%').parse::<u16>().is_ok() {
        &["percent", "rate", "by", "port"]
    } else if parse_duration(value).is_ok() {
        &["by", "for"]
    } else if form.conditions.is_empty() {
        &["command"]
    } else {
        &[]
    };
    candidates.iter().copied().find(|it| form.has_key(it))
}

pub(super) fn scalar(text: &str) -> String {
    let is_plain = |it: char| it.is_alphanumeric() || " -_*|>./%".contains(it);
    if text.starts_with(|it: char| it.is_alphanumeric() || it == '/') && text.chars().all(is_plain)
    {
        text.into()
    } else {
        serde_json::Value::from(text).to_string()
    }
}
