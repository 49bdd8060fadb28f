//! Turns what Windows prints into lines. Some programs print UTF-16, and Windows PowerShell wraps its
//! errors in XML (CLIXML).

use banquet_system::process::{LineSplitter, MAX_LINE};

const BOM: [u8; 2] = [0xff, 0xfe];

/// CLIXML is one line. A longer one than this is shown as it is.
const LONGEST: usize = 64 * MAX_LINE;

/// Decodes one stream.
#[derive(Default)]
pub(super) struct Decoder {
    pending: Vec<u8>,
    has_clixml: bool,
    lines: LineSplitter,
}

impl Decoder {
    /// Returns the lines that are complete with `bytes`.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<String> {
        let mut pending = std::mem::take(&mut self.pending);
        pending.extend_from_slice(bytes);
        let (mut lines, mut at) = (Vec::new(), 0);
        while let Some(length) = line_length(&pending[at..]) {
            lines.extend(self.decode(&pending[at..at + length]));
            at += length;
        }
        pending.drain(..at);
        self.pending = pending;
        lines
    }

    /// Returns what came after the last line end.
    pub fn finish(mut self) -> Vec<String> {
        let rest = std::mem::take(&mut self.pending);
        let mut lines = self.decode(&rest);
        lines.extend(self.lines.finish());
        lines
    }

    fn decode(&mut self, line: &[u8]) -> Vec<String> {
        if is_utf16(line) {
            let pairs = line.strip_prefix(&BOM).unwrap_or(line).as_chunks().0;
            let units: Vec<u16> = pairs.iter().copied().map(u16::from_le_bytes).collect();
            return self.lines.push(String::from_utf16_lossy(&units).as_bytes());
        }
        let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line);
        if line.trim_ascii_end() == b"#< CLIXML" {
            self.has_clixml = true;
            return Vec::new();
        }
        let plain = self.has_clixml.then(|| messages(line)).flatten();
        self.lines
            .push(plain.as_ref().map_or(line, String::as_bytes))
    }
}

fn is_utf16(line: &[u8]) -> bool {
    line.starts_with(&BOM) || matches!(line, [1..=255, 0, _, 0, ..])
}

fn line_length(bytes: &[u8]) -> Option<usize> {
    let length = if is_utf16(bytes) {
        bytes
            .chunks(2)
            .position(|it| it == b"\n\0")
            .map(|at| 2 * at + 2)
    } else if matches!(bytes, [_, 0, _]) {
        // The next byte decides whether this is UTF-16.
        None
    } else {
        bytes.iter().position(|it| *it == b'\n').map(|at| at + 1)
    };
    length.or((bytes.len() >= LONGEST).then_some(LONGEST))
}

/// The errors and warnings in CLIXML, without records of progress.
fn messages(line: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(line);
    let document = roxmltree::Document::parse(&text).ok()?;
    let top = Some(document.root_element()).filter(|it| it.has_tag_name("Objs"))?;
    let texts = top
        .children()
        .filter(|it| it.has_tag_name("S"))
        .filter_map(|it| it.text());
    Some(
        texts
            .map(|text| format!("{}\n", unescape(text).trim_end()))
            .collect(),
    )
}

/// `_x000A_` is a unit of UTF-16 (MS-PSRP 2.2.5.3.2).
fn unescape(mut text: &str) -> String {
    let mut units = Vec::new();
    while let Some(first) = text.chars().next() {
        let digits = text
            .get(..7)
            .and_then(|it| it.strip_prefix("_x")?.strip_suffix('_'));
        if let Some(unit) = digits.and_then(|it| u16::from_str_radix(it, 16).ok()) {
            units.push(unit);
            text = &text[7..];
        } else {
            units.extend_from_slice(first.encode_utf16(&mut [0; 2]));
            text = &text[first.len_utf8()..];
        }
    }
    String::from_utf16_lossy(&units)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn decodes(bytes: &[u8], wanted: &[&str]) {
        for size in 1..=bytes.len() {
            let mut decoder = Decoder::default();
            let mut lines: Vec<_> = bytes.chunks(size).flat_map(|it| decoder.push(it)).collect();
            lines.extend(decoder.finish());
            assert_eq!(lines, wanted, "in pieces of {size}");
        }
    }

    #[test]
    fn utf16_may_stand_between_utf8() {
        let wide: Vec<u8> = "\u{feff}grün\r\n\r\nin 日本\r\n"
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        decodes(
            &[b"a\r\n", &wide[..], "ä".as_bytes()].concat(),
            &["a", "grün", "", "in 日本", "ä"],
        );
    }

    #[test]
    fn letters_of_another_code_page_are_replaced() {
        decodes(b"gr\x81n\r\n", &["gr\u{fffd}n"]);
    }

    #[test]
    fn clixml_becomes_its_messages() {
        let text = "#< CLIXML\r\nnative\r\n<Objs xmlns=\"x\"><Obj S=\"progress\"><S>no</S></Obj>\
<S S=\"Error\">a &lt; b_x000D__x000A_</S><S S=\"Error\">my_xml_x000D__x000A_</S></Objs>";
        decodes(text.as_bytes(), &["native", "a < b", "my_xml"]);
    }
}
