//! Chooses the members of a fault when its step runs: `role:leader`, `any:web*`, `rest`.

use std::time::Duration;

use banquet_sdk::Exec;
use banquet_system::tasks::join_all;
use futures::future::BoxFuture;

use super::busiest::find_busiest;
use crate::event::{Cause, Failure};
use crate::matrix::{Choice, Step};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;
use crate::run::services::health::check_services;

const MORE_MEMBERS: &str =
    "Choose fewer members, or bring some back first with `heal` or `create`.";

/// A member that takes longer does not have the role.
const ANSWER: Duration = Duration::from_secs(30);

/// The members of each group of `step`. Nobody is in two groups.
pub(in crate::run) async fn groups<'a>(
    job: &'a Job<'_>,
    step: &'a Step,
    scope: &'a Scope,
) -> Result<Vec<Vec<&'a Member>>, Failure> {
    if step.choices.is_empty() {
        return job.groups(step);
    }
    // Services that have ended by now are not chosen.
    Box::pin(check_services(job)).await?;
    let mut all: Vec<_> = step
        .choices
        .iter()
        .enumerate()
        .flat_map(|(index, group)| group.iter().map(move |it| (index, it)))
        .collect();
    all.sort_by_key(|it| rank(it.1));
    let (mut chooser, mut groups) = (
        Chooser {
            job,
            step,
            scope,
            free: job.members.living().collect(),
        },
        vec![Vec::new(); step.choices.len()],
    );
    for (index, choice) in &all {
        let chosen = scope.limit(&step.text, chooser.choose(choice)).await?;
        chooser
            .free
            .retain(|it| !chosen.iter().any(|other| std::ptr::eq(*it, *other)));
        groups[*index].extend(chosen);
    }
    if groups.iter().any(Vec::is_empty) {
        return Err(
            Failure::refusal(format!("{}: no member is left to choose", step.text))
                .hint(MORE_MEMBERS),
        );
    }
    let names: Vec<_> = groups
        .iter()
        .map(|group| Vec::from_iter(group.iter().map(|it| it.instance.suite.as_str())).join(" "))
        .collect();
    let seed = if all.iter().any(|it| matches!(it.1, Choice::Share(..))) {
        format!(" (--seed {})", seed(job)?)
    } else {
        String::new()
    };
    job.note(scope, format!("chosen: {}{seed}", names.join(" | ")))
        .await;
    Ok(groups)
}

fn seed(job: &Job<'_>) -> Result<u32, Failure> {
    Ok(job
        .ledger
        .choose_seed(job.run.options.seed, job.task.resumes)?)
}

/// The narrowest choice comes first, so that `role:leader | store` leaves the leader on its side.
fn rank(choice: &Choice) -> usize {
    match choice {
        Choice::Asked { .. } | Choice::Busiest(_) => 0,
        Choice::Among(suites) => suites.len() * 2,
        Choice::Share(..) => 3,
        Choice::Rest => usize::MAX,
    }
}

struct Chooser<'a> {
    job: &'a Job<'a>,
    step: &'a Step,
    scope: &'a Scope,
    /// Those that exist and are in no group yet.
    free: Vec<&'a Member>,
}

impl<'a> Chooser<'a> {
    fn choose<'b>(&'b self, choice: &'b Choice) -> BoxFuture<'b, Result<Vec<&'a Member>, Failure>> {
        Box::pin(async move {
            match choice {
                Choice::Busiest(suites) => Ok(vec![self.choose_busiest(suites)?]),
                Choice::Among(suites) => Ok(self.among(suites)),
                Choice::Rest => Ok(self.free.clone()),
                Choice::Asked { role, command } => {
                    Ok(self.among(&self.ask_all(role, command).await?))
                }
                Choice::Share(share, of) => {
                    let everybody = Chooser {
                        free: self.job.members.living().collect(),
                        ..*self
                    };
                    let mut all = everybody.choose(of).await?;
                    all.retain(|it| !self.job.services.has_ended(&it.instance.suite));
                    let round = self
                        .job
                        .ledger
                        .begun()
                        .iter()
                        .filter(|it| it.what.starts_with(&self.step.text))
                        .count();
                    let (count, moment) = (
                        share.of(all.len()),
                        (seed(self.job)?, &self.scope.step, round),
                    );
                    all.retain(|it| self.free.iter().any(|free| std::ptr::eq(*it, *free)));
                    let breaks = self
                        .step
                        .behavior()
                        .fault()
                        .is_some_and(|(fault, _)| fault.lasts());
                    all.retain(|it| !breaks || self.answers(it));
                    all.sort_by_cached_key(|it| {
                        *blake3::hash(format!("{moment:?} {}", it.instance.suite).as_bytes())
                            .as_bytes()
                    });
                    if all.len() < count {
                        return Err(Failure::refusal(format!(
                            "{}: {count} members are needed, and {} are left",
                            self.step.text,
                            all.len()
                        ))
                        .hint(MORE_MEMBERS));
                    }
                    all.truncate(count);
                    Ok(all)
                }
            }
        })
    }

    fn choose_busiest(&self, suites: &[String]) -> Result<&'a Member, Failure> {
        let members = self.among(suites).into_iter();
        let instances: Vec<&str> = members.map(|member| &*member.instance.name).collect();
        let recorder = &self.job.recorder;
        let busiest = recorder.read(|evidence| find_busiest(evidence, &instances));
        busiest
            .and_then(|instance| self.job.members.named(instance))
            .ok_or_else(|| {
                let message = format!("{}: none of these members had traffic", self.step.text);
                Failure::new(Cause::Config, message).hint(
                    "`busiest` counts the messages during the last check before the fault. Put a check \
                     that uses them before it, and use a driver that measures traffic.",
                )
            })
    }

    fn among(&self, suites: &[String]) -> Vec<&'a Member> {
        self.free
            .iter()
            .copied()
            .filter(|it| suites.contains(&it.instance.suite))
            .collect()
    }

    fn answers(&self, member: &Member) -> bool {
        self.job.ledger.silenced(&member.instance.name).is_none()
            && !self.job.services.has_ended(&member.instance.suite)
    }

    /// The suites that have the role now.
    async fn ask_all(&self, role: &str, command: &str) -> Result<Vec<String>, Failure> {
        let asked: Vec<_> = self
            .job
            .members
            .living()
            .filter(|it| self.answers(it))
            .map(|it| self.ask(it, command))
            .collect();
        let (mut suites, mut failure) = (
            Vec::new(),
            Failure::new(
                Cause::Verify,
                format!("{}: no member has the role `{role}`", self.step.text),
            ),
        );
        for answer in join_all(asked).await {
            match answer? {
                Ok(suite) => suites.push(suite),
                Err(why) => failure.hints.push(why),
            }
        }
        if suites.is_empty() {
            Err(failure)
        } else {
            Ok(suites)
        }
    }

    /// The suite that `member` prints or its own, or why it says no.
    async fn ask(&self, member: &Member, command: &str) -> Result<Result<String, String>, Failure> {
        let line = self
            .job
            .expressions(Some(&member.instance), false)
            .command(command, self.step.origin.as_ref())?;
        let runner = Runner::new(self.job, Some(member), self.scope).await?;
        let answer = runner.ask(Exec::new(runner.prepare(&line)?), ANSWER).await;
        let suite = |out: String| {
            self.job
                .members
                .of_suite(out.trim())
                .unwrap_or(member)
                .instance
                .suite
                .clone()
        };
        Ok(answer
            .map(suite)
            .map_err(|seen| format!("{}: {}", member.instance.name, seen.text)))
    }
}
