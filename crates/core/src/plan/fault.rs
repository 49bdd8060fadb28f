//! What faults need, and how they are reported beforehand.

use std::sync::Arc;

use banquet_sdk::wording::time;
use banquet_sdk::{DiskErrors, Driver, Error, InsideFault, LinkFault, Power, Shell};

use super::context::plugin_context;
use super::planner::Planner;
use super::task::Task;
use super::{Obstacle, Strike, strikes};
use crate::matrix::{
    Action, Checker, Cluster, Fault, Heartbeat, Inside, Instance, Kind, Packets, Probe, Shape,
    Step, StepNode,
};

/// So many faults of a chaos are listed.
const SHOWN: usize = 20;

impl Planner<'_> {
    /// Notes what keeps the fault of `step` from being set, or from being undone.
    pub(super) fn fault(&self, task: &Task, step: &Step, found: &mut Vec<Obstacle>) {
        let faults = match &step.action {
            Action::Fault { fault, .. } => std::slice::from_ref(fault),
            Action::Chaos(chaos) => chaos.faults.as_slice(),
            Action::Workload(_) => return found.extend(on_windows(task, step)),
            _ => return,
        };
        let Some(cluster) = &task.cluster else { return };
        let members = step.groups.iter().flatten();
        for member in members.filter_map(|suite| cluster.member(suite)) {
            self.plugin(member, Kind::Driver, found);
            let Ok(driver) = self.registry.driver(&member.driver.name) else {
                continue;
            };
            for fault in faults {
                let obstacle = match fault {
                    Fault::Power(power) => self.unswitchable(&*driver, member, *power),
                    Fault::Partition => self.unlinkable(&*driver, member, LinkFault::Cut),
                    Fault::Delay { .. } => self.unlinkable(&*driver, member, LinkFault::Delay),
                    Fault::Drop { .. } => self.unlinkable(&*driver, member, LinkFault::Drop),
                    Fault::Packets(packets) => self
                        .unlinkable(&*driver, member, LinkFault::Filter)
                        .or_else(|| {
                            let needs_netem = matches!(
                                packets,
                                Packets::Duplicate(_) | Packets::Reorder(_) | Packets::Corrupt(_)
                            );
                            needs_netem
                                .then(|| self.unlinkable(&*driver, member, LinkFault::Delay))?
                        }),
                    Fault::Inside(inside) => unreachable(&*driver, member, inside, step)
                        .or_else(|| self.ruled_out(&*driver, member, inside))
                        .map(obstacle),
                    Fault::Own(_) => None,
                    Fault::Disk(_) => lacks_disk_faults(&*driver, member),
                };
                if let Some(mut obstacle) = obstacle {
                    obstacle.message = format!("`{}`: {}", step.text, obstacle.message);
                    obstacle.add_to(found);
                }
            }
        }
    }

    /// Why the settings of the driver do not allow `fault`.
    fn ruled_out(&self, driver: &dyn Driver, member: &Instance, fault: &Inside) -> Option<Error> {
        let fault = match fault {
            Inside::Signal { .. } => InsideFault::Signal,
            Inside::Fill { path, .. } => InsideFault::Fill(path.clone()),
            Inside::Stress { .. } | Inside::Clock { .. } => return None,
        };
        let cx = plugin_context(self.project, member, Kind::Driver, "");
        driver.lacks_inside(&cx, &fault)
    }

    fn unlinkable(
        &self,
        driver: &dyn Driver,
        member: &Instance,
        fault: LinkFault,
    ) -> Option<Obstacle> {
        if member.is_workstation(driver) {
            return Some(Obstacle {
                message: format!(
                    "driver {} of {} is the workstation itself, whose network is left alone",
                    member.driver.name, member.name
                ),
                hints: vec!["Use a driver that makes machines, such as sandbox or docker.".into()],
                ..Obstacle::default()
            });
        }
        if member.shell() == Shell::PowerShell && fault != LinkFault::Cut {
            let message = format!(
                "{} has Windows, whose firewall cannot delay packets or lose a part of them",
                member.name
            );
            return Some(obstacle(
                Error::unsupported(message)
                    .hint("Set this fault on its Linux peer, or use `partition`."),
            ));
        }
        let cx = plugin_context(self.project, member, Kind::Driver, "");
        driver.lacks_link(&cx, fault).map(obstacle)
    }

    /// Why the driver cannot switch the member so, or not back again.
    pub(super) fn unswitchable(
        &self,
        driver: &dyn Driver,
        member: &Instance,
        power: Power,
    ) -> Option<Obstacle> {
        let back = match power {
            Power::Stop | Power::Kill => Some(Power::Start),
            Power::Pause => Some(Power::Resume),
            Power::Start | Power::Reboot | Power::Resume => None,
        };
        let cx = plugin_context(self.project, member, Kind::Driver, "");
        let lacks = |power| {
            if driver.capabilities().power.contains(&power) {
                driver.lacks_power(&cx, power).map(obstacle)
            } else {
                Some(cannot(driver, member, power))
            }
        };
        lacks(power).or_else(|| {
            let mut obstacle = lacks(back?)?;
            obstacle.message += ": it could not be undone";
            Some(obstacle)
        })
    }
}

fn lacks_disk_faults(driver: &dyn Driver, member: &Instance) -> Option<Obstacle> {
    driver.as_hypervisor().is_none().then(|| {
        let (driver, name) = (&member.driver.name, &member.name);
        let message = format!("driver {driver} does not control the disk of {name}");
        obstacle(Error::unsupported(message).hint("Use the driver qemu, or the fault `fill`."))
    })
}

/// The client of a workload needs a POSIX shell.
fn on_windows(task: &Task, step: &Step) -> Option<Obstacle> {
    let member = task.member_of(step)?;
    (member.shell() != Shell::Posix).then(|| {
        let message = format!(
            "a workload cannot run on {}, which has Windows",
            member.name
        );
        obstacle(Error::unsupported(message).hint("Leave out `from`, or name a member with Linux."))
    })
}

/// Why the scripts of the kitchen cannot set `fault` on `member`.
fn unreachable(
    driver: &dyn Driver,
    member: &Instance,
    fault: &Inside,
    step: &Step,
) -> Option<Error> {
    let name = &member.name;
    let (message, hint) = if member.is_workstation(driver) {
        (
            format!("{name} is the workstation itself, which is left alone"),
            "Use a driver that makes machines, such as sandbox or docker.",
        )
    } else if member.shell() == Shell::PowerShell {
        (
            format!("{name} has Windows, and this fault needs Linux"),
            "Write it as a fault of your own, under `faults`.",
        )
    } else if matches!(fault, Inside::Signal { pattern: None, .. })
        && member.service.process.is_none()
        && step.choices.is_empty()
    {
        (
            format!("the suite {} has no `process`", member.suite),
            "Write `process: NAME` on the suite or on the step.",
        )
    } else {
        return None;
    };
    Some(Error::unsupported(message).hint(hint))
}

/// The keys of the step that sets `fault`, each as `, KEY: VALUE`.
pub(super) fn keys(fault: &Fault) -> String {
    match fault {
        Fault::Delay { by, jitter } => format!(", by: {}, jitter: {}", exact(*by), exact(*jitter)),
        Fault::Power(_)
        | Fault::Partition
        | Fault::Own(_)
        | Fault::Packets(Packets::Reset | Packets::Dns | Packets::OneWay(100.0)) => String::new(),
        Fault::Drop { percent }
        | Fault::Packets(
            Packets::OneWay(percent)
            | Packets::Between(percent)
            | Packets::Duplicate(percent)
            | Packets::Reorder(percent)
            | Packets::Corrupt(percent),
        ) => format!(", percent: {percent}"),
        Fault::Packets(Packets::Limit(rate)) => format!(", rate: {rate}"),
        Fault::Inside(Inside::Signal { pattern, signal }) => {
            let process = pattern
                .as_ref()
                .map_or_else(|| "true".into(), |it| format!("{it:?}"));
            match signal.as_str() {
                "KILL" | "STOP" => format!(", process: {process}"),
                _ => format!(", process: {process}, signal: {signal}"),
            }
        }
        Fault::Disk(disk) => {
            let errors = disk.errors.map(|errors| match errors {
                DiskErrors::Writes => ", errors: writes".to_owned(),
                _ => ", errors: all".to_owned(),
            });
            let iops = disk.iops.map(|iops| format!(", iops: {iops}"));
            let rate = disk.rate.map(|rate| format!(", rate: {rate}"));
            [iops, rate, errors].into_iter().flatten().collect()
        }
        Fault::Inside(Inside::Fill { path, free }) => format!(", path: {path:?}, free: {free}"),
        Fault::Inside(Inside::Stress { cpu, memory }) => format!(", cpu: {cpu}, memory: {memory}"),
        Fault::Inside(Inside::Clock { by, strobe: None }) => format!(", by: {by}s"),
        Fault::Inside(Inside::Clock {
            by,
            strobe: Some(strobe),
        }) => format!(", by: {by}s, strobe: {}", exact(*strobe)),
    }
}

/// A length of time that a file can have, without rounding.
pub(super) fn exact(length: std::time::Duration) -> String {
    format!("{}s", length.as_micros() as f64 / 1e6)
}

fn obstacle(error: Error) -> Obstacle {
    Obstacle::new(error.message, error.hints)
}

/// The driver does not have `power` at all.
fn cannot(driver: &dyn Driver, member: &Instance, power: Power) -> Obstacle {
    let (name, can) = (&member.driver.name, driver.capabilities());
    let word = |power: Power| Fault::Power(power).kind().word();
    let what = word(power);
    if can.workstation {
        return Obstacle {
            message: format!(
                "driver {name} cannot {what}: {} is the workstation itself",
                member.name
            ),
            hints: vec![
                "Use a driver that makes machines, such as sandbox or docker, or `proxy` with \
                 hosts of its own."
                    .into(),
            ],
            ..Obstacle::default()
        };
    }
    let instead: &[Power] = match power {
        Power::Stop => &[Power::Kill, Power::Pause],
        Power::Kill => &[Power::Stop, Power::Reboot],
        Power::Pause => &[Power::Stop, Power::Kill],
        Power::Start | Power::Reboot | Power::Resume => &[],
    };
    let instead = instead.iter().find(|other| can.power.contains(other));
    let instead = instead.map(|other| format!("; use {}", word(*other)));
    let hint = if can.power.is_empty() {
        "It has no power actions; `partition` cuts a member off all the same.".into()
    } else {
        let can: Vec<_> = can.power.into_iter().map(word).collect();
        format!("It can {}.", can.join(", "))
    };
    Obstacle::new(
        format!("driver {name} cannot {what}{}", instead.unwrap_or_default()),
        vec![hint],
    )
}

/// The faults that the steps before number `from` leave in force, with their numbers, in order.
fn in_force(cluster: &Cluster, from: usize) -> Vec<(usize, Arc<Step>)> {
    let mut in_force: Vec<(usize, Arc<Step>)> = Vec::new();
    for (node, number) in cluster.steps.iter().zip(1..from) {
        node.visit(&mut vec![number], &mut |path, node| {
            let StepNode::Step(step) = node else { return };
            in_force.retain(|(_, set)| !ends(step, set));
            if let Action::Fault { fault, lasts: None } = &step.action
                && fault.lasts()
                && !ends_with_block(cluster, path)
            {
                in_force.push((number, step.clone()));
            }
        });
    }
    in_force
}

/// Whether the step at `path` is in the `during` of a block.
fn ends_with_block(cluster: &Cluster, path: &[usize]) -> bool {
    (1..path.len()).any(|depth| match cluster.node_at(&path[..depth]) {
        Some(StepNode::Block(block)) => {
            matches!(&block.shape, Shape::During { beside, .. } if path[depth] <= beside.len())
        }
        _ => false,
    })
}

/// The last step up to number `from` before which no fault is in force. A run undoes its faults when
/// it ends, so a step that failed under a fault would pass if it were resumed alone.
pub(super) fn last_healthy(cluster: &Cluster, mut from: usize) -> usize {
    while let Some((number, _)) = in_force(cluster, from).first() {
        from = *number;
    }
    from
}

/// Warns of the faults that a run lacks which begins at step `from`.
pub(super) fn missed(cluster: &Cluster, from: usize) -> Vec<String> {
    let warned = in_force(cluster, from).into_iter().map(|(number, step)| {
        let text = &step.text;
        format!("`{text}` is not in force at step {from}: `--from {number}` begins with it")
    });
    warned.collect()
}

/// Whether `later` ends what `set` has broken.
pub(super) fn ends(later: &Step, set: &Step) -> bool {
    let Action::Fault { fault, .. } = &set.action else {
        return false;
    };
    let heals_all = later.action == Action::Heal && later.groups.is_empty();
    let concerned = || {
        let mut suites = set.groups.iter().flatten();
        suites.any(|it| later.suites().any(|suite| suite == it))
    };
    let kind = match (&later.action, fault) {
        (Action::Destroy, _) => true,
        (Action::Heal, fault) => !matches!(fault, Fault::Power(_)),
        (Action::Fault { fault, .. }, Fault::Power(was)) => match fault {
            Fault::Power(Power::Start | Power::Reboot) => true,
            Fault::Power(Power::Resume) => *was == Power::Pause,
            _ => false,
        },
        _ => false,
    };
    kind && (heals_all || concerned())
}

/// What a step about faults means, in lines for a person.
pub(super) fn described(step: &Step, cluster: Option<&Cluster>, path: &[usize]) -> Vec<String> {
    let name = |suite: &String| match cluster.and_then(|cluster| cluster.member(suite)) {
        Some(member) => member.name.clone(),
        None => suite.clone(),
    };
    let groups: Vec<String> = step
        .groups
        .iter()
        .map(|group| group.iter().map(name).collect::<Vec<_>>().join(", "))
        .collect();
    let whom = match &step.action {
        _ if !step.choices.is_empty() => "members that are chosen when it runs".into(),
        Action::Fault {
            fault: Fault::Packets(Packets::OneWay(_)),
            ..
        } => groups.join(" > "),
        _ => groups.join(" | "),
    };
    match &step.action {
        Action::Fault { fault, lasts } => {
            let how = match fault {
                Fault::Delay { by, jitter } if jitter.is_zero() => format!(", by {}", time(*by)),
                Fault::Delay { by, jitter } => format!(", by {} ± {}", time(*by), time(*jitter)),
                Fault::Drop { percent } => format!(", {percent}% of its packets"),
                other => keys(other),
            };
            let until = match lasts {
                Some(lasts) => format!(", for {}", time(*lasts)),
                None if !fault.lasts() => String::new(),
                None if cluster.is_some_and(|it| ends_with_block(it, path)) => {
                    ", until the end of `during`".into()
                }
                None => match fault {
                    Fault::Power(Power::Pause) => ", until `resume`".into(),
                    Fault::Power(_) => ", until `start`".into(),
                    _ => ", until it is healed".into(),
                },
            };
            vec![format!("{whom}: {}{how}{until}", fault.word())]
        }
        Action::Heal if groups.is_empty() => vec!["all links".into()],
        Action::Heal => vec![format!("links of {whom}")],
        Action::Chaos(chaos) => {
            let suites: Vec<String> = step.groups.concat();
            let mut strikes = strikes(chaos, &suites);
            let shown: Vec<Strike> = strikes.by_ref().take(SHOWN).collect();
            let hidden = strikes.count();
            let line = |strike: &Strike| {
                let text = strike.text(&suites) + &keys(&strike.fault);
                let (at, lasts) = (time(strike.at), time(strike.lasts));
                format!("after {at}: {text}, for {lasts}")
            };
            let mut lines = vec![format!(
                "{} faults in {}, seed {}; {} of {} members always in service",
                shown.len() + hidden,
                time(chaos.lasts),
                chaos.seed,
                chaos.min_in_service,
                suites.len()
            )];
            lines.extend(shown.iter().map(line));
            if hidden > 0 {
                lines.push(format!("and {hidden} more"));
            }
            lines
        }
        Action::Workload(workload) => {
            let check = match &workload.check {
                Checker::BuiltIn(check) => check.name(),
                Checker::Command(command) => command,
            };
            vec![format!(
                "`{}` from {}, checked by `{check}`",
                workload.command,
                step.suite.as_deref().unwrap_or("the workstation")
            )]
        }
        Action::Heartbeat(beat) => vec![heartbeat(step, beat)],
        _ => Vec::new(),
    }
}

fn heartbeat(step: &Step, beat: &Heartbeat) -> String {
    let what = match &beat.probe {
        Probe::Http { url, method, .. } => format!("{method} {url}"),
        Probe::Tcp(target) => format!("tcp {target}"),
        Probe::Exec(command) => format!("`{command}`"),
    };
    let from = step.suite.as_deref().unwrap_or("the workstation");
    let mut text = format!("{what} from {from}, every {}", time(beat.every));
    match beat.count {
        Some(count) => text += &format!(", {count} times"),
        None => text += ", until the steps end",
    }
    match (beat.allow_failures, beat.max_outage) {
        (None, Some(_)) => {}
        (allowed, _) => text += &format!(", at most {} lost", allowed.unwrap_or(0)),
    }
    if let Some(outage) = beat.max_outage {
        text += &format!(", no outage above {}", time(outage));
    }
    if let Some(latency) = beat.max_latency {
        text += &format!(", 99% within {}", time(latency));
    }
    text
}
