//! The keys of plugins as Markdown lists, for the plugins' pages and docs/reference/common-keys.md.

use std::fmt::Write;

use super::common_keys::{self, Group};
use super::key::Key;

/// The name of a plugin and its keys.
pub type Plugin = (String, Vec<Key>);

/// Lists the keys of `plugins`, which are of one kind and share a page.
///
/// Common keys become links. Keys without effect, and those that the page has `described` for an
/// earlier kind, are only named. The keys that this call describes are added to `described`.
pub fn render(plugins: &[Plugin], groups: &[Group], described: &mut Vec<Key>) -> String {
    let groups: Vec<&Group> = groups
        .iter()
        .filter(|group| plugins.iter().any(|(_, keys)| group.applies_to(keys)))
        .collect();
    // Each list with its heading. The first one is for all plugins and has none.
    let mut lists = vec![(String::new(), String::new())];
    let (mut repeated, mut ignored) = (Vec::new(), Vec::new());
    let mut seen = Vec::new();
    for key in plugins.iter().flat_map(|(_, keys)| keys) {
        if seen.contains(&key) || groups.iter().any(|group| group.keys.contains(key)) {
            continue;
        }
        seen.push(key);
        if key.meaning.starts_with("Without effect") {
            ignored.push(quote(&key.name));
        } else if described.contains(key) {
            repeated.push(quote(&key.name));
        } else {
            described.push(key.clone());
            let heading = restriction(plugins, key);
            match lists.iter_mut().find(|(known, _)| *known == heading) {
                Some((_, list)) => list.push_str(&item(key)),
                None => lists.push((heading, item(key))),
            }
        }
    }
    lists.retain(|(_, list)| !list.is_empty());
    let mut text: String = lists
        .iter()
        .flat_map(|(heading, list)| ["\n", heading.as_str(), list.as_str()])
        .collect();
    let links = groups.iter().map(|group| {
        let title = group.title.to_lowercase();
        format!("[{title}](../../{}#{title})", common_keys::PATH)
    });
    for (label, names) in [
        ("As above", repeated),
        ("Common keys", links.collect()),
        ("Without effect", ignored),
    ] {
        if !names.is_empty() {
            let _ = writeln!(text, "\n{label}: {}.", names.join(", "));
        }
    }
    text
}

/// The heading for a key that only some of the plugins have; empty if all have it.
fn restriction(plugins: &[Plugin], key: &Key) -> String {
    let names = |has_key: bool| -> Vec<String> {
        plugins
            .iter()
            .filter(|(_, keys)| keys.contains(key) == has_key)
            .map(|(name, _)| quote(name))
            .collect()
    };
    let (with, without) = (names(true), names(false));
    match without.len() {
        0 => String::new(),
        few if few < with.len() => format!("Not with {}:\n\n", without.join(", ")),
        _ => format!("Only with {}:\n\n", with.join(", ")),
    }
}

/// One line of a list: ``- `tags` (list, default `all`): Tags to run.``
pub fn item(key: &Key) -> String {
    let default = key.default.as_deref().map(|default| match default {
        "required" => default.to_owned(),
        _ => format!("default {default}"),
    });
    let form = short_form(key).map(str::to_owned);
    let details: Vec<String> = form.into_iter().chain(default).collect();
    if details.is_empty() {
        format!("- `{}`: {}\n", key.name, key.meaning)
    } else {
        format!(
            "- `{}` ({}): {}\n",
            key.name,
            details.join(", "),
            key.meaning
        )
    }
}

/// The type of a key, unless its description or its default implies it.
fn short_form(key: &Key) -> Option<&str> {
    let meaning = key.meaning.to_lowercase();
    let default = key.default.as_deref().unwrap_or_default().trim_matches('`');
    match key.form.as_str() {
        "text" | "any value" | "whole number" => None,
        "seconds" if meaning.contains("seconds") => None,
        "true or false" if meaning.contains("whether") || default.parse::<bool>().is_ok() => None,
        "true or false" => Some("boolean"),
        "text or list of text" | "whole number or list of whole number" => Some("list"),
        "map of text" => Some("map"),
        form => Some(form),
    }
}

fn quote(name: &str) -> String {
    format!("`{name}`")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(name: &str, form: &str, default: Option<&str>, meaning: &str) -> Key {
        Key {
            name: name.into(),
            form: form.into(),
            default: default.map(Into::into),
            meaning: meaning.into(),
        }
    }

    #[test]
    fn each_key_is_described_once() {
        let sudo = key("sudo", "true or false", Some("`true`"), "Use sudo.");
        let no_sudo = key("sudo", "true or false", Some("`false`"), "Use sudo.");
        let tags = key("tags", "text or list of text", None, "Tags.");
        let old = key("old", "any value", None, "Without effect: obsolete.");
        let groups = [Group {
            title: "Instance",
            keys: vec![sudo.clone()],
        }];
        let plugins = [
            ("a".to_owned(), vec![sudo, tags.clone(), old.clone()]),
            ("b".to_owned(), vec![no_sudo, tags.clone(), old]),
        ];
        let mut described = Vec::new();
        assert_eq!(
            render(&plugins, &groups, &mut described),
            "\n- `tags` (list): Tags.\n\
             \nOnly with `b`:\n\n- `sudo` (default `false`): Use sudo.\n\
             \nCommon keys: [instance](../../docs/reference/common-keys.md#instance).\n\
             \nWithout effect: `old`.\n"
        );
        let next_kind = [("c".to_owned(), vec![tags])];
        assert_eq!(
            render(&next_kind, &groups, &mut described),
            "\nAs above: `tags`.\n"
        );
    }
}
