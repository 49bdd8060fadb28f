//! Takes the place of the server on one connection, to give its client another answer, or none.

use std::net::SocketAddr;

use super::segment::{ACK, FIN, Forgery, PSH, RST, Segment, is_after};

/// It fits into a packet on every usual link.
const MAX_PAYLOAD: usize = 1000;

pub struct StandIn {
    server: SocketAddr,
    client: SocketAddr,
    /// The sequence number at which the answer begins.
    start: u32,
    /// The sequence number after the client's bytes.
    received: u32,
    /// The connection ends with it. Without one, it stays open.
    answer: Option<Vec<u8>>,
    has_client_left: bool,
}

impl StandIn {
    /// Takes over at the `lost` segment. Also returns the reset for the real server, and the packets for the client.
    pub fn take_over(
        lost: &Segment,
        is_reply: bool,
        answer: Option<Vec<u8>>,
    ) -> (Self, Vec<Forgery>) {
        let (reset, received) = if is_reply {
            (lost.reset_sender(), lost.acknowledged)
        } else {
            (lost.reset_receiver(), lost.end())
        };
        let stand_in = Self {
            server: reset.to,
            client: reset.from,
            start: reset.acknowledged,
            received,
            answer,
            has_client_left: false,
        };
        let mut packets = vec![reset];
        packets.extend(stand_in.write_answer());
        (stand_in, packets)
    }

    /// Whether the client has closed the connection without an answer.
    pub fn has_client_given_up(&self) -> bool {
        self.has_client_left && self.answer.is_none()
    }

    /// Returns the replies to a segment of the client.
    pub fn receive(&mut self, segment: &Segment) -> Vec<Forgery> {
        self.has_client_left |= segment.has_any(FIN | RST);
        let end = segment.end().wrapping_add(segment.has_any(FIN).into());
        // A probe of TCP keepalive lies before the known bytes, and needs a reply.
        let is_plain_acknowledgement = end == segment.sequence && end == self.received;
        if segment.has_any(RST) || is_plain_acknowledgement {
            return Vec::new();
        }
        if !is_after(segment.sequence, self.received) && is_after(end, self.received) {
            self.received = end;
        }
        if segment.acknowledged == self.start {
            self.write_answer()
        } else {
            vec![self.write_segment(segment.acknowledged, ACK, &[])]
        }
    }

    fn write_answer(&self) -> Vec<Forgery> {
        let Some(answer) = &self.answer else {
            return vec![self.write_segment(self.start, ACK, &[])];
        };
        let mut packets = Vec::new();
        let mut sequence = self.start;
        for part in answer.chunks(MAX_PAYLOAD) {
            packets.push(self.write_segment(sequence, PSH | ACK, part));
            sequence = sequence.wrapping_add(part.len() as u32);
        }
        packets.push(self.write_segment(sequence, FIN | ACK, &[]));
        packets
    }

    fn write_segment(&self, sequence: u32, flags: u8, payload: &[u8]) -> Forgery {
        Forgery {
            from: self.server,
            to: self.client,
            sequence,
            acknowledged: self.received,
            flags,
            payload: payload.into(),
        }
    }
}
