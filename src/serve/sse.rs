//! The format of server-sent events, as this server writes them and reads them from its sites.

use std::io::Write;

use serde::Deserialize;

use super::model::Status;

pub const MEDIA_TYPE: &str = "text/event-stream";

/// Keeps a silent connection open.
pub const COMMENT: &[u8] = b":\n\n";

const END: &str = "event: end\ndata: ";

#[derive(Debug, PartialEq)]
pub enum Message<'a> {
    /// The number of an event of the record, and its line.
    Event(u64, &'a [u8]),
    End(Status),
}

impl<'a> Message<'a> {
    /// Reads the text between two empty lines. Comments and unknown messages give `None`.
    pub fn parse(text: &'a str) -> Option<Self> {
        #[derive(Deserialize)]
        struct End {
            status: Status,
        }
        if let Some(json) = text.strip_prefix(END) {
            return Some(Self::End(serde_json::from_str::<End>(json).ok()?.status));
        }
        let (number, data) = text.strip_prefix("id: ")?.split_once("\ndata: ")?;
        let line = data.split(['\r', '\n']).next()?;
        Some(Self::Event(number.parse().ok()?, line.as_bytes()))
    }

    pub fn append_to(&self, piece: &mut Vec<u8>) {
        // Writing to a vector cannot fail.
        let _ = match self {
            Self::Event(number, line) => {
                write!(piece, "id: {number}\ndata: ").and(piece.write_all(line))
            }
            Self::End(status) => write!(piece, "{END}{{\"status\":\"{}\"}}", status.word()),
        };
        piece.extend_from_slice(b"\n\n");
    }
}
