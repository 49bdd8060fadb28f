//! Lists the experiments of an upgrade. Each stage of a series begins where the one before has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::{Value, json};

use super::order::{Unit, list_orders, list_units};
use super::restart::{Effort, QUICK, Restarts, THOROUGH};
use crate::explore::model::{
    Exploration, FORWARD, INTERRUPTED_MIGRATION, MIXED, Order, REDEPLOY, ROLLBACK, SLOW_MIGRATION,
    Service, ServiceMap, Side, Stack, Stage, Steps, Traffic, UPGRADE, UPGRADE_FAULTS, Upgrade,
    WAITING_JOBS, seconds, with_keys, write_one_or_list,
};
use crate::explore::rules::promises::{COEXISTS, DRAINS, ROLLS_BACK, UPGRADES, is_enforced};

const EVERYONE: &str = "all";
/// The time in which the check leaves jobs for consumers that are off.
const BACKLOG_TIME: Duration = Duration::from_secs(2);
const JOB_DELAY: Duration = Duration::from_secs(20);
/// Each kill of a job comes so much later than the one before.
const KILL_STEP: Duration = Duration::from_millis(25);

pub(crate) struct Program {
    pub plain_upgrade: Stage,
    /// All other experiments.
    pub series: Vec<Vec<Stage>>,
    pub orders: Vec<Order>,
    /// Why the cluster has no use for a kind of experiment, by its fault.
    pub skipped: BTreeMap<String, String>,
    /// The suites of the jobs that change.
    pub jobs: BTreeSet<String>,
}

pub(crate) struct Planner<'a> {
    /// At the new release.
    stack: &'a Stack,
    upgrade: &'a Upgrade,
    results: &'a Exploration,
    map: &'a ServiceMap,
    /// At the old release.
    steps: Steps<'a>,
    units: Vec<Unit>,
}

impl<'a> Planner<'a> {
    /// Before the plain upgrade has run, `upgrade` has no changes.
    pub fn new(stack: &'a Stack, results: &'a Exploration, steps: Steps<'a>) -> Option<Self> {
        let upgrade = results.upgrade.as_ref()?;
        let units = list_units(stack, upgrade, results);
        Some(Self {
            map: &results.map,
            stack,
            upgrade,
            results,
            steps,
            units,
        })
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
        let upgraded = [self.safe_upgrade()];
        let restarts = self.list_restarts().into_iter();
        let mut series: Vec<Vec<Stage>> = restarts.map(|own| chain(&upgraded, [own])).collect();
        let [back, forward] = self.back_and_forward();
        series.push(chain(&upgraded, [back.clone(), forward]));
        let mut orders = Vec::new();
        if self.stack.settings.upgrade_command.is_none() {
            orders = self.add_orders(&mut series);
            let migrations = self
                .slow_migration()
                .into_iter()
                .chain(self.interrupted_migration());
            series.extend(migrations.chain(self.waiting_jobs()).map(|own| vec![own]));
        }
        series.push(chain(&[], self.repeat_without_traffic(self.safe_upgrade())));
        series.push(chain(&upgraded, self.repeat_without_traffic(back)));
        let mut skipped = BTreeMap::new();
        for fault in UPGRADE_FAULTS.into_iter().filter(|fault| *fault != UPGRADE) {
            if !series.iter().flatten().any(|stage| stage.fault == fault) {
                skipped.insert(fault.into(), self.explain_absence(fault).into());
            }
        }
        Program {
            plain_upgrade: self.plain_upgrade(),
            jobs: list_members(self.list_jobs()).into_iter().collect(),
            series,
            orders,
            skipped,
        }
    }

    fn explain_absence(&self, fault: &str) -> &'static str {
        let needs_check = [MIXED, REDEPLOY, WAITING_JOBS];
        match fault {
            _ if self.stack.check.is_none() && needs_check.contains(&fault) => "there is no check",
            REDEPLOY if self.stack.settings.promises.get(DRAINS.word) == Some(&false) => {
                "`rules` has `drains: false`"
            }
            REDEPLOY => "no member that changes has a standby",
            _ if self.stack.settings.upgrade_command.is_some() => {
                "the project's own command moves all members"
            }
            MIXED => "only one member changes",
            WAITING_JOBS => "requests reach all services that change",
            _ if self.list_jobs().next().is_none() => "no one-shot service changes",
            SLOW_MIGRATION => "all services that change wait for it",
            _ => "`only` leaves the job out",
        }
    }

    fn move_of(&self, members: &str) -> Value {
        let command = self.stack.settings.upgrade_command.as_ref();
        let command = command.map(|command| self.stack.portable(command));
        json!({"step": format!("upgrade {members}"), "command": command})
    }

    /// If checks have failed in `stage`, they may also have used up the old items that caused their errors.
    fn repeat_without_traffic(&self, stage: Stage) -> Option<Stage> {
        let trial = self.results.find_trial(&stage.name())?;
        (trial.noticed && trial.broken.is_empty()).then_some(Stage {
            traffic: Traffic::Idle,
            ..stage
        })
    }

    fn whole_move(&self) -> Stage {
        Stage {
            fault: UPGRADE,
            target: EVERYONE.into(),
            promise: UPGRADES.word,
            event: format!("the upgrade from {}", self.upgrade.from),
            members: self.upgrade.changes.keys().cloned().collect(),
            old_members: Vec::new(),
            moves: vec![self.move_of(EVERYONE)],
            traffic: Traffic::Lenient,
            checks: [Side::Old, Side::New],
            is_mixed: false,
            witnesses: Vec::new(),
            substitutes: Vec::new(),
            lead: Vec::new(),
            controls: Vec::new(),
        }
    }

    /// The plain upgrade, in which no service can overtake a job.
    fn safe_upgrade(&self) -> Stage {
        let mut stage = self.whole_move();
        stage.traffic = Traffic::Absent;
        if self.slow_migration().is_some() {
            let jobs = self.move_of(&list_members(self.list_jobs()).join(" "));
            stage.moves.insert(0, jobs);
        }
        stage
    }

    fn back_and_forward(&self) -> [Stage; 2] {
        let from = &self.upgrade.from;
        let mut back = self.move_of(EVERYONE);
        back["to"] = write_one_or_list(&self.stack.settings.upgrade_from);
        let rollback = Stage {
            fault: ROLLBACK,
            promise: ROLLS_BACK.word,
            event: format!("the way back to {from}"),
            moves: vec![back],
            checks: [Side::New, Side::Old],
            ..self.whole_move()
        };
        let forward = Stage {
            fault: FORWARD,
            promise: ROLLS_BACK.word,
            event: format!("the second upgrade from {from}"),
            ..self.whole_move()
        };
        [rollback, forward]
    }

    /// The upgrade itself stops only old members, so it cannot show how the new ones end.
    fn list_restarts(&self) -> Vec<Stage> {
        let settings = &self.stack.settings;
        if self.stack.check.is_none() || !is_enforced(DRAINS.word, self.stack, self.map) {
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
        self.stack.is_chosen(member) && self.stack.settings.from.as_ref() != Some(member)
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
    fn restart(&self, service: &str, mut restarts: Restarts<'_>) -> Stage {
        let held_stops = self
            .restart_with(QUICK, service, restarts)
            .name_held_stops();
        // The cluster cannot have the delays, or does not bear them.
        if !self.results.not_covered.is_possible(&held_stops) {
            restarts.servers = &[];
        }
        Stage {
            substitutes: vec![self.restart_with(THOROUGH, service, restarts)],
            ..self.restart_with(QUICK, service, restarts)
        }
    }

    fn restart_with(&self, effort: Effort, service: &str, restarts: Restarts<'_>) -> Stage {
        Stage {
            fault: REDEPLOY,
            target: service.into(),
            promise: DRAINS.word,
            event: format!("a polite restart of the new {service}, one member at a time"),
            members: restarts.replicas.into(),
            moves: restarts.list_moves(effort),
            traffic: Traffic::Strict,
            checks: [Side::New, Side::New],
            controls: restarts.list_controls(),
            ..self.whole_move()
        }
    }

    fn add_orders(&self, series: &mut Vec<Vec<Stage>>) -> Vec<Order> {
        let mut orders = Vec::new();
        for order in list_orders(&self.units) {
            let stages = self.list_mixed_stages(&order);
            if stages.len() > 1 && self.stack.check.is_some() {
                orders.push(Order {
                    services: order.iter().map(|unit| unit.name.clone()).collect(),
                    experiments: stages.iter().map(Stage::name).collect(),
                    turns: order.iter().flat_map(|unit| unit.list_turns()).collect(),
                    ..Order::default()
                });
                series.push(chain(&[], stages));
            }
        }
        orders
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
            last.moves = vec![self.move_of(EVERYONE)];
            last.checks[1] = Side::New;
            last.is_mixed = false;
        }
        stages
    }

    fn mixed_stage(&self, done: &[&Unit], name: &str, members: &[String]) -> Stage {
        let names = done.iter().map(|unit| unit.name.as_str());
        let target = Vec::from_iter(names.chain([name])).join(", ");
        // A check that names its version can judge only the members of its own.
        let is_new = self.upgrade.needs_new_check;
        let side = if is_new { Side::New } else { Side::Old };
        let moved = [list_members(done.iter().copied()), members.into()].concat();
        let mut old_members = list_members(&self.units);
        old_members.retain(|member| !moved.contains(member));
        let old = old_members.join(", ");
        Stage {
            fault: MIXED,
            promise: COEXISTS.word,
            event: format!("an upgrade of {target} and not of {old}"),
            target,
            members: moved,
            old_members,
            moves: vec![self.move_of(&members.join(" "))],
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
        moves: Vec<Value>,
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
        let mut early: Vec<&Unit> = self.units.iter().collect();
        early.retain(|unit| !unit.is_job && self.list_jobs().any(|job| overtakes(unit, job)));
        if early.is_empty() || self.stack.settings.upgrade_command.is_some() {
            return None;
        }
        let jobs: Vec<&Unit> = self.list_jobs().collect();
        let mut delayed = self.move_of(EVERYONE);
        delayed["delay_jobs"] = seconds(JOB_DELAY).into();
        let mut stage = self.disturbed(SLOW_MIGRATION, &jobs, "with a slow run of", vec![delayed]);
        stage.members.splice(..0, list_members(early));
        Some(stage)
    }

    fn interrupted_migration(&self) -> Option<Stage> {
        let mut jobs: Vec<&Unit> = self.list_jobs().collect();
        jobs.retain(|job| self.is_chosen(&job.members[0]));
        if jobs.is_empty() {
            return None;
        }
        let members = list_members(jobs.iter().copied());
        // A job that does not succeed meanwhile is left to the second move.
        let keys = json!({"interrupt_jobs": seconds(KILL_STEP), "wait": false});
        let first = with_keys(self.move_of(&members.join(" ")), keys);
        let moves = vec![first, self.move_of(EVERYONE)];
        Some(self.disturbed(INTERRUPTED_MIGRATION, &jobs, "that has interrupted", moves))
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
        let members = list_members(consumers.iter().copied()).join(" ");
        let stop = json!(format!("stop {members}"));
        let mut moves = vec![stop, self.steps.traffic(BACKLOG_TIME)];
        moves.extend(self.safe_upgrade().moves);
        let how = "with old jobs that wait for";
        Some(self.disturbed(WAITING_JOBS, &consumers, how, moves))
    }
}

/// Lets `lead` and the earlier `stages` lead to each of them.
fn chain(lead: &[Stage], stages: impl IntoIterator<Item = Stage>) -> Vec<Stage> {
    let mut earlier = lead.to_vec();
    let link = |stage: Stage| {
        let lead = earlier.clone();
        earlier.push(stage.clone());
        Stage { lead, ..stage }
    };
    stages.into_iter().map(link).collect()
}

fn list_members<'a>(units: impl IntoIterator<Item = &'a Unit>) -> Vec<String> {
    let units = units.into_iter();
    units.flat_map(|unit| unit.members.clone()).collect()
}
