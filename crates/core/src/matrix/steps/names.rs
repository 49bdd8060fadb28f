//! Whom a fault concerns: suites by name, by pattern (`web*`) or by role.

use std::collections::HashSet;

use super::super::Instance;
use crate::matrix::model::choice::Share;

/// The suites of `members` that `name` means: the one of that name, else those that match it as a
/// pattern (`*` any letters, `?` one), else those with that role.
pub(crate) fn meant<'a>(name: &str, members: &[&'a Instance]) -> Vec<&'a str> {
    let suites = |wanted: &dyn Fn(&Instance) -> bool| -> Vec<&'a str> {
        let mut seen = HashSet::new();
        let suites = members.iter().filter(|member| wanted(member));
        let suites = suites.map(|member| member.suite.as_str());
        suites.filter(|suite| seen.insert(*suite)).collect()
    };
    if let Some(role) = name.strip_prefix("role:") {
        return suites(&|member| member.roles.iter().any(|it| it == role));
    }
    let exact = suites(&|member| member.suite == name);
    if !exact.is_empty() {
        return exact;
    }
    if is_pattern(name) {
        suites(&|member| matches(name, &member.suite))
    } else {
        suites(&|member| name == "all" || member.roles.iter().any(|role| role == name))
    }
}

/// How a step chooses among members when it runs.
#[derive(Clone, Copy)]
pub(super) enum Selector {
    Random(Share),
    Busiest,
}

/// The two parts of `any:web*`.
pub(super) fn share(name: &str) -> Option<(Selector, &str)> {
    let (word, of) = name.split_once(':')?;
    let selector = match word {
        "any" => Selector::Random(Share::Any),
        "minority" => Selector::Random(Share::Minority),
        "half" => Selector::Random(Share::Half),
        "majority" => Selector::Random(Share::Majority),
        "busiest" => Selector::Busiest,
        _ => return None,
    };
    Some((selector, of))
}

/// `name` without `role:`.
pub(super) fn plain(name: &str) -> &str {
    name.strip_prefix("role:").unwrap_or(name)
}

/// Whether the name may mean several suites.
pub(crate) fn is_pattern(name: &str) -> bool {
    name.contains(['*', '?'])
}

fn matches(pattern: &str, name: &str) -> bool {
    let mut letters = pattern.chars();
    match letters.next() {
        None => name.is_empty(),
        Some('*') => name
            .char_indices()
            .map(|(at, _)| at)
            .chain([name.len()])
            .any(|at| matches(letters.as_str(), &name[at..])),
        Some(wanted) => {
            let mut rest = name.chars();
            rest.next()
                .is_some_and(|letter| wanted == '?' || wanted == letter)
                && matches(letters.as_str(), rest.as_str())
        }
    }
}

/// `web` of `web2`, `web-2` and `web_b`.
pub(crate) fn stem(suite: &str) -> &str {
    match suite.rsplit_once(['-', '_']) {
        Some((stem, letter)) if letter.len() == 1 => stem,
        _ => suite
            .trim_end_matches(|it: char| it.is_ascii_digit())
            .trim_end_matches(['-', '_']),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_have_stars_and_question_marks() {
        for (pattern, name, expected) in [
            ("web*", "web1", true),
            ("web*", "web", true),
            ("*", "", true),
            ("w?b*1", "wxb-21", true),
            ("web?", "web", false),
            ("*a*b", "xxabab", true),
            ("web", "web1", false),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
        }
    }
}
