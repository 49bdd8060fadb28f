//! EC2 is eventually consistent: for a while after it has created something, other requests may not
//! find it.

use banquet_sdk::{Context, Error};
use banquet_sdk_tools::provider::cloud::back_off;
use tokio::time::{Instant, sleep};

use crate::errors::Refusal;
use crate::settings::Settings;

pub const GROUP_NOT_FOUND: &str = "InvalidGroup.NotFound";
pub const KEY_NOT_FOUND: &str = "InvalidKeyPair.NotFound";

/// Repeats `request` while EC2 refuses it with one of `codes`, which must be about resources that
/// the driver itself has created. Returns the last refusal when the time is over.
pub async fn retry<T, F>(
    cx: &Context,
    settings: &Settings,
    codes: &[&str],
    mut request: impl FnMut() -> F,
) -> Result<T, Refusal>
where
    F: Future<Output = Result<T, Refusal>>,
{
    let (started, limit) = (Instant::now(), cx.within(settings.patience()));
    let mut failures = 0;
    loop {
        match request().await {
            Err(refusal) if codes.contains(&refusal.code.as_str()) && started.elapsed() < limit => {
                failures += 1;
                sleep(back_off(failures)).await;
            }
            result => return result,
        }
    }
}

/// The error after [`retry`] has given up. It is not a fault of the configuration.
pub fn gave_up(doing: &str, refusal: &Refusal) -> Error {
    let message = refusal.message.trim_end_matches('.');
    Error::machine(format!("{doing}: {message} ({})", refusal.code)).hint(
        "EC2 does not find what the kitchen has just created. Try again, or raise `retryable_tries`.",
    )
}
