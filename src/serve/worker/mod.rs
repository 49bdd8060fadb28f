//! Executes the queue of one project, one run at a time, and cleans up after interrupted runs.

mod cleanup;

use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banquet_core::record::{Inbox, StopRequest};
use jiff::{SignedDuration, Timestamp};
use tokio::process::Command;
use tokio_util::sync::CancellationToken;

use super::model::{Destroy, RunCommand, RunSummary, Status};
use super::project::Project;
use super::project::admission::find_successor;
use super::project::process::Child;
use super::project::request::{Request, Retry, WEBHOOK};
use super::server::Server;
use super::threads::blocking;
use super::webhook::checkout::{self, NotFetched};
use super::webhook::status;

const POLL: Duration = Duration::from_millis(100);

/// The time for a run to exit after it was asked to stop at once.
const LAST_WARNING: Duration = Duration::from_secs(10);

/// The pause before another fetch is as long as git has failed, within these limits.
const SHORTEST_PAUSE: SignedDuration = SignedDuration::from_secs(1);
const LONGEST_PAUSE: SignedDuration = SignedDuration::from_mins(5);

/// A commit may itself bring the server down, so it is not started more often than this.
const MOST_INTERRUPTIONS: usize = 3;

const CLEANUP_FAILED: &str = "the cleanup has failed: ";

/// A request without a record is listed this long, and a delivery is recognised at least this long.
const KEPT: SignedDuration = SignedDuration::from_hours(30 * 24);

/// The lowest exit code of a run that a signal has ended.
const INTERRUPTED_CODE: i32 = 129;

/// Returns when the server stops and the current run has ended.
pub async fn work(server: Arc<Server>, project: Arc<Project>) {
    let indexed = project.clone();
    // The first list of runs need not read every record's header.
    let index = blocking(move || Ok(indexed.run_ids(0, 0)));
    let worker = Worker {
        server: &server,
        project: &project,
    };
    let done = CancellationToken::new();
    let runs = async {
        worker.recover().await;
        worker.run_queue().await;
        done.cancel();
    };
    let _ = tokio::join!(index, runs, status::report(&server, &project, &done));
}

struct Worker<'a> {
    server: &'a Server,
    project: &'a Arc<Project>,
}

impl Worker<'_> {
    /// Ends the runs that the previous server had begun.
    async fn recover(&self) {
        for request in self.project.queue.select(|it| it.status == Status::Running) {
            self.await_closed_record(&request.id).await;
            let recorded = self.recorded_summary(&request.id).await.map(|it| it.status);
            let result = recorded.filter(|it| matches!(it, Status::Passed | Status::Failed));
            let error = result
                .is_none()
                .then(|| "the server ended during this run".into());
            if result.is_none() {
                self.repeat_interrupted_push(&request);
            }
            self.finish(&request.id, result.unwrap_or(Status::Interrupted), error)
                .await;
        }
        for request in self.project.queue.select(|it| it.needs_cleanup) {
            self.clean_up(&request).await;
        }
    }

    /// The head of the branch needs a verdict, although the server has ended during its run.
    fn repeat_interrupted_push(&self, request: &Request) {
        if request.push.is_none() || request.cancelled_by.is_some() {
            return;
        }
        let pushes = self
            .project
            .queue
            .select(|it| it.push.is_some() && it.id != request.id);
        let mut same = pushes.iter().filter(|it| it.commit() == request.commit());
        let interruptions = same
            .clone()
            .filter(|it| it.status == Status::Interrupted)
            .count()
            + 1;
        if interruptions < MOST_INTERRUPTIONS
            && same.all(|it| it.status.is_final())
            && find_successor(request, &pushes).is_none()
            && let Err(error) = self
                .project
                .queue
                .submit(&request.repetition(WEBHOOK), usize::MAX)
        {
            self.log(
                &request.id,
                &format!("it cannot be repeated: {}", error.error),
            );
        }
    }

    /// The process of a run ends shortly after its server. Until then it holds the cluster's lock.
    async fn await_closed_record(&self, id: &str) {
        let deadline = Instant::now() + LAST_WARNING;
        while self.project.record(id).is_some_and(|it| it.is_open()) && Instant::now() < deadline {
            tokio::time::sleep(POLL).await;
        }
    }

    async fn run_queue(&self) {
        let mut changes = self.project.queue.subscribe();
        while !self.server.stopping.is_cancelled() {
            let queued = self.project.queue.select(|it| it.status == Status::Queued);
            let now = Timestamp::now();
            let pause = |it: &Request| {
                it.retry()
                    .map_or(SignedDuration::ZERO, |it| it.next.duration_since(now))
            };
            if let Some(request) = queued.iter().find(|it| !pause(it).is_positive()) {
                self.take(request).await;
                self.prune();
                continue;
            }
            let pause = queued.iter().map(|it| pause(it).unsigned_abs()).min();
            tokio::select! {
                _ = changes.changed() => {}
                () = tokio::time::sleep(pause.unwrap_or_default()), if pause.is_some() => {}
                () = self.server.stopping.cancelled() => {}
            }
        }
    }

    async fn take(&self, request: &Request) {
        let begun = self.project.queue.update(&request.id, |it| {
            let is_queued = it.status == Status::Queued;
            if is_queued {
                (it.status, it.needs_cleanup) = (Status::Running, true);
            }
            is_queued
        });
        let result = match begun {
            Ok(false) => return,
            Ok(true) => self.execute(request).await,
            Err(error) => Err(io::Error::other(format!("store the request: {error}"))),
        };
        let (status, error) = result.unwrap_or_else(|it| (Status::Failed, Some(it.to_string())));
        if status == Status::Interrupted && self.server.stopping.is_cancelled() {
            self.repeat_interrupted_push(request);
        }
        self.finish(&request.id, status, error).await;
        if let Some(request) = self.project.queue.get(&request.id) {
            self.clean_up(&request).await;
        }
    }

    async fn execute(&self, request: &Request) -> io::Result<(Status, Option<String>)> {
        let (project, id) = (self.project, &request.id);
        self.log(
            id,
            &format!("{} began for {}", request.run.command.word(), request.by),
        );
        let started = Instant::now();
        if let Some(push) = &request.push {
            let webhook = project.settings.webhook.as_ref();
            let webhook =
                webhook.ok_or_else(|| io::Error::other("the project no longer has a webhook"))?;
            let directory = project.checkout_directory(id);
            let fetched = tokio::select! {
                result = checkout::create(webhook, &push.commit, &directory) => result,
                () = self.await_stop(id) => return Ok((self.stopped_status(id), None)),
            };
            if let Err(failure) = fetched {
                return Ok((self.plan_retry(id, &failure), Some(failure.message)));
            }
            self.update(id, |it| {
                it.error = None;
                it.set_retry(None);
            });
        }
        let mut child = Child::start(self.command(request)?, Stdio::null())?;
        let code = tokio::select! {
            code = child.wait() => code?,
            () = self.await_stop(id) => self.stop(id, &mut child).await?,
        };
        self.server
            .metrics
            .add_run_time(&project.name, started.elapsed());
        let recorded = self.recorded_summary(id).await.map(|it| it.status);
        Ok(match (code, recorded) {
            (0, _) => (Status::Passed, None),
            (..INTERRUPTED_CODE, Some(Status::Failed)) => (Status::Failed, None),
            _ if self.must_stop(id) => (self.stopped_status(id), None),
            (..INTERRUPTED_CODE, _) => (Status::Failed, Some(child.errors())),
            _ => (
                Status::Interrupted,
                Some(format!("its process ended with exit code {code}")),
            ),
        })
    }

    /// Returns the status of a run whose commit could not be fetched. Other runs go on while it waits.
    fn plan_retry(&self, id: &str, failure: &NotFetched) -> Status {
        let (now, mut status) = (Timestamp::now(), Status::Queued);
        let pushes = self.project.queue.select(Request::is_new_push);
        self.update(id, |request| {
            let since = request.retry().map_or(now, |it| it.since);
            let trouble = now.duration_since(since);
            let next = now + trouble.clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
            request.set_retry(Some(Retry { since, next }));
            if let Some(successor) = find_successor(request, &pushes) {
                request.replace_by(&successor.id);
                status = request.status;
            } else if trouble >= failure.patience {
                status = Status::Interrupted;
            }
        });
        status
    }

    fn command(&self, request: &Request) -> io::Result<Command> {
        let (project, run) = (self.project, &request.run);
        let directory = project.working_directory(&request.id, request.push.is_some());
        if !directory.is_dir() {
            return Err(io::Error::other(format!(
                "there is no directory {}",
                directory.display()
            )));
        }
        let mut command = project.kitchen(&directory);
        command.args([
            run.command.word(),
            "--wait",
            "--quiet",
            "--color=false",
            "--served",
        ]);
        command.arg(project.run_directory(&request.id));
        command.arg(format!("--served-for={}", request.by));
        if run.command == RunCommand::Test {
            command.args(run.gate.then_some("--gate"));
            command.args(run.destroy.map(|it| match it {
                Destroy::Passing => "--destroy=passing",
                Destroy::Always => "--destroy=always",
                Destroy::Never => "--destroy=never",
            }));
        } else if run.gate && run.command.has_checks() {
            command.arg("--served-gate");
        }
        command.arg("--").args(&run.names);
        Ok(command)
    }

    fn is_cancelled(&self, id: &str) -> bool {
        self.project
            .queue
            .get(id)
            .is_some_and(|it| it.cancelled_by.is_some())
    }

    fn must_stop(&self, id: &str) -> bool {
        self.server.stopping.is_cancelled() || self.is_cancelled(id)
    }

    async fn await_stop(&self, id: &str) {
        while !self.must_stop(id) {
            tokio::time::sleep(POLL).await;
        }
    }

    fn stopped_status(&self, id: &str) -> Status {
        if self.is_cancelled(id) {
            Status::Cancelled
        } else if self.project.record(id).is_some() {
            Status::Interrupted
        } else {
            // It has changed nothing, so the next server runs it.
            Status::Queued
        }
    }

    /// Asks the run to end in order, then at once, and then kills it. Returns its exit code.
    async fn stop(&self, id: &str, child: &mut Child) -> io::Result<i32> {
        let inbox = Inbox::new(&self.project.run_directory(id));
        let grace = self.server.options.grace;
        for (request, limit) in [
            (StopRequest::InOrder, grace),
            (StopRequest::AtOnce, LAST_WARNING),
        ] {
            // Without a record there is no inbox, and the run has not touched a machine.
            if inbox.request_stop(request).is_err() {
                break;
            }
            if let Ok(code) = tokio::time::timeout(limit, child.wait()).await {
                return code;
            }
        }
        child.kill();
        tokio::time::timeout(LAST_WARNING, child.wait()).await?
    }

    async fn recorded_summary(&self, id: &str) -> Option<RunSummary> {
        let (project, id) = (self.project.clone(), id.to_owned());
        let summary = blocking(move || Ok(project.recorded_summary(&id))).await;
        summary.ok()?
    }

    async fn finish(&self, id: &str, status: Status, error: Option<String>) {
        let error = error.map(|it| self.server.secrets.mask(&it).into_owned());
        let reason = error.iter().map(|it| format!(": {it}")).collect::<String>();
        self.log(id, &format!("{}{reason}", status.word()));
        if status.is_final() {
            self.server.metrics.count_run(&self.project.name, status);
        }
        let strength = self.recorded_summary(id).await.map(|it| it.strength);
        self.update(id, |it| {
            let is_cancelled = status == Status::Queued && it.cancelled_by.is_some();
            it.status = if is_cancelled {
                Status::Cancelled
            } else {
                status
            };
            (it.error, it.strength) = (error, strength);
        });
    }

    /// After a failure, the next start of the server tries again.
    async fn clean_up(&self, request: &Request) {
        let id = &request.id;
        let result = cleanup::clean_up(self.project, request, |it| self.log(id, it)).await;
        let failure = result
            .err()
            .map(|it| format!("{CLEANUP_FAILED}{}", self.server.secrets.mask(&it)));
        if let Some(message) = &failure {
            self.log(id, message);
        }
        self.update(id, |it| {
            it.needs_cleanup = failure.is_some();
            let own = it
                .error
                .as_ref()
                .and_then(|it| it.split(CLEANUP_FAILED).next())
                .unwrap_or_default();
            let both = format!("{}\n{}", own.trim_end(), failure.unwrap_or_default());
            it.error = Some(both.trim().to_owned()).filter(|it| !it.is_empty());
        });
    }

    fn prune(&self) {
        let now = Timestamp::now();
        self.project.queue.prune(|it| {
            let is_done = it.status.is_final() && !it.needs_cleanup;
            let is_old = now.duration_since(it.queued) > KEPT;
            is_done && is_old && !self.project.run_directory(&it.id).exists()
        });
    }

    fn update(&self, id: &str, change: impl FnOnce(&mut Request)) {
        if let Err(error) = self.project.queue.update(id, change) {
            self.log(id, &format!("its state cannot be stored: {error}"));
        }
    }

    fn log(&self, id: &str, text: &str) {
        self.server
            .log(&format!("{}, run {id}: {text}", self.project.name));
    }
}
