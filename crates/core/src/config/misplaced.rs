//! Hints for a key that exists, but in another place of the file.

use super::file_keys::{MULTISUITE, PROGRAM, SECTIONS, SUITE, TOP};
use super::key::Key;

/// Where `key` belongs, given that its present place does not know it.
pub(super) fn find_hint(key: &str) -> Option<String> {
    if matches!(key, "serial" | "max_unavailable" | "canary") {
        return Some("To take members in turn, put the step with its other keys below `rolling`: `- rolling: {step: converge web*, max_unavailable: 1}`.".into());
    }
    // These exist in many places.
    if matches!(key, "name" | "log_level" | "process" | "mutate" | "reuse") {
        return None;
    }
    let places = [
        (SUITE, "a suite"),
        (PROGRAM, "`kitchen:` at the top of the file"),
        (TOP, "the top of the file"),
        (SECTIONS, "a suite, a platform or the top of the file"),
        (MULTISUITE, "a multisuite"),
    ];
    let (_, place) = places
        .into_iter()
        .find(|(keys, _)| keys.iter().any(|known| known.name == key))?;
    Some(format!("`{key}` is a key of {place}: move it there."))
}

/// The hint for a `key` that stands beside the one of `keys` that should contain it.
pub(crate) fn find_inner_hint<'k>(
    key: &str,
    keys: impl IntoIterator<Item = &'k Key>,
) -> Option<String> {
    keys.into_iter().find_map(|outer| {
        // The first inner key is the one that the short form gives, such as `url`.
        let (first, others) = outer.value.inner_keys().split_first()?;
        others.iter().any(|inner| inner.name == key).then(|| {
            format!(
                "`{key}` belongs inside of `{0}`: `{0}: {{{1}: …, {key}: …}}`.",
                outer.name, first.name
            )
        })
    })
}
