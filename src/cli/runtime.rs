//! The asynchronous runtime of the commands that wait.

use std::io::IsTerminal;
use std::ops::Deref;

use banquet_core::run::Stop;
use banquet_system::cleanup;
use banquet_system::os::terminal::Signals;
use banquet_system::outside::file::INSTANT;
use futures::future::LocalBoxFuture;

use super::error::CliError;
use super::exit::Exit;

const JENKINS: &[&str] = &["JENKINS_SERVER_COOKIE", "JENKINS_URL"];
const GITLAB: &[&str] = &["GITLAB_CI"];

/// Whether a build server would signal the kitchen's commands seconds before the kitchen.
pub(super) fn is_signalled_last() -> bool {
    is_job_of(JENKINS) || is_job_of(GITLAB)
}

/// A developer may have set these variables too, but a job has no terminal.
fn is_job_of(server_variables: &[&str]) -> bool {
    let is_set = |name: &&str| std::env::var_os(name).is_some_and(|it| !it.is_empty());
    server_variables.iter().any(is_set) && !std::io::stdin().is_terminal()
}

/// A runtime whose end waits at most [`INSTANT`] for calls that block: a file system that a hostile
/// machine serves may never answer them.
pub(super) struct Runtime(Option<tokio::runtime::Runtime>);

impl Runtime {
    /// Runs `work`, and lets it end its commands and shells on machines before the program goes on.
    pub fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        let mut result = None;
        self.run_to_end(Box::pin(async { result = Some(work.await) }));
        result.expect("the work has ended")
    }

    /// It is not generic, so that tokio's `block_on` is compiled once.
    fn run_to_end(&self, work: LocalBoxFuture<'_, ()>) {
        (**self).block_on(cleanup::complete(work));
    }

    /// Like [`Runtime::block_on`]. The first signal asks `work` to stop in order, the second at once.
    pub fn block_on_with_signals<T>(&self, work: impl Future<Output = T>, stop: &Stop) -> T {
        let signals = {
            let _entered = self.enter();
            Signals::take()
        };
        let forward_signals = async {
            if let Ok(mut signals) = signals {
                signals.next().await;
                stop.soon.cancel();
                // Jenkins repeats its signal for each ancestor of the kitchen.
                if !is_job_of(JENKINS) {
                    signals.next().await;
                    stop.now.cancel();
                }
            }
            std::future::pending().await
        };
        self.block_on(async {
            tokio::select! {
                result = work => result,
                never = forward_signals => never,
            }
        })
    }
}

impl Deref for Runtime {
    type Target = tokio::runtime::Runtime;

    fn deref(&self) -> &Self::Target {
        match &self.0 {
            Some(runtime) => runtime,
            None => unreachable!("only its end takes it away"),
        }
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_timeout(INSTANT);
        }
    }
}

pub(super) fn runtime() -> Result<Runtime, CliError> {
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .map(|runtime| Runtime(Some(runtime)))
        .map_err(|error| CliError::failed(Exit::Internal, "start the runtime", error))
}
