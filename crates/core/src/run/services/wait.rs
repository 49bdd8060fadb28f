//! The conditions of `wait` that only services have: their health, and a line of their output.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::{Health, Line, Output, OutputPosition, async_trait};
use banquet_sdk_tools::tool::plain;
use regex::Regex;

use super::health::{observe_health, service_driver};
use crate::event::{Cause, Failure};
use crate::matrix::{Condition, Step};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::mutex::locked;
use crate::run::observers::http::pattern_of_step;

const FIRST_PAUSE: Duration = Duration::from_millis(10);

/// Waits for a `condition` that [is one of services](Condition::is_of_service).
pub(crate) async fn wait_for_service(
    job: &Job<'_>,
    step: &Step,
    condition: &Condition,
    interval: Duration,
    scope: &Scope,
) -> Result<(), Failure> {
    let member = job.living(step)?;
    let mut search = match condition {
        Condition::Log { matches, .. } => {
            let expressions = job.expressions(Some(&member.instance), step.rolling);
            let text = expressions.text(matches, step.origin.as_ref())?;
            Some(Search::new(pattern_of_step(&text, step)?))
        }
        _ => None,
    };
    let mut last_seen = "there was no time to look".to_owned();
    let polling = async {
        let mut pause = FIRST_PAUSE.min(interval);
        loop {
            let health = observe_health(job, member).await?;
            job.services.check_exits()?;
            let lack = match &mut search {
                Some(search) => search.look(job, member).await?,
                None if health == Health::Ready => {
                    describe_lack(confirm_health(job, member).await?)
                }
                None => describe_lack(health),
            };
            let Some(lack) = lack else { return Ok(()) };
            last_seen = lack;
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(interval);
        }
    };
    let result = scope.limit(&step.text, polling).await;
    result.map_err(|mut failure| {
        if failure.cause == Cause::Timeout {
            failure.message = format!("{}; last seen: {last_seen}", failure.message);
            failure.cause = Cause::Verify;
            // The step's own limit is part of its question, but the limit of all steps is not.
            failure.verdict = !scope.limit.as_ref().is_some_and(|limit| limit.common);
            scope.capture(None, &last_seen);
        }
        failure
    })
}

async fn confirm_health(job: &Job<'_>, member: &Member) -> Result<Health, Failure> {
    match service_driver(job, member) {
        Some(services) => Ok(services
            .confirm_health(&quiet_context(job, member), &member.state())
            .await?),
        None => Ok(Health::Ready),
    }
}

fn describe_lack(health: Health) -> Option<String> {
    match health {
        Health::NotReady(how) | Health::Down(how) | Health::Exited(how) => {
            Some(format!("it {how}"))
        }
        _ => None,
    }
}

/// Searches the output since the last start, so a line from before a restart does not count.
struct Search {
    matcher: Arc<Matcher>,
    position: OutputPosition,
}

struct Matcher {
    pattern: Regex,
    /// Whether a line has matched, and the last line.
    seen: Mutex<(bool, Option<String>)>,
}

impl Search {
    fn new(pattern: Regex) -> Self {
        let seen = Mutex::default();
        Self {
            matcher: Arc::new(Matcher { pattern, seen }),
            position: OutputPosition::LastStart,
        }
    }

    /// None if a line has matched.
    async fn look(&mut self, job: &Job<'_>, member: &Member) -> Result<Option<String>, Failure> {
        // The last start of a service that is off is the one before the fault.
        if job.ledger.silenced(&member.instance.name).is_some()
            || job.services.is_updating(&member.instance.suite)
        {
            self.position = OutputPosition::LastStart;
            return Ok(Some("it is down".into()));
        }
        if let Some(services) = service_driver(job, member) {
            let (mut cx, state) = (quiet_context(job, member), member.state());
            cx.output = self.matcher.clone();
            services
                .read_output(&cx, &state, &mut self.position, false)
                .await?;
        }
        Ok(match &*locked(&self.matcher.seen) {
            (true, _) => None,
            (false, Some(line)) => {
                let line = job.run.sink.secrets.mask(line);
                Some(format!("the last line is {line:?}"))
            }
            (false, None) => Some("it has printed nothing since its start".into()),
        })
    }
}

#[async_trait]
impl Output for Matcher {
    async fn line(&self, line: Line) {
        let text = plain(&line.text);
        let mut seen = locked(&self.seen);
        seen.0 |= self.pattern.is_match(&text);
        seen.1 = Some(text.into_owned());
    }
}
