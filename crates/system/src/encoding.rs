//! Percent encoding for URLs, and the escapes of stored names.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// All characters but those that no kind of percent encoding escapes.
pub(crate) const RESERVED: AsciiSet = NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// `text` as a component of a URL.
pub fn url_component(text: &str) -> String {
    const ESCAPED: &AsciiSet = &RESERVED.remove(b'*');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// `text` as a part of a URL's path, in which slashes stay.
pub fn url_path(text: &str) -> String {
    const ESCAPED: &AsciiSet = &RESERVED.remove(b'/');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Decodes a part of a URL. A `%` without two digits stays as it is.
pub fn percent_decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Writes each byte as `marker` and two lower-case hexadecimal digits, except for ASCII letters, digits
/// and the bytes in `keep`. Stored names have this form, so it must not change.
pub fn escape(text: &str, marker: char, keep: &[u8]) -> String {
    let mut escaped = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || keep.contains(&byte) {
            escaped.push(char::from(byte));
        } else {
            escaped.push(marker);
            escaped += &hex::encode([byte]);
        }
    }
    escaped
}

/// Reverses [`escape`]. Returns `None` for an incomplete escape, or if the result is not UTF-8.
pub fn unescape(text: &str, marker: char) -> Option<String> {
    let mut pieces = text.split(marker);
    let mut bytes = Vec::from(pieces.next()?);
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.extend(hex::decode(digits).ok()?);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaping_is_reversible() {
        assert_eq!(escape("a-b_/é", '_', b"-"), "a-b_5f_2f_c3_a9");
        assert_eq!(unescape("a-b_5f_2f_c3_a9", '_').unwrap(), "a-b_/é");
    }

    #[test]
    fn only_urls_may_have_incomplete_escapes() {
        for text in ["100%", "%4", "%zz", "%aé"] {
            assert_eq!(unescape(text, '%'), None);
            assert_eq!(percent_decode(text), text);
        }
        assert_eq!(percent_decode("a%40b%%21"), "a@b%!");
    }
}
