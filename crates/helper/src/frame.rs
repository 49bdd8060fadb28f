//! The messages between the kitchen and the helper.
//!
//! A frame is a kind (1 byte), an id (4), the length of the payload (4) and the payload. Numbers are
//! little-endian. The kitchen chooses the id of a call, and all frames of that call have it.

use std::io;

/// Changes with every incompatible change of the frames.
pub const VERSION: u32 = 1;
/// The length of a frame without its payload.
pub const HEADER: usize = 9;
/// The largest payload of any frame.
pub const MAX_PAYLOAD: usize = 64 << 20;
/// The largest payload of a [`Kind::Data`] frame.
pub const CHUNK: usize = 32 << 10;
/// The number of [`Kind::Data`] frames of a stream that may be without their [`Kind::Ack`].
pub const WINDOW: usize = 16;

/// The type of a frame. A call is answered by one `Done` or `Failed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The helper's first frame. The id is its [`VERSION`].
    Ready,
    /// Opens a stream. Fields: the address, and the time limit in microseconds.
    Connect,
    /// Sends one HTTP request. Fields: the address, the time limit in microseconds, and the
    /// request, which is empty for a connection alone. The answer's fields are the time in
    /// microseconds, one of `response`, `connect` and `timeout`, and the response or the error.
    Exchange,
    /// Listens on a free port, and sends the payload to the first client. The answer is the port.
    Listen,
    /// Sends netlink messages. Fields: the protocol's number, and the messages. The answer is the
    /// kernel's replies.
    Netlink,
    /// Reads the file that the payload names.
    ReadFile,
    /// Overwrites a file in place. Fields: the path and the content.
    WriteFile,
    /// The result of a call.
    Done,
    /// The reason why a call failed.
    Failed,
    /// Bytes of a stream.
    Data,
    /// One `Data` frame was passed on.
    Ack,
    /// The sender has no more bytes for the stream.
    End,
    /// The stream is over in both directions.
    Close,
}

const KINDS: [Kind; 13] = [
    Kind::Ready,
    Kind::Connect,
    Kind::Exchange,
    Kind::Listen,
    Kind::Netlink,
    Kind::ReadFile,
    Kind::WriteFile,
    Kind::Done,
    Kind::Failed,
    Kind::Data,
    Kind::Ack,
    Kind::End,
    Kind::Close,
];

/// A message between the kitchen and the helper.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Determines the format of the payload.
    pub kind: Kind,
    /// The call or stream that it belongs to.
    pub id: u32,
    /// At most [`MAX_PAYLOAD`] bytes.
    pub payload: Vec<u8>,
}

impl Frame {
    /// A frame with this content.
    pub fn new(kind: Kind, id: u32, payload: impl Into<Vec<u8>>) -> Self {
        Self {
            kind,
            id,
            payload: payload.into(),
        }
    }

    /// The bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let length = (self.payload.len() as u32).to_le_bytes();
        let id = self.id.to_le_bytes();
        [&[self.kind as u8][..], &id, &length, &self.payload].concat()
    }

    /// A frame whose payload has the announced length, and is yet to be read.
    pub fn from_header(header: [u8; HEADER]) -> io::Result<Self> {
        let [kind, a, b, c, d, length @ ..] = header;
        let length = u32::from_le_bytes(length) as usize;
        match KINDS.get(usize::from(kind)) {
            Some(kind) if length <= MAX_PAYLOAD => Ok(Self::new(
                *kind,
                u32::from_le_bytes([a, b, c, d]),
                vec![0; length],
            )),
            _ => Err(io::Error::other("invalid frame")),
        }
    }
}

/// A payload of text fields, each ended by a line feed, and then any bytes.
pub fn join_fields(fields: &[&str], rest: &[u8]) -> Vec<u8> {
    [fields.join("\n").as_bytes(), b"\n", rest].concat()
}

/// The reverse of [`join_fields`].
pub fn split_fields<const N: usize>(payload: &[u8]) -> io::Result<([&str; N], &[u8])> {
    let invalid = || io::Error::other("invalid payload");
    let mut parts = payload.splitn(N + 1, |byte| *byte == b'\n');
    let mut fields = [""; N];
    for field in &mut fields {
        *field = str::from_utf8(parts.next().ok_or_else(invalid)?).map_err(|_| invalid())?;
    }
    Ok((fields, parts.next().ok_or_else(invalid)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_survives_encoding() {
        for kind in KINDS {
            let bytes = Frame::new(kind, 70_000, "abc").encode();
            let header = bytes[..HEADER].try_into().unwrap();
            let expected = Frame::new(kind, 70_000, [0; 3]);
            assert_eq!(Frame::from_header(header).unwrap(), expected);
        }
    }

    #[test]
    fn text_is_not_taken_for_a_frame() {
        assert!(Frame::from_header(*b"exec form").is_err());
        assert!(Frame::from_header(*b"\0exec for").is_err());
    }

    #[test]
    fn the_rest_of_a_payload_may_have_line_feeds() {
        let payload = join_fields(&["a", ""], b"\n\xff\n");
        let (fields, rest) = split_fields(&payload).unwrap();
        assert_eq!((fields, rest), (["a", ""], &b"\n\xff\n"[..]));
        assert!(split_fields::<2>(b"a\nb").is_err());
    }
}
