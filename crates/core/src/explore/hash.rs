//! The hash of names, settings and symptoms.

/// The same on every machine, and in every version.
pub(super) fn hash(text: &str) -> u32 {
    let [first, second, third, fourth, ..] = *blake3::hash(text.as_bytes()).as_bytes();
    u32::from_le_bytes([first, second, third, fourth])
}
