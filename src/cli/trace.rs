//! Prints traces on standard error: the kitchen's own with `--log-level debug`, and any with a filter such as
//! `KITCHEN_LOG=hyper_util=trace`.

use std::sync::atomic::{AtomicBool, Ordering};

use tracing_subscriber::filter::{LevelFilter, Targets, dynamic_filter_fn};
use tracing_subscriber::prelude::*;

use super::terminal::mask;
use crate::report::Level;

/// A process has one subscriber, but each command of the console has its own level.
static IS_ON: AtomicBool = AtomicBool::new(false);

/// Whether `text` names crates with levels. A level alone is Test Kitchen's log level.
pub fn is_filter(text: &str) -> bool {
    filter(text).is_some()
}

fn filter(text: &str) -> Option<Targets> {
    text.parse().ok().filter(|_| text.contains('='))
}

fn filter_of_variable() -> Option<Targets> {
    filter(&std::env::var("KITCHEN_LOG").ok()?)
}

/// Call it at the start of each command, and again if that has a level.
pub fn set_level(level: Level) {
    let own = || Targets::new().with_target("banquet", LevelFilter::DEBUG);
    let targets = filter_of_variable().or((level == Level::Debug).then(own));
    IS_ON.store(targets.is_some(), Ordering::Relaxed);
    if let Some(targets) = targets {
        // A program that has a subscriber keeps it.
        let _ = tracing_subscriber::registry()
            .with(tracing_subscriber::fmt::layer().with_writer(mask::err))
            .with(dynamic_filter_fn(|_, _| IS_ON.load(Ordering::Relaxed)))
            .with(targets)
            .try_init();
    }
}
