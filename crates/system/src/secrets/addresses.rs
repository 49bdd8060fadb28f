//! Finds credentials in URLs, webhooks and the addresses of databases.

use std::ops::Range;

use super::names;
use crate::encoding::percent_decode;

/// Parts of URLs whose path is the credential.
const WEBHOOKS: [&str; 7] = [
    "api.telegram.org/bot",
    "discord.com/api/webhooks/",
    "discordapp.com/api/webhooks/",
    "hc-ping.com/",
    "hooks.slack.com/",
    "hooks.zapier.com/",
    "webhook.office.com/",
];
/// A shorter name before the `@` of a URL is that of a user.
const SHORTEST_TOKEN: usize = 16;
const SHORTEST_PATH: usize = 8;
/// A longer part of a path is probably generated.
const LONGEST_WORD: usize = 13;

/// The credentials of the addresses in `text`, as written and decoded.
pub(super) fn find_credentials(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices("://") {
        if let Some(span) = locate_password(text, at) {
            found.extend([text[span.clone()].to_owned(), percent_decode(&text[span])]);
        }
        let address = address_after(text, at);
        if WEBHOOKS.iter().any(|start| address.contains(start)) {
            found.extend(find_in_webhook(address));
        }
    }
    // Go's driver for MySQL writes an address as `user:PASSWORD@tcp(host)/database`.
    if let Some((before, _)) = text.split_once("@tcp(").or(text.split_once("@unix(")) {
        let login = before.rsplit(' ').next().unwrap_or(before);
        found.extend(password_of(
            login.rsplit("://").next().unwrap_or(login),
            ':',
        ));
    }
    if let Some((_, rest)) = text.split_once("jdbc:oracle:thin:") {
        found.extend(
            rest.split_once('@')
                .and_then(|(login, _)| password_of(login, '/')),
        );
    }
    found
}

/// The credentials that only the name of the setting or variable reveals.
pub(super) fn find_by_name(name: &str, value: &str) -> Vec<String> {
    let address = value.find("://").map(|at| address_after(value, at));
    if names::has_word(name, &["webhook", "webhooks", "hook"]) {
        return address.map(find_in_webhook).unwrap_or_default();
    }
    // As in `BASIC_AUTH=user:password` and `NEO4J_AUTH=user/password`.
    if address.is_none() && is_login(name, value) {
        return password_of(value, ':')
            .or_else(|| password_of(value, '/'))
            .into_iter()
            .collect();
    }
    if !names::has_word(name, &["dsn"]) {
        return Vec::new();
    }
    match address.unwrap_or(value).rsplit_once('@') {
        // Sentry has its key in place of a user.
        Some((login, _)) if value.starts_with("http") => {
            login.split(':').map(String::from).collect()
        }
        Some((login, _)) => password_of(login, ':').into_iter().collect(),
        None => Vec::new(),
    }
}

/// Where the password or token is in the URL whose `://` is at the byte `at`.
pub(super) fn locate_password(text: &str, at: usize) -> Option<Range<usize>> {
    let address = address_after(text, at);
    let authority = &address[..address.find(['/', '?', '#']).unwrap_or(address.len())];
    // A password with a slash in it is wrong, and printed all the same.
    let port = authority.rsplit_once(':').map(|(_, port)| port);
    let is_cut = port.is_some_and(|port| {
        port.contains(|letter: char| !letter.is_ascii_digit()) && !port.ends_with([']', '}'])
    });
    let authority = if is_cut && !authority.contains('@') {
        address
    } else {
        authority
    };
    let (login, _) = authority.rsplit_once('@')?;
    let start = at + "://".len();
    let is_web = text[..at].ends_with("http") || text[..at].ends_with("https");
    match login.split_once(':').unwrap_or((login, "")) {
        (token, "" | "x-oauth-basic") => {
            let is_token = names::is_random(token) || (is_web && token.len() >= SHORTEST_TOKEN);
            is_token.then(|| start..start + token.len())
        }
        (user, password) if user != password => Some(start + user.len() + 1..start + login.len()),
        _ => None,
    }
}

fn is_login(name: &str, value: &str) -> bool {
    let user = value.split([':', '/']).next().unwrap_or(value);
    names::has_word(name, &["auth", "creds", "credentials"])
        && names::is_credential(name, value)
        && !names::is_place(value)
        && !value.ends_with(".json")
        && user
            .chars()
            .all(|letter| letter.is_alphanumeric() || "._-@".contains(letter))
}

fn address_after(text: &str, at: usize) -> &str {
    let rest = &text[at + "://".len()..];
    let end = rest.find(|letter: char| letter.is_whitespace() || "\"'`<>\\".contains(letter));
    &rest[..end.unwrap_or(rest.len())]
}

pub(super) fn password_of(login: &str, separator: char) -> Option<String> {
    let (user, password) = login.split_once(separator)?;
    (user != password).then(|| password.to_owned())
}

/// A hook between members, such as `http://web/hooks/orders`, has no credential.
fn find_in_webhook(address: &str) -> Vec<String> {
    let address = address.split(['?', '#']).next().unwrap_or(address);
    let Some((host, path)) = address.trim_end_matches('/').split_once('/') else {
        return Vec::new();
    };
    let mut found: Vec<&str> = path
        .split('/')
        .filter(|part| names::is_random(part))
        .collect();
    let is_public = host.contains('.') && !host.starts_with("127.");
    let is_word = |text: &str| {
        text.len() <= LONGEST_WORD && text.chars().all(|letter| letter.is_ascii_lowercase())
    };
    let last = path.rsplit('/').next().unwrap_or(path);
    if is_public
        || last.len() > LONGEST_WORD
        || last.contains(|letter: char| letter.is_ascii_digit())
    {
        let parts = [path, last].into_iter();
        found.extend(parts.filter(|part| part.len() >= SHORTEST_PATH && !is_word(part)));
    }
    found.into_iter().map(String::from).collect()
}
