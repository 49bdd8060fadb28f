//! Traces for developers of the kitchen and its plugins: `KITCHEN_LOG=banquet=debug`.

use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

/// Whether `text` names crates with levels. A level alone is Test Kitchen's log level.
pub fn is_filter(text: &str) -> bool {
    filter(text).is_some()
}

fn filter(text: &str) -> Option<Targets> {
    text.parse().ok().filter(|_| text.contains('='))
}

/// Prints traces on standard error if `KITCHEN_LOG` asks for them.
pub fn start() {
    if let Some(filter) = std::env::var("KITCHEN_LOG")
        .ok()
        .as_deref()
        .and_then(filter)
    {
        let printer =
            tracing_subscriber::fmt::layer().with_writer(super::terminal::streams::stderr);
        // A program that has a subscriber keeps it.
        let _ = tracing_subscriber::registry()
            .with(printer)
            .with(filter)
            .try_init();
    }
}
