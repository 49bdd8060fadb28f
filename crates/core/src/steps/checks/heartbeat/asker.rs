//! The process that asks over the network: this same program, started anew behind the words that
//! lead into the members' network, so that nothing that the run does delays a question.
//!
//! It reads a [`Task`] as a line of JSON, asks until it has asked all or its standard input ends,
//! and writes a [`Sample`] as a line of JSON whenever a question has ended. An empty line has it ask at
//! once.

use std::ffi::OsString;
use std::io::{self, BufRead, Write};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use banquet_sdk::wording;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::event::Sample;
use crate::event::seconds::now;
use crate::step::clock::micros;
use crate::step::*;
use crate::steps::checks::http::check_answer;
use crate::steps::checks::http::{self, Question};

/// First argument of a process that asks and is not a kitchen.
pub const ASKER: &str = "__heartbeat";

/// What is to be asked, and how often.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Task {
    pub target: SocketAddr,
    /// None: a connection is answer enough.
    pub http: Option<Http>,
    pub every: Duration,
    pub count: Option<u64>,
    pub concurrency: usize,
    pub timeout: Duration,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Http {
    pub question: Question,
    pub status: Option<u16>,
    /// A regular expression, valid.
    pub body: Option<String>,
}

/// Asks, if the arguments (without the program's name) say so: then the program has no other work.
/// It calls this before anything else.
pub fn asker_main(mut arguments: impl Iterator<Item = OsString>) -> Option<io::Result<()>> {
    (arguments.next()? == ASKER).then(ask)
}

fn ask() -> io::Result<()> {
    // Each question that waits for its answer has a connection.
    banquet_system::os::raise_open_files_limit();
    let mut line = String::new();
    std::io::stdin().lock().read_line(&mut line)?;
    let task: Task = serde_json::from_str(&line)?;
    let body = match task.http.as_ref().and_then(|http| http.body.as_deref()) {
        Some(text) => Some(probe::pattern(text).map_err(std::io::Error::other)?),
        None => None,
    };
    if let Some(encryption) = task
        .http
        .as_ref()
        .and_then(|http| http.question.encryption.as_ref())
    {
        encryption.preload().map_err(io::Error::other)?;
    }
    let task = Arc::new((task, body));
    let (wake, woken) = mpsc::channel();
    std::thread::spawn(move || {
        // Whatever ends the input ends the questions.
        for _line in std::io::stdin().lock().lines().map_while(Result::ok) {
            let _ = wake.send(Wake::Ask);
        }
        let _ = wake.send(Wake::Stop);
    });
    let (beats, mut due) = tokio::sync::mpsc::unbounded_channel();
    let pace = task.clone();
    let pacer = std::thread::spawn(move || keep_pace(&pace.0, &woken, &beats));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let slots = Arc::new(Semaphore::new(task.0.concurrency));
        let mut asked = JoinSet::new();
        loop {
            tokio::select! {
                biased;
                beat = due.recv() => match beat {
                    Some(beat) => drop(asked.spawn(one(task.clone(), slots.clone(), beat))),
                    None => break,
                },
                Some(sample) = asked.join_next() => print(&sample?)?,
            }
        }
        while let Some(sample) = asked.join_next().await {
            print(&sample?)?;
        }
        Ok::<(), std::io::Error>(())
    })?;
    pacer
        .join()
        .map_err(|_| std::io::Error::other("the pace was lost"))
}

/// What ends the wait for the next question.
enum Wake {
    /// Ask at once.
    Ask,
    /// Ask no more.
    Stop,
}

/// A moment at which a question is to be asked.
struct Beat {
    number: u64,
    due: Instant,
    /// The same in microseconds since 1970.
    planned: u64,
}

/// Signals each moment when it comes, by a thread of its own: the runtime's clock is too coarse.
fn keep_pace(
    task: &Task,
    woken: &mpsc::Receiver<Wake>,
    beats: &tokio::sync::mpsc::UnboundedSender<Beat>,
) {
    let (started, at) = (Instant::now(), now());
    for number in 0..task.count.unwrap_or(u64::MAX) {
        let nanos = task.every.as_nanos().saturating_mul(number.into());
        let offset = Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX));
        let due = started + offset;
        let (due, planned) = match woken.recv_timeout(due.saturating_duration_since(Instant::now()))
        {
            Err(RecvTimeoutError::Timeout) => (due, at + micros(offset)),
            Ok(Wake::Ask) => (Instant::now(), now()),
            _ => return,
        };
        let beat = Beat {
            number,
            due,
            planned,
        };
        if beats.send(beat).is_err() {
            return;
        }
    }
}

async fn one(task: Arc<(Task, Option<regex::Regex>)>, slots: Arc<Semaphore>, beat: Beat) -> Sample {
    let (task, body) = &*task;
    let _slot = slots.acquire().await;

    let late = micros(beat.due.elapsed());
    let error = match tokio::time::timeout(task.timeout, put(task, body.as_ref())).await {
        Ok(answered) => answered.err(),
        Err(_) => Some(format!("no answer within {}", wording::time(task.timeout))),
    };
    Sample {
        number: beat.number,
        planned: beat.planned,
        late,
        took: micros(beat.due.elapsed()),
        error,
    }
}

async fn put(task: &Task, body: Option<&regex::Regex>) -> Result<(), String> {
    let stream = TcpStream::connect(task.target).await.map_err(|error| {
        let error = error.to_string();
        format!(
            "connect to {}: {}",
            task.target,
            wording::without_os_codes(&error)
        )
    })?;
    let Some(http) = &task.http else {
        return Ok(());
    };
    let _ = stream.set_nodelay(true);
    let answer = http::ask(Box::new(stream), &http.question)
        .await
        .map_err(|error| error.message)?;
    check_answer(&answer, http.status, body).map_or(Ok(()), Err)
}

fn print(sample: &Sample) -> std::io::Result<()> {
    let mut line = serde_json::to_vec(sample)?;
    line.push(b'\n');
    std::io::stdout().lock().write_all(&line)
}
