//! Steps that set a fault, for good or for a time.

use std::time::Duration;

use futures::future::join_all;

use super::command::Commands;
use super::links::break_links;
use super::power::switch;
use super::undo::undo;
use super::{choice, disk};
use crate::event::Failure;
use crate::matrix::{Fault, Inside, Step};
use crate::run::engine::job::Job;
use crate::run::engine::scope::{Scope, sleep};
use crate::run::members::member::Member;
use crate::run::observers::clock::micros;
use crate::run::observers::log_marking::mark_before_restart;
use crate::run::services::faults::affected_groups;
use crate::state::Damage;

/// A step that breaks or switches something; one with a duration ends once it is undone.
pub(in crate::run) async fn fault_step(
    job: &Job<'_>,
    step: &Step,
    fault: &Fault,
    lasts: Option<Duration>,
    scope: &Scope,
) -> Result<(), Failure> {
    let groups = choice::groups(job, step, scope).await?;
    match lasts {
        Some(lasts) => for_a_time(job, &step.text, fault, &groups, lasts, scope).await,
        None => {
            let set = set(job, &step.text, fault, &groups, scope);
            let ids = scope.limit(&step.text, set).await?;
            job.recorder.add_untimed_faults(&scope.step, &ids);
            scope.fault_is_set();
            Ok(())
        }
    }
}

/// Sets a fault and undoes it after `lasts`, whatever comes between.
pub(super) async fn for_a_time(
    job: &Job<'_>,
    text: &str,
    fault: &Fault,
    groups: &[Vec<&Member>],
    lasts: Duration,
    scope: &Scope,
) -> Result<(), Failure> {
    let broken = scope
        .limit(text, set(job, text, fault, groups, scope))
        .await?;
    scope.fault_is_set();
    let waited = scope.limit(text, sleep(lasts)).await;
    let last = Scope::new(&job.run.stop.now).at_step(&scope.step);
    undo(job, &broken, &last).await.and(waited)
}

/// Sets a fault; gives the numbers of what is broken by it.
pub(super) async fn set(
    job: &Job<'_>,
    text: &str,
    fault: &Fault,
    groups: &[Vec<&Member>],
    scope: &Scope,
) -> Result<Vec<u64>, Failure> {
    let Some(groups) = &Box::pin(affected_groups(job, text, fault, groups, scope)).await? else {
        return Ok(Vec::new());
    };
    let damage = match *fault {
        Fault::Inside(ref inside) => {
            if matches!(inside, Inside::Signal { signal, .. } if ["KILL", "TERM", "INT"].contains(&signal.as_str()))
            {
                join_all(
                    groups
                        .iter()
                        .flatten()
                        .map(|member| mark_before_restart(job, member, scope)),
                )
                .await;
            }
            let text = match inside {
                Inside::Signal { pattern, .. } => {
                    format!("{text} ({})", pattern.as_deref().unwrap_or("process"))
                }
                _ => text.into(),
            };
            let commands = |member: &Member| Commands::inside(member, inside);
            return by_commands(job, &text, groups, &commands, scope).await;
        }
        Fault::Own(ref own) => {
            let commands = |member: &Member| Commands::own(job, member, own);
            return by_commands(job, text, groups, &commands, scope).await;
        }
        Fault::Disk(fault) => {
            let members = groups.iter().flatten();
            let work = members.map(|member| disk::set(job, text, member, fault, scope));
            return join_all(work).await.into_iter().collect();
        }
        Fault::Packets(fault) => Damage::Packets { fault },
        Fault::Power(power) => {
            let members = groups.iter().flatten();
            let work = members.map(|member| switch(job, text, member, power, scope));
            let set: Result<Vec<_>, _> = join_all(work).await.into_iter().collect();
            return Ok(set?.into_iter().flatten().collect());
        }
        Fault::Partition => Damage::Cut,
        Fault::Delay { by, jitter } => Damage::Delay {
            by: micros(by),
            jitter: micros(jitter),
        },
        Fault::Drop { percent } => Damage::Drop { percent },
    };
    Ok(vec![break_links(job, text, damage, groups, scope).await?])
}

async fn by_commands(
    job: &Job<'_>,
    text: &str,
    groups: &[Vec<&Member>],
    commands: &(dyn Fn(&Member) -> Result<Commands, Failure> + Sync),
    scope: &Scope,
) -> Result<Vec<u64>, Failure> {
    let mut work = Vec::new();
    for member in groups.iter().flatten() {
        work.push(commands(member)?.set(job, text, member, scope));
    }
    join_all(work).await.into_iter().collect()
}
