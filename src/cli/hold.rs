//! `kitchen test --hold`: its prompt, and its release by `kitchen heal`.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banquet_core::Session;
use banquet_core::matrix::Selection;
use banquet_core::plan::Subject;
use banquet_core::run::{HeldFailure, Hold, HoldEnd, HoldPrompt};
use banquet_core::state::{Found, HoldMarker, Lock};
use banquet_sdk::async_trait;

use super::error::CliError;
use super::terminal::keys::Keys;
use super::terminal::mask;
use crate::report::{self, HoldNotices};

/// `kitchen heal` waits this long for the cleanup of the test that it has released.
const CLEANUP_LIMIT: Duration = Duration::from_secs(5 * 60);
const POLL: Duration = Duration::from_millis(100);

/// A hold that is shown by the report with these options.
pub fn prepare(limit: Duration, report: &report::Options) -> Hold {
    let prompt = Prompt {
        notices: report.hold_notices.clone(),
        program: report.program.clone(),
    };
    Hold::new(limit, Arc::new(prompt))
}

struct Prompt {
    notices: HoldNotices,
    program: String,
}

#[async_trait]
impl HoldPrompt for Prompt {
    async fn wait(&self, held: &HeldFailure) {
        if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
            self.notices.announce(held, &self.program, false);
            return std::future::pending().await;
        }
        let mut keys = Keys::new();
        keys.skip_typed_ahead().await;
        self.notices.announce(held, &self.program, true);
        while !matches!(keys.next().await, b'\n' | b'\r') {}
    }

    fn ended(&self, end: HoldEnd) {
        self.notices.announce_end(end);
    }
}

/// Lets the tests go on that hold a part of `selection`, and waits for their cleanup. Returns whether
/// there was one.
pub fn release(session: &Session, selection: &Selection) -> Result<bool, CliError> {
    let kitchen = session.project().kitchen();
    let clusters = selection.clusters.iter().cloned().map(Subject::Cluster);
    let instances = selection.instances.iter().cloned().map(Subject::Instance);
    let locks: BTreeSet<String> = clusters
        .chain(instances)
        .map(|subject| subject.lock().to_owned())
        .collect();
    let mut has_released = false;
    for name in locks {
        if HoldMarker::release(&kitchen, &name)? {
            has_released = true;
            mask::note(&format!(
                "-----> The test that held {name} goes on, and cleans up."
            ));
            wait_for_cleanup(&kitchen, &name)?;
        }
    }
    Ok(has_released)
}

fn wait_for_cleanup(kitchen: &Path, name: &str) -> Result<(), CliError> {
    let deadline = Instant::now() + CLEANUP_LIMIT;
    while matches!(Lock::look(kitchen, name)?, Found::Held(_)) {
        if Instant::now() >= deadline {
            mask::note(&format!("$$$$$$ The test of {name} is still running."));
            break;
        }
        std::thread::sleep(POLL);
    }
    Ok(())
}
