//! The check `list-append`. The crate adya finds the anomalies. This module gives it only histories
//! that it can judge, because it passes those that it cannot.

mod isolation;
pub(crate) mod steps;

use std::collections::{HashMap, HashSet};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use adya::{Anomaly, Opts, Report, Valid, Workload};

use crate::check::Verdict;
use crate::history::{History, Outcome};
pub use isolation::Isolation;
use steps::Transactions;

/// The limit for finding an example among transactions that depend on each other in a cycle.
const CYCLE_SEARCH: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(50);

/// Dependencies that the checker may have to store: about 400 MB.
const MAX_DEPENDENCIES: usize = 20_000_000;

/// As many as a verdict has witnesses.
const SHOWN_STEPS: usize = 8;

/// Explanations leave out longer lists, in bytes.
const LONGEST_LIST: usize = 600;

pub(crate) fn check(
    history: &History,
    level: Isolation,
    give_up: &dyn Fn() -> bool,
) -> Result<Verdict, String> {
    let transactions = Transactions::parse(history)?;
    let unexpected = check_values(&transactions)?;
    check_size(&transactions)?;
    let report = run_checker(transactions.to_checker(), level, give_up)?;
    let prohibited = adya::model::prohibited_by(&[level.name()]);
    let found = report
        .anomalies
        .iter()
        .filter(|(kind, _)| prohibited.contains(*kind));
    let examples = found.clone().flat_map(|(_, examples)| examples);
    if let Some(example) =
        examples.min_by_key(|it| (it.kind.ends_with("cycle-exists"), it.ops.len()))
    {
        let kinds = Vec::from_iter(found.map(|(kind, all)| format!("{kind} ({})", all.len())));
        let why = format!(
            "not {}: {}\n{}",
            level.name(),
            kinds.join(", "),
            explain(example)
        );
        let witnesses = example
            .ops
            .iter()
            .map(|index| transactions.all[*index as usize].0);
        return Ok(Verdict::broken(why, witnesses));
    }
    if let Some(verdict) = unexpected {
        return Ok(verdict);
    }
    if transactions.reads().all(|(_, _, list)| list.is_empty()) {
        return Err("no transaction has read an appended value".into());
    }
    if report.valid != Valid::True {
        let reason = report.anomalies.values().flatten().next();
        return Err(reason.map(|it| it.explanation.clone()).unwrap_or_default());
    }
    let acknowledged = history
        .operations
        .iter()
        .filter(|it| it.outcome == Outcome::Ok);
    Ok(Verdict::Holds(acknowledged.count()))
}

/// The checker assumes that each value is appended exactly once. Returns the verdict on a read of a
/// value that nobody appended.
fn check_values(transactions: &Transactions<'_>) -> Result<Option<Verdict>, String> {
    if let Some(operation) = transactions.find_register_step() {
        return Err(format!(
            "it knows only appends and reads of lists, but not `{operation}`"
        ));
    }
    let (mut appended, name) = (HashSet::new(), |id| transactions.names.get(id));
    for (_, key, value) in transactions.appends() {
        if !appended.insert((key, value)) {
            let (key, value) = (name(key), name(value));
            return Err(format!(
                "key {key}: {value} is appended twice; each attempt needs new values"
            ));
        }
    }
    Ok(transactions.reads().find_map(|(read, key, list)| {
        let value = list.iter().find(|it| !appended.contains(&(key, **it)))?;
        let why = format!(
            "key {}: {} was read, but nobody appended it",
            name(key),
            name(*value)
        );
        Some(Verdict::broken(why, [read]))
    }))
}

/// The checker links each append that nobody has seen with each of the longest reads of its key.
fn check_size(transactions: &Transactions<'_>) -> Result<(), String> {
    let mut appends: HashMap<_, usize> = HashMap::new();
    for (operation, key, _) in transactions.appends() {
        *appends.entry(key).or_default() += usize::from(operation.outcome != Outcome::Fail);
    }
    let mut longest: HashMap<_, usize> = HashMap::new();
    for (_, key, list) in transactions.reads() {
        let length = longest.entry(key).or_default();
        *length = list.len().max(*length);
    }
    let reads = transactions
        .reads()
        .filter(|(_, key, list)| list.len() == longest[key]);
    let unseen = reads.filter_map(|(_, key, list)| appends.get(&key)?.checked_sub(list.len()));
    if unseen.fold(0, usize::saturating_add) > MAX_DEPENDENCIES {
        return Err("too many appends were never read: move on to new keys more often".into());
    }
    Ok(())
}

/// The checker cannot be interrupted. After `give_up`, its thread runs to its end and nobody waits for it.
fn run_checker(
    history: adya::History,
    level: Isolation,
    give_up: &dyn Fn() -> bool,
) -> Result<Report, String> {
    let options = Opts {
        models: vec![level.name().into()],
        timeout: CYCLE_SEARCH,
        ..Opts::default()
    };
    let (sender, receiver) = mpsc::channel();
    let work = move || drop(sender.send(adya::check(&history, Workload::ListAppend, &options)));
    std::thread::Builder::new()
        .spawn(work)
        .map_err(|error| format!("start the checker: {error}"))?;
    while !give_up() {
        match receiver.recv_timeout(POLL) {
            Ok(report) => return Ok(report),
            Err(RecvTimeoutError::Disconnected) => return Err("the checker has crashed".into()),
            Err(RecvTimeoutError::Timeout) => {}
        }
    }
    Err("the search needs too much time: use a shorter history, or a longer time limit".into())
}

/// Names the transactions in the order of the witnesses, and says what contradicts the level.
fn explain(anomaly: &Anomaly) -> String {
    let mut indices = Vec::from_iter(anomaly.ops.iter().take(SHOWN_STEPS));
    indices.sort_unstable();
    indices.dedup();
    let names = Vec::from_iter(indices.iter().map(|it| format!("T{it}")));
    let mut lines = match anomaly.detail["steps"].as_array() {
        Some(steps) => Vec::from_iter(steps.iter().take(SHOWN_STEPS).map(|step| {
            let why = match step["rel"].as_str() {
                Some("realtime") => "it ended before the other began",
                Some("process") => "one process ran them in this order",
                _ => step["why"].as_str().unwrap_or_default(),
            };
            format!(
                "T{} comes before T{}, because {why}",
                step["from"], step["to"]
            )
        })),
        None => {
            // Whole words only: a part of a secret would not be masked.
            let words = anomaly.explanation.split(' ');
            let words = words.map(|it| if it.len() > LONGEST_LIST { "…" } else { it });
            vec![Vec::from_iter(words).join(" ")]
        }
    };
    lines.extend((names.len() > 1).then(|| format!("These are {}:", names.join(", "))));
    format!("An example of {}:\n  {}", anomaly.kind, lines.join("\n  "))
}

/// Whether a transaction that began at `moment` or later has read a list.
pub(crate) fn reads_since(history: &History, moment: u64) -> bool {
    Transactions::parse(history).is_ok_and(|it| it.reads().any(|(read, ..)| read.times.0 >= moment))
}

/// Levels without real time allow reads of any old state, so a lost append contradicts none of them.
pub(crate) fn describe_missing_appends(history: &History) -> Option<String> {
    let transactions = Transactions::parse(history).ok()?;
    let last_reads: HashMap<_, _> = transactions
        .reads()
        .map(|(read, key, list)| (key, (read.call, list)))
        .collect();
    let seen = last_reads
        .iter()
        .flat_map(|(key, (_, list))| list.iter().map(|value| (*key, *value)));
    let seen: HashSet<_> = seen.collect();
    let mut missing = transactions.appends().filter(|(append, key, value)| {
        last_reads
            .get(key)
            .is_some_and(|(call, _)| append.end < *call)
            && !seen.contains(&(*key, *value))
    });
    let (_, key, value) = missing.next()?;
    let (key, value, count) = (
        transactions.names.get(key),
        transactions.names.get(value),
        missing.count() + 1,
    );
    Some(format!(
        "the last reads lack {count} of the appends that were acknowledged before them, such as {value} of key {key}"
    ))
}
