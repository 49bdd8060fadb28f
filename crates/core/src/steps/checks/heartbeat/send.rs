//! Sends the requests of a heartbeat at fixed moments, on the path that the dialer chooses.

use std::ffi::OsString;
use std::process::Stdio;
use std::time::Duration;

use banquet_system::process;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};

use super::asker::{ASKER, Http, Task};
use super::command::{ask_by_command, request_command};
use super::keys::{Heartbeat, Probe};
use super::record::{OFTEN, Record};
use super::relay::RelayedRequest;
use super::restart::Period;
use crate::event::Sample;
use crate::step::dialer::{Destination, Dialer, RequestPath, Target, parse_target, parse_url};
use crate::step::probe::Seen;
use crate::step::*;
use crate::steps::checks::http::{self, Question};

/// Asks until `count`, the step's `timeout` or the end of the steps beside it. If the last request is
/// lost, or losses recur, it goes on until the service is back or cannot pass any more.
pub(super) async fn ask_until_end(
    cx: StepContext<'_>,
    beat: &Heartbeat,
    record: &mut Record<'_>,
) -> Result<(), Failure> {
    let StepContext { step, scope, .. } = cx;
    let outer = scope.enough.clone().unwrap_or_default();
    let own = Enough {
        failed: outer.failed.clone(),
        ..Enough::default()
    };
    let inner = Scope {
        enough: Some(own.clone()),
        ..scope.clone()
    };
    let signal_end = async {
        tokio::select! {
            () = outer.over.cancelled(), if beat.count.is_none() => {}
            () = tokio::time::sleep(step.options.timeout.unwrap_or_default()), if step.options.timeout.is_some() => {}
            else => std::future::pending().await,
        }
        own.over.cancel();
        std::future::pending::<()>().await;
    };
    tokio::select! {
        biased;
        () = signal_end => {}
        asked = asked(cx.within(&inner), beat, record) => asked?,
    }
    let statistics = &record.statistics;
    let is_down = statistics.is_last_lost()
        && !record.has_final_answer
        && statistics.lost() < statistics.sent();
    let needs_more =
        is_down || (statistics.lost() < statistics.sent() && record.awaits_steadiness(beat));
    if !needs_more || !record.can_still_pass(beat) || outer.failed.is_cancelled() {
        return Ok(());
    }
    record.over = Some(0);
    asked(
        cx.within(&inner),
        &Heartbeat {
            count: None,
            ..beat.clone()
        },
        record,
    )
    .await
}

/// One GET from the network of `from`, for a `wait`. Returns what is wrong with the answer, if anything.
pub(crate) async fn ask_once(
    path: RequestPath,
    from: &Member,
    http: Http,
    timeout: Duration,
) -> Result<Option<Seen>, Failure> {
    let (words, address) = match path {
        RequestPath::Process { words, address } => (words, address),
        RequestPath::Relay { relay, address } => {
            let request = RelayedRequest::new(address, Some(http), timeout)?;
            return Ok(request.send(&relay).await?.error.map(Seen::no));
        }
        RequestPath::Command { runner, target } => {
            let exec = request_command(from.instance.shell(), &target, Some(&http), timeout)?;
            return Ok(runner.ask(exec, timeout).await.err());
        }
    };
    let task = Task {
        target: address,
        http: Some(http),
        every: timeout,
        count: Some(1),
        concurrency: 1,
        timeout,
    };
    let (mut child, _bond) = start_asker(&words)?;
    // The end of its input would end it before it has asked.
    let mut input = child.stdin.take();
    if let Some(input) = &mut input {
        let line = serde_json::to_string(&task).map_err(std::io::Error::other)? + "\n";
        // One that has ended already says why.
        let _ = input.write_all(line.as_bytes()).await;
    }
    let output = child.wait_with_output().await?;
    let sample: Sample = serde_json::from_slice(&output.stdout).map_err(|_| {
        let reason = String::from_utf8_lossy(&output.stderr);
        Failure::new(
            Cause::Infrastructure,
            format!("ask from {}: {}", from.instance.name, reason.trim()),
        )
    })?;
    Ok(sample.error.map(Seen::no))
}

async fn asked(
    cx: StepContext<'_>,
    beat: &Heartbeat,
    record: &mut Record<'_>,
) -> Result<(), Failure> {
    let (scope, from) = (cx.scope, cx.member());
    let mut next = Some(Period::new(beat.clone(), record, scope));
    let dialer = cx.dialer();
    let mut request = expand_probe(cx, beat)?;
    let destination = match request {
        Request::Command(_) => Destination::any_member(),
        Request::Network(..) => Destination::default(),
    };
    while let Some(period) = next {
        tokio::select! {
            biased;
            () = period.stop_after(dialer.wait_for_change(from, &destination)) => {}
            asked = ask_for_period(dialer, from, &destination, &request, &period, record) => {
                asked.map_err(|it| name_silencing_step(cx, it))?;
            }
        }
        next = period.next(record, scope);
        // Expressions fail while a member that they name is destroyed.
        request = expand_probe(cx, beat).unwrap_or(request);
    }
    Ok(())
}

fn name_silencing_step(cx: StepContext<'_>, failure: Failure) -> Failure {
    let Ok(machine) = cx.machine() else {
        return failure;
    };
    let cause = match machine.silenced_by() {
        Some(fault) => format!("`{}`", fault.stored.step),
        None if machine.is_service_updating() => "The upgrade".into(),
        None => return failure,
    };
    failure.hint(format!(
        "{cause} has taken down the member that sends the requests. Choose another one with `from`."
    ))
}

/// A probe with its expressions replaced.
enum Request {
    Command(String),
    Network(Target, Option<Box<Http>>),
}

fn expand_probe(cx: StepContext<'_>, beat: &Heartbeat) -> Result<Request, Failure> {
    let text = |text: &str| cx.expand(text);
    let (target, http) = match &beat.probe {
        Probe::Exec(line) => {
            let line = cx.expand_command(line)?;
            return Ok(Request::Command(line));
        }
        Probe::Tcp(target) => (parse_target(&format!("http://{}", text(target)?))?, None),
        Probe::Http(check) => {
            let url = parse_url(&text(&check.url)?)?;
            let target = Target::from(&url);
            let question = Question::new(cx, &url, &target, check)?;
            let body = check.body.as_deref().map(text).transpose()?;
            if let Some(body) = &body {
                http::pattern_of_step(body, cx.step)?;
            }
            let http = Http {
                question,
                status: check.status,
                body,
            };
            (target, Some(Box::new(http)))
        }
    };
    Ok(Request::Network(target, http))
}

async fn ask_for_period<'a>(
    dialer: Dialer<'a>,
    from: Option<&Member>,
    destination: &Destination<'a>,
    request: &Request,
    period: &Period,
    record: &mut Record<'_>,
) -> Result<(), Failure> {
    let (beat, scope) = (&period.beat, &period.scope);
    let shell = from.map(|it| it.instance.shell()).unwrap_or_default();
    let (target, http) = match request {
        Request::Command(line) => {
            let runner = dialer.open_runner(from, scope).await?;
            let exec = runner.check_command(&runner.prepare(line)?, shell);
            return ask_by_command(&runner, &exec, beat, record, scope).await;
        }
        Request::Network(target, http) => (target, http.as_deref().cloned()),
    };
    match dialer.find_path(from, target, destination, scope).await? {
        RequestPath::Process { words, address } => {
            let task = Task {
                target: address,
                http,
                every: beat.every,
                count: beat.count,
                concurrency: beat.concurrency,
                timeout: beat.timeout,
            };
            ask_over_network(&words, &task, beat, record, scope).await
        }
        RequestPath::Relay { relay, address } => {
            let request = RelayedRequest::new(address, http, beat.timeout)?;
            request.repeat(relay, beat, record, scope).await
        }
        RequestPath::Command { runner, target } => {
            let exec = request_command(shell, &target, http.as_ref(), beat.timeout)?;
            ask_by_command(&runner, &exec, beat, record, scope).await
        }
    }
}

async fn ask_over_network(
    words: &[OsString],
    task: &Task,
    beat: &Heartbeat,
    record: &mut Record<'_>,
    scope: &Scope,
) -> Result<(), Failure> {
    let failed = |what: &str, error: &dyn std::fmt::Display| {
        Failure::new(Cause::Infrastructure, format!("heartbeat: {what}: {error}"))
    };
    let clock = record.evidence.clock();
    let (mut child, _bond) =
        start_asker(words).map_err(|error| failed("start a process", &error))?;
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
    let (first_number, clock_offset) = (record.statistics.sent(), clock.offset_from_system());
    loop {
        let going = input.is_some();
        tokio::select! {
            biased;
            () = enough.failed.cancelled(), if going => input = None,
            () = enough.over.cancelled(), if record.over.is_none() => {
                record.over = Some(clock.now());
                if let Some(input) = &mut input {
                    // One that has ended already says why.
                    let _ = input.write_all(b"\n").await;
                }
            }
            line = lines.next_line() => {
                let Some(line) = line.map_err(|error| failed("read", &error))? else {
                    break;
                };
                let mut sample: Sample =
                    serde_json::from_str(&line).map_err(|error| failed("read", &error))?;
                sample.number += first_number;
                sample.planned = sample.planned.saturating_add_signed(clock_offset);
                if record.add_and_check_end(sample, beat).await {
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

fn start_asker(words: &[OsString]) -> std::io::Result<(Child, process::Bond)> {
    let mut words = words.iter().cloned();
    let mut command = Command::new(words.next().unwrap_or_default());
    command
        .args(words)
        .arg(ASKER)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    process::spawn(command)
}
