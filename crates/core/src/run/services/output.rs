//! Copies the output of services to the events of their members while a job runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{Health, Line, Output, OutputPosition, SERVICE_OUTPUT_NOTE, Stream};
use banquet_system::tasks::join_all;

use super::health::{is_service, learn_secrets, may_be_down, observe_health, service_driver};
use super::policies::track_kept_policy;
use crate::event::{EventKind, Failure};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;
use crate::run::fault::restarts;
use crate::run::logs::table::LogTable;
use crate::run::members::member::Member;
use crate::run::observers::clock::Clock;

/// The pause before a service that does not run is looked at again.
const PAUSE: Duration = Duration::from_millis(250);
const EXPLORATION_PAUSE: Duration = Duration::from_secs(1);
/// An exploration gives no fault to a job that has finished. Each look costs the engine several requests.
const FINISHED_JOB_PAUSE: Duration = Duration::from_secs(10);
/// The time limit for the output that is still unread when the steps have ended.
const LAST_READ: Duration = Duration::from_secs(30);

/// Follows the services of the job until `work` has ended.
pub(crate) async fn with_service_output<T>(job: &Job<'_>, work: impl Future<Output = T>) -> T {
    let services = job.members.iter().filter(|it| is_service(job, it));
    let position = OutputPosition::End;
    let mut readers: Vec<_> = services
        .map(|member| Reader {
            job,
            member,
            position,
            backlog_at: Some(job.clock.now()),
        })
        .collect();
    if readers.is_empty() {
        return work.await;
    }
    let has_begun = AtomicBool::new(false);
    let following = async {
        job.services.started().await;
        has_begun.store(true, Ordering::Relaxed);
        join_all(readers.iter_mut().map(Reader::follow)).await;
        std::future::pending().await
    };
    let result = tokio::select! {
        biased;
        result = following => result,
        result = work => result,
    };
    if job.services.has_started() {
        // `work` may have ended before the readers began.
        if !has_begun.into_inner() {
            join_all(readers.iter().map(Reader::announce)).await;
        }
        let rest = join_all(readers.iter_mut().map(|it| it.read(false)));
        let _ = tokio::time::timeout(LAST_READ, rest).await;
    }
    result
}

struct Reader<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    position: OutputPosition,
    /// Set until it has the lines of the start, which count as printed at this moment and not in the first step.
    backlog_at: Option<u64>,
}

impl Reader<'_> {
    /// Never returns. Errors are left to the steps, which meet them too.
    async fn follow(&mut self) {
        self.announce().await;
        Box::pin(track_kept_policy(self.job, self.member)).await;
        let _ = self.read(false).await;
        self.backlog_at = None;
        loop {
            let _ = self.read(true).await;
            let mut is_finished_job = false;
            if self.member.lives() {
                let health = observe_health(self.job, self.member).await;
                is_finished_job =
                    matches!(health, Ok(Health::Finished)) && !may_be_down(self.job, self.member);
            }
            let pause = match (self.job.run.control.is_exploration(), is_finished_job) {
                (true, true) => FINISHED_JOB_PAUSE,
                (true, false) => EXPLORATION_PAUSE,
                (false, _) => PAUSE,
            };
            tokio::time::sleep(pause).await;
            Box::pin(restarts::follow(self.job, self.member)).await;
        }
    }

    async fn announce(&self) {
        let place = self
            .job
            .place(&self.member.instance, &Scope::new(&self.job.run.stop.now));
        let (stream, text) = (Stream::Note, SERVICE_OUTPUT_NOTE.into());
        self.job
            .run
            .sink
            .send(EventKind::Printed {
                place,
                stream,
                text,
            })
            .await;
    }

    async fn read(&mut self, follow: bool) -> Result<(), Failure> {
        let (job, member) = (self.job, self.member);
        let Some(services) = service_driver(job, member).filter(|_| member.lives()) else {
            return Ok(());
        };
        learn_secrets(job, member).await?;
        if job.services.take_new(&member.instance.suite) {
            self.position = OutputPosition::Beginning;
        }
        let scope = Scope::new(&job.run.stop.now);
        let place = job.place(&member.instance, &scope);
        let mut cx = quiet_context(job, member);
        cx.output = Arc::new(Recording {
            printed: Printed::new(&job.run.sink, place, &scope),
            logs: job.logs.clone(),
            clock: job.clock,
            backlog_at: self.backlog_at,
            suite: member.instance.suite.clone(),
        });
        let state = member.state();
        Ok(services
            .read_output(&cx, &state, &mut self.position, follow)
            .await?)
    }
}

/// Sends lines as events, and keeps them for failures.
struct Recording {
    printed: Printed,
    logs: Arc<LogTable>,
    clock: Clock,
    backlog_at: Option<u64>,
    suite: String,
}

#[async_trait]
impl Output for Recording {
    async fn line(&self, line: Line) {
        let masked = self.printed.sink.secrets.mask(&line.text);
        let at = self.backlog_at.unwrap_or_else(|| self.clock.now());
        self.logs.book().add_line(&self.suite, at, &masked);
        self.printed.line(line).await;
    }
}
