//! The moments at which the engine tells the monitor what it does, or waits for a reading.

use std::time::Duration;

use banquet_sdk::Placement;
use banquet_sdk::link_control::Effect;
use banquet_sdk::monitor::Effort;
use futures::FutureExt;

use super::conclusion::record_totals;
use super::readiness::{keep_confirming, probe_all, record_ready};
use super::sampler::{close_monitors, keep_sampling, open_monitors};
use super::state::{Depth, Intervention, Means, READ_LIMIT};
use crate::matrix::Kind;
use crate::outcome::Failure;
use crate::plan::tree::{Step, StepNode};
use crate::plan::{Command, DestroyPolicy, Persistence, Request, Subject};
use crate::run::engine::job::Job;
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::link_effect::PeerSet;
use crate::run::members::dialer::parse_target;
use crate::run::members::member::Member;
use crate::run::services::health::is_service;
use crate::state::{Impact, Site};
use crate::timeline::traffic::FaultProperties;

/// With the value `off`, nothing is measured.
const SWITCH_VARIABLE: &str = "KITCHEN_MONITOR";
/// After a shorter block, the next step does not wait for the reading.
const SHORT_BLOCK: Duration = Duration::from_millis(500);
/// A reading may make a fault this much longer.
const FAULT_DELAY: Duration = Duration::from_millis(50);

/// Watches the cluster from its first step until `work` has ended.
pub(crate) async fn with_monitor(
    job: &Job<'_>,
    work: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let is_enabled = matches!(job.task.subject, Subject::Cluster(_))
        && matches!(
            job.run.command,
            Command::Test | Command::Converge | Command::Verify
        )
        && !job.task.is_single_step
        && !job
            .run
            .kitchen
            .environment
            .variables
            .iter()
            .any(|(name, value)| name == SWITCH_VARIABLE && value == "off");
    job.monitor.tracks().is_enabled = is_enabled;
    let watching = async {
        job.monitor.started.cancelled().await;
        tokio::join!(biased; keep_sampling(job).boxed(), keep_confirming(job).boxed());
        std::future::pending().await
    };
    let result = tokio::select! {
        biased;
        result = work => result,
        result = watching => result,
    };
    job.monitor.tracks().is_enabled = false;
    record_totals(job);
    if result.is_ok()
        && job
            .task
            .cleanup
            .is_some_and(|it| it != DestroyPolicy::Never)
    {
        // The counters are destroyed with their machines.
        job.monitor.instruments.lock().await.clear();
    } else {
        close_monitors(job).await;
    }
    result
}

pub(crate) async fn before_top_level_step(job: &Job<'_>, number: usize) {
    let monitor = &job.monitor;
    monitor.tracks().step = vec![number];
    if monitor.started.is_cancelled() || !monitor.tracks().is_enabled {
        return;
    }
    let has = |is_wanted: &dyn Fn(&Step) -> bool| {
        job.task
            .cluster
            .iter()
            .flat_map(|it| &it.steps)
            .any(|node| node.has(&|step| is_wanted(step)))
    };
    // An exploration needs the traffic of each check, even without a fault.
    let has_faults = has(&|step| step.form().sets_faults) || job.run.control.is_exploration();
    let expects_faults = has_faults || has(&|step| can_request_faults(job, step));
    open_monitors(
        job,
        if expects_faults {
            Effort::High
        } else {
            Effort::Low
        },
    )
    .await;
    monitor.tracks().expects_faults = expects_faults;
    monitor.tracks().has_faults = has_faults;
    monitor.started.cancel();
    if has_faults {
        monitor.read(Depth::Monitors, READ_LIMIT).await;
    } else {
        monitor.request(Depth::Monitors);
    }
    // The driver has waited for the health of its services.
    for member in job.members.living().filter(|it| is_service(job, it)) {
        if job
            .task
            .services
            .ready(&member.instance)
            .is_some_and(|it| it.behavior().asks_driver())
        {
            record_ready(job, member);
        }
    }
}

/// A test on the workstation can ask for faults with `kitchen step`.
fn can_request_faults(job: &Job<'_>, step: &Step) -> bool {
    let is_local = |member: &Member| {
        let instance = member.instance.for_step(step);
        job.registry().placement(Kind::Verifier, &instance.verifier) != Placement::Member
    };
    step.form().accepts_requests && job.of_step(step).ok().is_none_or(is_local)
}

pub(crate) async fn after_top_level_step(job: &Job<'_>, node: &StepNode, took: Duration) {
    if !job.monitor.is_active()
        || !matches!(node, StepNode::Block(it) if it.options.group.is_none())
    {
        return;
    }
    if took < SHORT_BLOCK {
        job.monitor.request(Depth::Monitors);
    } else {
        job.monitor.read(Depth::Monitors, READ_LIMIT).await;
    }
    if job.ledger.broken().is_empty() {
        probe_all(job).await;
    }
}

/// Marks the members that `step` can change on purpose. Faults mark those that they choose.
pub(crate) fn intervene_by_step<'a>(job: &'a Job<'_>, step: &Step) -> Option<Intervention<'a>> {
    let form = step.form();
    if form.stops_all_members {
        return intervene(job, job.members.iter());
    }
    if !job.monitor.is_active() || form.keeps_data || form.sets_faults {
        return None;
    }
    let member = job.of_step(step).ok();
    if form.is_read_only && !member.is_some_and(|it| awaits_command(job, step, it)) {
        return None;
    }
    let means = match member {
        Some(member) if form.provisions && !is_service(job, member) => Means::Provisioner,
        _ if step.checks() && !form.provisions => Means::Check,
        _ => Means::Driver,
    };
    let instances = Vec::from_iter(member.map(|it| it.instance.name.as_str()));
    Some(Intervention::begin(
        &job.monitor,
        job.clock,
        instances,
        means,
    ))
}

/// Whether `step` may wait for the effect of the command before it, such as a slow shutdown.
fn awaits_command(job: &Job<'_>, step: &Step, member: &Member) -> bool {
    let mut tracks = job.monitor.tracks();
    let track = tracks.member(&member.instance.name);
    step.form().polls
        && step.behavior().request().is_none()
        && track.is_changed_by_check
        && track.interventions.reach_beyond(job.clock.now())
}

pub(crate) fn intervene<'a>(
    job: &'a Job<'_>,
    members: impl Iterator<Item = &'a Member>,
) -> Option<Intervention<'a>> {
    job.monitor.is_active().then(|| {
        let instances = members.map(|it| it.instance.name.as_str()).collect();
        Intervention::begin(&job.monitor, job.clock, instances, Means::Driver)
    })
}

/// Separates the packets of a check from those before or after it. Without a fault, nobody needs that.
pub(crate) async fn delimit_check(job: &Job<'_>) {
    if job.monitor.has_faults() {
        job.monitor.read(Depth::Period, READ_LIMIT).await;
    } else if job.monitor.expects_faults() && !job.monitor.tracks().has_reading {
        // A test that will ask for a fault may first show who uses whom.
        job.monitor.read(Depth::Monitors, READ_LIMIT).await;
    }
}

/// Learns from a step that has passed which ports are those of services, and whose `ready` holds.
pub(crate) fn step_passed(job: &Job<'_>, step: &Step) {
    let is_informative = (step.form().polls || step.form().adds_member) && job.monitor.is_active();
    let Some(member) = job.of_step(step).ok().filter(|_| is_informative) else {
        return;
    };
    let port = match step.behavior().request() {
        Some(Request::OwnPort(port)) => Some(port),
        Some(Request::OwnUrl(url)) => parse_target(url).ok().map(|it| it.port),
        _ => None,
    };
    job.monitor
        .tracks()
        .member(&member.instance.name)
        .awaited_ports
        .extend(port);
    if job
        .task
        .services
        .ready(&member.instance)
        .is_some_and(|ready| ready.released.action == step.released.action)
    {
        record_ready(job, member);
    }
    job.monitor.request(Depth::Monitors);
}

/// A fault must not hide an earlier crash, and the traffic so far shows who uses whom.
pub(crate) async fn before_fault(job: &Job<'_>) {
    job.monitor.read(Depth::Period, READ_LIMIT).await;
}

/// Separates the packets under a fault from the others.
pub(crate) async fn delimit_fault(job: &Job<'_>) {
    job.monitor.read(Depth::Period, FAULT_DELAY).await;
}

/// `broken` does not show its `persistence`: a reboot is stored as a member that is off.
pub(crate) fn fault_set(
    job: &Job<'_>,
    broken: &LedgerEntry,
    persistence: Persistence,
    step: &[usize],
) {
    let (index, fault) = (job.recorder.fault_set(broken, step), &broken.fault);
    let mut tracks = job.monitor.tracks();
    (tracks.expects_faults, tracks.has_faults) = (true, true);
    let effect = fault.link_effect().unwrap_or_default();
    if effect.peers == PeerSet::NameServers {
        tracks.traffic.name_server_ports.extend(&effect.ports);
    }
    tracks.faults.push(FaultProperties {
        index,
        word: fault.to_planned().word().into(),
        freezes: fault.freezes(),
        is_silent: broken.impact().is_power() || effect.is_cut,
        is_momentary: persistence == Persistence::Momentary,
        is_one_way: fault.is_one_way(),
        is_tcp_only: effect.filter_action() == Some(Effect::Reset),
        ports: effect.ports,
        is_unconfined: broken.impact() == Impact::At(Site::Workstation),
    });
}

pub(crate) fn fault_undone(job: &Job<'_>, broken: &LedgerEntry) {
    job.recorder.fault_undone(broken);
    if !broken.impact().is_links() {
        // The next reading may be the first one that shows the effects of the fault.
        drop(intervene(
            job,
            broken.instances().filter_map(|it| job.members.named(it)),
        ));
        job.monitor.request(Depth::Period);
    }
}

pub(crate) fn ready_has_held(job: &Job<'_>, member: &Member) {
    if job.monitor.is_active() {
        record_ready(job, member);
    }
}

/// The member must be `ready` at the end of the test.
pub(crate) fn started_without_waiting(job: &Job<'_>, member: &Member) {
    job.monitor
        .tracks()
        .member(&member.instance.name)
        .is_unawaited = true;
}
