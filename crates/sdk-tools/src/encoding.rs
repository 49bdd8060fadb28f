//! Hexadecimal, UUIDs and percent encoding.

/// `bytes` in lower-case hexadecimal.
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A UUID of version 4, made of `random` bits.
pub fn uuid(random: u128) -> String {
    let bits = (random & !(0xf << 76) & !(0x3 << 62)) | (4 << 76) | (2 << 62);
    let hex = format!("{bits:032x}");
    let groups = [0..8, 8..12, 12..16, 16..20, 20..32];
    groups.map(|group| &hex[group]).join("-")
}

/// Writes each byte as `marker` and two hexadecimal digits, except for ASCII letters, digits and the
/// bytes in `keep`. With the marker `%`, this is percent encoding.
pub fn escape(text: &str, marker: char, keep: &[u8]) -> String {
    escape_with(text, keep, |byte| format!("{marker}{byte:02x}"))
}

fn escape_with(text: &str, keep: &[u8], write: impl Fn(u8) -> String) -> String {
    let mut escaped = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || keep.contains(&byte) {
            escaped.push(char::from(byte));
        } else {
            escaped += &write(byte);
        }
    }
    escaped
}

/// As [`escape`] with the marker `%`, but with the upper-case digits that URLs usually have.
pub fn percent_encode(text: &str, keep: &[u8]) -> String {
    escape_with(text, keep, |byte| format!("%{byte:02X}"))
}

/// `text` as a component of a URL.
pub fn url_component(text: &str) -> String {
    percent_encode(text, b"*-._")
}

/// Reverses [`escape`]. Returns `None` for an incomplete escape, or if the result is not UTF-8.
pub fn unescape(text: &str, marker: char) -> Option<String> {
    let (bytes, is_valid) = decode(text, marker);
    String::from_utf8(bytes).ok().filter(|_| is_valid)
}

/// Decodes a part of a URL. A `%` without two digits stays as it is.
pub fn percent_decode(text: &str) -> String {
    String::from_utf8_lossy(&decode(text, '%').0).into_owned()
}

/// The decoded bytes, and whether every marker had its two digits.
fn decode(text: &str, marker: char) -> (Vec<u8>, bool) {
    let mut pieces = text.split(marker);
    let (mut bytes, mut is_valid) = (Vec::from(pieces.next().unwrap_or_default()), true);
    for piece in pieces {
        if let Some(Ok(byte)) = piece.get(..2).map(|it| u8::from_str_radix(it, 16)) {
            bytes.push(byte);
            bytes.extend(piece[2..].bytes());
        } else {
            is_valid = false;
            bytes.extend(format!("{marker}{piece}").bytes());
        }
    }
    (bytes, is_valid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_uuid_has_its_version_and_variant() {
        assert_eq!(uuid(0), "00000000-0000-4000-8000-000000000000");
        assert_eq!(uuid(u128::MAX), "ffffffff-ffff-4fff-bfff-ffffffffffff");
    }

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
