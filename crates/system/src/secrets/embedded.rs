//! Finds credentials inside a text: in assignments, options, headers, JSON, SQL and connection strings.

use super::names::{self, Says, first_word};
use super::{addresses, commands, shapes};
use crate::dotenv;
use crate::encoding::percent_decode;

/// What stands before a quoted password in SQL.
const SQL_PHRASES: [&str; 2] = ["password '", "identified by '"];
/// Options such as `--no-password` and `--ask-pass` take no value.
const SWITCH_PREFIXES: [&str; 6] = ["ask-", "no-", "prompt-", "show-", "skip-", "with-"];

/// What kind of text is searched.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Syntax {
    /// A command, a value or a line of a log.
    Plain,
    /// A line of a program, in which the right side of `token=response` is code.
    Code,
}

/// The credentials in `text`.
pub(super) fn find_credentials(text: &str, syntax: Syntax) -> Vec<String> {
    let mut found = addresses::find_credentials(text);
    found.extend(commands::find_passwords(text));
    found.extend(find_parameters(text));
    let mut literals = find_assignments(text, syntax);
    literals.extend(find_options(text));
    literals.extend(find_fields(text));
    literals.extend(find_elements(text));
    literals.extend(find_sql_passwords(text));
    literals.retain(|value| !names::is_path(value));
    literals.extend(shapes::find_tokens(text).map(|span| &text[span]));
    for (name, default) in dotenv::find_defaults(text) {
        if names::is_credential(name, default) {
            literals.push(default);
        }
    }
    found.extend(literals.into_iter().map(String::from));
    found.retain(|value| !value.is_empty() && !names::is_placeholder(value));
    found
}

/// The credential in a line of a configuration file: `password = value`, `token: value` or `requirepass value`.
pub(super) fn find_setting(line: &str) -> Option<&str> {
    let line = line.trim().trim_start_matches("- ");
    let line = line.strip_prefix("export ").unwrap_or(line);
    let (name, rest) = line.split_at(line.find(|letter| !is_in_name(letter) && letter != '.')?);
    let value = match rest.trim_start().strip_prefix(['=', ':']) {
        Some(value) => value.trim_start(),
        None if ["requirepass", "masterauth"].contains(&name) => rest.trim_start(),
        None => return None,
    };
    let value = if value.starts_with(['"', '\'']) {
        first_word(value)
    } else if value.starts_with(['[', '|', '>', '#', '!', '&', '*']) {
        return None;
    } else {
        value.split(" #").next()?.trim_end()
    };
    (names::is_credential(name, value) && !names::is_placeholder(value)).then_some(value)
}

fn is_in_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_' || letter == '-'
}

/// Splits `text` before the name at its end.
fn split_last_name(text: &str) -> (&str, &str) {
    text.split_at(text.trim_end_matches(is_in_name).len())
}

/// `NAME=value`, `--name=value`, and `Password=value;` of a connection string.
fn find_assignments(text: &str, syntax: Syntax) -> Vec<&str> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices('=') {
        let (before, name) = split_last_name(&text[..at]);
        let rest = &text[at + 1..];
        if name.is_empty() || rest.starts_with('=') {
            continue;
        }
        let is_variable = !name.contains(char::is_lowercase);
        let is_quoted = rest.starts_with(['"', '\'']);
        let is_in_list = before.ends_with([';', '?', '&']);
        let is_literal = is_variable || is_quoted || is_in_list || name.starts_with('-');
        if syntax == Syntax::Code && !is_literal {
            continue;
        }
        let is_connection_string =
            before.trim_end().ends_with(';') && name.starts_with(char::is_uppercase);
        let value = if is_connection_string && !is_variable && !is_quoted {
            rest.split([';', '"', '\'', '\n']).next().unwrap_or(rest)
        } else {
            first_word(rest)
        };
        let is_secret = match names::says(name) {
            Says::Nothing => is_connection_string && name.eq_ignore_ascii_case("pwd"),
            // Alone, `KEY` is more often that of an entry than that of a lock.
            _ if is_variable && name != "KEY" => names::is_secret(name, value),
            Says::Secret => !names::is_known(name, value),
            _ => names::is_credential(name, value),
        };
        if is_secret {
            found.push(value);
        }
    }
    found
}

/// `--password value` and `-storepass value`.
fn find_options(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices('-') {
        if text[..at].ends_with(is_in_name) {
            continue;
        }
        let option = text[at..].trim_start_matches('-');
        let rest = option.trim_start_matches(is_in_name);
        let name = &option[..option.len() - rest.len()];
        let is_switch = SWITCH_PREFIXES.iter().any(|start| name.starts_with(start));
        if is_switch || !rest.starts_with(' ') {
            continue;
        }
        let value = first_word(rest.trim_start_matches(' '));
        // The second is the form of OpenSSL, which `commands` knows.
        let is_other = value.starts_with(['-', '\\']) || value.starts_with("pass:");
        if !is_other && names::is_credential(name, value) {
            found.push(value);
        }
    }
    found
}

/// Parameters of a URL that are credentials only there.
fn find_parameters(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for parameter in text.split(['?', '&']).skip(1) {
        let Some((name, rest)) = parameter.split_once('=') else {
            continue;
        };
        if !name.chars().all(is_in_name) {
            continue;
        }
        let value = first_word(rest);
        let is_secret = match name.to_ascii_lowercase().rsplit(['-', '_']).next() {
            Some("sig" | "signature") => value.len() >= 8,
            Some("key" | "code") if names::is_random(value) => true,
            _ => names::is_credential(name, value),
        };
        if is_secret {
            found.extend([value.to_owned(), percent_decode(value)]);
        }
    }
    found
}

/// `"password": "value"` of JSON, and headers such as `X-Api-Key: value`.
fn find_fields(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices(':') {
        let label = text[..at].trim_end_matches(['"', '\'', '\\']);
        let (before, name) = split_last_name(label);
        let rest = text[at + 1..].trim_start_matches(' ');
        let value = if label.len() < at {
            let quoted = rest.trim_start_matches('\\');
            if !quoted.starts_with(['"', '\'']) {
                continue;
            }
            first_word(quoted).trim_end_matches('\\')
        } else if is_header(before, name) {
            header_value(before, rest)
        } else {
            continue;
        };
        if names::is_credential(name, value) {
            found.push(shapes::strip_scheme(value));
        }
    }
    found
}

fn is_header(before: &str, name: &str) -> bool {
    let option = before.trim_end_matches([' ', '=', '"', '\'', '\\']);
    option.ends_with("-H")
        || option.ends_with("--header")
        || name.eq_ignore_ascii_case("authorization")
        || name.starts_with("X-")
}

/// Without quotes, the value is one word, or a scheme and one word.
fn header_value<'a>(before: &str, rest: &'a str) -> &'a str {
    if before.ends_with(['"', '\'']) {
        let value = rest.split(['"', '\'', '\\', '\n']).next();
        value.unwrap_or(rest).trim_end()
    } else {
        first_word(shapes::strip_scheme(rest))
    }
}

/// `<password>value</password>` of XML.
fn find_elements(text: &str) -> Vec<&str> {
    let elements = text
        .split('<')
        .skip(1)
        .filter_map(|part| part.split_once('>'));
    elements
        .filter(|(name, value)| {
            name.chars().all(is_in_name)
                && names::is_credential(name, value.trim())
                && text.contains(&format!("</{name}>"))
        })
        .map(|(_, value)| value.trim())
        .collect()
}

fn find_sql_passwords(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices('\'') {
        let before = &text.as_bytes()[..=at];
        let follows_phrase = SQL_PHRASES.iter().any(|phrase| {
            let start = before.len().saturating_sub(phrase.len());
            before[start..].eq_ignore_ascii_case(phrase.as_bytes())
        });
        let value = first_word(&text[at..]);
        // The quote can also end a text, as in `echo 'no password '`.
        if follows_phrase && !value.contains(char::is_whitespace) {
            found.push(value);
        }
    }
    found
}
