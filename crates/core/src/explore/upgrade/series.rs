//! Lists the experiments of an upgrade. Those of a series run one after another on the same machines.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::order::{Unit, list_orders, list_units};
use super::promises::{self, COEXISTS, DRAINS, Promise, ROLLS_BACK, UPGRADES};
use super::restart::{Effort, QUICK, Restarts, THOROUGH};
use super::stage::{Hold, Side, Stage, Traffic};
use crate::explore::experiments::step::{Move, Step};
use crate::explore::results::{Order, Service, ServiceMap, Upgrade};
use crate::explore::stack::Stack;

const ALL: &str = "all";
/// The time in which the check leaves jobs for consumers that are off.
const BACKLOG_TIME: Duration = Duration::from_secs(2);
const JOB_DELAY: Duration = Duration::from_secs(20);
/// Each kill of a job comes so much later than the one before.
const KILL_STEP: Duration = Duration::from_millis(25);

#[derive(Clone, Debug)]
pub(super) struct Series {
    /// From the old release to the new one.
    pub stages: Vec<Stage>,
    /// Whether its first stage is the plain upgrade, for which any machines at the new release can stand.
    pub begins_upgraded: bool,
}

impl Series {
    pub fn single(stage: Stage) -> Self {
        Self {
            stages: vec![stage],
            begins_upgraded: false,
        }
    }

    pub fn is_combined(&self) -> bool {
        matches!(&self.stages[..], [only] if !only.parts.is_empty())
    }
}

pub(super) struct Program {
    pub plain_upgrade: Stage,
    /// All other experiments.
    pub series: Vec<Series>,
    pub orders: Vec<Order>,
    /// Why the cluster has no use for a kind of experiment, by its fault.
    pub skipped: BTreeMap<String, String>,
    /// The suites of the jobs that change.
    pub jobs: BTreeSet<String>,
}

pub(super) struct Planner<'a> {
    /// At the new release.
    stack: &'a Stack,
    upgrade: &'a Upgrade,
    map: &'a ServiceMap,
    units: Vec<Unit>,
}

/// Whether a broken `promise` is a finding.
pub(super) fn is_enforced(promise: &Promise, stack: &Stack, map: &ServiceMap) -> bool {
    let has_replicas = map.services.iter().any(|service| service.members.len() > 1);
    let written = stack.settings.promises.get(promise.word).copied();
    written.unwrap_or(has_replicas || !promise.needs_replicas)
}

impl<'a> Planner<'a> {
    /// Before the plain upgrade has run, `upgrade` has no changes.
    pub fn new(
        stack: &'a Stack,
        upgrade: &'a Upgrade,
        map: &'a ServiceMap,
        finished_jobs: &BTreeSet<String>,
    ) -> Self {
        Self {
            units: list_units(stack, upgrade, map, finished_jobs),
            stack,
            upgrade,
            map,
        }
    }

    fn plain_upgrade(&self) -> Stage {
        let mut stage = self.whole_move();
        // It then depends on luck whether a service meets the migration, and a reproducer must not.
        if let Some(slow) = self.slow_migration() {
            stage.substitutes = vec![self.safe_upgrade(), slow, stage.clone()];
        }
        stage
    }

    pub(crate) fn list_experiments(&self) -> Program {
        let mut program = Program {
            plain_upgrade: self.plain_upgrade(),
            series: Vec::new(),
            orders: Vec::new(),
            skipped: BTreeMap::new(),
            jobs: list_members(self.list_jobs()).into_iter().collect(),
        };
        let upgraded = |stages: Vec<Stage>| Series {
            stages: [self.safe_upgrade()].into_iter().chain(stages).collect(),
            begins_upgraded: true,
        };
        let restarts = self.list_restarts();
        program
            .series
            .extend(restarts.into_iter().map(|stage| upgraded(vec![stage])));
        program.series.push(upgraded(self.back_and_forward()));
        if self.stack.settings.upgrade_command.is_none() {
            self.add_orders(&mut program);
            let others = [self.slow_migration(), self.interruption_with_waiting_jobs()];
            program
                .series
                .extend(others.into_iter().flatten().map(Series::single));
        }
        for fault in promises::FAULTS {
            let stages = program.series.iter().flat_map(|series| &series.stages);
            let mut experiments = stages.flat_map(Stage::list_experiments);
            if !experiments.any(|stage| stage.fault == fault) {
                program
                    .skipped
                    .insert(fault.into(), self.explain_absence(fault).into());
            }
        }
        program
    }

    fn explain_absence(&self, fault: &str) -> &'static str {
        let needs_check = [promises::MIXED, promises::REDEPLOY, promises::WAITING_JOBS];
        match fault {
            _ if self.stack.check.is_none() && needs_check.contains(&fault) => "there is no check",
            promises::REDEPLOY if self.stack.settings.promises.get(DRAINS.word) == Some(&false) => {
                "`rules` has `drains: false`"
            }
            promises::REDEPLOY => "no member that changes has a standby",
            _ if self.stack.settings.upgrade_command.is_some() => {
                "the project's own command moves all members"
            }
            promises::MIXED => "only one member changes",
            promises::WAITING_JOBS => "requests reach all services that change",
            _ if self.list_jobs().next().is_none() => "no one-shot service changes",
            promises::SLOW_MIGRATION => "all services that change wait for it",
            _ => "`only` leaves the job out",
        }
    }

    fn move_of(&self, members: &str) -> Move {
        Move {
            members: members.into(),
            command: self
                .stack
                .settings
                .upgrade_command
                .as_ref()
                .map(|command| self.stack.portable(command)),
            ..Move::default()
        }
    }

    fn whole_move(&self) -> Stage {
        Stage {
            fault: promises::UPGRADE,
            target: ALL.into(),
            promise: &UPGRADES,
            event: format!("the upgrade from {}", self.upgrade.from),
            members: self.upgrade.changes.keys().cloned().collect(),
            old_members: Vec::new(),
            moves: vec![Step::Upgrade(self.move_of(ALL))],
            traffic: Traffic::Lenient,
            checks: [Side::Old, Side::New],
            is_mixed: false,
            witnesses: Vec::new(),
            substitutes: Vec::new(),
            parts: Vec::new(),
            hold: None,
        }
    }

    /// The plain upgrade, in which no service can overtake a job.
    fn safe_upgrade(&self) -> Stage {
        let mut stage = self.whole_move();
        stage.traffic = Traffic::Absent;
        if self.slow_migration().is_some() {
            let jobs = self.move_of(&list_members(self.list_jobs()).join(" "));
            stage.moves.insert(0, Step::Upgrade(jobs));
        }
        stage
    }

    fn back_and_forward(&self) -> Vec<Stage> {
        let from = &self.upgrade.from;
        let back = Move {
            to: self.stack.settings.upgrade_from.clone(),
            ..self.move_of(ALL)
        };
        let rollback = Stage {
            fault: promises::ROLLBACK,
            promise: &ROLLS_BACK,
            event: format!("the way back to {from}"),
            moves: vec![Step::Upgrade(back)],
            checks: [Side::New, Side::Old],
            ..self.whole_move()
        };
        let forward = Stage {
            fault: promises::FORWARD,
            promise: &ROLLS_BACK,
            event: format!("the second upgrade from {from}"),
            ..self.whole_move()
        };
        vec![rollback, forward]
    }

    /// The upgrade itself stops only old members, so it cannot show how the new ones end.
    fn list_restarts(&self) -> Vec<Stage> {
        let settings = &self.stack.settings;
        if self.stack.check.is_none() || !is_enforced(&DRAINS, self.stack, self.map) {
            return Vec::new();
        }
        let is_demanded = settings.promises.contains_key(DRAINS.word);
        let mut stages = Vec::new();
        for unit in self.units.iter().filter(|unit| !unit.is_job) {
            let service = self.map.service_of(&unit.members[0]);
            let mut members = unit.members.clone();
            members.retain(|member| {
                let has_standby = service.is_some_and(|service| self.has_standby(service, member));
                (has_standby || is_demanded) && self.is_chosen(member)
            });
            if !members.is_empty() {
                let restarts = Restarts {
                    replicas: &members,
                    servers: &self.list_servers(&unit.name),
                };
                stages.push(self.restart(&unit.name, restarts));
            }
        }
        stages
    }

    /// If the check asks a member directly, it is the check that would have to fail over.
    fn has_standby(&self, service: &Service, member: &String) -> bool {
        let is_hidden = service.entrances.is_empty() || self.map.has_clients(&service.name);
        service.members.len() > 1 && is_hidden && !service.entrances.contains(member)
    }

    fn is_chosen(&self, member: &String) -> bool {
        let settings = &self.stack.settings;
        let mut names = settings.only.iter();
        let is_named =
            settings.only.is_empty() || names.any(|name| self.stack.is_named(member, name));
        is_named && settings.from.as_ref() != Some(member)
    }

    /// The members that `service` calls. A delay of a client would lose requests before they arrive.
    fn list_servers(&self, service: &str) -> Vec<String> {
        let is_client = |other: &str| self.map.servers_of(other).any(|name| name == service);
        let names: Vec<&String> = self.map.servers_of(service).collect();
        let services = self.map.services.iter();
        let servers =
            services.filter(|other| names.contains(&&other.name) && !is_client(&other.name));
        servers.flat_map(|other| other.members.clone()).collect()
    }

    /// The stage of the search, with that of its confirmation.
    fn restart(&self, service: &str, restarts: Restarts<'_>) -> Stage {
        Stage {
            substitutes: vec![self.restart_with(THOROUGH, service, restarts)],
            ..self.restart_with(QUICK, service, restarts)
        }
    }

    fn restart_with(&self, effort: Effort, service: &str, restarts: Restarts<'_>) -> Stage {
        let plain = Restarts {
            servers: &[],
            ..restarts
        };
        let hold = (!restarts.servers.is_empty()).then(|| Hold {
            controls: restarts.list_controls(),
            fallback: self.restart(service, plain),
        });
        Stage {
            fault: promises::REDEPLOY,
            target: service.into(),
            promise: &DRAINS,
            event: format!("a polite restart of the new {service}, one member at a time"),
            members: restarts.replicas.into(),
            moves: restarts.list_moves(effort),
            traffic: Traffic::Strict,
            checks: [Side::New, Side::New],
            hold: hold.map(Box::new),
            ..self.whole_move()
        }
    }

    fn add_orders(&self, program: &mut Program) {
        for order in list_orders(&self.units) {
            let stages = self.list_mixed_stages(&order);
            if stages.len() < 2 || self.stack.check.is_none() {
                continue;
            }
            program.orders.push(Order {
                services: order.iter().map(|unit| unit.name.clone()).collect(),
                experiments: stages.iter().map(Stage::name).collect(),
                turns: order.iter().flat_map(|unit| unit.list_turns()).collect(),
                ..Order::default()
            });
            program.series.push(Series {
                stages,
                begins_upgraded: false,
            });
        }
    }

    /// It stops after each unit, and after the first of its replicas.
    fn list_mixed_stages(&self, order: &[&Unit]) -> Vec<Stage> {
        let mut stages = Vec::new();
        for (index, unit) in order.iter().enumerate() {
            let done = &order[..index];
            let (first, others) = unit.members.split_at(1);
            if !others.is_empty() {
                stages.push(Stage {
                    witnesses: vec![first.into(), others.into()],
                    ..self.mixed_stage(done, &first[0], first)
                });
            }
            stages.push(self.mixed_stage(done, &unit.name, &unit.members));
        }
        if let Some(last) = stages.last_mut() {
            last.event = format!("an upgrade in the order {}", last.target);
            last.moves = vec![Step::Upgrade(self.move_of(ALL))];
            last.checks[1] = Side::New;
            last.is_mixed = false;
        }
        stages
    }

    fn mixed_stage(&self, done: &[&Unit], name: &str, members: &[String]) -> Stage {
        let names: Vec<&str> = done
            .iter()
            .map(|unit| unit.name.as_str())
            .chain([name])
            .collect();
        let target = names.join(", ");
        // A check that names its version can judge only the members of its own.
        let side = if self.upgrade.needs_new_check {
            Side::New
        } else {
            Side::Old
        };
        let moved = [list_members(done.iter().copied()), members.into()].concat();
        let mut old_members = list_members(&self.units);
        old_members.retain(|member| !moved.contains(member));
        Stage {
            fault: promises::MIXED,
            promise: &COEXISTS,
            event: format!(
                "an upgrade of {target} and not of {}",
                old_members.join(", ")
            ),
            target,
            members: moved,
            old_members,
            moves: vec![Step::Upgrade(self.move_of(&members.join(" ")))],
            checks: [side, side],
            is_mixed: true,
            ..self.whole_move()
        }
    }

    fn list_jobs(&self) -> impl Iterator<Item = &Unit> {
        self.units.iter().filter(|unit| unit.is_job)
    }

    /// A whole upgrade with other moves, and without traffic.
    fn disturbed(
        &self,
        fault: &'static str,
        units: &[&Unit],
        how: &str,
        moves: Vec<Step>,
    ) -> Stage {
        let names: Vec<&str> = units.iter().map(|unit| unit.name.as_str()).collect();
        let target = names.join(", ");
        Stage {
            fault,
            event: format!("an upgrade from {} {how} {target}", self.upgrade.from),
            target,
            members: list_members(units.iter().copied()),
            moves,
            traffic: Traffic::Absent,
            ..self.whole_move()
        }
    }

    fn slow_migration(&self) -> Option<Stage> {
        let outline = &self.stack.outline;
        let service_of = |unit: &Unit| outline.service_of(&unit.members[0]);
        let overtakes = |unit: &Unit, job: &Unit| {
            let services = service_of(unit).zip(service_of(job));
            !job.follows(unit)
                && services.is_some_and(|(own, job)| !outline.waits_for(own, &job.name))
        };
        let servers = self.units.iter().filter(|unit| !unit.is_job);
        let early: Vec<&Unit> = servers
            .filter(|unit| self.list_jobs().any(|job| overtakes(unit, job)))
            .collect();
        if early.is_empty() || self.stack.settings.upgrade_command.is_some() {
            return None;
        }
        let jobs: Vec<&Unit> = self.list_jobs().collect();
        let delayed = Move {
            job_delay: Some(JOB_DELAY),
            ..self.move_of(ALL)
        };
        let mut stage = self.disturbed(
            promises::SLOW_MIGRATION,
            &jobs,
            "with a slow run of",
            vec![Step::Upgrade(delayed)],
        );
        stage.members.splice(..0, list_members(early));
        Some(stage)
    }

    /// One stage for both experiments, or the one that the cluster has a use for.
    fn interruption_with_waiting_jobs(&self) -> Option<Stage> {
        let (interruption, waiting) = match (self.interrupted_migration(), self.waiting_jobs()) {
            (Some(interruption), Some(waiting)) => (interruption, waiting),
            (interruption, waiting) => return interruption.or(waiting),
        };
        // The queues must fill before the migration, which can break the old producers.
        let mut moves = fill_queues(&waiting.members);
        moves.push(interrupt_jobs(
            self.move_of(&interruption.members.join(" ")),
        ));
        moves.extend(self.safe_upgrade().moves);
        Some(Stage {
            target: format!("{} with {}", interruption.target, waiting.name()),
            moves,
            parts: vec![interruption.clone(), waiting],
            ..interruption
        })
    }

    fn interrupted_migration(&self) -> Option<Stage> {
        let jobs: Vec<&Unit> = self
            .list_jobs()
            .filter(|job| self.is_chosen(&job.members[0]))
            .collect();
        if jobs.is_empty() {
            return None;
        }
        let members = list_members(jobs.iter().copied());
        let moves = vec![
            interrupt_jobs(self.move_of(&members.join(" "))),
            Step::Upgrade(self.move_of(ALL)),
        ];
        Some(self.disturbed(
            promises::INTERRUPTED_MIGRATION,
            &jobs,
            "that has interrupted",
            moves,
        ))
    }

    fn waiting_jobs(&self) -> Option<Stage> {
        let requested = self.map.list_requested();
        let is_consumer = |unit: &&Unit| {
            let exists = |member: &String| self.stack.old().outline.service_of(member).is_some();
            // Its queue may be in a volume, so it needs no link.
            !unit.is_job && !requested.contains(&unit.name) && unit.members.iter().all(exists)
        };
        let consumers: Vec<&Unit> = self.units.iter().filter(is_consumer).collect();
        if consumers.is_empty() || self.stack.check.is_none() {
            return None;
        }
        let mut moves = fill_queues(&list_members(consumers.iter().copied()));
        moves.extend(self.safe_upgrade().moves);
        Some(self.disturbed(
            promises::WAITING_JOBS,
            &consumers,
            "with old jobs that wait for",
            moves,
        ))
    }
}

fn fill_queues(consumers: &[String]) -> Vec<Step> {
    vec![Step::Stop(consumers.join(" ")), Step::Traffic(BACKLOG_TIME)]
}

fn interrupt_jobs(plain: Move) -> Step {
    Step::Upgrade(Move {
        interruption: Some(KILL_STEP),
        ..plain
    })
}

fn list_members<'a>(units: impl IntoIterator<Item = &'a Unit>) -> Vec<String> {
    units
        .into_iter()
        .flat_map(|unit| unit.members.clone())
        .collect()
}
