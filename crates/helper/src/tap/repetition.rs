//! Keeps the bytes of a request, and sends them to the member's server again. They never leave the tap.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use super::segment::Segment;

const MAX_REQUEST: usize = 1 << 20;
/// For the connection, for the request, and for the start of the reply.
const TIME_LIMIT: Duration = Duration::from_secs(30);
/// The reply is over after such a pause, because the server may keep the connection open.
const PAUSE: Duration = Duration::from_secs(1);
const MAX_REPLY: u64 = 1 << 20;

pub struct Request {
    bytes: Vec<u8>,
    /// The sequence number after them.
    end: u32,
}

impl Request {
    pub fn begin_at(segment: &Segment) -> Self {
        Self {
            bytes: Vec::new(),
            end: segment.sequence,
        }
    }

    /// Returns `None` if a part is missing, or the request is too large.
    pub fn extend(mut self, segment: &Segment, payload: &[u8]) -> Option<Self> {
        let is_whole = segment.sequence == self.end && payload.len() == segment.payload_length;
        self.bytes.extend(payload);
        self.end = segment.end();
        (is_whole && self.bytes.len() <= MAX_REQUEST).then_some(self)
    }

    /// It goes through the loopback interface, which the tap does not see.
    pub fn send_to(&self, server: SocketAddr) -> io::Result<()> {
        let mut stream = TcpStream::connect_timeout(&server, TIME_LIMIT)?;
        stream.set_write_timeout(Some(TIME_LIMIT))?;
        stream.set_read_timeout(Some(TIME_LIMIT))?;
        stream.write_all(&self.bytes)?;
        // Some servers abandon a request whose client has left.
        stream.read_exact(&mut [0])?;
        stream.set_read_timeout(Some(PAUSE))?;
        io::copy(&mut stream.take(MAX_REPLY), &mut io::sink()).map(drop)
    }
}
