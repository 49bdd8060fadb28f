//! Reads the output of a container from the engine.

use std::sync::Mutex;

use banquet_macros::async_trait;
use banquet_sdk::{Line, Output, OutputPosition, Result, Stream};
use banquet_system::process::LineSplitter;
use bollard::container::LogOutput;
use bollard::query_parameters::LogsOptionsBuilder;
use futures::StreamExt;
use jiff::Timestamp;

use crate::containers::find;
use crate::engine::client::{Engine, lock};
use crate::engine::errors::gone;

const NANOS_PER_SECOND: i128 = 1_000_000_000;
const START_NOTED_WITHIN: i128 = 10 * NANOS_PER_SECOND;
/// The number of lines that are kept of a container that is removed after a failed start.
const KEPT_LINES: &str = "200";

/// See [`Services::read_output`](banquet_sdk::Services::read_output).
pub async fn read(
    engine: &Engine,
    container: &str,
    position: &mut OutputPosition,
    follow: bool,
    output: &dyn Output,
) -> Result<()> {
    let start = match *position {
        OutputPosition::After(time) => time,
        OutputPosition::Beginning => 0,
        OutputPosition::LastStart => last_start(engine, container).await?,
        OutputPosition::End => {
            let options = LogsOptionsBuilder::default().tail("1");
            let mut last = OutputPosition::After(0);
            copy(engine, container, options, &mut last, &banquet_sdk::Discard).await?;
            *position = last;
            return Box::pin(read(engine, container, position, follow, output)).await;
        }
    };
    *position = OutputPosition::After(start);
    let since = i32::try_from(start / NANOS_PER_SECOND).unwrap_or_default();
    let options = LogsOptionsBuilder::default().since(since).follow(follow);
    copy(engine, container, options, position, output).await
}

/// The last lines of a container, or none if they cannot be read.
pub async fn last_lines(engine: &Engine, container: &str) -> Vec<Line> {
    let (lines, options) = (
        Lines::default(),
        LogsOptionsBuilder::default().tail(KEPT_LINES),
    );
    let _ = copy(
        engine,
        container,
        options,
        &mut OutputPosition::After(0),
        &lines,
    )
    .await;
    std::mem::take(&mut *lock(&lines.0))
}

/// The engine notes the start after the process runs, so the first lines can be older than that. The
/// end of the run before is exact, but the engine keeps it only while the container runs.
async fn last_start(engine: &Engine, container: &str) -> Result<i128> {
    let found = find::inspect(engine, container).await?.ok_or_else(gone)?;
    let state = found.state.unwrap_or_default();
    let time = |text: Option<String>| Some(text?.parse::<Timestamp>().ok()?.as_nanosecond());
    let start = match state.running {
        Some(true) => time(state.finished_at),
        _ => time(state.started_at).map(|it| it - START_NOTED_WITHIN),
    };
    Ok(start.unwrap_or_default().max(0))
}

/// `since` has only whole seconds, so lines up to `position` are skipped here.
async fn copy(
    engine: &Engine,
    container: &str,
    options: LogsOptionsBuilder,
    position: &mut OutputPosition,
    output: &dyn Output,
) -> Result<()> {
    let start = match *position {
        OutputPosition::After(time) => time,
        _ => 0,
    };
    let options = options.stdout(true).stderr(true).timestamps(true).build();
    let mut pieces = engine.docker.logs(container, Some(options));
    let mut streams = [Stream::Out, Stream::Err].map(|it| (it, LineSplitter::default()));
    let mut newest = start;
    while let Some(piece) = pieces.next().await {
        let piece = piece.map_err(engine.doing("read the output of the container"))?;
        let (stream, splitter) =
            &mut streams[usize::from(matches!(piece, LogOutput::StdErr { .. }))];
        let (time, bytes) = split_time(piece.as_ref()).unwrap_or((newest, piece.as_ref()));
        if time <= start {
            continue;
        }
        for text in splitter.push(bytes) {
            output
                .line(Line {
                    stream: *stream,
                    text,
                })
                .await;
        }
        newest = newest.max(time);
        *position = OutputPosition::After(newest);
    }
    for (stream, mut splitter) in streams {
        if let Some(text) = splitter.finish() {
            output.line(Line { stream, text }).await;
        }
    }
    Ok(())
}

fn split_time(piece: &[u8]) -> Option<(i128, &[u8])> {
    let end = piece.iter().take(40).position(|byte| *byte == b' ')?;
    let time: Timestamp = std::str::from_utf8(&piece[..end]).ok()?.parse().ok()?;
    Some((time.as_nanosecond(), &piece[end + 1..]))
}

#[derive(Default)]
struct Lines(Mutex<Vec<Line>>);

#[async_trait]
impl Output for Lines {
    async fn line(&self, line: Line) {
        lock(&self.0).push(line);
    }
}
