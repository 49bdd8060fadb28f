//! Turns BuildKit's status messages into lines like those of `docker build --progress=plain`.
//!
//! A message is a `StatusResponse` of BuildKit's control.proto, in Base64.

use std::collections::HashMap;

use banquet_system::process::LineSplitter;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// Fields of `StatusResponse`.
const VERTEX: u64 = 1;
const LOG: u64 = 3;
const WARNING: u64 = 4;
/// The first field of each of those messages.
const DIGEST: u64 = 1;
const VERTEX_NAME: u64 = 3;
const VERTEX_CACHED: u64 = 4;
const VERTEX_STARTED: u64 = 5;
const VERTEX_COMPLETED: u64 = 6;
const LOG_TEXT: u64 = 4;
const WARNING_TEXT: u64 = 3;

/// The steps by their digests. Several run at once, so each line has the number of its step.
#[derive(Default)]
pub struct Progress(HashMap<Vec<u8>, Step>);

#[derive(Default)]
struct Step {
    number: usize,
    is_announced: bool,
    is_cached: bool,
    output: LineSplitter,
}

impl Progress {
    /// Complete lines. What cannot be decoded is skipped.
    pub fn render(&mut self, encoded: &str) -> String {
        let status = STANDARD.decode(encoded).unwrap_or_default();
        let mut text = String::new();
        for (kind, message) in fields(&status) {
            if [VERTEX, LOG, WARNING].contains(&kind) {
                self.add(kind, message, &mut text);
            }
        }
        text
    }

    fn add(&mut self, kind: u64, message: &[u8], text: &mut String) {
        let get = |wanted| fields(message).find_map(|(it, bytes)| (it == wanted).then_some(bytes));
        let string = |number| String::from_utf8_lossy(get(number).unwrap_or_default());
        if kind == VERTEX && get(VERTEX_STARTED).is_none() {
            return;
        }
        let number = self.0.len() + 1;
        let digest = get(DIGEST).unwrap_or_default().to_vec();
        let step = self.0.entry(digest).or_insert_with(|| Step {
            number,
            ..Step::default()
        });
        let mut lines = Vec::new();
        match kind {
            VERTEX => {
                if !std::mem::replace(&mut step.is_announced, true) {
                    lines.push(string(VERTEX_NAME).into_owned());
                }
                if get(VERTEX_CACHED).is_some() && !std::mem::replace(&mut step.is_cached, true) {
                    lines.push("CACHED".into());
                }
                if get(VERTEX_COMPLETED).is_some() {
                    lines.extend(step.output.finish());
                }
            }
            LOG => lines = step.output.push(get(LOG_TEXT).unwrap_or_default()),
            _ => lines.push(format!("warning: {}", string(WARNING_TEXT))),
        }
        for line in lines {
            text.push_str(&format!("#{} {line}\n", step.number));
        }
    }
}

/// The fields of a Protocol Buffers message by number. A numeric field has no bytes here; it is
/// only present if it is not zero.
fn fields(mut rest: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    std::iter::from_fn(move || {
        let key = varint(&mut rest)?;
        let length = match key & 7 {
            0 => varint(&mut rest).map(|_| 0)?,
            1 => 8,
            2 => usize::try_from(varint(&mut rest)?).ok()?,
            5 => 4,
            _ => return None,
        };
        let bytes;
        (bytes, rest) = rest.split_at_checked(length)?;
        Some((key >> 3, bytes))
    })
}

fn varint(rest: &mut &[u8]) -> Option<u64> {
    let last = rest.iter().take(10).position(|byte| byte & 0x80 == 0)?;
    let bytes;
    (bytes, *rest) = rest.split_at(last + 1);
    let digits = bytes.iter().rev().map(|byte| u64::from(byte & 0x7f));
    Some(digits.fold(0, |value, digit| (value << 7) | digit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_are_announced_once_and_their_output_is_joined() {
        let started = b"\x0a\x0a\x0a\x01a\x1a\x03RUN\x2a\x00";
        let mut progress = Progress::default();
        let mut render = |bytes: &[u8]| progress.render(&STANDARD.encode(bytes));
        assert_eq!(render(started), "#1 RUN\n");
        assert_eq!(render(started), "");
        assert_eq!(render(b"\x1a\x06\x0a\x01a\x22\x01x"), "");
        assert_eq!(render(b"\x1a\x08\x0a\x01a\x22\x03y\nz"), "#1 xy\n");
        assert_eq!(render(b"\x0a\x07\x0a\x01a\x2a\x00\x32\x00"), "#1 z\n");
        assert_eq!(render(b"\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x7f"), "");
    }
}
