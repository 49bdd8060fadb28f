//! `wait`: its keys and its description. `poll` probes a machine, and `service` a Compose service.

mod condition;
mod hints;
mod listeners;
mod log_file;
mod poll;
mod ports;
mod service;

use std::time::Duration;

use banquet_sdk::wording::time;

use self::condition::{CONDITIONS, Condition, Goal, Probe, read_condition};
use super::http::{HTTP_BODY, HTTP_STATUS, find_target};
use super::https::{CA_FILE, INSECURE};
use crate::step::*;
use crate::verdict::rules::stalls;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Serialize)]
pub(crate) struct Wait {
    condition: Condition,
    interval: Duration,
}

impl Declare for Wait {
    const FORM: Form = Form {
        meaning: "Waits until one of `port`, `http`, `command`, `file`, `log`, `healthy`, `ports` and `exit_code` holds; \
                  without one, until the suite is `ready`. Every other key \
                  is a setting of the transport for this step.",
        declared_keys: keys! {
            /// Until this port accepts connections.
            port: U16;
            /// Until this URL answers.
            http: Either(&[Text, Object(keys! {
                /// The URL, or the member's part of one: `/health` (port 80), `:8080/health`.
                url: Text, required;
                HTTP_STATUS; HTTP_BODY; CA_FILE; INSECURE;
            })]);
            /// Until this shell command exits with 0.
            command: Text;
            /// Until this file exists.
            file: Text;
            /// Until a line of a file matches. A text is the same as `matches`.
            log: Either(&[Text, Object(keys! {
                /// A regular file on the member.
                file: Text, default "the output of a Compose service since its last start";
                /// A regular expression that a line of it matches.
                matches: Text, required;
            })]);
            /// Until a Compose service passes its health check, or has completed if it is a one-shot.
            healthy: Flag;
            /// Until a Compose service is healthy, and those of its ports answer that did at the first such wait.
            ports: Flag;
            /// Until a Compose service has ended. Another exit code fails the step.
            exit_code: Count;
            /// Pause between two checks.
            interval: DURATION, default "500ms";
            TRANSPORT;
        },
        example: "- step: wait db\n  port: 5432\n  timeout: 30s\n- step: wait web1\n  http: {url: \":8080/health\", status: 200, body: ^ok}\n- step: wait db\n  log: {file: /var/log/db.log, matches: ready to accept}",
        needs: Some("port: 80"),
        plugins: &[Kind::Transport],
        group: "wait",
        is_read_only: true,
        limits_itself: true,
        conditions: CONDITIONS,
        polls: true,
        outlasts_machines: true,
        ..Form::check("wait MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let options = &mut draft.options;
        if options.timeout.is_none() {
            options.timeout = Some(DEFAULT_TIMEOUT);
            if options
                .limit
                .as_ref()
                .is_none_or(|common| common.length > DEFAULT_TIMEOUT)
            {
                options.limit = Some(TimeLimit::new(
                    DEFAULT_TIMEOUT,
                    "that of a `wait` without `timeout`",
                ));
            }
        }
        Ok(Self {
            condition: read_condition(draft.operand, fields)?,
            interval: fields
                .span("interval")
                .unwrap_or(Duration::from_millis(500)),
        })
    }
}

impl Describe for Wait {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        match self.condition.probe() {
            Some(Probe::Command(command)) => title.shorten(command),
            _ => self.condition.describe(),
        }
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let condition = self.condition.describe();
        let interval = time(self.interval);
        planned.describe_member(|_| format!("{condition}, asked every {interval}"))
    }

    fn expression_texts(&self) -> Vec<&str> {
        match &self.condition {
            Condition::Machine(Probe::Http(check)) => check.texts(),
            Condition::Machine(Probe::Log { file, matches }) => vec![file, matches],
            Condition::Machine(Probe::Command(text) | Probe::File(text))
            | Condition::Service(Goal::Output(text)) => vec![text],
            Condition::Machine(Probe::Port(_)) | Condition::Service(_) => Vec::new(),
        }
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        if let Some(Probe::Http(check)) = self.condition.probe() {
            check.trust.require_url(&check.url, requirements);
        }
        if matches!(self.condition, Condition::Service(_))
            && let Some((step, member)) = requirements.step.zip(requirements.member)
            && let Ok(driver) = requirements.registry().driver(&member.driver.name)
            && driver.services().is_none()
        {
            let message = format!("`{}`: {} is not a Compose service", step.text, member.suite);
            let hint = "`healthy`, `ports`, `exit_code`, and `log` without `file`, work only for services.";
            requirements.refuse_file(message, hint);
        }
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        match self.condition.probe()? {
            Probe::Command(line) => Some(UserCommand::new(line)),
            _ => None,
        }
    }

    fn request(&self) -> Option<Request<'_>> {
        match self.condition.probe()? {
            Probe::Port(port) => Some(Request::OwnPort(*port)),
            Probe::Http(check) if check.url.starts_with([':', '/']) => {
                Some(Request::OwnUrl(&check.url))
            }
            Probe::Http(check) => Some(Request::Url(&check.url)),
            _ => None,
        }
    }

    fn question(&self, _: Option<&Instance>) -> String {
        match self.condition.probe() {
            Some(Probe::Command(line)) => line.clone(),
            Some(Probe::Http(check)) => check.url.clone(),
            _ => String::new(),
        }
    }

    fn asks_driver(&self) -> bool {
        matches!(
            self.condition,
            Condition::Service(Goal::Healthy | Goal::Ports | Goal::ExitCode(_))
        )
    }

    fn awaits_exit(&self) -> bool {
        matches!(self.condition, Condition::Service(Goal::ExitCode(_)))
    }

    fn awaited_log(&self) -> Option<&str> {
        match self.condition.probe()? {
            Probe::Log { file, .. } => Some(file),
            _ => None,
        }
    }
}

impl Wait {
    async fn wait(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        match &self.condition {
            Condition::Machine(probe) => poll::wait(cx, probe, self.interval).await,
            Condition::Service(goal) => {
                Box::pin(service::wait_for_service(cx, goal, self.interval)).await
            }
        }
    }

    /// Makes up for the microseconds that stalls took. If the condition holds now, nobody knows
    /// whether it did in time. If not, the `failure` stands.
    async fn check_again(&self, cx: StepContext<'_>, failure: Failure, stalled: u64) -> Failure {
        // A look that the limit has ended starts anew, so it needs more than the lost time.
        let length = Duration::from_micros(2 * stalled);
        let length = cx
            .scope
            .limit
            .as_ref()
            .map_or(length, |it| it.length.min(length));
        let length = length + Duration::from_micros(stalls::AFTERMATH);
        let unlimited = Scope {
            deadline: None,
            captured: None,
            ..cx.scope.clone()
        };
        let scope = unlimited.within(Some(&TimeLimit::new(length, "the time after a stall")));
        let cx = cx.within(&scope);
        match self.wait(cx).await {
            Err(other) if !matches!(other.cause, Cause::Verify | Cause::Timeout) => other,
            // A first wait that never got an answer would not satisfy `expect_failure`.
            Err(again)
                if cx.evidence().time_lost_to_stalls() == 0
                    && (failure.verdict || !again.verdict) =>
            {
                failure
            }
            _ => stalls::blame(failure, stalled),
        }
    }
}

#[async_trait]
impl Execute for Wait {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let Err(failure) = self.wait(cx).await else {
            return Ok(());
        };
        let stalled = cx.evidence().time_lost_to_stalls();
        if stalled == 0 || !matches!(failure.cause, Cause::Verify | Cause::Timeout) {
            return Err(failure);
        }
        Err(Box::pin(self.check_again(cx, failure, stalled)).await)
    }

    fn viewpoint(&self, cx: StepContext<'_>) -> Viewpoint {
        let own = cx.own_viewpoint();
        match self.condition.probe() {
            Some(Probe::Port(_)) => Viewpoint {
                target: own.observer.clone(),
                only_connects: true,
                ..own
            },
            Some(Probe::Http(check)) => Viewpoint {
                target: find_target(cx, &check.url),
                ..own
            },
            _ => own,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn needs_exactly_one_condition() {
        assert_refused(
            "{step: wait a, port: 80, file: /f}",
            "several conditions: port, file",
        );
    }

    #[test]
    fn health_needs_a_service() {
        assert_refused(
            "{step: wait a, healthy: true}",
            "a is not a Compose service",
        );
    }

    #[test]
    fn has_a_default_timeout() {
        assert_planned("{step: wait a, port: 80}", "wait a port 80  (timeout 1m");
    }
}
