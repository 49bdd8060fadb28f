//! The ways in which a run of the command gets its approvals.

use std::io::{self, IsTerminal};
use std::sync::Arc;
use std::time::Duration;

use banquet_core::event::Decision;
use banquet_core::plan::Plan;
use banquet_core::record::Inbox;
use banquet_core::run::Approver;
use banquet_sdk::{Line, Output, Stream, async_trait};
use banquet_system::os::terminal::InputMode;
use tokio::sync::Mutex;

use super::args::Pace;
use super::error::CliError;
use super::exit::Exit;
use super::terminal::keys::Keys;
use super::terminal::mask;
use crate::report::safe;

const POLL: Duration = Duration::from_millis(50);

/// The approver for `plan`. Fails if the plan needs one and nobody can be asked. `is_live` says
/// that the live view owns the screen.
pub fn choose(
    plan: &Plan,
    pace: &Pace,
    inbox: Option<Inbox>,
    is_live: bool,
) -> Result<Option<Arc<dyn Approver>>, CliError> {
    let has_terminal = io::stdin().is_terminal() && io::stderr().is_terminal();
    if pace.approve || !(has_terminal || pace.served.is_some()) {
        let hint =
            "Run it on a terminal or with `kitchen serve`, or answer in advance with `--approve`.";
        return without_asking(plan, pace, hint);
    }
    let keys = has_terminal.then(Mutex::default);
    Ok(Some(Arc::new(Person {
        inbox,
        keys,
        is_live,
    })))
}

/// The hint of [`without_asking`] for `--shrink` and `--mutate`.
pub const REPEATS: &str =
    "This command repeats the test many times. Answer in advance with `--approve`.";

/// Like [`choose`], for runs that cannot ask. `hint` explains the refusal.
pub fn without_asking(
    plan: &Plan,
    pace: &Pace,
    hint: &str,
) -> Result<Option<Arc<dyn Approver>>, CliError> {
    if pace.approve {
        return Ok(Some(Arc::new(InAdvance)));
    }
    let Some(task) = plan.tasks.iter().find(|it| it.needs_approval()) else {
        return Ok(None);
    };
    let name = task.subject.name();
    let message = format!("{name} has a step `approve`, and nobody can be asked");
    Err(CliError::new(Exit::Config, message, [hint]))
}

/// `--approve`.
struct InAdvance;

#[async_trait]
impl Approver for InAdvance {
    async fn ask(&self, _: u32, _: &str, _: &dyn Output) -> Decision {
        Decision {
            approved: true,
            by: "--approve".into(),
            comment: None,
        }
    }
}

/// Takes the first answer from the terminal or from the server.
struct Person {
    inbox: Option<Inbox>,
    /// Set with a terminal. Its lock lets one question at a time be asked there.
    keys: Option<Mutex<Option<Keys>>>,
    is_live: bool,
}

#[async_trait]
impl Approver for Person {
    async fn ask(&self, approval: u32, prompt: &str, output: &dyn Output) -> Decision {
        let typed = tokio::select! {
            decision = self.await_inbox(approval) => return decision,
            decision = self.ask_terminal(prompt, output) => decision,
        };
        // The server may have told somebody that their answer counts.
        let stored = self.inbox.as_ref().and_then(|inbox| {
            inbox.decide(approval, &typed).ok()?;
            inbox.decision(approval)
        });
        stored.unwrap_or(typed)
    }
}

impl Person {
    async fn await_inbox(&self, approval: u32) -> Decision {
        loop {
            if let Some(decision) = self.inbox.as_ref().and_then(|it| it.decision(approval)) {
                return decision;
            }
            tokio::time::sleep(POLL).await;
        }
    }

    async fn ask_terminal(&self, prompt: &str, output: &dyn Output) -> Decision {
        let Some(keys) = &self.keys else {
            return std::future::pending().await;
        };
        let mut keys = keys.lock().await;
        let keys = keys.get_or_insert_with(Keys::new);
        // The mode must end with this future, which may be dropped.
        keys.take_terminal(false);
        let _mode = InputMode::single_keys();
        keys.skip_typed_ahead().await;

        let text = format!("Approve {prompt} [y/n]");
        if self.is_live {
            let stream = Stream::Note;
            output.line(Line { stream, text }).await;
        } else {
            mask::note(&safe(&text, false));
        }
        let approved = loop {
            match keys.next().await.to_ascii_lowercase() {
                b'y' => break true,
                b'n' => break false,
                _ => {}
            }
        };
        let user = ["USER", "USERNAME"]
            .map(std::env::var)
            .into_iter()
            .flatten()
            .next();
        Decision {
            approved,
            by: user.map_or("the user of the terminal".into(), |it| {
                format!("{it} (terminal)")
            }),
            comment: None,
        }
    }
}
