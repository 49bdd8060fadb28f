//! Finds the known word that the user meant. A word with a similar spelling and another meaning is
//! never suggested: following that hint would give a valid file that tests the wrong thing.

use strsim::damerau_levenshtein as distance;

/// Longest text for which a spelling is suggested: the time grows with the square of the length.
const SUGGESTED_CHARACTERS: usize = 256;

/// Our words, each with those that other tools have for it.
const SYNONYMS: &[(&str, &[&str])] = &[
    ("reboot", &["restart"]),
    ("resume", &["unpause", "unfreeze", "thaw"]),
    ("pause", &["freeze", "suspend"]),
    ("stop", &["shutdown", "halt"]),
    ("kill", &["crash"]),
    ("destroy", &["delete", "remove"]),
    ("converge", &["provision", "deploy", "install"]),
    ("partition", &["isolate", "disconnect", "split"]),
    ("heal", &["unpartition", "reconnect", "undo"]),
    ("delay", &["latency"]),
    ("drop", &["loss"]),
    ("for", &["duration"]),
    ("retries", &["retry"]),
    ("every", &["interval"]),
    ("command", &["cmd"]),
    ("concurrent", &["parallel"]),
    ("allow_failure", &["ignore_errors", "continue_on_error"]),
    ("pre", &["before"]),
    ("post", &["after"]),
    ("docker", &["podman"]),
    ("testinfra", &["pytest"]),
    (
        "environment",
        &["env", "env_vars", "env_variables", "variables", "vars"],
    ),
    ("extra_vars", &["vars", "variables"]),
    ("env_vars", &["env", "environment", "env_variables"]),
    ("suites", &["members", "hosts", "machines", "nodes"]),
    ("count", &["replicas", "instances", "scale"]),
    ("ready", &["healthcheck", "readiness"]),
    ("max_unavailable", &["serial", "batch_size"]),
    (
        "allow_failures",
        &["max_lost", "max_failures", "max_errors", "max_loss"],
    ),
    ("contains", &["stdout", "output"]),
    ("http", &["url", "https"]),
    ("ca_file", &["ca", "cacert", "ca_cert"]),
    ("insecure", &["skip_verify", "insecure_skip_verify"]),
];

/// Parts that change the meaning of the word that they are added to.
const NEGATIONS: &[&str] = &[
    "no", "not", "non", "never", "dont", "without", "skip", "disable", "un", "dis", "de", "in",
    "re", "mis",
];

const OPPOSITES: &[(&str, &str)] = &[
    ("min", "max"),
    ("in", "ex"),
    ("im", "ex"),
    ("in", "out"),
    ("en", "dis"),
    ("en", "de"),
    ("un", "re"),
    ("de", "re"),
    ("on", "off"),
    ("up", "down"),
    ("pre", "post"),
    ("before", "after"),
    ("before", "post"),
    ("pre", "after"),
    ("start", "stop"),
    ("first", "last"),
    ("read", "write"),
    ("allow", "deny"),
    ("accept", "reject"),
    ("accept", "except"),
    ("create", "destroy"),
    ("public", "private"),
    ("local", "remote"),
    ("pass", "fail"),
    ("success", "failure"),
    ("older", "newer"),
    ("push", "pull"),
];

/// The known word that is nearest to `wrong`, if any is near enough to be meant.
pub fn nearest<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    // A synonym can also be the first part of a name, as in `after_create`.
    let (first, rest) = wrong.split_at(wrong.find('_').unwrap_or(wrong.len()));
    let synonym = our_word_for(wrong);
    let translated = synonym
        .map(String::from)
        .or_else(|| Some(format!("{}{rest}", our_word_for(first)?)));
    let rank = |word: &str| match spelling_distance(wrong, word) {
        _ if translated.as_deref() == Some(word) || is_synonym(wrong, word) => Some(1),
        // `wrong` is a word of its own, so only a slip of one letter can be another one.
        Some(2..) if synonym.is_some() => None,
        distance => distance.filter(|_| !is_opposite(wrong, word)),
    };
    let ranked = known
        .into_iter()
        .filter_map(|word| Some((rank(word)?, word)));
    ranked.min_by_key(|(rank, _)| *rank).map(|(_, word)| word)
}

/// The known word that other tools call `wrong`.
pub(crate) fn find_synonym<'a>(
    wrong: &str,
    mut known: impl Iterator<Item = &'a str>,
) -> Option<&'a str> {
    known.find(|word| is_synonym(wrong, word))
}

fn is_synonym(wrong: &str, word: &str) -> bool {
    SYNONYMS
        .iter()
        .any(|(ours, others)| *ours == word && others.contains(&wrong))
}

fn our_word_for(word: &str) -> Option<&'static str> {
    SYNONYMS
        .iter()
        .find_map(|(ours, others)| others.contains(&word).then_some(*ours))
}

/// Whether `wrong` is spelled almost like a known word, whatever it means.
pub(crate) fn resembles_any<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> bool {
    known
        .into_iter()
        .any(|word| spelling_distance(wrong, word).is_some())
}

/// None if the words are too different.
fn spelling_distance(wrong: &str, word: &str) -> Option<usize> {
    let length = wrong.chars().count();
    let limit = (length / 3).max(1);
    // The last two are lower bounds of the distance, which takes far longer to compute.
    let may_be_near = length <= SUGGESTED_CHARACTERS
        && word.chars().count().abs_diff(length) <= limit
        && word.chars().filter(|it| !wrong.contains(*it)).count() <= limit;
    may_be_near
        .then(|| distance(wrong, word))
        .filter(|it| *it <= limit)
}

/// Whether a negation, or a pair of opposites, is a part of the difference between the words.
fn is_opposite(one: &str, other: &str) -> bool {
    let (one, other) = (one.to_lowercase(), other.to_lowercase());
    let difference = distance(&one, &other);
    let explains = |text: &str, goal: &str, (from, to): (&str, &str)| {
        text.match_indices(from).any(|(at, _)| {
            let (before, after) = (&text[..at], &text[at + from.len()..]);
            !before.ends_with(char::is_alphabetic)
                && distance(&format!("{before}{to}{after}"), goal) + distance(from, to)
                    <= difference
        })
    };
    let mut changes = NEGATIONS
        .iter()
        .map(|it| (*it, ""))
        .chain(OPPOSITES.iter().copied());
    changes.any(|change| explains(&one, &other, change) || explains(&other, &one, change))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_meaning_is_never_suggested() {
        for (one, other) in [
            ("not_contains", "contains"),
            ("notContains", "contains"),
            ("contains_not", "contains"),
            ("not_contain", "contains"),
            ("mismatches", "matches"),
            ("unhealthy", "healthy"),
            ("recreate", "create"),
            ("uninstall", "reinstall"),
            ("disallow_failure", "allow_failure"),
            ("expect_no_failure", "expect_failure"),
            ("max_available", "max_unavailable"),
            ("min_latency", "max_latency"),
            ("includes", "excludes"),
            ("post_create_command", "pre_create_command"),
            ("after_creat", "pre_create"),
            ("enable_upstart", "disable_upstart"),
            ("unprivileged", "privileged"),
        ] {
            assert!(is_opposite(one, other), "{one}");
            assert_eq!(nearest(one, [other]), None, "{one}");
            assert_eq!(nearest(other, [one]), None, "{other}");
        }
    }

    #[test]
    fn synonym_wins_over_a_similar_spelling() {
        assert_eq!(
            nearest("restart", ["start", "restore", "reboot"]),
            Some("reboot")
        );
        assert_eq!(nearest("restart", ["start", "restore"]), None);
        assert_eq!(
            nearest("after_create", ["pre_create", "post_create"]),
            Some("post_create")
        );
        assert_eq!(nearest("deploy", ["delay", "converge"]), Some("converge"));
    }

    #[test]
    fn one_slip_in_any_place_is_still_corrected() {
        for word in [
            "reinstall",
            "max_unavailable",
            "includes",
            "destroy",
            "no_proxy",
            "until",
        ] {
            for at in 1..word.len() {
                let (mut swapped, mut shorter) = (word.as_bytes().to_vec(), word.to_owned());
                swapped.swap(at - 1, at);
                shorter.remove(at - 1);
                for wrong in [String::from_utf8(swapped).unwrap(), shorter] {
                    assert_eq!(nearest(&wrong, [word]), Some(word), "{wrong}");
                }
            }
        }
    }
}
