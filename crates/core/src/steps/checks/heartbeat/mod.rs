//! `heartbeat`: requests at fixed moments. `send` starts them through `asker`, `relay` or `command`, and
//! `record` counts the answers for the rules of the verdict.

mod asker;
mod command;
mod keys;
mod pace;
mod record;
mod relay;
mod restart;
mod send;

pub(super) use self::keys::Heartbeat;
pub(super) use asker::Http;
pub use asker::asker_main;
pub(super) use record::{OFTEN, RECHECK, Record, has_spare_time};
pub(super) use send::ask_once;

use banquet_sdk::wording::time;

use self::keys::Probe;
use super::http::{HttpCheck, find_target};
use crate::plan::url::RequestUrl;
use crate::step::*;
use crate::steps::steady::watch::Watch;
use crate::timeline::{Availability, Observed};
use crate::verdict::rules::heartbeat::{claimed_outage, demands, find_blind_stalls, find_unsteady};
use crate::verdict::rules::stalls::undecided;
use crate::verdict::rules::statistics::Statistics;

impl Declare for Heartbeat {
    const FORM: Form = Form {
        meaning: "Sends requests at fixed moments, and counts the lost ones. In `during`, it \
                  ends with the steps; elsewhere it needs a `count` or a `timeout`.",
        example: "- heartbeat: {tcp: \"{{peers.db.address}}:5432\", every: 100ms, count: 50, max_outage: 1s}",
        plugins: &[Kind::Transport],
        group: "heartbeat",
        block_keys: keys! {
            /// Sends requests at fixed moments, and counts the lost ones.
            heartbeat: Named("Heartbeat", &Object(keys::KEYS));
        },
        is_read_only: true,
        limits_itself: true,
        watches: true,
        ends_at_timeout: true,
        outlasts_machines: true,
        ..Form::check("heartbeat: {…}")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        draft.from = fields.text("from");
        let beat = keys::read_heartbeat(fields)?;
        if beat.count.is_none() {
            if !draft.is_beside && draft.options.timeout.is_none() {
                return Err(incomplete(
                    "a heartbeat by itself that never ends",
                    "give it a `count`, or put it into `during:` of a block with `steps:`",
                ));
            }
            draft.remove_common_limit();
        }
        Ok(beat)
    }
}

impl Describe for Heartbeat {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        match &self.probe {
            _ if title == TitleUse::Display => String::new(),
            Probe::Http(HttpCheck { url, .. }) | Probe::Tcp(url) => url.clone(),
            Probe::Exec(command) => title.shorten(command),
        }
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let request = match &self.probe {
            Probe::Http(HttpCheck { url, method, .. }) => format!("{method} {url}"),
            Probe::Tcp(target) => format!("tcp {target}"),
            Probe::Exec(command) => format!("`{command}`"),
        };
        let from = planned.step.suite.as_deref().unwrap_or("the workstation");
        let mut text = format!("{request} from {from}, every {}", time(self.every));
        match self.count {
            Some(count) => text += &format!(", {count} times"),
            None => text += ", until the steps end",
        }
        match (self.limits.allow_failures, self.limits.max_outage) {
            (None, Some(_)) => {}
            (allowed, _) => text += &format!(", at most {} lost", allowed.unwrap_or(0)),
        }
        if let Some(outage) = self.limits.max_outage {
            text += &format!(", no outage above {}", time(outage));
        }
        if let Some(latency) = self.limits.max_latency {
            text += &format!(", p99 at most {}", time(latency));
        }
        if self.steady.is_some() {
            text += ", no leak";
        }
        vec![text]
    }

    fn expression_texts(&self) -> Vec<&str> {
        match &self.probe {
            Probe::Exec(text) | Probe::Tcp(text) => vec![text],
            Probe::Http(check) => check.texts(),
        }
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        if let Some(steady) = &self.steady {
            steady.require(requirements);
        }
        match &self.probe {
            Probe::Http(HttpCheck { url, trust, .. }) => {
                let parsed = trust.require_url(url, requirements);
                if requirements.member.is_none()
                    && parsed.is_some_and(|parsed| parsed.host.is_none())
                {
                    requirements.refuse_file(
                        format!("heartbeat: {url} has no host"),
                        "Write `http://SUITE:PORT/PATH`.",
                    );
                }
            }
            Probe::Tcp(address) => {
                if let Some(Err(error)) = RequestUrl::parse_template(&format!("http://{address}")) {
                    requirements.refuse_file(
                        format!("heartbeat: {address:?} is not a valid address: {error}"),
                        "Write `tcp: HOST:PORT`.",
                    );
                }
            }
            Probe::Exec(_) => {}
        }
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        match &self.probe {
            Probe::Exec(line) => Some(UserCommand {
                follows_members: true,
                ..UserCommand::new(line)
            }),
            Probe::Http(_) | Probe::Tcp(_) => None,
        }
    }

    fn request(&self) -> Option<Request<'_>> {
        match &self.probe {
            Probe::Http(HttpCheck { url, .. }) | Probe::Tcp(url) => Some(Request::Url(url)),
            Probe::Exec(_) => None,
        }
    }
}

#[async_trait]
impl Execute for Heartbeat {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let scope = cx.scope;
        let evidence = cx.evidence();
        let statistics =
            Statistics::new(clock::micros(self.every)).with_max_outage(self.limits.max_outage);
        let mut record = Record::new(cx, statistics);
        let (began, outer) = (record.began, scope.enough.clone().unwrap_or_default());
        let answered = record.answered.clone();
        let asking = Box::pin(self.ask_and_judge(cx, &mut record));
        let result = match &self.steady {
            Some(steady) => {
                Watch::new(cx, steady, &answered, "request")
                    .judge(asking)
                    .await
            }
            None => asking.await,
        };
        if let Err(failure) = &result {
            scope.capture(None, &failure.message);
        } else if scope.enough.is_some() && !outer.over.is_cancelled() {
            evidence.add_fact(Fact::EndedEarly {
                observer: Self::FORM.word,
            });
        }
        let timing = Timing::Continuous(record.met_faults);
        evidence.observe((self.viewpoint(cx), timing), began, &result);
        result
    }

    async fn prepare(&self, cx: StepContext<'_>) {
        if self.request().is_some() {
            let starting = cx.dialer().start_relay(cx.member(), cx.scope);
            // The first request meets the same failure, and reports it.
            let _ = cx.scope.limit(&cx.step.text, starting).await;
        }
    }

    fn viewpoint(&self, cx: StepContext<'_>) -> Viewpoint {
        let target = match &self.probe {
            Probe::Http(check) => find_target(cx, &check.url),
            Probe::Tcp(address) => find_target(cx, &format!("http://{address}")),
            Probe::Exec(_) => None,
        };
        Viewpoint {
            target,
            only_connects: matches!(self.probe, Probe::Tcp(_)),
            ..cx.own_viewpoint()
        }
    }
}

impl Heartbeat {
    async fn ask_and_judge(
        &self,
        cx: StepContext<'_>,
        record: &mut Record<'_>,
    ) -> Result<(), Failure> {
        let scope = cx.scope;
        let outer = scope.enough.clone().unwrap_or_default();
        let mut sent = scope
            .limit(&cx.step.text, send::ask_until_end(cx, self, record))
            .await;
        if record.statistics.lost() > 0 {
            sent = cx.cluster().check_infrastructure().await.and(sent);
        }
        record.report().await;
        // Requests that the infrastructure lost are not an outage of the service.
        let is_broken = matches!(&sent, Err(it) if it.cause == Cause::Infrastructure);
        if record.statistics.sent() > 0 && !is_broken {
            record.report_summary().await;
        }
        // If the steps have failed, nobody waited for the service.
        let is_back = record.has_final_answer
            || !record.statistics.is_last_lost()
            || outer.failed.is_cancelled()
            || record.early_failure.is_some();
        sent.and_then(|()| self.judge(record, is_back))
            .and(record.early_failure.take().map_or(Ok(()), Err))
    }

    /// Applies the limits, and records what the verdict must know about a pass.
    fn judge(&self, record: &Record<'_>, is_back: bool) -> Result<(), Failure> {
        let statistics = &record.statistics;
        let evidence = record.evidence;
        let around = evidence.circumstances(record.began);
        demands(
            &self.limits,
            statistics,
            &evidence.disturbances(record.began),
            &around.stalls,
            is_back,
        )?;
        let unsteady = find_unsteady(&self.limits, statistics, &around);
        let blind = find_blind_stalls(&self.limits, statistics, &around);
        let unobserved = blind.iter().map(|it| it.length()).sum();
        let hit_an_outage = statistics.outages().iter().any(|it| it.touches(&blind));
        if unsteady.is_none() && (hit_an_outage || evidence.was_fault_in_force(&blind)) {
            return Err(undecided("the heartbeat kept its limits", unobserved));
        }
        evidence.record(Observed::Availability(Box::new(Availability {
            began: record.began,
            requests: statistics.sent(),
            interval: clock::micros(self.every),
            max_outage: claimed_outage(&self.limits),
            has_changes: !around.changes.is_empty(),
            unobserved,
            unsteady,
        })));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn needs_an_end() {
        assert_refused("{heartbeat: {tcp: 'a:80'}}", "never ends");
    }

    #[test]
    fn request_that_cannot_be_sent_or_judged_is_refused() {
        for (key, message) in [
            ("method: 'GET,POST'", "`method` must be one word"),
            (
                r#"body: '{"ok":true}'"#,
                "is not a regular expression: repetition",
            ),
            (
                "body: 'ok(?= GET)'",
                "is not a regular expression: look-around",
            ),
        ] {
            let step = format!("{{heartbeat: {{http: {{url: 'http://a/', {key}}}, count: 1}}}}");
            assert_refused(&step, message);
        }
    }

    #[test]
    fn plan_shows_its_demands() {
        assert_planned(
            "{heartbeat: {tcp: 'a:80', from: b, count: 3}}",
            "tcp a:80 from b, every 1s, 3 times, at most 0 lost",
        );
    }
}
