//! Hints for a key that exists, but in another place of the file.

use super::file_keys::{MULTISUITE, PROGRAM, SECTIONS, SUITE, TOP};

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
