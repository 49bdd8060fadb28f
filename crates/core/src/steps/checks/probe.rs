//! `probe`: repeats a check, one run after another, until it is steady.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk_tools::tool::shorten_line;
use banquet_system::escapes;
use tokio::time::Instant;

use super::heartbeat::Record;
use super::run::{Run, read_release};
use crate::event::Sample;
use crate::matrix::{Action, Cluster};
use crate::step::clock::micros;
use crate::step::*;
use crate::steps::work::client::Client;
use crate::steps::work::contract::{Contract, READ, REPAIR_TIME, WRITE};
use crate::timeline::{Observed, Period, Repetitions};
use crate::verdict::rules::statistics::Statistics;
use crate::verdict::rules::steadiness::{Demands, Steadiness};

/// So many failures are ignored if the kitchen stood still during their runs.
const MAX_EXCUSES: u32 = 3;
const SHOWN_LINES: usize = 5;

#[derive(Serialize)]
pub(crate) struct ProbeStep {
    /// Without this and `work`, the check is the earlier verifies.
    command: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    work: Option<WorkCheck>,
    demands: Demands,
    limit: Duration,
    interval: Duration,
    /// Empty for the working tree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    release: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_throughout: bool,
}

#[derive(Serialize)]
struct WorkCheck {
    contract: Contract,
    lag: Duration,
}

impl Declare for ProbeStep {
    const FORM: Form = Form {
        meaning: "Repeats a check, one run after another, until it passes steadily. After a pass that \
                  was followed by a failure, it demands more passes than `count`.",
        example: "- probe: {command: \"curl --fail http://web1:8080/\", from: db, within: 30s}",
        plugins: &[Kind::Transport],
        block_keys: keys! {
            /// Repeats a check until it passes steadily.
            probe: Named("Probe", &Object(keys! {
                /// A command that must exit with 0.
                command: Text;
                /// The suite that runs the command.
                from: Text, default "the workstation";
                /// The release whose directory and variables a command of the workstation gets.
                release: RELEASE, default "the working tree";
                /// In place of `command`: the `verify` steps before the first fault, unless a later converge
                /// changes their member.
                verify: Flag, default "false";
                WRITE;
                READ;
                /// With `write` and `read` in place of `command`: the time in which the id must appear.
                lag: DURATION, default "30s";
                /// A run that begins in this time may fail.
                within: DURATION, default "0";
                /// Number of runs in a row that must pass.
                count: Count, default "5";
                /// Least time that these runs cover.
                for: DURATION, default "0";
                /// In `during`: it goes on until the other steps have ended.
                throughout: Flag, default "false";
                /// Pause between two runs.
                interval: DURATION, default "100ms";
                /// A run that takes longer is ended, and fails the step.
                limit: DURATION, default "60s";
                /// A run that reaches `limit` counts like any that fails. While the check fails, a run that
                /// outlasts `within` by a second is replaced by a new one.
                allow_hangs: Flag, default "false";
                /// A run that fails counts like one that passes.
                allow_errors: Flag, default "false";
            }));
        },
        limits_itself: true,
        outlasts_machines: true,
        ..Form::check("probe: {…}")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        draft.from = fields.text("from");
        let (command, verifies) = (fields.command("command"), fields.flag("verify"));
        let lag = fields.span("lag").unwrap_or(REPAIR_TIME);
        let work = Contract::read(fields)?.map(|contract| WorkCheck { contract, lag });
        let checks = [command.is_some(), work.is_some(), verifies];
        if checks.into_iter().filter(|is_given| *is_given).count() != 1
            || (verifies && draft.from.is_some())
        {
            return Err(incomplete(
                "`probe` needs exactly one check",
                "write `command: …` or `write` and `read`, perhaps with `from`, or only `verify: true`",
            ));
        }
        let demands = Demands {
            within: fields.duration("within").map_or(0, micros),
            count: fields.number("count").unwrap_or(5),
            length: fields.duration("for").map_or(0, micros),
            allows_errors: fields.flag("allow_errors"),
            allows_hangs: fields.flag("allow_hangs"),
        };
        if demands.count == 0 {
            return Err(incomplete(
                "`count` must be 1 or more, and is 0",
                "write `count: 5`",
            ));
        }
        let release = read_release(fields, "release");
        if !release.is_empty() && (command.is_none() || draft.from.is_some()) {
            return Err(incomplete(
                "`release` is only for a command of the workstation",
                "remove it: a member has its own release",
            ));
        }
        let is_throughout = fields.flag("throughout");
        if is_throughout && !draft.is_beside {
            return Err(incomplete(
                "`throughout` needs steps beside the probe",
                "write `during: {probe: …}` beside `steps`",
            ));
        }
        if is_throughout {
            draft.remove_common_limit();
        }
        Ok(Self {
            command,
            work,
            demands,
            release,
            is_throughout,
            limit: fields.span("limit").unwrap_or(Duration::from_secs(60)),
            interval: fields
                .span("interval")
                .unwrap_or(Duration::from_millis(100)),
        })
    }
}

impl Describe for ProbeStep {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(self.first_command().unwrap_or("the verifiers"))
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let from = planned.step.suite.as_deref().unwrap_or("the workstation");
        let check = self
            .first_command()
            .map_or("the earlier `verify` steps".into(), |it| {
                format!("`{it}` from {from}")
            });
        let Demands {
            count,
            within,
            allows_errors,
            ..
        } = self.demands;
        vec![if allows_errors {
            format!("{check}, at least {count} times; it may fail")
        } else {
            format!(
                "{check}, until it passes {count} times in a row; it may fail for {}",
                time(Duration::from_micros(within))
            )
        }]
    }

    fn expression_texts(&self) -> Vec<&str> {
        match self.command() {
            Some(command) => command.texts(),
            None => Vec::from_iter(self.command.as_deref()),
        }
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        self.work.as_ref().map(|work| work.contract.to_command())
    }

    fn deciding_command(&self) -> Option<&str> {
        self.command.as_deref()
    }

    fn lasts_throughout(&self) -> bool {
        self.is_throughout
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        requirements.require_release(&self.release);
        if self.work.is_none()
            && requirements
                .step
                .is_some_and(|it| self.list_checks(it, requirements.cluster()).is_empty())
        {
            requirements.refuse_file(
                "`probe` has no `verify` step to repeat".into(),
                "Write one after the converges, and before the first fault and this step.",
            );
        }
    }
}

/// A run that did not pass.
struct FailedRun {
    failure: Failure,
    exit_code: Option<i32>,
    last_lines: Vec<String>,
    has_hung: bool,
}

impl FailedRun {
    fn describe(&self) -> String {
        // A verifier ends with its exit code, which says less than the line before.
        let status = self.exit_code.map(|it| format!("exit code {it}"));
        match self
            .last_lines
            .iter()
            .rfind(|it| Some(*it) != status.as_ref())
        {
            _ if self.has_hung => "no answer".into(),
            Some(line) => line.clone(),
            None => self.failure.message.clone(),
        }
    }

    /// Whether the check could not start, as opposed to giving the answer no.
    fn is_broken(&self) -> bool {
        !matches!(self.failure.cause, Cause::Verify | Cause::Timeout)
            || matches!(self.exit_code, Some(126 | 127))
    }

    fn add_output_to(&self, failure: Failure) -> Failure {
        failure.with_hints(self.last_lines.iter().map(|it| format!("  check | {it}")))
    }
}

impl WorkCheck {
    async fn run_once(
        &self,
        cx: StepContext<'_>,
        client: &Client<'_>,
        limit: Duration,
    ) -> Result<Option<FailedRun>, Failure> {
        let started = Instant::now();
        if let Ok(is_done) = tokio::time::timeout(limit, client.write_and_await(self.lag)).await
            && is_done?
        {
            return Ok(None);
        }
        cx.check_exits()?;
        Ok(Some(FailedRun {
            failure: Failure::verdict(Cause::Verify, client.book().explain_newest()),
            exit_code: None,
            last_lines: Vec::new(),
            has_hung: started.elapsed() >= limit,
        }))
    }
}

#[async_trait]
impl Execute for ProbeStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let mut record = Record::new(cx, Statistics::for_probe());
        let result = match &self.work {
            Some(work) => {
                let client = cx
                    .scope
                    .limit(&cx.step.text, Client::open(cx, &work.contract))
                    .await?;
                let result = self.repeat(cx, &mut record, Some(&client)).await;
                client.conclude(result.map_err(Into::into), None)
            }
            None => self.repeat(cx, &mut record, None).await,
        };
        if record.statistics.sent() > 0 {
            record.report_summary().await;
        }
        result
    }

    fn viewpoint(&self, cx: StepContext<'_>) -> Viewpoint {
        let checks = self.list_checks(cx.step, cx.planned_cluster());
        checks
            .first()
            .map(|step| step.behavior().viewpoint(cx.for_step(step)))
            .unwrap_or_else(|| cx.own_viewpoint())
    }
}

impl ProbeStep {
    fn first_command(&self) -> Option<&str> {
        let write = self.work.as_ref().map(|work| work.contract.write.as_str());
        write.or(self.command.as_deref())
    }

    fn list_checks(&self, own: &Step, cluster: Option<&Cluster>) -> Vec<Arc<Step>> {
        let (Some(cluster), None) = (cluster, &self.work) else {
            return Vec::new();
        };
        let Some(command) = self.command.clone() else {
            let is_own = |step: &Step| std::ptr::eq(step, own);
            let earlier = cluster.steps.iter().take_while(|node| !node.has(&is_own));
            return cluster.lasting_verifies(earlier.count());
        };
        let action = match own.suite {
            Some(_) => Action::exec(command),
            None => Action::new(Run {
                command,
                release: self.release.clone(),
                ..Run::default()
            }),
        };
        vec![Arc::new(Step {
            action,
            options: Default::default(),
            overrides: Default::default(),
            ..own.clone()
        })]
    }

    async fn repeat(
        &self,
        cx: StepContext<'_>,
        record: &mut Record<'_>,
        client: Option<&Client<'_>>,
    ) -> Result<(), Failure> {
        let (checks, evidence) = (
            self.list_checks(cx.step, cx.planned_cluster()),
            cx.evidence(),
        );
        let (mut steadiness, mut excuses) =
            (Steadiness::new(self.demands, record.began), 0..MAX_EXCUSES);
        loop {
            let began = evidence.clock().now();
            let early_end = steadiness.replace_after(began).map(Duration::from_micros);
            let limit = early_end.map_or(self.limit, |it| it.min(self.limit));
            let failed = match client.zip(self.work.as_ref()) {
                Some((client, work)) => {
                    cx.scope
                        .limit(&cx.step.text, work.run_once(cx, client, limit))
                        .await?
                }
                None => self.run_once(cx, &checks, limit).await?,
            };
            if limit < self.limit && failed.as_ref().is_some_and(|it| it.has_hung) {
                continue;
            }
            let run = Period::new(began, evidence.clock().now());
            if failed.is_some()
                && evidence.stalls().overlaps(began, run.ended)
                && excuses.next().is_some()
            {
                continue;
            }
            let error = failed.as_ref().map(FailedRun::describe);
            let number = record.statistics.sent();
            record
                .add(Sample {
                    number,
                    planned: began,
                    late: 0,
                    took: run.length(),
                    error: error.clone(),
                })
                .await;
            record.report().await;
            let is_known =
                steadiness.add_run(run, error, failed.as_ref().is_some_and(|it| it.has_hung));
            let others = cx.scope.enough.as_ref().filter(|_| self.is_throughout);
            let goes_on = steadiness.measured.passed
                && others.is_some_and(|others| !others.over.is_cancelled());
            if is_known && !goes_on {
                let measured = steadiness.measured;
                let failure = failed
                    .filter(|_| !measured.passed)
                    .map(|it| self.explain(cx, &measured, it));
                evidence.record(Observed::Repetitions(Box::new(measured)));
                return failure.map_or(Ok(()), Err);
            }
            cx.scope.limit(&cx.step.text, sleep(self.interval)).await?;
        }
    }

    /// Fails if another run would be in vain.
    async fn run_once(
        &self,
        cx: StepContext<'_>,
        checks: &[Arc<Step>],
        limit: Duration,
    ) -> Result<Option<FailedRun>, Failure> {
        let started = Instant::now();
        let scope = cx.scope.within(Some(&TimeLimit::new(limit, "its `limit`")));
        for check in checks {
            let Err((failure, output)) = cx.within(&scope).run_unreported(check).await else {
                continue;
            };
            cx.check_exits()?;
            let text = cx.report().mask(&output.text);
            let lines = Vec::from_iter(text.lines().filter(|it| !it.trim().is_empty()));
            let last_lines = lines[lines.len().saturating_sub(SHOWN_LINES)..].iter();
            let run = FailedRun {
                failure,
                exit_code: output.exit_code,
                last_lines: last_lines
                    .map(|it| shorten_line(&escapes::shown(it)))
                    .collect(),
                has_hung: started.elapsed() >= limit,
            };
            // A fault can keep a check from starting, for example on a member that is off.
            let is_hopeless = run.is_broken() && cx.evidence().disturbances(0).is_empty();
            let is_over = cx.scope.cancel.is_cancelled()
                || cx.scope.deadline.is_some_and(|it| it <= Instant::now());
            return if is_hopeless || is_over {
                Err(run.add_output_to(run.failure.clone()))
            } else {
                Ok(Some(run))
            };
        }
        Ok(None)
    }

    fn explain(&self, cx: StepContext<'_>, measured: &Repetitions, last: FailedRun) -> Failure {
        if last.failure.cause == Cause::Infrastructure && !last.has_hung {
            return last.failure;
        }
        let Repetitions { failures, runs, .. } = measured;
        let counts = format!(
            "{failures} of {runs} runs failed, the last with: {}",
            last.describe()
        );
        let message = match self.demands.within {
            _ if last.has_hung && !self.demands.allows_hangs => format!(
                "the check had no result after {} (`limit`)",
                time(self.limit)
            ),
            0 => format!("the check is not steady: {counts}"),
            within => format!(
                "the check still fails after {}: {counts}",
                time(Duration::from_micros(within))
            ),
        };
        cx.scope.capture(last.exit_code, &message);
        last.add_output_to(
            Failure::new(Cause::Verify, message)
                .with_verdict(!last.is_broken())
                .with_exit_code(last.exit_code),
        )
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn needs_exactly_one_check() {
        assert_refused("{probe: {within: 1s}}", "exactly one check");
        assert_refused("{probe: {command: ls, verify: true}}", "exactly one check");
        assert_refused("{probe: {verify: true}}", "no `verify` step to repeat");
    }

    #[test]
    fn plan_shows_its_demands() {
        assert_planned(
            "{probe: {command: ls, from: a, within: 3s}}",
            "`ls` from a, until it passes 5 times in a row; it may fail for 3s",
        );
    }
}
