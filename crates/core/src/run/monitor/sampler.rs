//! Reads all members, regularly and on request, and adds the results to the timeline.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use banquet_sdk::Status;
use banquet_sdk::monitor::{Effort, Monitor, Reading};
use banquet_system::tasks::join_all;
use futures::{FutureExt, StreamExt};
use tokio::time::{Instant, timeout};

use super::state::{Depth, READ_LIMIT, Tracks};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::run::services::health::network_owner;
use crate::timeline::Observed;
use crate::timeline::members::{Change, MemberChange};
use crate::timeline::traffic::Gap;

const MIN_PAUSE: Duration = Duration::from_millis(250);
/// An exploration has many clusters, and needs exact times only of its checks.
const MIN_EXPLORATION_PAUSE: Duration = Duration::from_secs(2);
const MAX_PAUSE: Duration = Duration::from_secs(5);
/// A pause is this many times as long as the quickest reading, so that a large cluster is read less often.
const PAUSE_FACTOR: u32 = 20;
const CLOSE_LIMIT: Duration = Duration::from_secs(5);
const CONCURRENT_READINGS: usize = 16;

pub(super) async fn open_monitors(job: &Job<'_>, effort: Effort) {
    let mut instruments = job.monitor.instruments.lock().await;
    for member in job.members.iter() {
        let driver = job.builtin_driver(&member.instance);
        if let Some(monitoring) = driver.and_then(|it| it.monitoring()) {
            instruments.insert(member.instance.name.clone(), monitoring.monitor(effort));
            job.monitor
                .tracks()
                .member(&member.instance.name)
                .has_monitor = true;
        }
    }
    let mut tracks = job.monitor.tracks();
    tracks.is_measuring = !instruments.is_empty();
    tracks.traffic.end_period(job.clock.now());
}

pub(super) async fn close_monitors(job: &Job<'_>) {
    let mut closing = Vec::new();
    for (name, mut monitor) in job.monitor.instruments.lock().await.drain() {
        if let Some(member) = job.members.named(&name) {
            closing.push(async move {
                monitor
                    .close(&quiet_context(job, member), &member.state())
                    .await;
            });
        }
    }
    let _ = timeout(CLOSE_LIMIT, join_all(closing)).await;
}

/// Never returns.
pub(super) async fn keep_sampling(job: &Job<'_>) {
    let (monitor, mut quickest) = (&job.monitor, None::<Duration>);
    let min_pause = if job.run.control.is_exploration() {
        MIN_EXPLORATION_PAUSE
    } else {
        MIN_PAUSE
    };
    let mut pause = min_pause;
    loop {
        let (request, is_measuring) = (
            monitor.has_request.notified(),
            monitor.tracks().is_measuring,
        );
        if is_measuring {
            let _ = timeout(pause, request).await;
        } else {
            request.await;
        }
        let requests = std::mem::take(&mut monitor.tracks().requests);
        let depth = requests.iter().map(|(depth, _)| *depth).max();
        let started = Instant::now();
        sample(job, depth.unwrap_or(Depth::Monitors)).await;
        // The first reading also sets up the counters, and says nothing about the cost of the others.
        let took = started.elapsed();
        if let Some(before) = quickest.replace(quickest.map_or(took, |it| it.min(took))) {
            pause = (before.min(took) * PAUSE_FACTOR).clamp(min_pause, MAX_PAUSE);
        }
        for (_, done) in requests {
            let _ = done.send(());
        }
    }
}

async fn sample(job: &Job<'_>, depth: Depth) {
    let began = job.clock.now();
    let mut restarting = list_restarting(job);
    let readings = read_all(job, depth).await;
    restarting.extend(list_restarting(job));
    let tracks = &mut *job.monitor.tracks();
    tracks.has_reading = true;
    for (member, reading) in &readings {
        assign_addresses(job, tracks, member, reading.as_ref().ok());
    }
    for (member, reading) in &readings {
        count_traffic(job, tracks, member, reading);
    }
    tracks.traffic.add_earlier_connections();
    for (from, to) in tracks.traffic.new_pairs.drain(..) {
        job.record(&[], Observed::Connected { from, to });
    }
    for (member, reading) in &readings {
        if let Ok(reading) = reading {
            let has_policy = restarting.contains(member.instance.name.as_str());
            record_changes(job, tracks, member, reading, has_policy, began);
            tracks.member(&member.instance.name).read_at = began;
        }
    }
    if depth >= Depth::Period && tracks.is_measuring {
        job.record(&[], Observed::Traffic(tracks.traffic.end_period(began)));
    }
}

/// The instances whose restarts are expected.
fn list_restarting<'a>(job: &'a Job<'_>) -> HashSet<&'a str> {
    let has_policy = |member: &Member| job.services.is_starting(&member.instance.suite);
    let restarting = job
        .members
        .iter()
        .filter(|member| has_policy(member) || network_owner(job, member).is_some_and(has_policy));
    restarting
        .map(|member| member.instance.name.as_str())
        .collect()
}

/// An error is the reason why a member has no reading.
async fn read_all<'a>(
    job: &'a Job<'_>,
    depth: Depth,
) -> Vec<(&'a Member, Result<Reading, String>)> {
    let mut instruments = job.monitor.instruments.lock().await;
    let mut monitors: HashMap<_, _> = instruments.iter_mut().collect();
    let mut readings = Vec::new();
    for member in job.members.iter() {
        let monitor = monitors.remove(&member.instance.name);
        let reading = async move {
            let reading =
                timeout(READ_LIMIT, read_member(job, member, monitor, depth).boxed()).await;
            (
                member,
                reading.unwrap_or_else(|_| Err("its driver did not answer in time".into())),
            )
        };
        readings.push(reading.boxed());
    }
    futures::stream::iter(readings)
        .buffered(CONCURRENT_READINGS)
        .collect::<Vec<_>>()
        .boxed()
        .await
}

async fn read_member(
    job: &Job<'_>,
    member: &Member,
    monitor: Option<&mut Box<dyn Monitor>>,
    depth: Depth,
) -> Result<Reading, String> {
    if !member.lives() {
        return Ok(Reading::new(Status::Absent));
    }
    if monitor.is_none() && (depth < Depth::AllDrivers || job.is_workstation(&member.instance)) {
        return Err("its driver counts no packets".into());
    }
    let (cx, state) = (quiet_context(job, member), member.state());
    let reading = async {
        match monitor {
            Some(monitor) => monitor.read(&cx, &state).await.map_err(|it| it.message),
            None => {
                let driver = job.driver_of(member).map_err(|it| it.message)?;
                driver
                    .status(&cx, &state)
                    .await
                    .map(Reading::new)
                    .map_err(|it| it.message)
            }
        }
    };
    let reading = job.run.stop.soon.run_until_cancelled(reading).await;
    reading.unwrap_or_else(|| Err("the run was interrupted".into()))
}

/// A member that is off keeps its addresses until another one takes them.
fn assign_addresses(
    job: &Job<'_>,
    tracks: &mut Tracks,
    member: &Member,
    reading: Option<&Reading>,
) {
    let is_off = reading.is_some_and(|it| matches!(it.status, Status::Stopped | Status::Absent));
    if is_off || network_owner(job, member).is_some() {
        return;
    }
    let mut addresses = reading.map(|it| it.addresses.clone()).unwrap_or_default();
    if addresses.is_empty() {
        addresses.extend(
            member
                .peer()
                .address
                .and_then(|it| it.parse::<std::net::IpAddr>().ok()),
        );
    }
    let name = &member.instance.name;
    tracks.traffic.addresses.assign(name, &addresses);
}

fn count_traffic(
    job: &Job<'_>,
    tracks: &mut Tracks,
    member: &Member,
    reading: &Result<Reading, String>,
) {
    let name = &member.instance.name;
    if let Some(owner) = network_owner(job, member) {
        if tracks.unmeasured.insert(name.clone()) {
            job.record(
                &[],
                Observed::SharedNetwork {
                    member: name.clone(),
                    owner: owner.instance.name.clone(),
                },
            );
        }
        return;
    }
    let reason = match reading {
        Ok(Reading {
            traffic: Ok(traffic),
            listeners,
            ..
        }) => {
            // Its firewall has removed the counters, or it has restarted between two readings.
            if tracks.traffic.has_new_epoch(name, traffic)
                && tracks.member(name).is_running()
                && !job.dialer().is_down(member)
            {
                tracks.traffic.add_gap(name, Gap::All);
            }
            if !traffic.counts_loopback || listeners.as_ref().is_some_and(|it| it.has_unix_socket) {
                tracks.traffic.add_gap(name, Gap::Local);
            }
            return tracks
                .traffic
                .add_reading(name, traffic.clone(), job.clock.now());
        }
        Ok(Reading {
            traffic: Err(reason),
            ..
        })
        | Err(reason) => reason,
    };
    let is_off = reading
        .as_ref()
        .is_ok_and(|it| matches!(it.status, Status::Stopped | Status::Absent));
    if is_off || job.dialer().is_down(member) {
        return tracks.traffic.add_gap(name, Gap::Off);
    }
    tracks.traffic.add_gap(name, Gap::All);
    if tracks.unmeasured.insert(name.clone()) {
        job.record(
            &[],
            Observed::NotMeasured {
                member: name.clone(),
                reason: reason.clone(),
            },
        );
    }
}

fn record_changes(
    job: &Job<'_>,
    tracks: &mut Tracks,
    member: &Member,
    reading: &Reading,
    has_restart_policy: bool,
    read_at: u64,
) {
    let name = &member.instance.name;
    let track = tracks.members.entry(name.clone()).or_default();
    if track.status.is_none() && !member.lives() {
        return;
    }
    for change in track.compare(reading, |port| tracks.traffic.count_accepted(name, port)) {
        if let Change::PortOpened(port) = change {
            tracks.traffic.forget_refusals(name, port);
        }
        let state = MemberChange {
            read_at,
            has_restart_policy,
            is_presumed_job: reading.is_presumed_job,
            is_destroyed: !member.lives(),
            ..track.describe(name, change)
        };
        track.is_unawaited |= state.is_restart() && !state.may_exit;
        job.record(&tracks.step, Observed::Member(state));
    }
}
