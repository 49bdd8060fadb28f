//! Starts and ends the command of a workload, the same way on a member and on the workstation.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{Discard, Exec, ExitStatus, Line, Output, Stream, wording};
use banquet_sdk_tools::shell::container::PROCESS_TREE;
use banquet_system::process::unlisted;
use banquet_system::{Owner, cleanup, tasks};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::step::clock::Clock;
use crate::step::*;

/// Lists all that descends from a process.
const BELOW: &str = "below() { for id in $(cat /proc/$1/task/*/children || pgrep -P $1); do echo $id; below $id; done; }";

/// Shell code that sends SIGTERM to all below the shell of `client.sh`.
fn terminate_below(shell: u32) -> String {
    format!(
        r#"{BELOW}; [ -n "$BANQUET_NO_REAPER" ] || {{ kill $(below {shell}); exit; }}
{PROCESS_TREE}kill -USR1 {shell}; for process in $(below {shell}); do terminate $process; done"#
    )
}

/// Passes on each line with the time of its arrival, in microseconds since 1970.
struct Stamps {
    clock: Clock,
    lines: mpsc::Sender<(u64, Line)>,
    /// The process that keeps the input open, and the one above the command.
    processes: OnceLock<(u32, u32)>,
}

#[async_trait]
impl Output for Stamps {
    async fn line(&self, line: Line) {
        let ids = line
            .text
            .strip_prefix("kitchen-workload ")
            .and_then(|it| it.trim().split_once(' '));
        let ids = ids
            .and_then(|it| it.0.parse().ok().zip(it.1.parse().ok()))
            .filter(|_| line.stream == Stream::Out);
        if ids.is_none_or(|ids| self.processes.set(ids).is_err()) {
            // A reader that has failed ends the client.
            let _ = self.lines.send((self.clock.now(), line)).await;
        }
    }
}

/// The client's command in a task of its own. A line then wakes only this task, and not the whole run,
/// so its time does not depend on what else the run does.
struct Apart(Option<JoinHandle<banquet_sdk::Result<ExitStatus>>>);

impl Apart {
    async fn exec(runner: Runner, exec: Exec, stamps: Arc<Stamps>) -> Result<ExitStatus, Failure> {
        let work = Owner::kept(async move { runner.exec(exec, &*stamps).await });
        let mut apart = Self(None);
        let ended = apart.0.insert(tasks::spawn(work)).await;
        apart.0 = None;
        Ok(ended??)
    }
}

impl Drop for Apart {
    fn drop(&mut self) {
        if let Some(task) = self.0.take() {
            task.abort();
            cleanup::leave(async { drop(task.await) });
        }
    }
}

pub(super) fn grace_hint(grace: Duration) -> String {
    format!(
        "The workload got SIGTERM {} (`grace`) after the end of its input. If its last reads need longer, raise `grace`.",
        wording::time(grace)
    )
}

/// Runs `command` until it ends. At `end_of_input`, its input is closed; SIGTERM follows.
/// Returns whether it got SIGTERM.
pub(super) async fn run(
    runner: &Runner,
    command: &str,
    grace: Duration,
    clock: Clock,
    lines: mpsc::Sender<(u64, Line)>,
    end_of_input: &CancellationToken,
) -> Result<bool, Failure> {
    let (stamps, is_signalled) = (
        Arc::new(Stamps {
            clock,
            lines,
            processes: OnceLock::new(),
        }),
        AtomicBool::new(false),
    );
    let script = format!(
        "set -- {}\n{}",
        shell_words::quote(&unlisted::in_new_shell(command)),
        include_str!("client.sh")
    );
    // Faults spare the shell with this name.
    let exec = Exec::new(format!(
        "{} kitchen-workload",
        unlisted::in_new_shell(&script)
    ));
    let end = async {
        end_of_input.cancelled().await;
        for is_second in [false, true] {
            if let Some((holder, top)) = stamps.processes.get() {
                is_signalled.store(is_second, Ordering::Relaxed);
                let kill = if is_second {
                    terminate_below(*top)
                } else {
                    format!("kill {holder}")
                };
                // A client that this does not reach runs into the limit.
                let _ = tokio::time::timeout(
                    Duration::from_secs(30),
                    runner.exec(Exec::new(kill), &Discard),
                )
                .await;
            }
            tokio::time::sleep(grace).await;
        }
        let message = format!(
            "the workload had not ended {} (`grace`) after SIGTERM",
            wording::time(grace)
        );
        Failure::new(Cause::Verify, message)
            .hint("Let it end when its input ends, or give it more `grace`.")
    };
    let status = tokio::select! {
        status = Apart::exec(runner.clone(), exec, stamps.clone()) => status?,
        failure = end => return Err(failure),
    };
    match status.0 {
        0 => Ok(is_signalled.load(Ordering::Relaxed)),
        143 if is_signalled.load(Ordering::Relaxed) => Ok(true),
        code if is_signalled.load(Ordering::Relaxed) => Err(Failure::new(
            Cause::Verify,
            format!("the workload ended with exit code {code} after SIGTERM"),
        )
        .hint(grace_hint(grace))),
        code => Err(Failure::new(
            Cause::Verify,
            format!("the workload ended with exit code {code}"),
        )
        .with_exit_code(Some(code))),
    }
}
