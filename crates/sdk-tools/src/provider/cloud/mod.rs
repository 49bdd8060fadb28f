//! What the drivers of clouds share: temporary keys, labels, names of platforms, and patience.

pub mod ingress;
pub mod key;
pub mod labels;
pub mod password;
pub mod platform;

use std::time::Duration;

use banquet_sdk::{Context, ErrorKind, Result};

/// So many of the last lines of a console are shown.
const CONSOLE_LINES: usize = 20;

/// The pause after `failures` failed attempts: 0.25 s, doubled each time up to 16 s. A random part
/// keeps many clients from coming back at the same moment.
pub fn back_off(failures: u32) -> Duration {
    Duration::from_millis(125 << failures.min(7)).mul_f64(rand::random_range(0.75..1.0))
}

/// Waits for the result of a request whose answer was lost: the cloud may still be at work. Returns
/// none if `find` finds nothing within `limit`.
pub async fn appears<T, F>(
    cx: &Context,
    limit: Duration,
    find: impl FnMut() -> F,
) -> Result<Option<T>>
where
    F: Future<Output = Result<Option<T>>>,
{
    match cx
        .poll("waiting for the cloud", limit / 20, limit, find)
        .await
    {
        Err(error) if error.kind == ErrorKind::Timeout => Ok(None),
        found => found.map(Some),
    }
}

/// Shows the end of what the machine `id` has printed on its console.
pub async fn show_console(cx: &Context, id: &str, text: &str) {
    let lines: Vec<&str> = text.lines().collect();
    for line in &lines[lines.len().saturating_sub(CONSOLE_LINES)..] {
        cx.note(format!("console of {id}: {line}")).await;
    }
}
