//! Locks on files, with a deadline.

use std::fs::File;
use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::{os, private};

pub(crate) const INTERVAL: Duration = Duration::from_millis(10);
/// A wait that takes longer is shown.
const QUIET: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Access {
    Exclusive,
    Shared,
}

/// Returns the locked file, or none if another holder prevents it. Closing the file ends the lock.
pub(crate) fn try_lock(path: &Path, access: Access) -> Result<Option<File>> {
    let failed = |error| Error::from(error).while_doing(format!("lock {}", path.display()));
    let mut options = private::options();
    let options = options.read(true).write(true).create(true).truncate(false);
    let file = options.open(path).map_err(failed)?;
    let locked = match access {
        Access::Exclusive => os::try_lock(&file),
        Access::Shared => os::try_lock_shared(&file),
    };
    Ok(locked.map_err(failed)?.then_some(file))
}

/// Waits until `probe` has a value, and shows `what` if that takes long.
pub(crate) async fn wait_for<T>(
    cx: &Context,
    limit: Duration,
    what: &str,
    probe: impl Fn() -> Result<Option<T>>,
) -> Result<T> {
    let waiting = cx.poll(what, INTERVAL, limit, || async { probe() });
    tokio::pin!(waiting);
    if let Ok(result) = tokio::time::timeout(QUIET, &mut waiting).await {
        return result;
    }
    cx.note(what).await;
    waiting.await
}
