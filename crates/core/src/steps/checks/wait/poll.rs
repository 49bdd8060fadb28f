//! `wait`: a condition is looked at until it holds or its time is up.

use std::time::Duration;

use banquet_sdk::{Exec, ExitStatus};
use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{Commands, stop_on_error_or_false};
use banquet_system::process::Collect;

use super::condition::Probe;
use super::hints;
use super::listeners::is_loopback_only;
use super::log_file;
use crate::step::dialer::{AddressSnapshot, Channel, HostKind, Link, Target, parse_url};
use crate::step::probe::{Seen, last_line};
use crate::step::*;
use crate::steps::checks::heartbeat::{Http, ask_once};
use crate::steps::checks::http::{self, Question, check_answer};

/// The time for the first look. It doubles after each look that gets no answer: the machine may be
/// slow, and not stuck.
const LOOK: Duration = Duration::from_secs(10);
/// The first pause between two looks; each further one is twice as long, up to the interval.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// The pause between two looks at a member that is off.
const POWER_PAUSE: Duration = Duration::from_millis(50);

/// A step `wait`.
pub(crate) async fn wait(
    cx: StepContext<'_>,
    condition: &Probe,
    interval: Duration,
) -> Result<(), Failure> {
    let (StepContext { step, scope, .. }, machine) = (cx, &cx.machine()?);
    wait_until_on(cx, machine).await?;
    let addresses = cx.dialer().snapshot_addresses();
    let wanted = Wanted::new(cx, machine, condition).await?;
    let connecting = scope
        .limit(
            &step.text,
            cx.dialer().open_link(machine.member, &machine.work, scope),
        )
        .await;
    // Of a member that a step has switched off, no answer is the answer.
    let link = connecting.map_err(|failure| match failure.cause {
        Cause::Infrastructure | Cause::Timeout if machine.silenced_by().is_some() => Failure {
            cause: Cause::Verify,
            verdict: true,
            ..failure
        },
        _ => failure,
    })?;
    if let Wanted::Port(_)
    | Wanted::Http {
        host: HostKind::Own,
        ..
    } = wanted
    {
        // If the driver has no way to the member, that is not a condition to wait for.
        scope.limit(&step.text, link.check_port_access()).await?;
    }
    let mut waiter = Waiter {
        cx,
        machine,
        condition,
        link,
        wanted,
        addresses,
        last_reply: None,
    };
    if scope.is_single_probe {
        return match scope.limit(&step.text, waiter.look(LOOK)).await? {
            Look::Lacks(seen) => Err(Failure::verdict(Cause::Verify, seen.text)),
            Look::Holds | Look::OldLine => Ok(()),
        };
    }
    if let Err(failure) = waiter.poll(interval, &step.text).await {
        let reply = waiter.last_reply.as_deref();
        return Err(Box::pin(hints::explain(cx, failure, reply)).await);
    }
    waiter.check_listeners().await;
    Ok(())
}

/// A member that a step has switched off takes no connection until it is back.
async fn wait_until_on(cx: StepContext<'_>, machine: &Machine<'_>) -> Result<(), Failure> {
    let Some(fault) = machine
        .silenced_by()
        .filter(|it| it.impact() == Impact::Off)
    else {
        return Ok(());
    };
    let polling = async {
        while machine.silenced_by().is_some() {
            tokio::time::sleep(POWER_PAUSE).await;
        }
        Ok(())
    };
    match cx.scope.limit(&cx.step.text, polling).await {
        Err(failure) if failure.cause == Cause::Timeout => {
            let seen = format!("{} is off since `{}`", machine.instance().name, fault.step);
            cx.scope.capture(None, &seen);
            Err(Failure::verdict(
                Cause::Verify,
                format!("{}; last seen: {seen}", failure.message),
            ))
        }
        result => result,
    }
}

/// A condition with its expressions replaced.
enum Wanted {
    Port(u16),
    Http {
        host: HostKind,
        target: Target,
        question: Box<Question>,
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

impl Wanted {
    /// What was seen if the first look never ends.
    fn describe_hang(&self) -> String {
        match self {
            Self::Port(port) => format!("port {port} neither accepted nor refused the connection"),
            Self::Http { .. } => "the request got no answer".into(),
            Self::Command(_) => "the command was still running".into(),
            Self::File(file) | Self::Log { file, .. } => {
                format!("the member did not answer when asked for {file}")
            }
        }
    }

    async fn new(
        cx: StepContext<'_>,
        machine: &Machine<'_>,
        condition: &Probe,
    ) -> Result<Self, Failure> {
        let (StepContext { step, scope, .. }, member) = (cx, machine.member);
        let text = |text: &str| cx.expand(text);
        let pattern = |written: &str| {
            let text = &text(written)?;
            http::pattern_of_step(text, step)
        };
        Ok(match condition {
            Probe::Port(port) => Self::Port(*port),
            Probe::Http(check) => {
                let url = parse_url(&text(&check.url)?)?;
                let target = Target::from(&url).seen_by(&member.peer());
                Self::Http {
                    question: Box::new(Question::new(cx, &url, &target, check)?),
                    host: cx
                        .dialer()
                        .classify_host(member, &machine.work, &target, scope)
                        .await?,
                    target,
                    status: check.status,
                    body: check.body.as_deref().map(pattern).transpose()?,
                }
            }
            Probe::Command(command) => {
                let line = cx.expand_command(command)?;
                let cx = machine.command_context().await?;
                let line = Host::instance(&cx).prepare(&line)?;
                Self::Command(
                    Exec::new(stop_on_error_or_false(&line, cx.shell(), &cx.environment))
                        .env(&cx.environment),
                )
            }
            Probe::File(file) => Self::File(text(file)?),
            Probe::Log { file, matches } => Self::Log {
                file: text(file)?,
                matches: pattern(matches)?,
            },
        })
    }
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
    cx: StepContext<'a>,
    machine: &'a Machine<'a>,
    condition: &'a Probe,
    link: Link<'a>,
    wanted: Wanted,
    /// The addresses with which `wanted` was expanded.
    addresses: AddressSnapshot,
    /// The body of the answer to the last request, if there was one.
    last_reply: Option<String>,
}

impl Waiter<'_> {
    /// Looks until it holds, soon again at first, then every `interval`. Fails with what was seen last.
    async fn poll(&mut self, interval: Duration, what: &str) -> Result<(), Failure> {
        let mut last = Look::Lacks(Seen {
            answered: false,
            ..Seen::no(self.wanted.describe_hang())
        });
        let result = self
            .cx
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
                    let member = self.machine.instance().name.clone();
                    self.cx.evidence().add_fact(Fact::StaleLogLine {
                        member,
                        file: file.clone(),
                    });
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
                if !self
                    .cx
                    .scope
                    .limit
                    .as_ref()
                    .is_some_and(|limit| limit.common)
                {
                    failure.cause = Cause::Verify;
                    failure.verdict = seen.answered;
                }
                self.cx
                    .scope
                    .capture(seen.exit_code, &(seen.output + &seen.text));
                Err(failure.with_exit_code(seen.exit_code))
            }
            (result, _) => result,
        }
    }

    async fn look_until_found(
        &mut self,
        interval: Duration,
        last: &mut Look,
    ) -> Result<(), Failure> {
        let (mut pause, mut patience) = (FIRST_PAUSE.min(interval), LOOK);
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
                _ => tokio::time::sleep(pause).await,
            }
            pause = (pause * 2).min(interval);
        }
    }

    /// Renews the connection, and the addresses in the condition.
    async fn follow_members(&mut self) {
        self.link.refresh().await;
        let mut addresses = self.addresses.clone();
        if !self.cx.dialer().update_snapshot(&mut addresses) {
            self.addresses = addresses;
            return;
        }
        let wanted = Wanted::new(self.cx, self.machine, self.condition);
        // Expressions fail while a member that they name is destroyed.
        if let Ok(wanted) = wanted.await {
            (self.wanted, self.addresses) = (wanted, addresses);
        }
    }

    async fn look(&mut self, patience: Duration) -> Result<Look, Failure> {
        self.follow_members().await;
        let shell = self.machine.instance().shell();
        Ok(match &self.wanted {
            Wanted::Port(port) => self
                .link
                .poll_port(*port)
                .await
                .err()
                .map(|error| Seen::no(error.message))
                .into(),
            Wanted::Http {
                host,
                target,
                status,
                body,
                question,
            } => {
                let stream = match self.link.open_channel(*host, target).await? {
                    Channel::Stream(stream) => stream,
                    Channel::Path(path) => {
                        let http = Http {
                            question: Question::clone(question),
                            status: *status,
                            body: body.as_ref().map(|it| it.as_str().to_owned()),
                        };
                        match ask_once(path, self.machine.member, http, patience).await? {
                            Some(Seen {
                                exit_code: Some(127),
                                ..
                            }) => self.link.dial_without_curl(target).await?,
                            seen => return Ok(seen.into()),
                        }
                    }
                };
                let answer = async { http::ask(stream?, question).await }.await;
                self.last_reply = answer.as_ref().ok().map(|answer| answer.body.clone());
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
            Wanted::Log { file, matches } => match self.read_log(file).await? {
                (log_file::NOT_REGULAR, ..) => return Err(log_file::refuse(file)),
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

    async fn read_log(&self, file: &str) -> Result<(ExitStatus, String, String), Failure> {
        let shell = self.machine.instance().shell();
        match self.run(&log_file::read_command(shell, file)).await {
            // An image without a shell may still have `cat`.
            Err(failure) if failure.cause == Cause::Config => self.run(&shell.read(file)).await,
            result => result,
        }
    }

    async fn look_at_new_lines(&self, file: &str, matches: &regex::Regex) -> Result<Look, Failure> {
        let accepts_old_lines = self
            .machine
            .task()
            .cluster
            .as_ref()
            .is_some_and(|it| it.accepts(WarningCode::StaleLogLine, &self.cx.scope.step));
        let exec = self.machine.read_log_since_mark(file);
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
                host: HostKind::Own,
                target,
                ..
            } => target.port,
            _ => return,
        };
        let instance = self.machine.instance();
        let has_peers = self.machine.task().cluster.is_some() && !self.machine.is_workstation();
        if has_peers
            && instance.shell() == banquet_sdk::Shell::Posix
            && is_loopback_only(self.link.connection(), port).await
        {
            self.cx.evidence().add_fact(Fact::LoopbackOnly {
                member: instance.name.clone(),
                port,
            });
        }
    }

    async fn run(&self, exec: &Exec) -> Result<(ExitStatus, String, String), Failure> {
        let text = Collect::default();
        let status = self
            .link
            .connection()
            .exec(exec, &text)
            .await
            .map_err(|error| Failure::of(Cause::Verify, error))?;
        let (out, err) = text.into_parts();
        if status.success() {
            self.cx.report().check_scripts_in(&err)?;
        }
        Ok((status, out, err))
    }
}
