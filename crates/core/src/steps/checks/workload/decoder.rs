//! Restores the lines of a client that prints a byte order mark or UTF-16.
//!
//! Transports split output at the byte 0x0A and replace bytes that are not UTF-8. Of UTF-16, that
//! preserves only ASCII: each character has a NUL beside it, and the mark becomes two U+FFFD.

use banquet_history::History;
use banquet_sdk_tools::escapes;
use banquet_sdk_tools::text::{self, Encoding};

/// Transports cut long lines into pieces of at least so many bytes.
pub(super) const PIECE: usize = (64 << 10) - 3;

const REPLACED_MARK: &str = "\u{FFFD}\u{FFFD}";
const NOT_ASCII: &str =
    "the history is UTF-16 with characters that are not ASCII; let the client print UTF-8";

#[derive(Default)]
pub(super) struct Decoder {
    /// Set while the lines are UTF-16.
    encoding: Option<Encoding>,
    /// If the last line was a whole line of a history: whether it ended with a NUL.
    last_operation: Option<bool>,
    /// Whether the last line was only a piece.
    is_continued: bool,
}

impl Decoder {
    /// Decodes one line of standard output, or one piece of it.
    ///
    /// # Errors
    /// If a part of an operation is lost.
    pub fn decode(&mut self, line: &mut String) -> Result<(), &'static str> {
        // Without the NUL of a line end, the byte 0x0A was half of another character.
        let lacks_nul = self.encoding == Some(Encoding::Utf16Le) && !line.starts_with('\0');
        if self
            .last_operation
            .take()
            .is_some_and(|has_nul| !has_nul || lacks_nul)
        {
            return Err(NOT_ASCII);
        }
        if self.encoding.is_some() || line.contains('\0') {
            self.decode_utf16(line)?;
        }
        line.drain(..line.len() - line.trim_start_matches('\u{FEFF}').len());
        if line.contains('\x1b') {
            let without_colours = escapes::shown(line);
            if History::takes(&without_colours) || has_operation_type(&without_colours) {
                *line = without_colours;
            }
        }
        Ok(())
    }

    fn decode_utf16(&mut self, line: &mut String) -> Result<(), &'static str> {
        let marked = line.trim_start_matches('\0').strip_prefix(REPLACED_MARK);
        let unmarked = marked.unwrap_or(line);
        // Without the outer NULs, ASCII is the same in both byte orders.
        let inner = unmarked.trim_matches('\0');
        let units = [inner.as_bytes(), b"\0"].concat();
        let is_utf16 = Encoding::detect(&units[..units.len().min(8)]).0 == Encoding::Utf16Le;
        let is_short = inner.len() <= 1 && (marked.is_some() || self.encoding.is_some());
        if !is_short && !is_utf16 {
            if self.encoding.take().is_some() && line.starts_with('\0') {
                line.remove(0);
            }
            return Ok(());
        }
        if marked.is_some() || self.encoding.is_none() {
            self.encoding = Some(if unmarked.starts_with('\0') {
                Encoding::Utf16Be
            } else {
                Encoding::Utf16Le
            });
        }
        let decoded = match inner {
            "" => String::new(),
            _ => text::decode_lossy(&[&b"\xFF\xFE"[..], &units[..]].concat()),
        };
        let (is_operation, is_whole) = (History::takes(&decoded), line.len() < PIECE);
        if !decoded.is_ascii() && (is_operation || self.is_continued) {
            return Err(NOT_ASCII);
        }
        self.is_continued = !is_whole;
        self.last_operation = (is_operation && is_whole).then(|| line.ends_with('\0'));
        *line = decoded.trim_end_matches('\r').to_owned();
        Ok(())
    }
}

/// Colours must not hide an operation behind other text.
fn has_operation_type(line: &str) -> bool {
    let mut words = line.split(|it: char| !it.is_alphanumeric());
    words.any(|it| it.eq_ignore_ascii_case("invoke") || it.eq_ignore_ascii_case("ok"))
}

#[cfg(test)]
mod tests {
    use banquet_sdk_tools::process::LineSplitter;

    use super::*;

    fn decode(bytes: &[u8]) -> Result<Vec<String>, &'static str> {
        let (mut splitter, mut decoder) = (LineSplitter::default(), Decoder::default());
        let mut lines = splitter.push(bytes);
        lines.extend(splitter.finish());
        lines.iter_mut().try_for_each(|it| decoder.decode(it))?;
        lines.retain(|it| !it.is_empty());
        Ok(lines)
    }

    fn in_utf16(text: &str) -> [Vec<u8>; 2] {
        [u16::to_le_bytes, u16::to_be_bytes]
            .map(|to_bytes| text.encode_utf16().flat_map(to_bytes).collect())
    }

    #[test]
    fn every_encoding_gives_the_clean_lines() {
        let clean = ["invoke 1 add k 1", "x", "ok 1 add k 1", "ok 1 read k 1"];
        for (mark, end, last) in [
            ("", "\n", "\n"),
            ("\u{FEFF}", "\r\n", "\r\n"),
            ("\u{FEFF}", "\n", ""),
        ] {
            let text = format!("{mark}{}{last}", clean.join(end));
            for bytes in in_utf16(&text).into_iter().chain([text.into_bytes()]) {
                assert_eq!(decode(&bytes).unwrap(), clean, "{bytes:?}");
            }
        }
    }

    #[test]
    fn pieces_of_a_long_line_lose_nothing() {
        let line = format!("ok 1 read k{}", " 12345".repeat(20_000));
        for bytes in in_utf16(&format!("\u{FEFF}{line}\r\n")) {
            assert!(decode(&bytes).unwrap().concat() == line);
        }
    }

    #[test]
    fn utf8_may_follow_utf16_and_keeps_its_nuls() {
        for bytes in in_utf16("\u{FEFF}ok 1 add k 1\r\n") {
            let lines = decode(&[&bytes[..], b"ok 1 read k 1\0\0\n"].concat()).unwrap();
            assert_eq!(lines, ["ok 1 add k 1", "ok 1 read k 1\0\0"]);
        }
    }

    #[test]
    fn lost_characters_are_refused_only_in_operations() {
        for value in ["é", "я", "上"] {
            let line = format!("ok 1 add k {value}");
            for bytes in in_utf16(&format!("{line}\n")) {
                assert_eq!(decode(&bytes), Err(NOT_ASCII), "{value}");
            }
            // After a byte order mark, the transport decodes the output itself.
            for bytes in in_utf16(&format!("\u{FEFF}{line}\n")) {
                assert_eq!(decode(&bytes), Ok(vec![line.clone()]));
            }
        }
        for bytes in in_utf16("\u{FEFF}connected to café\nok 1 add k 1\n") {
            assert_eq!(decode(&bytes).unwrap()[1], "ok 1 add k 1");
        }
    }
}
