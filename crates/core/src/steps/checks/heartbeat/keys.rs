//! The keys of `heartbeat`.

use std::time::Duration;

use crate::step::*;
use crate::steps::checks::http::{HTTP_BODY, HTTP_STATUS, HttpCheck};
use crate::steps::checks::https::{CA_FILE, INSECURE};
use crate::steps::steady::{STEADY, Steady};
use crate::verdict::rules::heartbeat::Limits;

pub(super) const KEYS: &[Key] = keys! {
    /// A URL that must answer.
    http: Either(&[Text, Object(keys! {
        /// The URL that is requested.
        url: Text, required;
        /// The method.
        method: Text, default "GET";
        HTTP_STATUS; HTTP_BODY; CA_FILE; INSECURE;
    })]);
    /// `HOST:PORT` that must accept connections.
    tcp: Text;
    /// A command that must exit with 0.
    exec: Text;
    /// The same as `exec`.
    command: Text;
    /// The suite that sends the requests.
    from: Text, default "the workstation";
    /// Time between two requests.
    every: DURATION, default "1s";
    /// Number of requests.
    count: Count, default "until the steps have ended";
    /// A request without an answer after this time is lost.
    timeout: DURATION, default "2s";
    /// Number of requests that can wait for an answer at the same time. Further requests start
    /// later, and their latency grows.
    concurrency: U16, default "1000";
    /// Number of requests that can be lost.
    allow_failures: Count, default "0; with `max_outage` alone any number";
    /// Longest time from a lost request to the next one with an answer. Losses that recur for longer
    /// fail too.
    max_outage: DURATION, default "any";
    /// Limit of the p99 latency: 99% of the answers must arrive within this time.
    max_latency: DURATION, default "any";
    STEADY;
};

/// An answer that takes longer is lost, unless the heartbeat says otherwise.
const TIMEOUT: Duration = Duration::from_secs(2);

const PROBES: [&str; 4] = key_names(KEYS);

/// The settings of a heartbeat.
/// A question that is asked over and over, by the suite of its step or by the workstation.
#[derive(Serialize, Clone)]
pub(crate) struct Heartbeat {
    pub probe: Probe,
    /// From one question to the next, however late answers are.
    pub every: Duration,
    /// So many questions; none: until the steps beside it end.
    pub count: Option<u64>,
    /// At most so many unanswered questions at once; further ones wait, and count as late.
    pub concurrency: usize,
    /// An answer that takes longer is lost.
    pub timeout: Duration,
    #[serde(flatten)]
    pub limits: Limits,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub steady: Option<Steady>,
}

/// A question. Texts may hold expressions.
#[derive(Serialize, Clone)]
pub(crate) enum Probe {
    Http(HttpCheck),
    /// A connection to `HOST:PORT`.
    Tcp(String),
    /// A command that must exit with 0.
    Exec(String),
}

pub(super) fn read_heartbeat(fields: &mut Fields<'_, '_>) -> Result<Heartbeat, Incomplete> {
    let probe = read_probe(fields)?;
    let every = fields.duration("every").unwrap_or(Duration::from_secs(1));
    if every < Duration::from_micros(100) {
        return Err(incomplete(
            "`every` of a heartbeat must be 0.1ms or more",
            "write `every: 50ms`",
        ));
    }
    let count = fields.number::<i64>("count");
    if count.is_some_and(|count| count < 1) {
        return Err(incomplete(
            "`count` of a heartbeat must be 1 or more",
            "leave it out to go on until the steps end",
        ));
    }
    let concurrency = fields.number::<u16>("concurrency").unwrap_or(1000);
    if concurrency == 0 {
        return Err(incomplete(
            "`concurrency` of a heartbeat must be 1 or more",
            "leave it out for 1000",
        ));
    }
    Ok(Heartbeat {
        probe,
        every,
        count: count.map(i64::cast_unsigned),
        concurrency: concurrency.into(),
        timeout: fields.span("timeout").unwrap_or(TIMEOUT),
        steady: Steady::read(fields),
        limits: Limits {
            allow_failures: fields.number::<u32>("allow_failures").map(u64::from),
            max_outage: fields.duration("max_outage"),
            max_latency: fields.span("max_latency"),
        },
    })
}

fn read_probe(fields: &mut Fields<'_, '_>) -> Result<Probe, Incomplete> {
    let given: Vec<_> = PROBES
        .into_iter()
        .filter(|key| fields.take(key).is_some())
        .collect();
    let probe = match given.as_slice() {
        ["http"] => HttpCheck::read(fields).map(Probe::Http),
        ["tcp"] => fields.text("tcp").map(Probe::Tcp),
        [key @ ("exec" | "command")] => fields.command(key).map(Probe::Exec),
        _ => None,
    };
    probe.ok_or_else(|| {
        incomplete(
            "a heartbeat asks one question",
            "give one of `http: URL`, `tcp: HOST:PORT`, `exec: COMMAND`",
        )
    })
}
