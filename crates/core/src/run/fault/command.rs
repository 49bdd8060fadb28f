//! Faults that a command sets and another undoes: the user's own, and those of `inside.sh`.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Exec;
use tokio::time::Instant;

use super::disk;
use super::report::{report_healed, report_set};
use crate::event::{Cause, Failure};
use crate::matrix::{Inside, Instance, OwnFault, TimeLimit};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::fault::ledger::left;
use crate::run::members::member::{Member, names};
use crate::run::members::ports::access::{Access, LocalCommand};
use crate::run::members::ports::table::placeholder_ports;
use crate::run::members::runner::Runner;
use crate::run::members::service;
use crate::state::{Broken, Damage, Site};

/// The time limit of each call of `inside.sh`.
const INSIDE_LIMIT: Duration = Duration::from_secs(60);

/// The commands of one fault on one member.
pub(super) struct Commands {
    site: Site,
    needs: Option<String>,
    set: String,
    check: Option<String>,
    undo: String,
    timeout: Duration,
}

impl Commands {
    pub fn own(job: &Job<'_>, member: &Member, own: &OwnFault) -> Result<Self, Failure> {
        let mut expressions = job.expressions(Some(&member.instance), true);
        if own.local {
            expressions = expressions.with_port_placeholders();
        }
        let line = |text: &String| expressions.command(text, None);
        Ok(Self {
            site: if own.local {
                Site::Workstation
            } else {
                Site::Member
            },
            needs: own.needs.as_ref().map(line).transpose()?,
            set: line(&own.set)?,
            check: own.check.as_ref().map(line).transpose()?,
            undo: line(&own.undo)?,
            timeout: own.timeout,
        })
    }

    pub fn inside(member: &Member, fault: &Inside) -> Result<Self, Failure> {
        let name = format!("kitchen-fault-{:08x}", rand::random::<u32>());
        let (site, set) = match fault {
            Inside::Signal { pattern, signal } => {
                let pattern = pattern
                    .as_ref()
                    .or(member.instance.service.process.as_ref());
                let pattern = pattern.ok_or_else(|| {
                    Failure::new(
                        Cause::Config,
                        format!("the suite {} has no `process`", member.instance.suite),
                    )
                })?;
                (
                    Site::Processes,
                    shell_words::join(["signal", &name, pattern, signal]),
                )
            }
            Inside::Fill { path, free } => (
                Site::System,
                format!("fill {name} {} {free}", shell_words::quote(path)),
            ),
            Inside::Stress { cpu, memory } => (Site::Load, format!("stress {name} {cpu} {memory}")),
            Inside::Clock { by, strobe } => (
                Site::System,
                format!(
                    "clock {name} {by:+} {}",
                    strobe.unwrap_or_default().as_secs_f64()
                ),
            ),
        };
        Ok(Self {
            site,
            needs: None,
            undo: format!("undo_{set}"),
            set,
            check: None,
            timeout: INSIDE_LIMIT,
        })
    }

    /// Sets the fault, and returns its number. One that fails half way is undone at once.
    pub async fn set(
        self,
        job: &Job<'_>,
        text: &str,
        member: &Member,
        scope: &Scope,
    ) -> Result<u64, Failure> {
        let started = Instant::now();
        let run = |line| run(job, member, (self.site, line), self.timeout, scope);
        let failed = |part: &str, cause, it: Failure| Failure {
            message: format!("{text}: {part}{}", it.message),
            cause,
            ..it
        };
        if let Some(needs) = &self.needs {
            run(needs)
                .await
                .map_err(|it| failed("`needs` on ", Cause::Config, it))?;
        }
        let damage = Damage::Command {
            undo: self.undo.clone(),
            seconds: self.timeout.as_secs_f64(),
            site: self.site,
        };
        let broken = job.ledger.note(text, damage, names(&[vec![member]]))?;
        for (part, line) in [("", Some(&self.set)), ("`check` on ", self.check.as_ref())] {
            if let Some(line) = line
                && let Err(failure) = run(line).await
            {
                if run(&self.undo).await.is_ok() {
                    job.ledger.strike_off(&[broken.id])?;
                }
                return Err(failed(part, failure.cause, failure));
            }
        }
        report_set(job, &broken, started, scope).await;
        Ok(broken.id)
    }
}

/// The standard output of a command that must succeed.
async fn run(
    job: &Job<'_>,
    member: &Member,
    (site, line): (Site, &String),
    timeout: Duration,
    scope: &Scope,
) -> Result<String, Failure> {
    if site != Site::Workstation {
        return run_filled(job, member, (site, line), timeout, scope).await;
    }
    let command = LocalCommand {
        unprefixed_ports: placeholder_ports(line),
        ..LocalCommand::default()
    };
    // The caller may be undoing a fault of a step that has run out of time.
    let limit = TimeLimit::new(Duration::from_secs(60), "the limit for forwarding ports");
    let scope = Scope::new(&job.run.stop.now).within(Some(&limit));
    let access = Access::open(job, command, &scope).await?;
    let forwarded = access.scope.forwarded.clone().unwrap_or_default();
    let line = forwarded.fill_placeholders(line);
    let result = run_filled(job, member, (site, &line), timeout, &access.scope).await;
    access.close(job, result).await
}

/// Runs a command whose port placeholders have been replaced.
async fn run_filled(
    job: &Job<'_>,
    member: &Member,
    (site, line): (Site, &String),
    timeout: Duration,
    scope: &Scope,
) -> Result<String, Failure> {
    let name = &member.instance.name;
    let failed = |why: String| Failure::new(Cause::Infrastructure, format!("{name}: {why}"));
    let is_users = matches!(site, Site::Member | Site::Workstation);
    let mut exec = if is_users {
        Exec::new(line)
    } else {
        as_root(line)
    };
    let runner = if site == Site::Workstation {
        exec.environment.extend([
            ("KITCHEN_INSTANCE".into(), name.clone()),
            ("KITCHEN_SUITE".into(), member.instance.suite.clone()),
        ]);
        Runner::local(job, Vec::new(), scope)
    } else if let Some(broken) = job.ledger.silenced(name) {
        let message = format!("{name}: it cannot answer since `{}`", broken.step);
        return Err(Failure::new(Cause::Verify, message));
    } else {
        Runner::new(job, Some(member), scope).await?
    };
    if is_users {
        exec.command = runner.prepare(line)?;
    }
    // An exit code is the answer of the command, for example that the process to kill has crashed
    // already. Another run of the same test does not help against that.
    runner
        .ask(exec, timeout)
        .await
        .map_err(|seen| match seen.exit_code {
            Some(_) => Failure {
                cause: Cause::Verify,
                ..failed(seen.text)
            },
            None => failed(seen.text),
        })
}

/// A call of a function of `inside.sh`.
fn as_root(call: &str) -> Exec {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let now = jiff::Timestamp::now().as_duration().as_secs_f64();
    let script = format!(
        "now={now:.3} boot={} pids='{}'\n{}{call}\n",
        boot.trim(),
        std::fs::read_link("/proc/self/ns/pid")
            .unwrap_or_default()
            .display(),
        include_str!("inside.sh")
    );
    // On a terminal the shell would be interactive.
    Exec {
        user: Some("root".into()),
        ..Exec::new("cat | sh -s").stdin(script)
    }
}

/// Undoes `broken`, and starts a service that it has killed if `restarts`.
pub(super) async fn undo(
    job: &Job<'_>,
    broken: &Broken,
    restarts: bool,
    scope: &Scope,
) -> Result<(), Failure> {
    let started = Instant::now();
    let member = broken.instances().find_map(|name| job.members.named(name));
    if let (Damage::Disk { .. }, Some(member)) = (&broken.what, member) {
        disk::undo(job, broken, member, scope).await?;
    }
    if let (
        Damage::Command {
            undo,
            seconds,
            site,
        },
        Some(member),
    ) = (&broken.what, member)
    {
        let said = run(
            job,
            member,
            (*site, undo),
            Duration::try_from_secs_f64(*seconds).unwrap_or_default(),
            scope,
        )
        .await
        .map_err(|failure| match site {
            // The process may have crashed. Any other fault that stays leaves the machine unusable.
            Site::Processes => failure,
            _ => Failure {
                cause: failure.cause.max(Cause::Infrastructure),
                ..failure
            },
        })?;
        if restarts && *site == Site::Processes && said.trim() == "start" {
            if member.instance.service.start.is_empty() {
                job.warn(&format!(
                    "the process of `{}` does not run, and its suite has no `start`",
                    broken.step
                ))
                .await;
            }
            service::start(job, member, scope).await?;
        }
    }
    job.ledger.strike_off(&[broken.id])?;
    report_healed(job, broken, started, scope).await;
    Ok(())
}

/// Sets the `clock` faults in force again, on a machine whose hypervisor has reset its clock.
pub(super) async fn repeat_clock_faults(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let in_force = job.ledger.in_force();
    for broken in in_force
        .iter()
        .filter(|it| it.concerns(&member.instance.name))
    {
        if let Damage::Command {
            undo,
            site: Site::System,
            ..
        } = &broken.what
            && let Some(arguments) = undo.strip_prefix("undo_clock ")
        {
            let set = format!("clock {arguments}");
            run(job, member, (Site::System, &set), INSIDE_LIMIT, scope).await?;
        }
    }
    Ok(())
}

/// The faults of `member` at these sites, the latest first.
pub(super) fn at(job: &Job<'_>, member: &Member, sites: &[Site]) -> Vec<Broken> {
    job.ledger
        .broken()
        .into_iter()
        .rev()
        .filter(|it| {
            it.concerns(&member.instance.name)
                && it.what.site().is_some_and(|site| sites.contains(&site))
        })
        .collect()
}

/// Before a member is removed: its faults may outlive it, on the workstation or on a host of `proxy`.
pub(in crate::run) async fn abandon(job: &Job<'_>, member: &Member, scope: &Scope) {
    let all = [
        Site::Workstation,
        Site::Member,
        Site::Processes,
        Site::Load,
        Site::System,
    ];
    let answers = member.lives() && job.ledger.silenced(&member.instance.name).is_none();
    for broken in at(job, member, if answers { &all } else { &all[..1] }) {
        if let Err(failure) = Box::pin(undo(job, &broken, false, scope)).await
            && let Damage::Command { undo, .. } = &broken.what
        {
            let consequence = if broken.outlives_members() {
                "stays on the record"
            } else {
                "is forgotten with the member"
            };
            job.warn(&format!(
                "`{}` could not be undone, and {consequence}. Its undo is `{undo}`. {}",
                broken.step, failure.message
            ))
            .await;
        }
    }
}

/// After [`abandon`]: fails if the workstation still has a fault of one of `members`.
pub(in crate::run) fn none_outlives(
    job: &Job<'_>,
    members: &[Arc<Instance>],
) -> Result<(), Failure> {
    let mut broken = job.ledger.broken();
    broken.retain(|it| it.outlives_members() && members.iter().any(|one| it.concerns(&one.name)));
    let (Some(left), Some(cluster)) = (left(&broken), &job.task.cluster) else {
        return Ok(());
    };
    Err(Failure::new(Cause::Infrastructure, "a fault on the workstation could not be undone")
        .hint(left)
        .hint(format!(
            "`kitchen heal {0}` tries again. If you undo it by hand, remove it from .kitchen/clusters/{0}.yml.",
            cluster.name
        )))
}
