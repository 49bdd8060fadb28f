//! Shows a run while it happens: a report on a thread of its own, so that a slow terminal slows
//! the run down only through the channel between them.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use banquet_core::config;
use banquet_core::run::{Cause, Event};
use banquet_system::os::terminal::{InputMode, are_streams_separate};
use tokio::runtime::Handle;
use tokio::sync::mpsc::Receiver;
use tokio::time::MissedTickBehavior;

use super::streams;
use crate::cli::args::Common;
use crate::report::formats::ci::{self, Server};
use crate::report::{Options, Report, SETTLE, Style};

/// How often the live view is drawn.
const REDRAW: Duration = Duration::from_millis(100);

/// How long an event may wait before `kitchen serve` can read it in the record.
const PUBLISH: Duration = Duration::from_millis(50);

/// Events that are handled before what was written is shown.
const BATCH: usize = 768;

/// The pause after each batch. Events that arrive meanwhile need no wake-up and no write of their own.
const PAUSE: Duration = Duration::from_millis(3);

/// How long there are no pauses after a full batch, because they would slow down a flood of output.
const FLOOD: Duration = Duration::from_millis(100);

/// How a run of up to `at_once` subjects is shown; log files go to `logs` in `kitchen`.
pub fn options(common: &Common, at_once: usize, kitchen: &Path) -> Options {
    let terminal = io::stdout().is_terminal();
    let server = streams::server();
    let ci = server != Server::None;
    let groups = matches!(server, Server::Github | Server::Gitlab);
    // Traces would tear the live view apart.
    let has_traces = common.level().0 == crate::report::Level::Debug;
    let style = match (
        terminal && !has_traces && !streams::dumb() && !groups,
        ci && at_once > 1,
    ) {
        (true, _) => Style::Live,
        (false, true) => Style::Blocks,
        (false, false) => Style::Lines,
    };
    Options {
        style,
        level: common.level().0,
        colours: streams::colours(common.color),
        concurrent: at_once > 1,
        logs: Some(kitchen.join("logs")),
        log_bytes: config::Report::default().log_bytes(),
        overwrite: common.log_overwrite.unwrap_or(true),
        columns: streams::columns(),
        program: file_variable() + &program(common.directory.as_deref()),
        ci: ci::Options {
            server,
            summary: summary(server),
            ..ci::Options::default()
        },
        // Build servers merge the two streams.
        has_separate_streams: !ci && are_streams_separate(),
        ..Options::default()
    }
}

/// Without it, a recommended command would run the test of another file.
fn file_variable() -> String {
    let file = std::env::var("KITCHEN_YAML")
        .ok()
        .filter(|it| cfg!(unix) && !it.is_empty());
    file.map(|it| format!("KITCHEN_YAML={} ", shell_words::quote(&it)))
        .unwrap_or_default()
}

/// How the kitchen was called, with the directory that it works in (`kitchen -C web`): commands
/// that are recommended work where this one was given.
pub fn program(directory: Option<&Path>) -> String {
    match directory {
        Some(directory) => format!(
            "kitchen -C {}",
            shell_words::quote(&directory.to_string_lossy())
        ),
        None => "kitchen".into(),
    }
}

/// The file of the job's summary.
pub fn summary(server: Server) -> Option<PathBuf> {
    let file = std::env::var_os("GITHUB_STEP_SUMMARY").filter(|file| !file.is_empty());
    file.filter(|_| server == Server::Github).map(PathBuf::from)
}

/// Reports events on `out` until their sender is gone; gives the most important cause of what failed.
pub fn show(
    mut options: Options,
    out: Box<dyn Write + Send>,
    runtime: Handle,
    mut events: Receiver<Event>,
) -> JoinHandle<Option<Cause>> {
    let secrets = super::mask::secrets();
    options.secrets = Some((secrets.clone(), secrets.count_forms()));
    std::thread::spawn(move || {
        let live = options.style == Style::Live;
        // An echoed `^C` would move the cursor, and a line of the live view would stay behind.
        let _quiet = live.then(InputMode::hide_control_keys);
        let mut report = Report::new(&options, out, Box::new(io::stderr()));
        runtime.block_on(async {
            let mut redraw = tokio::time::interval(REDRAW);
            let mut settle = tokio::time::interval(SETTLE);
            settle.set_missed_tick_behavior(MissedTickBehavior::Delay);
            let mut publish = tokio::time::interval(PUBLISH);
            publish.set_missed_tick_behavior(MissedTickBehavior::Delay);
            let mut flood_ends = Instant::now();
            loop {
                tokio::select! {
                    event = events.recv() => match event {
                        Some(event) => report.event(&event),
                        None => break,
                    },
                    _ = redraw.tick(), if live => report.flush_record(),
                    _ = settle.tick() => report.settle(),
                    _ = publish.tick(), if !live => report.flush_record(),
                }
                let waiting = std::iter::from_fn(|| events.try_recv().ok());
                let mut handled = 0;
                for event in waiting.take(BATCH) {
                    report.event(&event);
                    handled += 1;
                }
                report.flush();
                if handled == BATCH {
                    flood_ends = Instant::now() + FLOOD;
                } else if flood_ends < Instant::now() && !events.is_closed() {
                    std::thread::sleep(PAUSE);
                }
            }
        });
        report.flush();
        report.settle();
        report.close_logs();
        report.cause()
    })
}
