//! UTF-16 in the output of a command, such as `cat` of a report that Windows PowerShell wrote.
//!
//! One command may print several files and lines of its own. With one decoder for all of it, `not_contains`
//! and TAP would miss a failure in the part that has the other encoding.

/// Converts UTF-16 that follows a byte order mark to UTF-8, up to the first line that is not UTF-16.
#[derive(Debug)]
pub(super) struct Utf16Output {
    /// Index of the low byte in a unit.
    low: usize,
    /// An incomplete unit, or half of a surrogate pair.
    pending: Vec<u8>,
    is_line_start: bool,
}

impl Utf16Output {
    /// Returns a converter and the text after the mark, if `line` starts with a mark and ASCII.
    pub fn detect(line: &[u8]) -> Option<(Self, &[u8])> {
        let low = match line {
            [0xFF, 0xFE, 1..0x80, 0, ..] => 0,
            [0xFE, 0xFF, 0, 1..0x80, ..] => 1,
            _ => return None,
        };
        let output = Self {
            low,
            pending: Vec::new(),
            is_line_start: true,
        };
        Some((output, &line[2..]))
    }

    /// Returns the converted bytes, and whether UTF-16 has ended. If so, the rest follows unchanged.
    pub fn convert(&mut self, chunk: &[u8]) -> (Vec<u8>, bool) {
        self.pending.extend_from_slice(chunk);
        let (mut units, mut has_ended) = (Vec::new(), false);
        for pair in self.pending.as_chunks::<2>().0 {
            let unit = u16::from_le_bytes([pair[self.low], pair[1 - self.low]]);
            has_ended = self.is_line_start && unit > 0xFF && unit != 0xFEFF;
            if has_ended {
                break;
            }
            self.is_line_start = unit == u16::from(b'\n');
            units.push(unit);
        }
        units.pop_if(|last| (0xD800..0xDC00).contains(last));
        self.pending.drain(..units.len() * 2);
        let mut bytes = String::from_utf16_lossy(&units).into_bytes();
        if has_ended {
            bytes.append(&mut self.pending);
        }
        (bytes, has_ended)
    }

    /// The bytes that were not converted at the end of the output.
    pub fn into_pending(self) -> Vec<u8> {
        self.pending
    }
}
