//! Decides what happens to each packet, and when.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

use super::injector::{header_length, is_multicast, is_multicast_copy};
use super::queue::{MAX_PACKETS, Packet, Verdict};
use super::settings::Settings;

/// The limit for the lengths of all held packets.
const MAX_BYTES: usize = 128 << 20;

pub struct Delivery {
    pub packet: Packet,
    pub verdict: Verdict,
    pub copies: Vec<Vec<u8>>,
}

pub struct Schedule {
    settings: Settings,
    /// By the time at which they are due, their lane and their id.
    held: BTreeMap<(Instant, usize, u32), Delivery>,
    held_bytes: usize,
    random: RandomState,
    draws: u64,
}

impl Schedule {
    pub fn new(settings: Settings) -> Self {
        Self {
            settings,
            held: BTreeMap::new(),
            held_bytes: 0,
            random: RandomState::new(),
            draws: 0,
        }
    }

    pub fn has_room(&self, packet: &Packet) -> bool {
        self.held_bytes + packet.length <= MAX_BYTES && self.held.len() < MAX_PACKETS as usize
    }

    pub fn add(&mut self, mut packet: Packet) {
        let bytes = std::mem::take(&mut packet.bytes);
        let (mut due, mut verdict, mut copies) = (packet.arrived, Verdict::Accept, Vec::new());
        if !is_multicast_copy(&bytes) {
            due += self.draw_delay();
            if self.happens(self.settings.corrupt) {
                verdict = Verdict::Drop;
                copies.extend(self.flip_bit(bytes.clone()));
            }
            if self.happens(self.settings.duplicate) {
                let is_corrupt = self.happens(self.settings.corrupt);
                copies.extend(if is_corrupt {
                    self.flip_bit(bytes)
                } else {
                    Some(bytes)
                });
            }
        }
        self.held_bytes += packet.length;
        self.held.insert(
            (due, packet.lane, packet.id),
            Delivery {
                packet,
                verdict,
                copies,
            },
        );
    }

    pub fn time_to_next(&self) -> Duration {
        let next = self.held.keys().next();
        next.map_or(Duration::MAX, |(due, ..)| {
            due.saturating_duration_since(Instant::now())
        })
    }

    pub fn pop_due(&mut self, now: Instant) -> Option<Delivery> {
        let (due, ..) = self.held.keys().next()?;
        if *due <= now { self.pop() } else { None }
    }

    pub fn pop(&mut self) -> Option<Delivery> {
        let (_, delivery) = self.held.pop_first()?;
        self.held_bytes -= delivery.packet.length;
        Some(delivery)
    }

    /// Jitter is uniform, as in netem.
    fn draw_delay(&mut self) -> Duration {
        if self.happens(self.settings.reorder) {
            return Duration::ZERO;
        }
        let Settings { delay, jitter, .. } = self.settings;
        let offset = self.draw_below(jitter.saturating_mul(2));
        Duration::from_micros(delay.saturating_add(offset).saturating_sub(jitter))
    }

    /// Spares the IP header, because the kernel would compute a new checksum for it. A multicast packet
    /// is lost instead, because the kernel would not verify its copy.
    fn flip_bit(&mut self, mut packet: Vec<u8>) -> Option<Vec<u8>> {
        let header = header_length(&packet);
        let offset = self.draw_below(packet.len().saturating_sub(header) as u64) as usize;
        *packet.get_mut(header + offset)? ^= 1 << self.draw_below(8);
        (!is_multicast(&packet)).then_some(packet)
    }

    fn happens(&mut self, millionths: u64) -> bool {
        millionths > 0 && self.draw_below(1_000_000) < millionths
    }

    fn draw_below(&mut self, limit: u64) -> u64 {
        self.draws += 1;
        self.random.hash_one(self.draws) % limit.max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create_schedule(chain: &str) -> Schedule {
        Schedule::new(Settings::parse(chain).unwrap())
    }

    fn create_packet(id: u32, arrived: Instant) -> Packet {
        Packet {
            lane: 0,
            id,
            mark: 0,
            arrived,
            interface: 2,
            length: 64 << 10,
            bytes: vec![0x45],
        }
    }

    #[test]
    fn jitter_spreads_packets_to_both_sides_of_the_delay() {
        let mut schedule =
            create_schedule("queue1_delay1000_jitter200_duplicate0_reorder0_corrupt0");
        let start = Instant::now();
        for id in 0..1000 {
            schedule.add(create_packet(id, start));
        }
        let [early, below, above] = [799, 1000, 1200].map(|micros| {
            std::iter::from_fn(|| schedule.pop_due(start + Duration::from_micros(micros))).count()
        });
        assert_eq!((early, below + above), (0, 1000));
        assert!((400..=600).contains(&below), "{below}");
    }

    #[test]
    fn a_full_schedule_has_room_again_after_a_delivery() {
        let mut schedule = create_schedule("queue1_delay1000_jitter0_duplicate0_reorder0_corrupt0");
        let packet = |id| create_packet(id, Instant::now());
        for id in 0..2048 {
            assert!(schedule.has_room(&packet(id)));
            schedule.add(packet(id));
        }
        assert!(!schedule.has_room(&packet(0)));
        assert_eq!(schedule.pop().unwrap().packet.id, 0);
        assert!(schedule.has_room(&packet(0)));
    }
}
