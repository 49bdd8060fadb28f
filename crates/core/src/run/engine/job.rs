//! What the work on one subject has at hand: its members, their faults, and the way out for events.

use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Driver, Modules, Placement, Target};
use banquet_system::trace::Call;
use futures::StreamExt;
use tokio::time::Instant;

use super::expression::{Expressions, Own};
use super::outputs::Outputs;
use super::scope::Scope;
use crate::event::{Cause, EventKind, Failure, Outcome, Place};
use crate::expression::Names;
use crate::matrix::{Instance, Kind, Step, StepNode};
use crate::plan::outline::record_outline;
use crate::plan::{self, Item, NamedPorts, Task, made_otherwise};
use crate::registry::Registry;
use crate::reuse::{Files, Marks, Reader};
use crate::run::actions::baselines::Baselines;
use crate::run::actions::converge_log::ConvergeLog;
use crate::run::fault::address_book::AddressBook;
use crate::run::fault::ledger::Ledger;
use crate::run::fault::requested::RequestedFaults;
use crate::run::kitchen::Run;
use crate::run::logs::table::LogTable;
use crate::run::members::member::Member;
use crate::run::members::ports::table::PortTable;
use crate::run::members::roster::Members;
use crate::run::monitor::state::ClusterMonitor;
use crate::run::mutex::locked;
use crate::run::observers::clock::Clock;
use crate::run::observers::log_marks::LogMarks;
use crate::run::observers::recorder::Recorder;
use crate::run::observers::stalls::Stalls;
use crate::run::releases::table::ReleaseTable;
use crate::run::reuse::journal::Journal;
use crate::run::services::table::ServiceTable;
use crate::state::{ClusterRecord, Error, Impact, Lock, Project};
use crate::timeline::Observed;

/// Why something was ended that did not fail itself.
pub(crate) const BESIDE: &str = "ended with what ran beside it";

/// The work on one subject.
pub(crate) struct Job<'a> {
    pub run: &'a Run<'a>,
    pub task: &'a Task,
    /// Whether the last command on the subject was killed.
    pub after_crash: bool,
    /// Whether `.kitchen` knows of no earlier command on the subject.
    pub is_first: bool,
    /// Machines of the subject's cluster, else the instance alone.
    pub members: Members,
    /// Those whose machines were not made as the configuration has them now, as they were made.
    pub made_otherwise: Vec<Arc<Instance>>,
    pub ledger: Ledger,
    pub addresses: AddressBook,
    pub journal: Journal,
    pub clock: Clock,
    pub stalls: Stalls,
    pub recorder: Arc<Recorder>,
    pub monitor: ClusterMonitor,
    pub logs: Arc<LogTable>,
    pub log_marks: LogMarks,
    pub baselines: Baselines,
    pub converges: ConvergeLog,
    pub ports: PortTable,
    pub services: Arc<ServiceTable>,
    pub releases: ReleaseTable,
    /// Names of the snapshots that this run has saved or restored. No limit removes them now.
    pub snapshots: tokio::sync::Mutex<Vec<String>>,
    /// Steps that create or destroy a member share it. Telling the members about each other takes
    /// it alone, so that it neither reaches a member that is going nor writes an outdated list.
    pub membership: tokio::sync::RwLock<()>,
    /// Held while the members are told about each other. No fault takes one down meanwhile.
    pub gossiping: tokio::sync::Mutex<()>,
    /// The instances whose running verifies accept requests, once for each verify.
    pub local_verifies: Mutex<Vec<String>>,
    /// Whether anything has given a verdict.
    tested: AtomicBool,
}

/// The machines of a task's cluster, else its instance alone; and with them those that it destroys
/// and the configuration does not have any more, which are given apart as well.
fn everybody(task: &Task) -> (Vec<&Arc<Instance>>, Vec<Arc<Instance>>) {
    let configured = match &task.cluster {
        Some(cluster) => &cluster.members,
        None => task.subject.members(),
    };
    let mut all: Vec<&Arc<Instance>> = configured.iter().collect();
    let mut known: HashSet<&str> = all.iter().map(|it| it.name.as_str()).collect();
    let mut strays = Vec::new();
    for item in &task.items {
        let Item::All { members, .. } = item else {
            continue;
        };
        for member in members {
            if known.insert(&member.name) {
                all.push(member);
                strays.push(member.clone());
            }
        }
    }
    (all, strays)
}

/// Refuses the task before it changes anything, if a newer version wrote one of its files.
fn check_formats(project: &Project, task: &Task) -> Result<(), Error> {
    let kitchen = project.kitchen();
    project.check_format()?;
    if let Some(cluster) = &task.cluster {
        ClusterRecord::check_format(&kitchen, &cluster.name)?;
    }
    Marks::of(&kitchen, task.subject.lock()).check_format()
}

impl<'a> Job<'a> {
    /// Reads the states. One that cannot be read is moved aside where the work begins with
    /// destroying, which finds the machine by its labels.
    pub async fn open(run: &'a Run<'a>, task: &'a Task, lock: &Lock) -> Result<Self, Failure> {
        let project = &run.kitchen.project;
        let destroys = matches!(
            task.items.first(),
            Some(Item::All { action, .. }) if action.form.removes_member
        );
        check_formats(project, task)?;
        let (all, strays) = everybody(task);
        let worked_on = task.subject.members().iter().chain(&strays);
        let worked_on: HashSet<&str> = worked_on.map(|it| it.name.as_str()).collect();
        let mut members = Vec::with_capacity(all.len());
        let mut otherwise = Vec::new();
        for instance in all {
            let mut file = project.state_file(&instance.name);
            let driver = run.kitchen.registry.driver(&instance.driver.name);
            if driver.is_ok_and(|driver| driver.capabilities().is_volatile) {
                file = file.volatile();
            }
            let ours = worked_on.contains(instance.name.as_str());
            let values = match file.read() {
                Ok(values) => values,
                Err(error) if !ours && !error.is_newer_format() => Default::default(),
                Err(error @ Error::Broken { .. }) if destroys => {
                    let aside = file.set_aside()?;
                    let message = format!("{error}; moved to {}", aside.display());
                    run.sink.warn(task.subject.name(), &message).await;
                    Default::default()
                }
                Err(error) => return Err(error.into()),
            };
            let configuration = project.file.as_deref();
            let member = Member::new(instance, file, values, &run.sink.secrets, configuration);
            if let Some(made) = member.as_made(&run.kitchen.registry) {
                if ours && !destroys {
                    let (message, hints) = made_otherwise(instance, &made);
                    return Err(Failure::new(Cause::Config, message).with_hints(hints));
                }
                otherwise.push(made);
            }
            members.push(member);
        }
        let cluster = task.cluster.as_ref().map(|it| it.name.as_str());
        let mut members = Members::new(members, cluster.is_some());
        if let Some(cluster) = &task.cluster {
            members.named_ports = NamedPorts::find(cluster);
        } else if let [instance] = task.subject.members() {
            members.named_ports = NamedPorts::of_instance(instance);
        }
        let clock = Clock::start();
        let recorder = Arc::new(Recorder::new(
            clock,
            run.timeline.clone(),
            task.subject.name(),
        ));
        record_outline(task, &mut |step, observed| recorder.record(step, observed));
        let job = Self {
            run,
            task,
            after_crash: lock.killed.is_some(),
            is_first: lock.is_new,
            members,
            made_otherwise: otherwise,
            ledger: Ledger::open(&project.kitchen(), cluster, &run.id, destroys, clock)?
                .with_recorder(recorder.clone()),
            addresses: AddressBook::default(),
            clock,
            stalls: Stalls::start(clock),
            recorder,
            monitor: ClusterMonitor::default(),
            logs: Arc::default(),
            log_marks: LogMarks::default(),
            baselines: Baselines::default(),
            converges: ConvergeLog::default(),
            ports: PortTable::default(),
            services: Arc::default(),
            releases: ReleaseTable::default(),
            journal: Journal::default(),
            snapshots: Default::default(),
            membership: Default::default(),
            gossiping: Default::default(),
            local_verifies: Mutex::default(),
            tested: AtomicBool::new(false),
        };
        job.look_around();
        Ok(job)
    }

    /// Waits for the running action of `member`, and delays the next one while the guard lives. A
    /// requested step does not wait for a verify on the workstation, which may be waiting for it.
    pub async fn exclude_actions<'m>(
        &self,
        member: &'m Member,
    ) -> Option<tokio::sync::MutexGuard<'m, ()>> {
        let is_verified = locked(&self.local_verifies).contains(&member.instance.name);
        if is_verified && RequestedFaults::current().is_some() {
            return None;
        }
        Some(member.busy.lock().await)
    }

    /// Something has given a verdict.
    pub fn tested(&self) {
        self.tested.store(true, Ordering::Relaxed);
    }

    pub fn has_tested(&self) -> bool {
        self.tested.load(Ordering::Relaxed)
    }

    /// The members learn who of them lives, and where.
    pub fn look_around(&self) {
        self.members.look_around(|member| self.target(member));
    }

    /// Where a member is, for tools that connect by themselves; none where the transport cannot know.
    pub fn target(&self, member: &Member) -> Option<Target> {
        let (kitchen, used) = (self.run.kitchen, &member.instance.transport);
        let transport = kitchen.registry.transport(&used.name).ok()?;
        let section = used.section.shared();
        let cx = plan::context(&kitchen.project, &member.instance, section, &self.run.id);
        transport.target(&cx, &member.state()).ok()
    }

    pub fn registry(&self) -> &'a Registry {
        &self.run.kitchen.registry
    }

    /// Does `work` for all `items`, as many at once as the run allows. Returns the earliest failure.
    pub async fn for_each<T, F>(
        &self,
        items: impl IntoIterator<Item = T>,
        work: impl Fn(T) -> F,
    ) -> Result<(), Failure>
    where
        F: Future<Output = Result<(), Failure>>,
    {
        // Boxed only when its turn comes, so that a member that waits needs little memory.
        let start = |item| async { Box::pin(work(item)).await };
        let all: Vec<_> = items.into_iter().map(start).collect();
        let running = futures::stream::iter(all).buffer_unordered(self.run.options.members.max(1));
        running.collect::<Vec<_>>().await.into_iter().collect()
    }

    /// Runs `work` between the two events of an action.
    pub async fn report_action(
        &self,
        place: Place,
        action: &str,
        work: impl Future<Output = Result<(), Failure>>,
        on_failure: impl FnOnce(Failure) -> Outcome,
    ) -> Result<(), Failure> {
        let started = Instant::now();
        self.send(EventKind::ActionStarted {
            place: place.clone(),
            action: action.into(),
        })
        .await;
        let call = Call::begin(|| {
            format!(
                "{} of {}",
                action,
                place.instance.as_ref().unwrap_or(&place.subject)
            )
        });
        let result = work.await;
        drop(call);
        let outcome = result.clone().map_or_else(on_failure, |()| Outcome::Passed);
        let duration = started.elapsed();
        self.send(EventKind::ActionFinished {
            place,
            action: action.into(),
            outcome,
            duration,
        })
        .await;
        result
    }

    /// Reports the start of an attempt of a step or a block.
    pub async fn report_step_start(&self, place: &Place, title: &str, attempt: u32) {
        let (place, title) = (place.clone(), title.into());
        self.send(EventKind::StepStarted {
            place,
            title,
            attempt,
        })
        .await;
    }

    /// The driver that a member's configuration names.
    pub fn driver_of(&self, member: &Member) -> Result<Arc<dyn Driver>, Failure> {
        Ok(self.registry().driver(&member.instance.driver.name)?)
    }

    pub fn builtin_driver(&self, instance: &Instance) -> Option<&'a Arc<dyn Driver>> {
        self.registry().builtin_driver(&instance.driver.name)
    }

    /// Whether the machine is the workstation itself, which is never written to unasked.
    pub fn is_workstation(&self, instance: &Instance) -> bool {
        let driver = self.run.kitchen.registry.driver(&instance.driver.name);
        driver.is_ok_and(|driver| instance.is_workstation(&*driver))
    }

    /// What values of `instance`, else of the workstation, may name now.
    pub fn expressions(&self, instance: Option<&Instance>, rolling: bool) -> Expressions {
        let known = self.members.known();
        let own = instance.map(|instance| {
            let living = known.peer(&instance.suite).cloned();
            let peer = living.or_else(|| Some(self.members.member(instance).ok()?.peer()));
            Own::of(instance, peer.unwrap_or_default())
        });
        let cluster = self.task.cluster.clone();
        let peers = known.peers.clone();
        let names = Names::of(cluster.as_deref(), instance, rolling);
        let members = self.members.living().take_while(|_| names.has_outputs);
        let outputs = members.filter_map(|member| {
            let outputs = self.modules(&member.instance)?.outputs(&member.state());
            Some((member.instance.suite.clone(), outputs))
        });
        let outputs = Outputs(outputs.collect());
        Expressions::new(names, cluster, peers, own).with_outputs(outputs)
    }

    /// The driver of `instance`, if it applies modules.
    pub fn modules(&self, instance: &Instance) -> Option<&'a dyn Modules> {
        self.builtin_driver(instance)?.modules()
    }

    /// The member that a step names.
    pub fn of_step(&self, step: &Step) -> Result<&Member, Failure> {
        let found = step.suite.as_deref();
        let found = found.and_then(|it| self.members.of_suite(it));
        found.ok_or_else(|| {
            let message = format!("{}: no member of that name", step.text);
            Failure::new(Cause::Internal, message)
        })
    }

    /// The member that a step names, where its machine exists and can answer.
    pub fn living(&self, step: &Step) -> Result<&Member, Failure> {
        let member = self.of_step(step)?;
        member.must_live(&step.text)?;
        // What is waited for may be that it is on again.
        let waits = step.form().polls;
        let silenced = self.ledger.silenced(&member.instance.name);
        match silenced.filter(|_| !waits && !self.may_test_without_member(step)) {
            None => Ok(member),
            Some(broken) => {
                let how = match broken.impact() {
                    Impact::Paused => "paused",
                    _ => "off",
                };
                let (name, since) = (&member.instance.name, &broken.step);
                let message = format!("{}: {name} is {how} since `{since}`", step.text);
                Err(Failure::new(Cause::Verify, message))
            }
        }
    }

    /// Under `--mutate`, a test on the workstation runs although its member is off, to show that it can fail.
    pub fn may_test_without_member(&self, step: &Step) -> bool {
        self.run.control.mutated_run.is_some()
            && step.form().runs_tests
            && self.of_step(step).is_ok_and(|member| {
                let verifier = member.instance.for_step(step).verifier;
                self.registry().placement(Kind::Verifier, &verifier) == Placement::LocalCommand
            })
    }

    pub fn has_noticed_mutation(&self) -> bool {
        let run = self.run.control.mutated_run.as_ref();
        run.is_some_and(|it| it.first_failure().is_some())
    }

    /// The members of each group of a step; a member that does not exist is an error.
    pub fn groups(&self, step: &Step) -> Result<Vec<Vec<&Member>>, Failure> {
        let member = |suite: &String| {
            let member = self.members.of_suite(suite).ok_or_else(|| {
                Failure::new(Cause::Internal, format!("{}: no member {suite}", step.text))
            })?;
            let lives = member.must_live(&step.text).map(|()| member);
            lives.map_err(|failure| Failure::refusal(failure.message).with_hints(failure.hints))
        };
        let group = |group: &Vec<String>| group.iter().map(member).collect();
        step.groups.iter().map(group).collect()
    }

    /// Where something is done to `instance`.
    pub fn place(&self, instance: &Instance, scope: &Scope) -> Place {
        Place {
            instance: Some(instance.name.clone()),
            ..self.place_of_subject(scope)
        }
    }

    /// The member that `node` names, if it is a step that has one.
    pub fn member_of(&self, node: &StepNode) -> Option<&Member> {
        match node {
            StepNode::Step(step) => self.of_step(step).ok(),
            StepNode::Block(_) => None,
        }
    }

    /// The place of a step's member, or that of the subject for a block or a step without a member.
    pub fn place_of_node(&self, node: &StepNode, scope: &Scope) -> Place {
        self.place_of_member(self.member_of(node), scope)
    }

    /// The place of `member`, or that of the subject if there is none.
    pub fn place_of_member(&self, member: Option<&Member>, scope: &Scope) -> Place {
        match member {
            Some(member) => self.place(&member.instance, scope),
            None => self.place_of_subject(scope),
        }
    }

    /// Where something is done to the subject as a whole.
    pub fn place_of_subject(&self, scope: &Scope) -> Place {
        Place {
            subject: self.task.subject.name().into(),
            instance: None,
            step: scope.step.clone(),
        }
    }

    pub async fn send(&self, kind: EventKind) {
        self.journal.see(&kind, &self.run.sink.secrets);
        self.run.sink.send(kind).await;
    }

    /// Adds an observation to the timeline, for its file and for the verdict.
    pub fn record(&self, step: &[usize], observed: Observed) {
        self.recorder.record(step, observed);
    }

    /// Says what is done to the subject as a whole.
    pub async fn note(&self, scope: &Scope, text: String) {
        let (place, stream) = (self.place_of_subject(scope), banquet_sdk::Stream::Note);
        self.send(EventKind::Printed {
            place,
            stream,
            text,
        })
        .await;
    }

    /// Reads the inputs of the task's stages.
    pub fn inputs(&self, files: Files) -> Reader<'a> {
        self.run
            .kitchen
            .inputs(self.task, &self.run.options.reports, files)
    }

    pub fn marks(&self) -> Marks {
        Marks::of(
            &self.run.kitchen.project.kitchen(),
            self.task.subject.lock(),
        )
    }

    pub async fn warn(&self, message: &str) {
        self.run.sink.warn(self.task.subject.name(), message).await;
    }

    /// Whether it was ended by what ran beside it, and not by a person.
    pub fn ended_with_others(&self, failure: &Failure) -> bool {
        let stop = self.run.stop;
        let stopped = stop.soon.is_cancelled() || stop.now.is_cancelled();
        failure.cause == Cause::Interrupted && !stopped
    }

    /// What was ended because something beside it had failed did not fail itself.
    pub fn failed(&self, failure: Failure) -> Outcome {
        if self.ended_with_others(&failure) {
            Outcome::Skipped(BESIDE.into())
        } else {
            Outcome::Failed(failure)
        }
    }
}
