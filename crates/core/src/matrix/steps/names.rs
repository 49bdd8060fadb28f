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
pub(in crate::matrix) fn plain(name: &str) -> &str {
    name.strip_prefix("role:").unwrap_or(name)
}

/// Whether the name may mean several suites.
pub(crate) fn is_pattern(name: &str) -> bool {
    name.contains(['*', '?'])
}

/// After a mismatch only the last `*` takes another letter, so the time is at most the product of the lengths.
fn matches(pattern: &str, name: &str) -> bool {
    let mut wanted = pattern.chars();
    let mut letters = name.chars();
    let mut after_star = None;
    loop {
        let next = wanted.next();
        if next == Some('*') {
            after_star = Some((wanted.clone(), letters.clone()));
            continue;
        }
        match (next, letters.next()) {
            (None, None) => return true,
            (Some(next), Some(letter)) if next == '?' || next == letter => continue,
            _ => {}
        }
        let Some((rest_of_pattern, rest_of_name)) = &mut after_star else {
            return false;
        };
        if rest_of_name.next().is_none() {
            return false;
        }
        wanted = rest_of_pattern.clone();
        letters = rest_of_name.clone();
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
            ("*ü?", "grün", true),
            (&("*".repeat(40) + "x"), &"a".repeat(60), false),
            (&("*a".repeat(40) + "x"), &"a".repeat(60), false),
            (&"*a".repeat(40), &"a".repeat(60), true),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
        }
    }
}
