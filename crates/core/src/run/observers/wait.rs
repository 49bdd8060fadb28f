//! `wait`: a condition is looked at until it holds or its time is up.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Connection, Exec, ExitStatus, PortStream};
use banquet_sdk_tools::process::Collect;
use banquet_sdk_tools::script::Host;
use banquet_sdk_tools::shell::{Commands, stop_on_error_in_gate};
use tokio::time::Instant;

use super::heartbeat::{Http, ask_once};
use super::http::{self, Question, Target};
use super::listeners::is_loopback_only;
use super::probe::{Seen, check_answer, last_line};
use crate::event::{Cause, Failure};
use crate::matrix::{Condition, Kind, Step, WarningCode};
use crate::run::engine::context::{context, on_member};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::{connect, connect_member, relay_to};
use crate::run::members::member::Member;
use crate::run::members::ports::published::check_published;
use crate::run::services::wait::wait_for_service;
use crate::verdict::rules::Fact;

/// The time for the first look. It doubles after each look that gets no answer: the machine may be
/// slow, and not stuck.
const LOOK: Duration = Duration::from_secs(10);
/// The first pause between two looks; each further one is twice as long, up to the interval.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// Outside of a gate, a wait that finds only an old line of a log waits this long for a new one.
const NEW_LINE_LIMIT: Duration = Duration::from_secs(5);

/// A step `wait`.
pub(crate) async fn wait(
    job: &Job<'_>,
    step: &Step,
    condition: &Condition,
    interval: Duration,
    scope: &Scope,
) -> Result<(), Failure> {
    if condition.is_of_service() {
        return Box::pin(wait_for_service(job, step, condition, interval, scope)).await;
    }
    let member = job.living(step)?;
    let work = Work::step(step, &member.instance, job.task);
    let wanted = Wanted::new(job, member, step, condition, &work, scope).await?;
    let state = member.state();
    let connecting = scope
        .limit(&step.text, connect(job, member, &work, &state, scope))
        .await;
    // Of a member that a step has switched off, no answer is the answer.
    let connection = connecting.map_err(|failure| match failure.cause {
        Cause::Infrastructure | Cause::Timeout
            if job.ledger.silenced(&member.instance.name).is_some() =>
        {
            Failure {
                cause: Cause::Verify,
                verdict: true,
                ..failure
            }
        }
        _ => failure,
    })?;
    if let Wanted::Port(_)
    | Wanted::Http {
        route: Route::Own, ..
    } = wanted
    {
        // If the driver has no way to the member, that is not a condition to wait for.
        scope
            .limit(&step.text, relay_to(job, member, scope))
            .await?;
    }
    let waiter = Waiter {
        job,
        member,
        connection,
        wanted,
        scope,
    };
    waiter.poll(interval, &step.text).await?;
    waiter.check_listeners().await;
    Ok(())
}

/// A condition with its expressions replaced.
enum Wanted {
    Port(u16),
    Http {
        route: Route,
        target: Target,
        status: Option<u16>,
        body: Option<regex::Regex>,
    },
    Command(Exec),
    File(String),
    Log {
        file: String,
        matches: regex::Regex,
    },
}

/// How a request gets to the host of a URL.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Route {
    /// The member itself, through its transport.
    Own,
    /// Another member, through the network of the cluster.
    Peer,
    /// A host outside of the cluster, or a port that the member publishes on the workstation.
    Workstation,
}

impl Wanted {
    async fn new(
        job: &Job<'_>,
        member: &Member,
        step: &Step,
        condition: &Condition,
        work: &Work,
        scope: &Scope,
    ) -> Result<Self, Failure> {
        let expressions = job
            .expressions(Some(&work.instance), step.rolling)
            .with_ports(scope);
        let text = |text: &str| expressions.text(text, step.origin.as_ref());
        let pattern = |written: &str| {
            let text = &text(written)?;
            http::pattern_of_step(text, step)
        };
        Ok(match condition {
            Condition::Port(port) => Self::Port(*port),
            Condition::Http { url, status, body } => {
                let target = http::target(&text(url)?)
                    .map_err(|it| Failure::of(Cause::Config, it))?
                    .seen_by(&member.peer());
                Self::Http {
                    route: choose_route(job, member, work, &target, scope).await?,
                    target,
                    status: *status,
                    body: body.as_deref().map(pattern).transpose()?,
                }
            }
            Condition::Command(command) => {
                let line = expressions.command(command, step.origin.as_ref())?;
                let cx = on_member(job, work, &member.state(), scope).await?;
                let line = Host::instance(&cx).prepare(&line)?;
                Self::Command(
                    Exec::new(stop_on_error_in_gate(&line, cx.shell(), &cx.environment))
                        .env(&cx.environment),
                )
            }
            Condition::File(file) => Self::File(text(file)?),
            Condition::Log { file, matches } => Self::Log {
                file: text(file)?,
                matches: pattern(matches)?,
            },
        })
    }
}

async fn choose_route(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    target: &Target,
    scope: &Scope,
) -> Result<Route, Failure> {
    let Some(host) = &target.host else {
        return Ok(Route::Own);
    };
    if !http::is_loopback(host) {
        return Ok(job
            .members
            .by_host(host)
            .map_or(Route::Workstation, |_| Route::Peer));
    }
    let state = member.state();
    let cx = context(job, work, Kind::Driver, &state, scope).await?;
    let published = job.driver_of(member)?.published_ports(&cx, &state).await?;
    if !published.contains(&target.port) && !job.is_workstation(&member.instance) {
        return Ok(Route::Own);
    }
    check_published(job, target, scope).await?;
    Ok(Route::Workstation)
}

enum Look {
    Holds,
    /// Only lines from before the last restart match.
    OldLine,
    Lacks(Seen),
}

impl From<Option<Seen>> for Look {
    fn from(seen: Option<Seen>) -> Self {
        seen.map_or(Self::Holds, Self::Lacks)
    }
}

struct Waiter<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    connection: Arc<dyn Connection>,
    wanted: Wanted,
    scope: &'a Scope,
}

impl Waiter<'_> {
    /// Looks until it holds, soon again at first, then every `interval`. Fails with what was seen last.
    async fn poll(&self, interval: Duration, what: &str) -> Result<(), Failure> {
        let mut last = Look::Lacks(Seen {
            answered: false,
            ..Seen::no("there was no time to look")
        });
        let result = self
            .scope
            .limit(what, self.look_until_found(interval, &mut last))
            .await;
        match (result, last) {
            (
                Ok(())
                | Err(Failure {
                    cause: Cause::Timeout,
                    ..
                }),
                Look::OldLine,
            ) => {
                if let Wanted::Log { file, .. } = &self.wanted {
                    let member = self.member.instance.name.clone();
                    self.job.recorder.add_fact(
                        &self.scope.step,
                        Fact::StaleLogLine {
                            member,
                            file: file.clone(),
                        },
                    );
                }
                Ok(())
            }
            (
                Err(
                    mut failure @ Failure {
                        cause: Cause::Timeout,
                        ..
                    },
                ),
                Look::Lacks(seen),
            ) => {
                failure.message = format!("{}; last seen: {}", failure.message, seen.text);
                // Its own limit is part of what it asks for; that of all steps is none.
                if !self.scope.limit.as_ref().is_some_and(|limit| limit.common) {
                    failure.cause = Cause::Verify;
                    failure.verdict = seen.answered;
                }
                self.scope
                    .capture(seen.exit_code, &(seen.output + &seen.text));
                Err(failure)
            }
            (result, _) => result,
        }
    }

    async fn look_until_found(&self, interval: Duration, last: &mut Look) -> Result<(), Failure> {
        let (mut pause, mut patience) = (FIRST_PAUSE.min(interval), LOOK);
        let started = Instant::now();
        loop {
            *last = match tokio::time::timeout(patience, self.look(patience)).await {
                Ok(Ok(look)) => look,
                Ok(Err(failure)) if failure.cause == Cause::Infrastructure => {
                    Look::Lacks(Seen::no(failure.message))
                }
                Ok(Err(failure)) => return Err(failure),
                Err(_) => {
                    patience *= 2;
                    Look::Lacks(Seen::no("no answer in time"))
                }
            };
            match last {
                Look::Holds => return Ok(()),
                Look::OldLine
                    if !self.job.run.options.gate && started.elapsed() > NEW_LINE_LIMIT =>
                {
                    return Ok(());
                }
                _ => tokio::time::sleep(pause).await,
            }
            pause = (pause * 2).min(interval);
        }
    }

    async fn look(&self, patience: Duration) -> Result<Look, Failure> {
        let shell = self.member.instance.shell();
        Ok(match &self.wanted {
            Wanted::Port(port) => self
                .connection
                .dial(*port)
                .await
                .err()
                .map(|error| Seen::no(error.message))
                .into(),
            Wanted::Http {
                route,
                target,
                status,
                body,
            } => {
                let host = target.host.as_deref().unwrap_or("localhost");
                let question = Question::get(host, &target.path);
                let stream: banquet_sdk::Result<Box<dyn PortStream>> = match route {
                    Route::Own => self.connection.dial(target.port).await,
                    Route::Workstation => Ok(Box::new(
                        tokio::net::TcpStream::connect((
                            host.trim_matches(['[', ']']),
                            target.port,
                        ))
                        .await?,
                    )),
                    Route::Peer => {
                        let peer = self.job.members.by_host(host).filter(|peer| peer.lives());
                        let Some(peer) = peer else {
                            return Ok(Look::Lacks(Seen::no(format!("{host} does not exist"))));
                        };
                        let body = body.as_ref().map(|it| it.as_str().to_owned());
                        let http = Http {
                            question: question.clone(),
                            status: *status,
                            body,
                        };
                        match ask_once(self.job, self.member, target, http, patience, self.scope)
                            .await?
                        {
                            Some(Seen {
                                exit_code: Some(127),
                                ..
                            }) => self.dial_without_curl(peer, target.port).await?,
                            seen => return Ok(seen.into()),
                        }
                    }
                };
                let answer = async { http::ask(stream?, &question).await }.await;
                answer
                    .map_or_else(
                        |error| Some(error.message),
                        |it| check_answer(&it, *status, body.as_ref()),
                    )
                    .map(Seen::no)
                    .into()
            }
            Wanted::Command(exec) => {
                let (status, out, err) = self.run(exec).await?;
                (!status.success())
                    .then(|| Seen::exit(status, &out, &err))
                    .into()
            }
            Wanted::File(file) => {
                let (status, ..) = self.run(&shell.exists(file)).await?;
                (!status.success())
                    .then(|| Seen::no(format!("{file} does not exist")))
                    .into()
            }
            Wanted::Log { file, matches } => match self.run(&shell.read(file)).await? {
                (ExitStatus(0), out, _) if matches.is_match(&out) => {
                    self.look_at_new_lines(file, matches).await?
                }
                (ExitStatus(0), out, _) => Look::Lacks(Seen::no(format!(
                    "the last line is {:?}",
                    last_line(&out, "")
                ))),
                (_, _, err) => Look::Lacks(Seen::no(last_line("", &err))),
            },
        })
    }

    /// If the member cannot send the request, the peer's own transport gives the same answer, unless
    /// the network has a fault.
    async fn dial_without_curl(
        &self,
        peer: &Member,
        port: u16,
    ) -> Result<banquet_sdk::Result<Box<dyn PortStream>>, Failure> {
        if let Some(fault) = self
            .job
            .ledger
            .broken()
            .iter()
            .find(|it| it.what.is_of_links())
        {
            let message = format!(
                "{} needs curl to ask a peer while `{}` is in force",
                self.member.instance.name, fault.step
            );
            return Err(Failure::new(Cause::Config, message)
                .hint("Install curl there, or wait for a `command`."));
        }
        let connection = connect_member(self.job, peer, self.scope).await?;
        Ok(connection.dial(port).await)
    }

    async fn look_at_new_lines(&self, file: &str, matches: &regex::Regex) -> Result<Look, Failure> {
        let accepts_old_lines = self
            .job
            .task
            .cluster
            .as_ref()
            .is_some_and(|it| it.accepts(WarningCode::StaleLogLine, &self.scope.step));
        let exec = self
            .job
            .log_marks
            .read_new_part(&self.member.instance.name, file);
        let Some(exec) = exec.filter(|_| !accepts_old_lines) else {
            return Ok(Look::Holds);
        };
        let (_, new_part, _) = self.run(&exec).await?;
        Ok(if matches.is_match(&new_part) {
            Look::Holds
        } else {
            Look::OldLine
        })
    }

    async fn check_listeners(&self) {
        let port = match &self.wanted {
            Wanted::Port(port) => *port,
            Wanted::Http {
                route: Route::Own,
                target,
                ..
            } => target.port,
            _ => return,
        };
        let instance = &self.member.instance;
        let has_peers = self.job.task.cluster.is_some() && !self.job.is_workstation(instance);
        if has_peers
            && instance.shell() == banquet_sdk::Shell::Posix
            && is_loopback_only(&*self.connection, port).await
        {
            self.job.recorder.add_fact(
                &self.scope.step,
                Fact::LoopbackOnly {
                    member: instance.name.clone(),
                    port,
                },
            );
        }
    }

    async fn run(&self, exec: &Exec) -> Result<(ExitStatus, String, String), Failure> {
        let text = Collect::default();
        let status = self
            .connection
            .exec(exec, &text)
            .await
            .map_err(|error| Failure::of(Cause::Verify, error))?;
        let (out, err) = text.into_parts();
        Ok((status, out, err))
    }
}
