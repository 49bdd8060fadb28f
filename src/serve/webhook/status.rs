//! Keeps the status of each pushed commit up to date, however long the provider is in trouble.

use std::collections::HashMap;
use std::time::Duration;

use banquet_core::verdict::text::count_of;
use banquet_sdk_tools::provider::http::Tls;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::provider::{Client, CommitStatus};
use crate::report::pass_label;
use crate::serve::links::run_link;
use crate::serve::model::Status;
use crate::serve::project::Project;
use crate::serve::project::request::Request;
use crate::serve::server::Server;

/// A pause is as long as the trouble has lasted, within these limits.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(10 * 60);

/// Even a refusal is retried this long, because somebody may repair the token after a weekend.
const PATIENCE: Duration = Duration::from_secs(4 * 24 * 3600);

/// Sends each status that differs from the last one sent, until `done`.
pub async fn report(server: &Server, project: &Project, done: &CancellationToken) {
    let (name, webhook) = (&project.name, project.settings.webhook.as_ref());
    let Some((webhook, token)) = webhook.and_then(|it| Some((it, it.token.as_deref()?))) else {
        return;
    };
    let Some(api) = webhook.api_url() else {
        return server.log(&format!(
            "{name}: no commit status is sent, because `clone_url` names no host for the token. Set `api_url`."
        ));
    };
    let (context, tls) = (format!("kitchen/{name}"), Tls::default());
    let mut reporter = Reporter {
        server,
        project,
        client: Client {
            webhook,
            token,
            api,
            context,
            tls,
        },
        pending: HashMap::new(),
        troubles: HashMap::new(),
        quiet_until: Instant::now(),
    };
    let mut changes = project.queue.subscribe();
    loop {
        let is_last_round = done.is_cancelled();
        let next = reporter.send_due().await;
        if is_last_round {
            return;
        }
        tokio::select! {
            _ = changes.changed() => {}
            () = tokio::time::sleep_until(next.unwrap_or_else(Instant::now)), if next.is_some() => {}
            () = done.cancelled() => {}
        }
    }
}

/// The failed attempts to report one status of a run.
struct Trouble {
    status: Status,
    since: Instant,
    next: Instant,
}

struct Reporter<'a> {
    server: &'a Server,
    project: &'a Project,
    client: Client<'a>,
    /// By commit, the last status if it was not final. GitHub accepts only 1,000 for a commit.
    pending: HashMap<String, CommitStatus>,
    /// By the id of the run.
    troubles: HashMap<String, Trouble>,
    quiet_until: Instant,
}

impl Reporter<'_> {
    /// Returns the time of the next attempt, if a status is still not sent.
    async fn send_due(&mut self) -> Option<Instant> {
        let is_due = |it: &Request| {
            it.push
                .as_ref()
                .is_some_and(|push| push.reported != Some(it.status) || !it.status.is_final())
        };
        let mut attempts = Vec::new();
        for request in self.project.queue.select(is_due) {
            if self.next_attempt(&request) > Instant::now() || !self.send(&request).await {
                attempts.push(self.next_attempt(&request));
            }
        }
        attempts.into_iter().min()
    }

    fn trouble(&self, request: &Request) -> Option<&Trouble> {
        self.troubles
            .get(&request.id)
            .filter(|it| it.status == request.status)
    }

    fn next_attempt(&self, request: &Request) -> Instant {
        self.trouble(request)
            .map_or(self.quiet_until, |it| it.next.max(self.quiet_until))
    }

    /// Returns whether nothing remains to be done.
    async fn send(&mut self, request: &Request) -> bool {
        let (id, commit) = (&request.id, request.commit().unwrap_or_default());
        let status = self.status_of_commit(request);
        let sent = if self.pending.remove(commit).as_ref() == Some(&status) {
            Ok(())
        } else {
            self.client.send(commit, &status).await
        };
        let Err(error) = sent else {
            self.pending
                .extend((!status.status.is_final()).then(|| (commit.into(), status)));
            self.troubles.remove(id);
            self.store(request, Some(request.status), None);
            return true;
        };
        let (now, message) = (
            Instant::now(),
            format!("report the commit status: {}", error.message),
        );
        self.server
            .log(&format!("{}, run {id}: {message}", self.project.name));
        let since = self.trouble(request).map_or(now, |it| it.since);
        let next = now + (now - since).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        self.quiet_until = now + error.pause.unwrap_or_default();
        self.troubles.insert(
            id.clone(),
            Trouble {
                status: request.status,
                since,
                next,
            },
        );
        let is_given_up = now - since > PATIENCE;
        let message = self.server.secrets.mask(&message).into_owned();
        self.store(
            request,
            is_given_up.then_some(request.status),
            Some(message),
        );
        is_given_up
    }

    /// A commit has one status: that of its newest run, unless that one was cancelled.
    fn status_of_commit(&self, request: &Request) -> CommitStatus {
        let runs = self
            .project
            .queue
            .select(|it| it.commit() == request.commit());
        let run = runs
            .iter()
            .rfind(|it| it.status != Status::Cancelled)
            .unwrap_or(request);
        let is_waiting_for_git = run.retry().is_some() && !run.status.is_final();
        CommitStatus {
            status: if is_waiting_for_git {
                Status::Queued
            } else {
                run.status
            },
            description: describe(run),
            link: format!(
                "{}{}",
                self.server.url(),
                run_link(&self.project.name, &run.id)
            ),
        }
    }

    fn store(&self, request: &Request, reported: Option<Status>, error: Option<String>) {
        // Each change of the queue starts another round.
        if request
            .push
            .as_ref()
            .is_some_and(|it| it.reported == reported && it.report_error == error)
        {
            return;
        }
        // If this is not stored, the next server repeats a status, which does no harm.
        let _ = self.project.queue.update(&request.id, |it| {
            if let Some(push) = &mut it.push {
                (push.reported, push.report_error) = (reported, error);
            }
        });
    }
}

fn describe(run: &Request) -> String {
    let strength = run.strength.clone().unwrap_or_default();
    let result = match run.status {
        Status::Queued | Status::Running if run.retry().is_some() => {
            "git cannot fetch the commit, and tries again"
        }
        Status::Interrupted if run.retry().is_some() => {
            "not run, because git could not fetch the commit"
        }
        Status::Cancelled if run.replaced_by.is_some() => {
            "not run, because a newer push has replaced it"
        }
        Status::Passed => pass_label(strength.warnings, strength.flaky),
        status => status.word(),
    };
    let gate = if strength.gate.unwrap_or(run.run.gate) {
        " --gate"
    } else {
        ""
    };
    let warnings =
        (strength.warnings > 0).then(|| format!(" ({})", count_of(strength.warnings, "warning")));
    format!(
        "kitchen test{gate}: {result}{}",
        warnings.unwrap_or_default()
    )
}
