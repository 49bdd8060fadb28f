//! `kitchen report --judge`: applies today's rules to a stored run.

use std::path::Path;

use banquet_core::record::{EVENTS, Entry, Provenance};
use banquet_core::verdict::Ended;
use banquet_core::verdict::stored::{Error, judge_again};
use tempfile::TempDir;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::records;
use crate::cli::terminal::mask;
use crate::report::stored::judge::write_judged;
use crate::report::{Replay, safe};

const TESTS: [&str; 2] = ["test", "verify"];

/// The folder that `run` names. Without `run`, the newest test, because a `destroy` often follows it.
pub(super) fn find_test(run: Option<&str>) -> Result<Option<Entry>, CliError> {
    if let Some(folder) = run {
        // The folder gives the run its name, and `.` has none.
        let folder = Path::new(".").join(folder.trim_end_matches(EVENTS));
        return Ok(folder.canonicalize().ok().and_then(Entry::of));
    }
    let mut entries = records::open()?.list();
    entries.retain(|entry| {
        Provenance::read(&entry.events()).is_none_or(|tested| {
            TESTS.contains(&tested.command.as_str()) || tested.command == "explore"
        })
    });
    Ok(entries.into_iter().max_by_key(|entry| entry.at))
}

/// The result reads its record from the directory. Without `gate`, the run keeps its own strictness.
pub(super) fn judge(
    entry: &Entry,
    stored: Replay,
    gate: Option<bool>,
) -> Result<(TempDir, Replay), CliError> {
    let refuse = |exit, reason: String| {
        let message = format!("run {} cannot be judged again: {reason}", entry.run);
        CliError::new(
            exit,
            message,
            [
                "`kitchen report` in its project shows the stored verdict. For a new one, run the test again.",
            ],
        )
    };
    let Some(mut tested) = stored.tested else {
        return Err(refuse(Exit::Usage, Error::NotStored.to_string()));
    };
    let is_new_gate = gate == Some(true) && !tested.gate;
    tested.gate = gate.unwrap_or(tested.gate);
    if let Some(reason) = find_obstacle(&tested, is_new_gate) {
        return Err(refuse(Exit::Usage, reason));
    }
    if !stored.ending.finished || stored.ending.unreadable_lines() > 0 {
        return Err(refuse(
            Exit::Infrastructure,
            "its record is unfinished or damaged".into(),
        ));
    }
    let results = judge_again(&entry.events(), tested.gate).map_err(|error| match error {
        Error::NotStored => refuse(Exit::Usage, error.to_string()),
        _ => refuse(Exit::Infrastructure, error.to_string()),
    })?;
    for subject in &stored.verdict.subjects {
        let name = &subject.name;
        match results.get(name) {
            Some(result) => {
                for note in &result.notes {
                    say(&format!("{name}: {note}"));
                }
            }
            None if subject.result == Ended::Passed => {
                return Err(refuse(Exit::Infrastructure, Error::Incomplete.to_string()));
            }
            None => say(&format!(
                "{name} did not pass all of its steps, so it keeps its result."
            )),
        }
    }
    if is_new_gate {
        say(
            "The run was not a gate: warnings about its files did not stop it, and commands outside of multisuites ran without `set -e`.",
        );
    }
    let failed = |error| CliError::failed(Exit::Infrastructure, "copy the record", error);
    let directory = tempfile::tempdir().map_err(failed)?;
    let copy = directory.path().join(EVENTS);
    write_judged(&entry.events(), &results, &copy).map_err(failed)?;
    let mut replay = Replay::read(&copy).map_err(failed)?;
    replay.locate_files(&stored.verdict.run, &entry.events());
    // The old failure has kept the others from running, so their results are missing.
    let mut subjects = replay.verdict.subjects.iter();
    if replay.verdict.result == Ended::Passed
        && let Some(skipped) = subjects.find(|subject| subject.result == Ended::Skipped)
    {
        return Err(refuse(
            Exit::Usage,
            format!("it has skipped {}", skipped.name),
        ));
    }
    replay.tested = Some(tested);
    Ok((directory, replay))
}

fn find_obstacle(tested: &Provenance, is_new_gate: bool) -> Option<String> {
    let command = tested.command.as_str();
    if !TESTS.contains(&command) {
        return Some(format!(
            "it is a run of `{command}`, and not of `test` or `verify`"
        ));
    }
    let is_whole = command == "test" && tested.partial.is_empty();
    let called = [&[command.to_owned()][..], &tested.partial]
        .concat()
        .join(" ");
    (is_new_gate && !is_whole)
        .then(|| format!("a gate needs all steps on new machines, and this was `{called}`"))
}

fn say(text: &str) {
    mask::note(&safe(&format!("$$$$$$ {text}"), false));
}
