//! The packet holder: delays, reorders, duplicates and corrupts incoming packets without netem.
//!
//! The kitchen creates an nftables chain that sends packets to a queue (NFQUEUE), and starts one holder
//! for it. The chain's name has the settings. When the chain is deleted, the holder releases its packets
//! and ends. So it needs no connection to the kitchen, and any later kitchen can end it.
//!
//! Docker runs it in a helper container, and the sandbox in a helper process.

pub(crate) mod injector;
mod lifetime;
pub(crate) mod netlink;
pub(crate) mod queue;
mod schedule;
mod settings;

use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use injector::Injector;
pub use lifetime::wait_until_disconnected;
use queue::{Packet, Queue, Verdict};
use schedule::{Delivery, Schedule};
use settings::Settings;

/// The number of packets that may be read and not yet scheduled.
const BACKLOG: usize = 1024;
/// How long to wait for packets that entered the chain just before its deletion.
const LINGER: Duration = Duration::from_millis(10);

enum Event {
    Arrived(Packet),
    ChainDeleted,
    MemberStopped,
}

/// Owns one queue in the network namespace of this process.
pub struct Holder {
    chain: String,
    queue: Arc<Queue>,
    injector: Option<Injector>,
    schedule: Schedule,
}

impl Holder {
    /// Takes the queue of `chain`. Needs `NET_ADMIN`, and `NET_RAW` to duplicate or corrupt.
    pub fn bind(chain: &str) -> io::Result<Self> {
        let settings = Settings::parse(chain)
            .ok_or_else(|| io::Error::other(format!("invalid chain name {chain:?}")))?;
        Ok(Self {
            chain: chain.into(),
            injector: settings.needs_copies().then(Injector::open).transpose()?,
            queue: Arc::new(Queue::bind(settings.queue, settings.needs_copies())?),
            schedule: Schedule::new(settings),
        })
    }

    /// Works until the chain is deleted or `wait_for_stop` returns. The process must then exit, which
    /// ends the other threads and frees the queue.
    pub fn run(
        mut self,
        wait_for_stop: impl FnOnce() -> io::Result<()> + Send + 'static,
    ) -> io::Result<()> {
        let (sender, events) = sync_channel(BACKLOG);
        let (chain, queue, arrivals) = (self.chain.clone(), self.queue.clone(), sender.clone());
        spawn(&sender, || wait_for_stop().map(|()| Event::MemberStopped))?;
        spawn(&sender, move || {
            lifetime::wait_until_deleted(&chain).map(|()| Event::ChainDeleted)
        })?;
        spawn(&sender, move || {
            Err(queue.read_packets(|packet| drop(arrivals.send(Ok(Event::Arrived(packet))))))
        })?;
        loop {
            let event = events.recv_timeout(self.schedule.time_to_next());
            match event.ok().transpose()? {
                Some(Event::Arrived(packet)) if !self.schedule.has_room(&packet) => {
                    self.queue.decide(&packet, Verdict::Drop)?;
                }
                Some(Event::Arrived(packet)) => self.schedule.add(packet),
                Some(Event::ChainDeleted) => return self.release_all(&events),
                Some(Event::MemberStopped) => return Ok(()),
                None => {}
            }
            while let Some(delivery) = self.schedule.pop_due(Instant::now()) {
                self.deliver(delivery)?;
            }
        }
    }

    /// A corrupt packet is replaced by a copy, because a kernel may forbid changes of queued packets in a
    /// user namespace.
    fn deliver(&self, delivery: Delivery) -> io::Result<()> {
        self.queue.decide(&delivery.packet, delivery.verdict)?;
        if let Some(injector) = &self.injector {
            for copy in delivery.copies {
                // The member may refuse it like any packet, for example with its firewall.
                let _ = injector.inject(copy, delivery.packet.interface);
            }
        }
        Ok(())
    }

    fn release_all(mut self, events: &Receiver<io::Result<Event>>) -> io::Result<()> {
        while let Some(delivery) = self.schedule.pop() {
            self.deliver(delivery)?;
        }
        while let Ok(Ok(Event::Arrived(packet))) = events.recv_timeout(LINGER) {
            self.queue.decide(&packet, Verdict::Accept)?;
        }
        // The reading thread may be late.
        self.queue.accept_remaining()
    }
}

/// Runs `work` on a thread, and sends its result.
fn spawn(
    sender: &SyncSender<io::Result<Event>>,
    work: impl FnOnce() -> io::Result<Event> + Send + 'static,
) -> io::Result<()> {
    let sender = sender.clone();
    let thread = std::thread::Builder::new().spawn(move || drop(sender.send(work())));
    thread.map(drop)
}
