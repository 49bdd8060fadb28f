//! The event loop of the switch.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use banquet_sdk::Result;
use banquet_system::files::remove_if_exists;
use banquet_system::tasks;
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::net::UnixListener;
use tokio::sync::mpsc::{self, Sender};

use super::control::{Call, accept_calls};
use super::fabric::{Delivery, Destination, Fabric, PortId};
use super::guard::{Guard, is_other_host};
use super::stack::{POLL_INTERVAL, Stack};
use super::streams::FrameStream;
use crate::network::protocol::{
    CONTROL_SOCKET, FAULTS_FILE, GUEST_SOCKET, PortStatus, Request, UPLINK_SOCKET, VERSION,
    WIRING_FILE, Wiring,
};
use crate::store::files::read_json;
use crate::store::members::{LABEL, members_in};

const QUEUE_LENGTH: usize = 256;
/// The frames that `delay` holds back. Further ones are lost.
const MOST_DELAYED: usize = 50_000;
/// How often the switch checks that its directory still exists.
const LIFE_CHECK: Duration = Duration::from_secs(5);

enum Arrival {
    Guest(PortId, Vec<u8>),
    Uplink(PortId, Vec<u8>),
}

/// The connection to one QEMU process.
struct Cable {
    generation: u64,
    guest: FrameStream,
    uplink: FrameStream,
    has_sent: bool,
}

struct Server {
    fabric: Fabric,
    stack: Stack,
    cables: HashMap<PortId, Cable>,
    arrivals: Sender<Arrival>,
    /// By their time, and then in the order of their arrival.
    delayed: BTreeMap<(Instant, u64), Delivery>,
    delayed_so_far: u64,
}

/// Runs the switch in the current directory, until it is killed or the directory is removed.
pub fn serve() -> io::Result<()> {
    // Each member and each request of a heartbeat takes files.
    banquet_system::os::raise_open_files_limit();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build()?.block_on(run())
}

async fn run() -> io::Result<()> {
    let (arrival_sender, mut arrivals) = mpsc::channel(QUEUE_LENGTH);
    let (call_sender, mut calls) = mpsc::channel(QUEUE_LENGTH);
    let mut server = Server {
        fabric: Fabric::new(
            Guard::new(is_other_host),
            StdRng::seed_from_u64(rand::random()),
        ),
        stack: Stack::new(),
        cables: HashMap::new(),
        arrivals: arrival_sender,
        delayed: BTreeMap::new(),
        delayed_so_far: 0,
    };
    for member in members_in(Path::new(".")) {
        // The kitchen gets the error when it asks for this member.
        let _ = server.refresh(&member.directory).await;
    }
    remove_if_exists(Path::new(CONTROL_SOCKET))?;
    tasks::spawn(accept_calls(
        UnixListener::bind(CONTROL_SOCKET)?,
        call_sender,
    ));
    let mut life_check = tokio::time::interval(LIFE_CHECK);
    loop {
        let wake_up = server.next_wake_up();
        tokio::select! {
            Some(arrival) = arrivals.recv() => server.route(arrival),
            Some(call) = calls.recv() => server.answer(call).await,
            () = tokio::time::sleep_until(wake_up.into()) => {}
            _ = life_check.tick() => if !Path::new(LABEL).exists() {
                return Ok(());
            },
        }
        server.deliver_due();
    }
}

impl Server {
    fn next_wake_up(&self) -> Instant {
        let pause = if self.stack.is_idle() {
            LIFE_CHECK
        } else {
            POLL_INTERVAL
        };
        let next_poll = Instant::now() + pause;
        let next_frame = self.delayed.first_key_value();
        next_frame.map_or(next_poll, |((due, _), _)| next_poll.min(*due))
    }

    fn route(&mut self, arrival: Arrival) {
        let (port, frame) = match arrival {
            Arrival::Uplink(port, frame) => {
                self.fabric.count_injected(port, &frame);
                return self.deliver(Destination::Guest(port), frame);
            }
            Arrival::Guest(port, frame) => (port, frame),
        };
        if let Some(cable) = self.cables.get_mut(&port) {
            cable.has_sent = true;
        }
        let now = Instant::now();
        for delivery in self.fabric.route_from_guest(port, &frame, now) {
            if delivery.delay.is_zero() {
                self.deliver(delivery.destination, delivery.bytes);
            } else if self.delayed.len() < MOST_DELAYED {
                self.delayed_so_far += 1;
                let key = (now + delivery.delay, self.delayed_so_far);
                self.delayed.insert(key, delivery);
            }
        }
    }

    fn deliver_due(&mut self) {
        let now = Instant::now();
        while let Some(entry) = self.delayed.first_entry().filter(|it| it.key().0 <= now) {
            let delivery = entry.remove();
            self.deliver(delivery.destination, delivery.bytes);
        }
        for packet in self.stack.poll() {
            if let Some(delivery) = self.fabric.route_from_stack(&packet) {
                self.deliver(delivery.destination, delivery.bytes);
            }
        }
    }

    fn deliver(&mut self, destination: Destination, bytes: Vec<u8>) {
        let stream = match destination {
            Destination::Guest(port) => self.cables.get(&port).map(|cable| &cable.guest),
            Destination::Uplink(port) => self.cables.get(&port).map(|cable| &cable.uplink),
            Destination::Stack => return self.stack.receive(bytes),
        };
        if let Some(stream) = stream {
            stream.send(bytes);
        }
    }

    async fn answer(&mut self, (request, client): Call) {
        match request {
            Request::Connect {
                target,
                data,
                is_probe,
            } => self.stack.connect(target, data, is_probe, client),
            Request::Count { address, session } => {
                let answer = serde_json::to_vec(&self.fabric.read_meter(address, session));
                let _ = client.try_send(answer.unwrap_or_default());
            }
            Request::Version => drop(client.try_send(vec![VERSION])),
            Request::StopCounting { session } => self.fabric.remove_meter(session),
            Request::Refresh { member } => {
                let status = self.refresh(Path::new(&member)).await;
                let answer = serde_json::to_vec(&status.map_err(|error| error.message));
                let _ = client.try_send(answer.unwrap_or_default());
            }
        }
    }

    async fn refresh(&mut self, member: &Path) -> Result<PortStatus> {
        let Some(wiring) = read_json::<Wiring>(&member.join(WIRING_FILE))? else {
            return Ok(PortStatus::default());
        };
        let faults = read_json(&member.join(FAULTS_FILE))?.unwrap_or_default();
        self.fabric.configure(&wiring, faults, Instant::now());
        let old = self.cables.remove(&wiring.address);
        let cable = match old.filter(|it| it.generation == wiring.generation && it.guest.is_open())
        {
            Some(cable) => Ok(cable),
            None => self.attach(member, &wiring).await,
        };
        // QEMU does not listen yet, or is off.
        let Ok(cable) = cable else {
            return Ok(PortStatus::default());
        };
        let has_sent = cable.has_sent;
        self.cables.insert(wiring.address, cable);
        Ok(PortStatus {
            is_attached: true,
            has_sent,
        })
    }

    async fn attach(&self, member: &Path, wiring: &Wiring) -> io::Result<Cable> {
        let port = wiring.address;
        let connect = |socket: &'static str, arrival: fn(PortId, Vec<u8>) -> Arrival| async move {
            let event = move |frame| arrival(port, frame);
            FrameStream::connect(&member.join(socket), self.arrivals.clone(), event).await
        };
        Ok(Cable {
            generation: wiring.generation,
            // QEMU opens this socket last, so a failure leaves no half connection.
            uplink: connect(UPLINK_SOCKET, Arrival::Uplink).await?,
            guest: connect(GUEST_SOCKET, Arrival::Guest).await?,
            has_sent: false,
        })
    }
}
