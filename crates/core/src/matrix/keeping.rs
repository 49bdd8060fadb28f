//! `reuse` and `snapshots` at the top of the file: what is kept from run to run, and for how long.

use std::time::Duration;

use crate::config::file_keys::TOP;
use crate::config::{Config, Problems};
use crate::matrix::values::fields::Fields;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The limits hold for each cluster, and for each instance outside of clusters.
#[derive(Clone, Copy, Debug)]
pub struct Keeping {
    /// Whether `test` reuses without `--reuse`.
    pub reuse: bool,
    /// Work that began longer ago is not reused.
    pub reuse_for: Duration,
    /// The largest number of snapshots.
    pub count: usize,
    /// The age at which a snapshot is removed.
    pub age: Duration,
    /// The largest size of all snapshots together.
    pub bytes: u64,
}

impl Default for Keeping {
    fn default() -> Self {
        Self {
            reuse: false,
            reuse_for: DAY,
            count: 3,
            age: 7 * DAY,
            bytes: 10_000_000_000,
        }
    }
}

impl Keeping {
    pub(super) fn of(config: &Config, problems: &mut Problems) -> Self {
        let (mut top, mut all) = (
            Fields::new(&config.tree, TOP, &config.sources, problems),
            Self::default(),
        );
        if top.take("reuse").is_none_or(|it| it.as_map().is_none()) {
            all.reuse = top.flag("reuse");
        } else if let Some(mut inner) = top.inner("reuse") {
            (all.reuse, all.reuse_for) = (true, inner.span("for").unwrap_or(DAY));
            inner.finish("`reuse`");
        }
        if let Some(mut inner) = top.inner("snapshots") {
            all.count = inner.number("keep").unwrap_or(all.count);
            all.age = inner.span("for").unwrap_or(all.age);
            all.bytes = inner.size("bytes").unwrap_or(all.bytes);
            inner.finish("`snapshots`");
        }
        all
    }
}

/// `text` if a snapshot can have this name, otherwise what to write.
pub fn snapshot_name(text: &str) -> Result<String, &'static str> {
    let is_name = text.len() <= 64
        && text.starts_with(char::is_alphanumeric)
        && text
            .chars()
            .all(|c| c.is_alphanumeric() || "-_.".contains(c));
    is_name
        .then(|| text.into())
        .ok_or("write up to 64 letters, digits, `-`, `_` and `.`, such as `converged`")
}
