//! Traces a call of an engine or tool with its time, for `--log-level debug`.

use std::time::Instant;

const TARGET: &str = "banquet::call";

/// The call ends when this is dropped.
#[derive(Debug)]
pub struct Call {
    description: String,
    started: Instant,
}

impl Call {
    /// `None` if nobody reads traces. Leave values out of the description: only known secrets are masked.
    #[must_use]
    pub fn begin(describe: impl FnOnce() -> String) -> Option<Self> {
        tracing::enabled!(target: TARGET, tracing::Level::DEBUG).then(|| Self {
            description: describe(),
            started: Instant::now(),
        })
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        let milliseconds = self.started.elapsed().as_secs_f64() * 1000.0;
        tracing::debug!(target: TARGET, "{} took {milliseconds:.1}ms", self.description);
    }
}
