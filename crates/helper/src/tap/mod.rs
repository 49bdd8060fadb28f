//! The tap: reports the messages of a member's TCP servers, and breaks a connection at one of them.
//!
//! All TCP packets of the member pass a queue (NFQUEUE). `segment` reads their headers, `connections` groups them
//! into messages and decides their fate, and `shape` describes a message without its payload. A `stand_in` answers in
//! the server's place, and a `repetition` delivers a request again. `tap_protocol` has the lines that the tap exchanges
//! with the kitchen. When its input ends, it releases its packets and deletes its rules.
//!
//! Docker runs it in a helper container, and the sandbox in a helper process.

mod connections;
mod kernel;
mod repetition;
mod segment;
mod shape;
mod stand_in;
#[cfg(test)]
mod tests;

use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use crate::holder::injector::Injector;
use crate::holder::queue::{Packet, Queue, Verdict};
use crate::tap_protocol::{Command, Report, Setup};
use connections::{Connections, Effect, OWN_MARK};
use kernel::{Rules, is_listening};

/// The number of packets that may be read and not yet handled.
const BACKLOG: usize = 1024;
/// An id behind so many bytes of a packet is not seen, and a request in a larger packet cannot be repeated.
const COPIED_BYTES: u32 = 16 << 10;
/// How often held messages are checked for the end of their time.
const TICK: Duration = Duration::from_millis(100);

enum Event {
    Arrived(Packet),
    Ordered(Command),
    Ended(io::Result<()>),
}

/// Works until `input` ends or `wait_for_stop` returns. The process must then exit, which ends the other threads.
/// Needs `NET_ADMIN` and `NET_RAW`.
pub fn serve(
    input: impl Read + Send + 'static,
    mut output: impl Write,
    wait_for_stop: impl FnOnce() -> io::Result<()> + Send + 'static,
) -> io::Result<()> {
    let result = run(input, &mut output, wait_for_stop);
    result.or_else(|error| Report::Failed(error.to_string()).send(&mut output))
}

fn run(
    input: impl Read + Send + 'static,
    output: &mut dyn Write,
    wait_for_stop: impl FnOnce() -> io::Result<()> + Send + 'static,
) -> io::Result<()> {
    let mut lines = BufReader::new(input).lines().map_while(Result::ok);
    let setup = lines.next().and_then(|line| Setup::parse(&line));
    let setup = setup.ok_or_else(|| io::Error::other("the first line is not a setup"))?;
    let injector = Injector::open()?;
    injector.set_mark(OWN_MARK)?;
    let queue = Arc::new(Queue::bind_one_lane(setup.queue, COPIED_BYTES)?);
    let _rules = Rules::install(&setup.transactions, setup.removal)?;

    let (sender, events) = sync_channel(BACKLOG);
    let commands = sender.clone();
    thread::Builder::new().spawn(move || {
        for command in lines.map_while(|line| Command::parse(&line)) {
            let _ = commands.send(Event::Ordered(command));
        }
        let _ = commands.send(Event::Ended(Ok(())));
    })?;
    let packets = sender.clone();
    let reader = queue.clone();
    thread::Builder::new().spawn(move || {
        let error = reader.read_packets(|packet| drop(packets.send(Event::Arrived(packet))));
        let _ = packets.send(Event::Ended(Err(error)));
    })?;
    thread::Builder::new().spawn(move || drop(sender.send(Event::Ended(wait_for_stop()))))?;

    let result = handle_events(&events, &queue, &injector, output);
    result.and(queue.accept_remaining())
}

fn handle_events(
    events: &Receiver<Event>,
    queue: &Queue,
    injector: &Injector,
    output: &mut dyn Write,
) -> io::Result<()> {
    let mut connections = Connections::new(is_listening);
    let mut next_tick = Instant::now() + TICK;
    Report::Ready.send(output)?;
    loop {
        match events.recv_timeout(TICK) {
            Ok(Event::Arrived(packet)) => connections.add_packet(packet),
            Ok(Event::Ordered(command)) => connections.apply(command),
            Ok(Event::Ended(result)) => return result,
            Err(_) => {}
        }
        let now = Instant::now();
        if now >= next_tick {
            next_tick = now + TICK;
            connections.expire(now);
        }
        for effect in connections.take_effects() {
            match effect {
                Effect::Accept(packet) => queue.decide(&packet, Verdict::Accept)?,
                Effect::Drop(packet) => queue.decide(&packet, Verdict::Drop)?,
                // If it gets lost, the next packet of that side causes another one.
                Effect::Send(packet) => drop(injector.send_to(&packet.encode(), packet.to.ip())),
                // A server may refuse the second request in any way.
                Effect::Repeat(request, server) => {
                    thread::Builder::new().spawn(move || drop(request.send_to(server)))?;
                }
                Effect::Report(report) => report.send(output)?,
            }
        }
    }
}
