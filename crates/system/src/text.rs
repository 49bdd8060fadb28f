//! The reader of text that people saved or that tools printed.
//!
//! Editors and shells on Windows add a byte order mark, write UTF-16, and end lines with CRLF.
//! All of these decode to the text of the clean file.

use std::io;
use std::path::Path;

use encoding_rs::UTF_8;

use crate::outside::file;

/// Why bytes are not a text.
#[derive(Debug, thiserror::Error)]
pub enum InvalidText {
    /// Some bytes are not valid in the encoding.
    #[error("line {line} is not {encoding}; save the file as UTF-8")]
    Malformed {
        /// UTF-8, or the encoding of the byte order mark.
        encoding: &'static str,
        /// The line of the first invalid bytes, counted from 1.
        line: usize,
    },
    /// No text has a NUL, but UTF-16 without a byte order mark and UTF-32 have many.
    #[error("line {line} has a NUL byte and may be UTF-16 or UTF-32; save the file as UTF-8")]
    Nul {
        /// The line of the first NUL, counted from 1.
        line: usize,
    },
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. The text has no mark, and CRLF has become LF.
pub fn decode(bytes: &[u8]) -> Result<String, InvalidText> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    let line_of = |character| Some(text[..text.find(character)?].matches('\n').count() + 1);
    if let Some(line) = line_of('\0') {
        return Err(InvalidText::Nul { line });
    }
    if is_malformed {
        return Err(InvalidText::Malformed {
            encoding: encoding.name(),
            line: line_of(char::REPLACEMENT_CHARACTER).unwrap_or(1),
        });
    }
    Ok(text.replace("\r\n", "\n"))
}

/// Whether `bytes` begin with a byte order mark of UTF-16.
pub fn has_utf16_mark(bytes: &[u8]) -> bool {
    encoding_rs::Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8)
}

/// Reads and decodes a regular file of at most `limit` bytes.
pub fn read(path: &Path, limit: u64) -> io::Result<String> {
    decode(&file::read(path, limit)?)
        .map_err(|invalid| io::Error::new(io::ErrorKind::InvalidData, invalid))
}

/// The text of a file that the kitchen only looks into, such as `.env`. A byte order mark is honoured, CRLF
/// becomes LF, and an invalid byte becomes U+FFFD, so that it does not hide the rest of the file.
pub fn from_bytes(bytes: impl AsRef<[u8]>) -> String {
    let (text, ..) = UTF_8.decode(bytes.as_ref());
    text.replace("\r\n", "\n")
}

/// Reads a regular file of at most `limit` bytes with [`from_bytes`].
pub fn read_lossy(path: &Path, limit: u64) -> io::Result<String> {
    file::read(path, limit).map(from_bytes)
}

/// A JSON string without its quotes, or any other value as JSON.
pub fn unquoted(value: &serde_json::Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), Into::into)
}

/// `text` with its first letter in upper case.
pub fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    #[test]
    fn every_saved_form_decodes_to_the_clean_text() {
        let clean = "name: café 🎉\nlone: a\rb\n\nlast";
        for text in [clean.to_owned(), clean.replace('\n', "\r\n")] {
            let marked = format!("\u{FEFF}{text}");
            for bytes in [
                text.clone().into_bytes(),
                marked.clone().into_bytes(),
                utf16(&marked, u16::to_le_bytes),
                utf16(&marked, u16::to_be_bytes),
            ] {
                assert_eq!(decode(&bytes).unwrap(), clean, "{bytes:?}");
                assert_eq!(from_bytes(&bytes), clean, "{bytes:?}");
            }
        }
    }

    #[test]
    fn other_encodings_are_refused_with_their_line() {
        let marked = utf16("\u{FEFF}a\nb", u16::to_le_bytes);
        let unmarked = utf16("a\n", u16::to_le_bytes);
        let appended = [b"a\n", &unmarked[..]].concat();
        for (bytes, problem) in [
            (&b"a\r\nb\r\ncaf\xE9\r\n"[..], "line 3 is not UTF-8"),
            (&marked[..marked.len() - 1], "line 2 is not UTF-16"),
            (&unmarked, "line 1 has a NUL byte"),
            (&appended, "line 2 has a NUL byte"),
            (b"\xFF\xFE\0\0a\0\0\0", "line 1 has a NUL byte"),
        ] {
            let message = decode(bytes).unwrap_err().to_string();
            assert!(message.starts_with(problem), "{message}");
        }
    }
}
