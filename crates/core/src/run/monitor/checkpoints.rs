//! The moments at which the engine tells the monitor what it does, or waits for a reading.

use std::time::Duration;

use banquet_sdk::link_control::Effect;
use banquet_sdk::monitor::Effort;
use banquet_sdk::{Placement, Services};
use futures::FutureExt;

use super::conclusion::record_totals;
use super::readiness::{keep_confirming, probe_all, record_ready};
use super::sampler::{close_monitors, keep_sampling, open_monitors};
use super::state::{Depth, Faults, READ_LIMIT};
use super::units::read_units;
use crate::event::Failure;
use crate::matrix::{Kind, Step, StepNode};
use crate::plan::{Command, DestroyPolicy, Persistence, Request, Subject};
use crate::run::api::traits::Fault;
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::link_effect::PeerSet;
use crate::run::logs::reading::read_before_step;
use crate::run::members::dialer::parse_target;
use crate::run::members::member::Member;
use crate::run::services::health::{is_service, service_driver};
use crate::state::{Impact, Site};
use crate::timeline::Observed;
use crate::timeline::members::{Harm, Means};
use crate::timeline::traffic::{FaultClass, FaultProperties};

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
    begin_watching(job, number).await;
    read_before_step(job, number).boxed().await;
}

async fn begin_watching(job: &Job<'_>, number: usize) {
    let monitor = &job.monitor;
    monitor.tracks().step = vec![number];
    monitor.tracks().step_starts.push((job.clock.now(), number));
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
    let (faults, effort) =
        if has(&|step| step.form().sets_faults) || job.run.control.is_exploration() {
            (Faults::Certain, Effort::High)
        } else if has(&|step| can_request_faults(job, step)) {
            (Faults::Possible, Effort::High)
        } else {
            (Faults::None, Effort::Low)
        };
    record_services(job);
    open_monitors(job, effort).await;
    monitor.tracks().faults = faults;
    monitor.started.cancel();
    if faults == Faults::Certain {
        monitor.read(Depth::Monitors, READ_LIMIT).await;
    } else {
        monitor.request(Depth::Monitors);
    }
    // The driver has waited for the health of its services.
    for member in job.members.living().filter(|it| is_service(job, it)) {
        if member
            .instance
            .service
            .ready
            .as_ref()
            .is_some_and(|it| it.behavior().asks_driver())
        {
            record_ready(job, member);
        }
    }
}

fn record_services(job: &Job<'_>) {
    for member in job.members.iter() {
        let Some(driver) = service_driver(job, member).and_then(Services::as_releases) else {
            continue;
        };
        let suites = driver.list_dependencies(&quiet_context(job, member));
        let needed = suites
            .iter()
            .filter_map(|suite| job.members.of_suite(suite));
        let observed = Observed::Service {
            member: member.instance.name.clone(),
            depends_on: needed.map(|other| other.instance.name.clone()).collect(),
        };
        job.record(&[], observed);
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
    Intervention::begin(job, member, means)
}

/// Whether `step` may wait for the effect of the command before it, such as a slow shutdown.
fn awaits_command(job: &Job<'_>, step: &Step, member: &Member) -> bool {
    step.form().polls
        && step.behavior().request().is_none()
        && job.recorder.read(|evidence| {
            evidence
                .members
                .member(&member.instance.name)
                .is_changed_by_check_since(job.clock.now())
        })
}

pub(crate) fn intervene<'a>(
    job: &'a Job<'_>,
    members: impl Iterator<Item = &'a Member>,
) -> Option<Intervention<'a>> {
    Intervention::begin(job, members, Means::Driver)
}

/// While it lives, the timeline says that a step acts on its members.
pub(crate) struct Intervention<'a> {
    job: &'a Job<'a>,
    means: Means,
    /// Empty for a command of the workstation.
    members: Vec<String>,
}

impl<'a> Intervention<'a> {
    pub fn begin(
        job: &'a Job<'a>,
        members: impl IntoIterator<Item = &'a Member>,
        means: Means,
    ) -> Option<Self> {
        if !job.monitor.is_active() {
            return None;
        }
        let members: Vec<_> = members
            .into_iter()
            .map(|member| member.instance.name.clone())
            .collect();
        let began = Observed::ActionBegan {
            members: members.clone(),
            means,
        };
        job.record(&[], began);
        Some(Self {
            job,
            means,
            members,
        })
    }

    /// A reading shows what a command of the workstation has done, so it excuses nothing after its end.
    pub async fn finish(self) {
        if self.members.is_empty() {
            read_members(self.job).await;
        }
    }
}

impl Drop for Intervention<'_> {
    fn drop(&mut self) {
        let ended = Observed::ActionEnded {
            members: std::mem::take(&mut self.members),
            means: self.means,
        };
        self.job.record(&[], ended);
    }
}

pub(crate) async fn read_members(job: &Job<'_>) {
    job.monitor.read(Depth::Monitors, READ_LIMIT).await;
}

/// For a step that removes or restarts its member, or else all members.
pub(crate) async fn before_removal(job: &Job<'_>, step: &Step) {
    let members = match job.of_step(step) {
        Ok(member) => vec![member],
        Err(_) => job.members.iter().collect(),
    };
    read_units(job, members).await;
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
    if let Some(port) = port {
        let member = member.instance.name.clone();
        job.record(&[], Observed::PortAnswered { member, port });
    }
    if step.form().adds_member {
        job.monitor
            .tracks()
            .member(&member.instance.name)
            .created_at = job.clock.now();
    }
    if member
        .instance
        .service
        .ready
        .as_ref()
        .is_some_and(|ready| ready.behavior().to_json() == step.behavior().to_json())
    {
        record_ready(job, member);
    }
    job.monitor.request(Depth::Monitors);
}

/// A fault must not hide an earlier crash, and the traffic so far shows who uses whom.
pub(crate) async fn before_fault(job: &Job<'_>, fault: &dyn Fault, groups: &[Vec<&Member>]) {
    // The fault may remove the journal, or set the clock of its records.
    if !fault.impact().is_links()
        && matches!(fault.harm(), Harm::SwitchesOff | Harm::Any | Harm::Slows)
    {
        read_units(job, groups.concat()).await;
    }
    job.monitor.read(Depth::Period, READ_LIMIT).await;
}

/// Separates the packets under a fault from the others.
pub(crate) async fn delimit_fault(job: &Job<'_>) {
    job.monitor.read(Depth::Period, FAULT_DELAY).await;
}

pub(crate) fn fault_set(job: &Job<'_>, broken: &LedgerEntry, step: &[usize]) {
    let fault = &broken.fault;
    let mut tracks = job.monitor.tracks();
    tracks.faults = Faults::Certain;
    let effect = fault.link_effect().unwrap_or_default();
    if effect.peers == PeerSet::NameServers {
        tracks.traffic.name_server_ports.extend(&effect.ports);
    }
    let class = match effect.peers {
        _ if !fault.impact().is_links() => FaultClass::Machine,
        PeerSet::NameServers => FaultClass::Dns,
        _ => FaultClass::Network,
    };
    let properties = FaultProperties {
        word: fault.word().into(),
        freezes: fault.freezes(),
        is_silent: broken.impact().is_power() || effect.is_cut,
        is_momentary: fault.persistence() == Persistence::Momentary,
        is_one_way: fault.is_one_way(),
        is_tcp_only: effect.filter_action() == Some(Effect::Reset),
        percent: effect.chance(),
        changes_order: effect.changes_order(),
        ports: effect.ports,
        is_unconfined: broken.impact() == Impact::At(Site::Workstation),
        ..FaultProperties::default()
    };
    let span = Observed::SpanBegan {
        text: broken.step.clone(),
        class,
        groups: broken.groups.clone(),
        properties,
    };
    job.recorder.fault_set(broken, step, span);
}

pub(crate) fn fault_undone(job: &Job<'_>, broken: &LedgerEntry) {
    job.recorder.fault_undone(broken);
    if !broken.impact().is_links() {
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
