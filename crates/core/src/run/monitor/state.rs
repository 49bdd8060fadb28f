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

use super::members::{Interventions, MemberTrack};
use super::traffic::TrafficTrack;
use crate::run::mutex::locked;
use crate::run::observers::clock::Clock;
use crate::timeline::traffic::FaultProperties;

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
    /// Whether a step or a test can set a fault.
    pub expects_faults: bool,
    /// Whether the plan has a fault, or a test has set one.
    pub has_faults: bool,
    pub has_reading: bool,
    pub members: HashMap<String, MemberTrack>,
    pub traffic: TrafficTrack,
    pub faults: Vec<FaultProperties>,
    /// Commands of the workstation, which can stop any member from the outside.
    pub workstation: Interventions,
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
        self.tracks().has_faults
    }

    pub fn expects_faults(&self) -> bool {
        self.tracks().expects_faults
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

    /// Counts a connection that the kitchen forwards to a member. The function that it returns wraps
    /// the stream, and counts the client's messages.
    pub fn count_forwarded(
        &self,
        instance: &str,
        port: u16,
    ) -> impl FnOnce(Box<dyn PortStream>) -> Box<dyn PortStream> + use<> {
        let (tracks, instance) = (self.tracks.clone(), instance.to_owned());
        let count = move |attempts, messages| {
            let mut counts = PacketCounts::default();
            (counts.packets, counts.attempts, counts.messages) = (1, attempts, messages);
            locked(&tracks)
                .traffic
                .add_forwarded(&instance, port, counts);
        };
        count(1, 0);
        |stream| Box::new(InspectWriter::new(stream, move |_| count(0, 1)))
    }
}

/// The way in which a step acts on a member.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Means {
    Check,
    Provisioner,
    Driver,
}

/// While it lives, changes of its members are made on purpose.
pub(crate) struct Intervention<'a> {
    monitor: &'a ClusterMonitor,
    clock: Clock,
    means: Means,
    /// Empty for a command of the workstation.
    instances: Vec<&'a str>,
}

impl<'a> Intervention<'a> {
    /// A reading shows what a command of the workstation has done, so it excuses nothing after its end.
    pub async fn finish(self) {
        if self.instances.is_empty() {
            self.monitor.read(Depth::Monitors, READ_LIMIT).await;
        }
    }

    pub(super) fn begin(
        monitor: &'a ClusterMonitor,
        clock: Clock,
        instances: Vec<&'a str>,
        means: Means,
    ) -> Self {
        let mut tracks = monitor.tracks();
        for instance in &instances {
            let member = tracks.member(instance);
            member.interventions.begin();
            member.is_changed_by_check = means == Means::Check;
            if means == Means::Driver {
                member.driver_calls.begin();
            }
        }
        if instances.is_empty() {
            tracks.workstation.begin();
        }
        Self {
            monitor,
            clock,
            means,
            instances,
        }
    }
}

impl Drop for Intervention<'_> {
    fn drop(&mut self) {
        let (mut tracks, now) = (self.monitor.tracks(), self.clock.now());
        for instance in &self.instances {
            let member = tracks.member(instance);
            member.interventions.end(now);
            if self.means == Means::Driver {
                member.driver_calls.end(now);
            }
        }
        if self.instances.is_empty() {
            tracks.workstation.end(now);
        }
    }
}
