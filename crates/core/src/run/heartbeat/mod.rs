//! Heartbeats: questions at fixed moments, whatever becomes of the answers. `asker` asks over the
//! network, `command` by commands, `statistics` counts.

mod asker;
mod command;
mod demands;
mod record;
mod statistics;

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use banquet_sdk::{Peers, wording};
use banquet_sdk_tools::process;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};

pub use asker::asker_main;
use asker::{ASKER, Http, Task};
use command::ask_by_command;
use demands::demands;
pub(super) use record::{OFTEN, Record};
pub(super) use statistics::Statistics;

use super::connect::{local_prefix, network_of};
use super::expression::living;
use super::http::{self, Question, Target};
use super::job::Job;
use super::member::Member;
use super::scope::Scope;
use crate::event::seconds::now;
use crate::event::{Cause, EventKind, Failure, Sample};
use crate::matrix::{Heartbeat, Probe, Step};

/// How long a name may take to resolve.
const NAME: Duration = Duration::from_secs(5);

const UNWATCHED: &str = "the heartbeat has ended before the steps beside it, and does not see the \
                         rest of them. Without `count`, it lasts as long as they do";

/// Asks until all is asked, or the steps beside it have ended and the service has answered after them;
/// then gives the verdict.
pub(super) async fn heartbeat(
    job: &Job<'_>,
    step: &Step,
    beat: &Heartbeat,
    scope: &Scope,
) -> Result<(), Failure> {
    let from = step.suite.as_ref().map(|_| job.living(step)).transpose()?;
    let mut record = Record {
        job,
        place: match from {
            Some(member) => job.place(&member.instance, scope),
            None => job.place_of_subject(scope),
        },
        statistics: Statistics::new(u64::try_from(beat.every.as_micros()).unwrap_or(u64::MAX)),
        lot: Vec::new(),
    };
    let asking = asked(job, step, beat, from, &mut record, scope);
    let asked = scope.limit(&step.text, asking).await;
    record.report().await;
    let summary = record.statistics.summary(&job.ledger.begun());
    if summary.sent > 0 {
        let place = record.place.clone();
        job.send(EventKind::HeartbeatFinished { place, summary })
            .await;
    }
    asked.and_then(|()| demands(beat, &record.statistics, &job.ledger.begun()))?;
    let steps_go_on = scope
        .enough
        .as_ref()
        .is_some_and(|it| !it.over.is_cancelled());
    if beat.count.is_some() && steps_go_on {
        job.warn(UNWATCHED).await;
    }
    Ok(())
}

async fn asked(
    job: &Job<'_>,
    step: &Step,
    beat: &Heartbeat,
    from: Option<&Member>,
    record: &mut Record<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    let known = job.members.known();
    let instance = from.map(|member| &*member.instance);
    let expressions = job.expressions(instance, step.rolling);
    let text = |text: &str| expressions.text(text, step.origin.as_ref());
    let (target, http) = match &beat.probe {
        Probe::Exec(line) => {
            let line = expressions.command(line, step.origin.as_ref())?;
            return ask_by_command(job, beat, from, &line, record, scope).await;
        }
        Probe::Tcp(target) => (
            http::target(&format!("http://{}", text(target)?))
                .map_err(|error| Failure::of(Cause::Config, error))?,
            None,
        ),
        Probe::Http {
            url,
            method,
            status,
            body,
        } => {
            let target =
                http::target(&text(url)?).map_err(|error| Failure::of(Cause::Config, error))?;
            let question = Question {
                method: method.clone(),
                host: target.host.clone().unwrap_or_else(|| "localhost".into()),
                path: target.path.clone(),
            };
            let body = body.as_deref().map(text).transpose()?;
            if let Some(body) = &body {
                http::pattern(body).map_err(|error| {
                    let message = format!("{}: {body:?}: {error}", step.text);
                    Failure::new(Cause::Config, message)
                })?;
            }
            let http = Http {
                question,
                status: *status,
                body,
            };
            (target, Some(http))
        }
    };
    let prefix = match from {
        None => Some(local_prefix(job, scope).await?),
        Some(member) => network_of(job, member, scope).await?,
    };
    match prefix {
        Some(prefix) => {
            let task = Task {
                target: resolved(&target, from, &known.peers).await?,
                http,
                every: beat.every,
                count: beat.count,
                concurrency: beat.concurrency,
                timeout: beat.timeout,
            };
            ask_over_network(job, &prefix, &task, beat.max_outage, record, scope).await
        }
        None => {
            let line = match from.map(|it| it.instance.shell()).unwrap_or_default() {
                banquet_sdk::Shell::Posix => command::asking(&target, http.as_ref(), beat.timeout),
                banquet_sdk::Shell::PowerShell => {
                    command::asking_by_powershell(&target, http.as_ref())
                }
            };
            ask_by_command(job, beat, from, &line, record, scope).await
        }
    }
}

async fn ask_over_network(
    job: &Job<'_>,
    prefix: &[String],
    task: &Task,
    max_outage: Option<Duration>,
    record: &mut Record<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    let failed = |what: &str, error: &dyn std::fmt::Display| {
        Failure::new(Cause::Infrastructure, format!("heartbeat: {what}: {error}"))
    };
    let Some(program) = &job.run.kitchen.program else {
        return Err(failed("start a process", &"there is no program that asks"));
    };
    let (mut child, _bond) =
        started(prefix, program).map_err(|error| failed("start a process", &error))?;
    let (Some(mut input), Some(output), Some(mut errors)) =
        (child.stdin.take(), child.stdout.take(), child.stderr.take())
    else {
        return Err(failed("start a process", &"it has no pipes"));
    };
    let mut line = serde_json::to_vec(task).map_err(|error| failed("begin", &error))?;
    line.push(b'\n');
    // One that has ended already says why.
    let _ = input.write_all(&line).await;
    let mut input = Some(input);
    let mut lines = BufReader::new(output).lines();
    let mut often = tokio::time::interval(OFTEN);
    let enough = scope.enough.clone().unwrap_or_default();
    let mut over = None;
    loop {
        let going = input.is_some();
        tokio::select! {
            biased;
            () = enough.failed.cancelled(), if going => input = None,
            () = enough.over.cancelled(), if over.is_none() && task.count.is_none() => {
                over = Some(now());
                if let Some(input) = &mut input {
                    // One that has ended already says why.
                    let _ = input.write_all(b"\n").await;
                }
            }
            line = lines.next_line() => {
                let Some(line) = line.map_err(|error| failed("read", &error))? else {
                    break;
                };
                let sample: Sample =
                    serde_json::from_str(&line).map_err(|error| failed("read", &error))?;
                record.add(sample.clone()).await;
                if over.is_some_and(|over| record.is_last(&sample, over, max_outage)) {
                    input = None;
                }
            }
            _ = often.tick() => record.report().await,
        }
    }
    drop(input);
    let mut said = String::new();
    let (_, status) = tokio::join!(errors.read_to_string(&mut said), child.wait());
    match status.map_err(|error| failed("wait", &error))? {
        status if status.success() => Ok(()),
        status => Err(failed(&status.to_string(), &said.trim())),
    }
}

/// A process of `program` that asks, behind `prefix`.
fn started(prefix: &[String], program: &Path) -> std::io::Result<(Child, process::Bond)> {
    let prefix = prefix.iter().map(OsString::from);
    let mut words = prefix.chain([program.into()]);
    let mut command = Command::new(words.next().unwrap_or_default());
    command
        .args(words)
        .arg(ASKER)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    process::spawn(command)
}

/// Where questions go: a member by any of its names, else whatever the workstation's names say.
async fn resolved(
    target: &Target,
    from: Option<&Member>,
    peers: &Peers,
) -> Result<SocketAddr, Failure> {
    let Some(host) = target.host.clone().or_else(|| from?.peer().address) else {
        return Err(Failure::new(
            Cause::Config,
            format!("heartbeat: {} has no host", target.path),
        )
        .hint("Write `http://{{peers.SUITE.address}}/`."));
    };
    let named = peers
        .0
        .iter()
        .find(|peer| peer.names().contains(&host.as_str()));
    let address = named
        .and_then(|peer| peer.address.clone())
        .unwrap_or_else(|| host.clone());
    let found = tokio::time::timeout(
        NAME,
        tokio::net::lookup_host((address.trim_matches(['[', ']']), target.port)),
    );
    let error = match found.await {
        Ok(Ok(mut found)) => match found.next() {
            Some(found) => return Ok(found),
            None => "it has no address".into(),
        },
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no answer within {}", wording::time(NAME)),
    };
    let members: Vec<&str> = peers.0.iter().map(|peer| peer.suite.as_str()).collect();
    Err(Failure::new(
        Cause::Config,
        format!("heartbeat: the name `{host}` does not resolve: {error}"),
    )
    .hint(living(&members)))
}
