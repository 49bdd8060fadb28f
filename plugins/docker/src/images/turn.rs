//! One build of a Dockerfile at a time, whichever kitchen of the project wants it.

use std::fs::File;
use std::path::PathBuf;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::{os, private};

use crate::engine::client::ASK_AGAIN;

/// Longest wait for another kitchen's build. The limit of the step comes first.
const OTHERS: Duration = Duration::from_secs(3600);

/// Waits until nobody else builds from `source`; it is ours until the file is dropped.
pub async fn take(cx: &Context, source: &str) -> Result<File> {
    let directory = directory(cx);
    private::directory(&cx.kitchen_dir)?;
    private::directory(&directory)?;
    let path = directory.join(name(source));
    let file = private::create(&path)?;
    let what = "waiting for another kitchen that builds the image";
    let failed = |error| Error::from(error).while_doing(format!("lock {}", path.display()));
    let attempt = || async { Ok(os::try_lock(&file).map_err(failed)?.then_some(())) };
    cx.poll(what, ASK_AGAIN, OTHERS, attempt).await?;
    Ok(file)
}

/// Keeps everybody from building from `source` until the answer is dropped; none where somebody
/// builds now. The source comes from a label: no file is looked for by it, only among those that
/// are there.
pub fn keep_away(cx: &Context, source: &str) -> Option<Vec<File>> {
    let wanted = name(source);
    let files = std::fs::read_dir(directory(cx)).into_iter().flatten();
    let files = files.flatten().filter(|file| file.file_name() == *wanted);
    let opened = files.filter_map(|file| File::open(file.path()).ok());
    opened
        .map(|file| os::try_lock(&file).unwrap_or(true).then_some(file))
        .collect()
}

fn directory(cx: &Context) -> PathBuf {
    cx.kitchen_dir.join("locks")
}

/// The kitchen's own locks there end with `.lock`.
fn name(source: &str) -> String {
    format!("image-{source}")
}
