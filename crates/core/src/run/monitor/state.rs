//! The state that the engine and the sampler share.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use banquet_sdk::PortStream;
use banquet_sdk::monitor::{Monitor, PacketCounts};
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;
use tokio_util::io::InspectWriter;
use tokio_util::sync::CancellationToken;

use super::members::MemberTrack;
use super::traffic::TrafficTrack;
use crate::run::mutex::locked;

/// The time limit for one reading of a member, which may have to start a helper container.
pub(super) const READ_LIMIT: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct ClusterMonitor {
    tracks: Arc<Mutex<Tracks>>,
    /// The monitors of the drivers, by instance.
    pub(super) instruments: tokio::sync::Mutex<HashMap<String, Box<dyn Monitor>>>,
    /// When the members were last examined for a failure. Steps that fail together share that work.
    pub(super) examined_at: tokio::sync::Mutex<Option<Instant>>,
    /// Cancelled before the first step.
    pub(super) started: CancellationToken,
    pub(super) has_request: Notify,
}

#[derive(Default)]
pub(super) struct Tracks {
    pub is_enabled: bool,
    /// Whether a driver has a monitor.
    pub is_measuring: bool,
    /// Whether the timeline has the totals of flows and faults.
    pub has_totals: bool,
    pub faults: Faults,
    pub has_reading: bool,
    pub members: HashMap<String, MemberTrack>,
    pub traffic: TrafficTrack,
    /// When each top-level step began, and its number.
    pub step_starts: Vec<(u64, usize)>,
    /// The top-level step that runs.
    pub step: Vec<usize>,
    /// The members for which the timeline says why they have no counters.
    pub unmeasured: HashSet<String>,
    pub requests: Vec<(Depth, oneshot::Sender<()>)>,
}

impl Tracks {
    pub fn member(&mut self, instance: &str) -> &mut MemberTrack {
        self.members.entry(instance.into()).or_default()
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Faults {
    #[default]
    None,
    /// A test can ask for one.
    Possible,
    /// The plan has one, or a test has set one.
    Certain,
}

/// Each includes the ones before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Depth {
    Monitors,
    /// Also ends the period of the traffic.
    Period,
    /// Also asks the drivers without a monitor for the status, which can take seconds.
    AllDrivers,
}

impl ClusterMonitor {
    pub(super) fn tracks(&self) -> MutexGuard<'_, Tracks> {
        locked(&self.tracks)
    }

    pub(super) fn is_active(&self) -> bool {
        self.started.is_cancelled() && self.tracks().is_enabled
    }

    pub fn has_faults(&self) -> bool {
        self.tracks().faults == Faults::Certain
    }

    pub fn expects_faults(&self) -> bool {
        self.tracks().faults != Faults::None
    }

    /// Asks for a reading that begins after this call. Requests at the same time share one.
    pub(super) fn request(&self, depth: Depth) -> Option<oneshot::Receiver<()>> {
        if !self.is_active() || (depth < Depth::AllDrivers && !self.tracks().is_measuring) {
            return None;
        }
        let (sender, receiver) = oneshot::channel();
        self.tracks().requests.push((depth, sender));
        self.has_request.notify_one();
        Some(receiver)
    }

    /// Waits for a new reading. One that takes longer than `limit` goes on in the background.
    pub(super) async fn read(&self, depth: Depth, limit: Duration) {
        if let Some(done) = self.request(depth) {
            let _ = Box::pin(tokio::time::timeout(limit, done)).await;
        }
    }

    /// Notes that a poll of the kitchen found a port closed, so that it does not count as a refused client.
    pub fn count_refused_poll(&self, instance: &str, port: u16) {
        self.tracks().traffic.add_refused_poll(instance, port);
    }

    /// Counts a connection that the kitchen forwards to a member. The function that it returns wraps
    /// the stream, and counts the client's messages.
    pub fn count_forwarded(
        &self,
        instance: &str,
        port: u16,
    ) -> impl FnOnce(Box<dyn PortStream>) -> Box<dyn PortStream> + use<> {
        let (tracks, instance) = (self.tracks.clone(), instance.to_owned());
        let count = move |attempts, messages| {
            let counts = PacketCounts {
                packets: 1,
                attempts,
                messages,
            };
            locked(&tracks)
                .traffic
                .add_forwarded(&instance, port, counts);
        };
        count(1, 0);
        |stream| Box::new(InspectWriter::new(stream, move |_| count(0, 1)))
    }
}
