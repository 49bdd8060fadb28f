//! `wait`: a condition is looked at until it holds or its time is up.

use std::time::Duration;

use banquet_sdk::{Connection, Environment, ErrorKind, Exec, ExitStatus, Peer, Result, Shell};
use banquet_sdk_tools::process::Collect;
use banquet_sdk_tools::shell::Commands;

use super::connect::connect;
use super::context::on_member;
use super::expression::Expressions;
use super::http;
use super::job::Job;
use super::mistake::is_mistake;
use super::scope::Scope;
use super::work::Work;
use crate::event::{Cause, Failure};
use crate::matrix::{Condition, Step};

/// The time for the first look. It doubles after each look that gets no answer: the machine may be
/// slow, and not stuck.
const LOOK: Duration = Duration::from_secs(10);
/// The first pause between two looks; each further one is twice as long, up to the interval.
const FIRST_PAUSE: Duration = Duration::from_millis(10);

/// A step `wait`.
pub(super) async fn wait(
    job: &Job<'_>,
    step: &Step,
    condition: &Condition,
    interval: Duration,
    scope: &Scope,
) -> Result<(), Failure> {
    let member = job.living(step)?;
    let work = Work::step(step, &member.instance, job.task);
    let expressions = job.expressions(Some(&work.instance), step.rolling);
    let mut wanted = Wanted::new(condition, step, &expressions, &member.peer())?;
    let state = member.state();
    if let Wanted::Command { environment, .. } = &mut wanted {
        *environment = on_member(job, &work, &state, scope).await?.environment;
    }
    let connecting = connect(job, member, &work, &state, scope);
    let connecting = scope.limit(&step.text, connecting).await;
    // Of a member that a step has switched off, no answer is the answer.
    let off = job.ledger.silenced(&member.instance.name).is_some();
    let connection = connecting.map_err(|failure| failure.with_verdict(off))?;
    wanted
        .poll(
            &*connection,
            work.instance.shell(),
            interval,
            &step.text,
            scope,
        )
        .await
}

/// A condition with its expressions replaced.
pub(super) enum Wanted {
    Port(u16),
    Http {
        url: http::Target,
        status: Option<u16>,
        body: Option<regex::Regex>,
    },
    Command {
        line: String,
        environment: Environment,
    },
    File(String),
    Log {
        file: String,
        matches: regex::Regex,
    },
}

impl Wanted {
    /// The condition for `member`: its own address in an URL is the member itself.
    pub fn new(
        condition: &Condition,
        step: &Step,
        known: &Expressions,
        member: &Peer,
    ) -> Result<Self, Failure> {
        let text = |text: &str| known.text(text, step.origin.as_ref());
        let expression = |written: &str| {
            let text = &text(written)?;
            http::pattern(text).map_err(|error| {
                Failure::new(Cause::Config, format!("{}: {text:?}: {error}", step.text))
            })
        };
        Ok(match condition {
            Condition::Port(port) => Self::Port(*port),
            Condition::Http { url, status, body } => Self::Http {
                url: http::target(&text(url)?)
                    .map_err(|it| Failure::of(Cause::Config, it))?
                    .seen_by(member),
                status: *status,
                body: body.as_deref().map(expression).transpose()?,
            },
            Condition::Command(command) => Self::Command {
                line: known.command(command, step.origin.as_ref())?,
                environment: Environment::default(),
            },
            Condition::File(file) => Self::File(text(file)?),
            Condition::Log { file, matches } => Self::Log {
                file: text(file)?,
                matches: expression(matches)?,
            },
        })
    }

    /// Looks until it holds, soon again at first, then every `interval`. Fails with what was seen
    /// last.
    pub async fn poll(
        &self,
        connection: &dyn Connection,
        shell: Shell,
        interval: Duration,
        what: &str,
        scope: &Scope,
    ) -> Result<(), Failure> {
        let mut seen = Seen {
            text: "there was no time to look".into(),
            answered: false,
        };
        let looking = async {
            let (mut pause, mut patience) = (FIRST_PAUSE.min(interval), LOOK);
            loop {
                let look = tokio::time::timeout(patience, self.look(connection, shell)).await;
                if look.is_err() {
                    patience *= 2;
                }
                match look.unwrap_or_else(|_| Ok(Some(Seen::no("no answer in time")))) {
                    Ok(None) => return Ok(()),
                    Ok(Some(found)) => seen = found,
                    Err(error) if error.kind == ErrorKind::Machine => {
                        seen = Seen::no(error.message);
                    }
                    Err(error) => return Err(Failure::of(Cause::Verify, error)),
                }
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(interval);
            }
        };
        match scope.limit(what, looking).await {
            Err(mut failure) if failure.cause == Cause::Timeout => {
                failure.message = format!("{}; last seen: {}", failure.message, seen.text);
                // Its own limit is part of what it asks for; that of all steps is none.
                if !scope.limit.as_ref().is_some_and(|limit| limit.common) {
                    failure.cause = Cause::Verify;
                    failure.verdict = seen.answered;
                }
                Err(failure)
            }
            other => other,
        }
    }

    /// None where it holds, else what is in its place.
    async fn look(&self, connection: &dyn Connection, shell: Shell) -> Result<Option<Seen>> {
        match self {
            Self::Port(port) => {
                let dialed = connection.dial(*port).await;
                Ok(dialed.err().map(|error| Seen::no(error.message)))
            }
            Self::Http { url, status, body } => {
                let answer = match &url.host {
                    None => match connection.dial(url.port).await {
                        Ok(stream) => {
                            let question = http::Question::get("localhost", &url.path);
                            http::ask(stream, &question).await
                        }
                        Err(error) => Err(error),
                    },
                    Some(host) => other(host, url).await,
                };
                Ok(match answer {
                    Err(error) => Some(Seen::no(error.message)),
                    Ok(answer) => check_answer(&answer, *status, body.as_ref()).map(Seen::no),
                })
            }
            Self::Command { line, environment } => {
                let exec = Exec::new(line.as_str()).env(environment);
                let (status, out, err) = asked(connection, exec).await?;
                Ok((!status.success()).then(|| Seen::exit(status, &out, &err)))
            }
            Self::File(file) => {
                let (status, ..) = asked(connection, shell.exists(file)).await?;
                Ok((!status.success()).then(|| Seen::no(format!("{file} does not exist"))))
            }
            Self::Log { file, matches } => {
                let (status, out, err) = asked(connection, shell.read(file)).await?;
                Ok(match status.0 {
                    0 if matches.is_match(&out) => None,
                    0 => Some(Seen::no(format!(
                        "the last line is {:?}",
                        last_line(&out, "")
                    ))),
                    _ => Some(Seen::no(last_line("", &err))),
                })
            }
        }
    }
}

async fn other(host: &str, url: &http::Target) -> Result<http::Answer> {
    let stream = tokio::net::TcpStream::connect((host, url.port)).await?;
    http::ask(Box::new(stream), &http::Question::get(host, &url.path)).await
}

pub(super) fn check_answer(
    answer: &http::Answer,
    status: Option<u16>,
    body: Option<&regex::Regex>,
) -> Option<String> {
    let good = status.map_or(answer.status < 400, |status| status == answer.status);
    if !good {
        return Some(format!("status {}", answer.status));
    }
    let matched = body.is_none_or(|body| body.is_match(&answer.body));
    (!matched).then(|| {
        format!(
            "a body that begins {:?}",
            answer.body.chars().take(80).collect::<String>()
        )
    })
}

/// What was there in place of what is asked for.
pub(super) struct Seen {
    pub text: String,
    /// Whether it answers the question: a command that could not be started does not.
    pub answered: bool,
}

impl Seen {
    pub fn no(text: impl Into<String>) -> Self {
        let text = text.into();
        Self {
            text,
            answered: true,
        }
    }

    /// A command that did not exit with 0.
    pub fn exit(status: ExitStatus, out: &str, err: &str) -> Self {
        Self {
            text: format!("exit code {}: {}", status.0, last_line(out, err)),
            answered: status.is_own_code() && !err.lines().any(is_mistake),
        }
    }
}

async fn asked(connection: &dyn Connection, exec: Exec) -> Result<(ExitStatus, String, String)> {
    let text = Collect::default();
    let status = connection.exec(&exec, &text).await?;
    let (out, err) = text.into_parts();
    Ok((status, out, err))
}

fn last_line(out: &str, err: &str) -> String {
    let lines = err.lines().rev().chain(out.lines().rev());
    lines
        .map(str::trim)
        .find(|line| !line.is_empty())
        .unwrap_or("no output")
        .into()
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Context, Identity, State, Transport};
    use tokio_util::sync::CancellationToken;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_machine_that_answers_slowly_is_heard() {
        let settings = banquet_sdk_testing::settings(serde_json::json!({"sleep": 25}));
        let cx = Context::for_tests(Identity::for_tests(), "/".into(), settings);
        let state = State::in_memory();
        let connection = banquet_dummy::transport::Dummy
            .connect(&cx, &state)
            .await
            .unwrap();
        let (wanted, scope) = (
            Wanted::File("/ready".into()),
            Scope::new(&CancellationToken::new()),
        );
        let waiting = wanted.poll(&*connection, Shell::Posix, FIRST_PAUSE, "wait", &scope);
        let ended = tokio::time::timeout(Duration::from_secs(60), waiting).await;
        assert!(matches!(ended, Ok(Ok(()))));
    }
}
