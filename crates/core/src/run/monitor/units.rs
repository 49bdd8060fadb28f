//! Adds the ends of systemd's services to the timeline: at the end of the steps, and before a machine can
//! lose its journal.

use std::time::Duration;

use banquet_sdk::Shell;
use futures::FutureExt;

use super::systemd::{self, UnitReport};
use crate::matrix::Kind;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;
use crate::timeline::units::UnitEnd;
use crate::timeline::{Entry, Observed};

/// For a machine that may lack systemd, or may not answer at all.
const LIMIT: Duration = Duration::from_secs(15);
/// For a running machine with an init system. If a busy workstation cut the reading short, a crash loop would pass.
const LIMIT_WITH_INIT: Duration = Duration::from_secs(120);
/// A unit that the boot has started can take this many microseconds to fail.
const AFTER_BOOT: u64 = 5_000_000;

pub(crate) async fn read_units<'a>(job: &'a Job<'_>, mut members: Vec<&'a Member>) {
    members.retain(|member| job.monitor.is_active() && may_have_units(job, member));
    let _ = job
        .for_each(members, |member| read_member(job, member).map(Ok))
        .boxed()
        .await;
}

pub(crate) fn can_run_commands(job: &Job<'_>, member: &Member) -> bool {
    let name = &member.instance.name;
    job.ledger.silenced(name).is_none() && job.monitor.tracks().member(name).is_running()
}

pub(crate) fn may_have_units(job: &Job<'_>, member: &Member) -> bool {
    let instance = &member.instance;
    let is_candidate = {
        let mut tracks = job.monitor.tracks();
        let track = tracks.member(&instance.name);
        (track.has_init || !track.has_monitor) && !track.lacks_systemd
    };
    is_candidate && is_reachable_machine(job, member)
}

/// Whether it is a running machine of its own, on which the kitchen can run a script for `sh`.
pub(crate) fn is_reachable_machine(job: &Job<'_>, member: &Member) -> bool {
    let instance = &member.instance;
    member.lives()
        && instance.shell() == Shell::Posix
        && can_run_commands(job, member)
        && !job.is_workstation(instance)
        && !job
            .registry()
            .is_simulated(Kind::Transport, &instance.transport)
        && job
            .driver_of(member)
            .is_ok_and(|driver| !instance.lacks_machine(&*driver, &member.state()))
}

async fn read_member(job: &Job<'_>, member: &Member) {
    let name = &member.instance.name;
    let has_init = job.monitor.tracks().member(name).has_init;
    let limit = if has_init { LIMIT_WITH_INIT } else { LIMIT };
    let asking = async {
        let runner = Runner::new(job, Some(member), &Scope::new(&job.run.stop.soon))
            .await
            .ok()?;
        runner.ask(systemd::command(), limit).await.ok()
    };
    let Ok(Some(output)) = tokio::time::timeout(limit, asking).await else {
        return job.record(
            &[],
            Observed::UnitsNotRead {
                member: name.clone(),
            },
        );
    };
    match systemd::parse(&output) {
        Some(report) => record_report(job, name, report),
        None => job.monitor.tracks().member(name).lacks_systemd = true,
    }
}

fn record_report(job: &Job<'_>, member: &str, report: UnitReport) {
    let now = job.clock.now();
    let tracks = &mut *job.monitor.tracks();
    let track = tracks.members.entry(member.into()).or_default();
    let steps_began = tracks.step_starts.first().map_or(now, |(began, _)| *began);
    let to_own_clock = |moment| now.saturating_sub(report.now.saturating_sub(moment));
    for (moment, end) in report.ends {
        let at = to_own_clock(moment);
        let is_before_steps = to_own_clock(end.since) < steps_began.max(track.created_at);
        let at_boot = is_before_steps
            && report
                .booted_at
                .is_none_or(|booted| moment <= booted + AFTER_BOOT);
        if (is_before_steps && !at_boot) || !track.unit_ends.insert((end.unit.clone(), moment)) {
            continue;
        }
        let step = tracks.step_starts.iter().rfind(|(began, _)| *began <= at);
        let end = UnitEnd {
            member: member.into(),
            since: to_own_clock(end.since),
            at_boot,
            ..end
        };
        job.recorder.add(Entry {
            at,
            step: step.iter().map(|(_, number)| *number).collect(),
            observed: Observed::Unit(end),
        });
    }
    job.record(
        &[],
        Observed::UnitsRead {
            member: member.into(),
            down: report.down,
        },
    );
}
