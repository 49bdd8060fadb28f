//! Samples the members while a workload or heartbeat runs, and gives the verdict of the rule `steady`.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use banquet_sdk::monitor::{Effort, Ending, Monitor};
use banquet_system::tasks::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::tracks::{Stage, Tracks};
use super::trend::LEAST_WORK;
use super::{Steady, resolve};
use crate::step::*;
use crate::timeline::Observed;
use crate::timeline::growth::{Growth, Verdict};
use crate::timeline::members::Change;

/// The pause between two samples is this part of the time so far, so a long run needs few more of them.
const PAUSE_SHARE: u32 = 50;
const SHORTEST_PAUSE: Duration = Duration::from_millis(200);
const SAMPLE_LIMIT: Duration = Duration::from_secs(30);
/// A cluster is not called steady before this time, nor before `LEAST_WORK` unless that takes `LONG_TIME`.
const LEAST_TIME: Duration = Duration::from_secs(12);
const LONG_TIME: Duration = Duration::from_secs(45);
/// A growth is followed for this multiple of its time if the work is too slow for `LEAST_WORK`.
const SLOW_WORK_FACTOR: u32 = 3;
/// Noise can hide a growth for a moment, so it counts for this share of the time so far.
const MEMORY_SHARE: u32 = 5;

struct Gauge<'a> {
    machine: Machine<'a>,
    monitor: Box<dyn Monitor>,
    has_sample: bool,
    error: Option<String>,
}

pub(crate) struct Watch<'a> {
    cx: StepContext<'a>,
    steady: &'a Steady,
    /// The answered requests or acknowledged writes, which are counted in `unit`.
    work: &'a AtomicU64,
    unit: &'static str,
    began: Instant,
    /// The same moment on the clock of the run.
    began_at: u64,
    tracks: Mutex<Tracks>,
    /// When a growth last looked as if it could become a leak.
    suspected_at: Mutex<Duration>,
}

impl<'a> Watch<'a> {
    pub fn new(
        cx: StepContext<'a>,
        steady: &'a Steady,
        work: &'a AtomicU64,
        unit: &'static str,
    ) -> Self {
        Self {
            cx,
            steady,
            work,
            unit,
            began: Instant::now(),
            began_at: cx.evidence().clock().now(),
            tracks: Mutex::default(),
            suspected_at: Mutex::default(),
        }
    }

    /// Whether more work would not change the verdict, or may not follow.
    pub fn is_decided(&self) -> bool {
        let elapsed = self.began.elapsed();
        let has_work = self.work.load(Ordering::Relaxed) >= LEAST_WORK;
        let has_enough = elapsed >= LONG_TIME || (elapsed >= LEAST_TIME && has_work);
        let longest = self.steady.within * if has_work { 1 } else { SLOW_WORK_FACTOR };
        let is_flat = *locked(&self.suspected_at) + elapsed / MEMORY_SHARE < elapsed;
        (has_enough && is_flat)
            || elapsed >= longest
            || self.has_leak(!self.list_killed().is_empty())
    }

    /// With `has_failed`, the work no longer gets through.
    pub fn has_leak(&self, has_failed: bool) -> bool {
        let growth = self.list_growth(has_failed, Stage::Running);
        growth.iter().any(Growth::is_leak)
    }

    fn list_growth(&self, has_failed: bool, stage: Stage<'_>) -> Vec<Growth> {
        let killed = self.list_killed();
        let is_unexplained =
            has_failed && self.cx.evidence().disturbances(self.began_at).is_empty();
        let has_failed = is_unexplained || !killed.is_empty();
        let stage = if has_failed {
            Stage::Failed(&killed)
        } else {
            stage
        };
        locked(&self.tracks).list_growth(stage, self.unit)
    }

    fn name_suite(&self, instance: &str) -> Option<String> {
        Some(
            self.cx
                .cluster()
                .machine_named(instance)?
                .instance()
                .suite
                .clone(),
        )
    }

    /// The suites that have run out of memory.
    fn list_killed(&self) -> Vec<String> {
        let killed = self
            .cx
            .evidence()
            .select_since(self.began_at, |observed| match observed {
                Observed::Member(state) => {
                    let ending = Some(Ending::OutOfMemory);
                    [Change::Ended(ending), Change::Restarted(ending)]
                        .contains(&state.change)
                        .then(|| state.member.clone())
                }
                _ => None,
            });
        killed
            .iter()
            .filter_map(|instance| self.name_suite(instance))
            .collect()
    }

    /// Samples while `work` runs. A leak replaces its result.
    pub async fn judge(
        &self,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let mut gauges = self.open_gauges().await?;
        let sampling = async {
            loop {
                self.sample(&mut gauges).await;
                sleep(SHORTEST_PAUSE.max(self.began.elapsed() / PAUSE_SHARE)).await;
            }
        };
        let result = tokio::select! {
            result = work => result,
            never = sampling => never,
        };
        if result
            .as_ref()
            .is_err_and(|failure| failure.cause != Cause::Verify)
        {
            return result;
        }
        let growth = self.list_growth(result.is_err(), Stage::Ended);
        for own in &growth {
            self.cx
                .evidence()
                .record(Observed::Growth(own.clone().into()));
        }
        if growth.iter().any(Growth::is_leak) {
            return Err(describe_leaks(&growth));
        }
        result?;
        self.report_pass(gauges, &growth).await;
        Ok(())
    }

    async fn open_gauges(&self) -> Result<Vec<Gauge<'a>>, Failure> {
        let mut gauges = Vec::new();
        let Some(cluster) = self.cx.planned_cluster() else {
            return Ok(gauges);
        };
        let chosen = self.steady.list_members(cluster);
        for member in &cluster.members {
            let Some(machine) = self
                .cx
                .cluster()
                .machine_named(&member.name)
                .filter(|own| own.member.lives())
            else {
                continue;
            };
            let addresses = machine.list_addresses().await.into_iter();
            locked(&self.tracks)
                .owners
                .extend(addresses.map(|address| (address, member.suite.clone())));
            let monitor = machine
                .driver()?
                .monitoring()
                .map(|own| own.monitor(Effort::High));
            if let Some(monitor) =
                monitor.filter(|_| chosen.iter().any(|own| own.name == member.name))
            {
                gauges.push(Gauge {
                    machine,
                    monitor,
                    has_sample: false,
                    error: None,
                });
            }
        }
        Ok(gauges)
    }

    async fn sample(&self, gauges: &mut [Gauge<'_>]) {
        let readings: Vec<_> = gauges.iter_mut().map(|gauge| self.read(gauge)).collect();
        join_all(readings).await;
        let stores = self.list_stores(gauges);
        let mut tracks = locked(&self.tracks);
        tracks.stores = stores;
        let elapsed = self.began.elapsed();
        if tracks.may_become_leak(self.steady.within.div_duration_f64(elapsed).max(1.0)) {
            *locked(&self.suspected_at) = elapsed;
        }
    }

    async fn read(&self, gauge: &mut Gauge<'_>) {
        let work = self.work.load(Ordering::Relaxed);
        match timeout(SAMPLE_LIMIT, gauge.machine.read_usage(&mut *gauge.monitor)).await {
            Ok(Ok(Some(usage))) => {
                gauge.has_sample = true;
                locked(&self.tracks).add(
                    &gauge.machine.instance().suite,
                    &usage,
                    self.began.elapsed(),
                    work,
                );
            }
            Ok(Ok(None)) => {}
            Ok(Err(failure)) => gauge.error = Some(failure.message),
            Err(_) => gauge.error = Some("its driver does not answer".into()),
        }
    }

    fn list_stores(&self, gauges: &[Gauge<'_>]) -> BTreeSet<String> {
        if let Some((names, cluster)) = self.steady.stores.as_ref().zip(self.cx.planned_cluster()) {
            return resolve(names, cluster).into_iter().collect();
        }
        let counted = self
            .cx
            .evidence()
            .select_since(0, |observed| match observed {
                Observed::Connected { from, to } => Some((from.clone(), to.clone())),
                _ => None,
            });
        let mut links: Vec<(String, String)> = counted
            .iter()
            .filter_map(|(from, to)| self.name_suite(from).zip(self.name_suite(to)))
            .collect();
        let tracks = locked(&self.tracks);
        for gauge in gauges {
            let suite = &gauge.machine.instance().suite;
            links.extend(
                tracks
                    .list_servers(suite)
                    .map(|server| (suite.clone(), server.into())),
            );
        }
        links.retain(|(client, server)| client != server);
        let servers = links.iter().map(|(_, server)| server);
        servers
            .filter(|server| links.iter().all(|(client, _)| client != *server))
            .cloned()
            .collect()
    }

    async fn report_pass(&self, gauges: Vec<Gauge<'_>>, growth: &[Growth]) {
        let (report, evidence) = (self.cx.report(), self.cx.evidence());
        let (work, unit) = (self.work.load(Ordering::Relaxed), self.unit);
        report
            .note(format!("found no leak in {work} {unit}s"))
            .await;
        for own in growth {
            report.note(own.to_string()).await;
        }
        let mut gaps = Vec::new();
        for gauge in gauges.iter().filter(|gauge| !gauge.has_sample) {
            let suite = &gauge.machine.instance().suite;
            gaps.extend(
                gauge
                    .error
                    .as_ref()
                    .map(|error| format!("`steady` could not measure {suite}: {error}")),
            );
        }
        if work < LEAST_WORK {
            gaps.push(format!("`steady` needs at least {LEAST_WORK} {unit}s to tell a leak from a pool that fills, and has had {work}"));
        }
        for text in gaps {
            report.warn(text.clone()).await;
            evidence.record(Observed::Caveat { text });
        }
    }
}

fn describe_leaks(growth: &[Growth]) -> Failure {
    let mut message = format!(
        "{} (rule `steady`)\n  {}",
        growth[0].describe_rate(),
        growth[0].describe_course()
    );
    for other in growth[1..]
        .iter()
        .filter(|own| own.verdict != Verdict::Data)
    {
        message += &format!("\n  {}", other.describe_rate());
    }
    Failure::verdict(Cause::Verify, message).hint("If this is a cache that stops later, make it smaller for the test, or give it more work. If the member stores data, name it in `stores` of `steady`.")
}
