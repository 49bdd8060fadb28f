//! The end of a command's output. A service in the background can keep an engine from reporting the exit
//! code. So the command's wrapper prints a marker with that code on both streams.

/// The first byte of a marker. It is rare in text, so text is hardly ever held back.
const FIRST: u8 = 1;
/// The exit code follows the token, with so many digits.
const DIGITS: usize = 3;

/// Passes one stream on, up to its marker.
pub struct UntilMarker {
    marker: Vec<u8>,
    /// Bytes that may be the beginning of the marker.
    held: Vec<u8>,
    /// The exit code, once the marker has come.
    pub code: Option<i32>,
}

impl UntilMarker {
    /// Looks for the marker with this token.
    pub fn new(token: &str) -> Self {
        Self {
            marker: [&[FIRST], token.as_bytes()].concat(),
            held: Vec::new(),
            code: None,
        }
    }

    /// Takes the next bytes of the stream, and returns those that surely are output of the command.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<u8> {
        if self.code.is_some() {
            return Vec::new();
        }
        let mut all = std::mem::take(&mut self.held);
        all.extend_from_slice(bytes);
        let may_begin = |at: &usize| all[*at..].iter().zip(&self.marker).all(|(a, b)| a == b);
        if all.contains(&FIRST)
            && let Some(at) = (0..all.len()).find(may_begin)
        {
            self.held = all.split_off(at);
        }
        if let Some(digits) = self.held.get(self.marker.len()..self.marker.len() + DIGITS) {
            self.code = Some(String::from_utf8_lossy(digits).parse().unwrap_or(255));
        }
        all
    }

    /// Returns the output that was held back, if the stream has ended without a marker.
    pub fn finish(self) -> Vec<u8> {
        match self.code {
            Some(_) => Vec::new(),
            None => self.held,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_may_end_like_the_start_of_a_marker() {
        let mut filter = UntilMarker::new("token");
        assert_eq!(filter.push(b"a\x01t"), b"a");
        assert_eq!(filter.finish(), b"\x01t");
    }

    #[test]
    fn the_marker_is_found_wherever_the_stream_is_cut() {
        let stream = b"a\x01tok\x01\x01token042 of a service";
        for size in 1..=stream.len() {
            let mut filter = UntilMarker::new("token");
            let output: Vec<u8> = stream.chunks(size).flat_map(|it| filter.push(it)).collect();
            assert_eq!(
                (&*output, filter.code),
                (&b"a\x01tok\x01"[..], Some(42)),
                "{size}"
            );
        }
    }
}
