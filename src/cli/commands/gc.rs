//! `kitchen gc`: what earlier runs of the project left behind.

use std::io::{self, Write};
use std::time::Duration;

use banquet_core::Session;
use banquet_core::leftovers::{Class, How, Outcome, Row};
use banquet_core::run::Cause;
use banquet_core::state::tidy;
use banquet_sdk::Error;
use clap::Args;

use crate::cli::args::{Common, duration};
use crate::cli::checkouts;
use crate::cli::error::{CliError, cause_of, plugin};
use crate::cli::exit::Exit;
use crate::cli::exploration::Exploration;
use crate::cli::loaded::{Loaded, note_newer_files, working_directory};
use crate::cli::runtime::runtime;
use crate::cli::snapshots;
use crate::cli::terminal::table::{self, Cell};
use crate::cli::terminal::{mask, streams};
use crate::report::safe;

#[derive(Args, Clone, Debug)]
pub struct Gc {
    /// Remove what is listed
    #[arg(short, long)]
    pub yes: bool,
    /// Only what is older than this: 90m, 6h, 2d
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub older_than: Option<Duration>,
    /// Also the machines that states know, unless a process uses them, built images and named snapshots
    #[arg(short, long)]
    pub all: bool,
    /// Print JSON, which also lists what is still in use
    #[arg(short, long)]
    pub json: bool,
    /// Longest time for a driver to list or remove something
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "2m")]
    pub timeout: Duration,
    #[command(flatten)]
    pub common: Common,
}

/// Lists what was left behind, or removes it.
pub fn gc(gc: &Gc) -> Result<Exit, CliError> {
    let recent_checkouts = match gc.older_than {
        Some(age) => checkouts::list_recent(&working_directory()?, age),
        None => Vec::new(),
    };
    let exploration = Exploration::find(&gc.common)?;
    let stand_in = exploration.as_ref().filter(|found| !found.has_own_file);
    if stand_in.is_some_and(|found| found.is_running) {
        let message = "an exploration is running, and removes its machines when it ends";
        return Err(CliError::new(
            Exit::Infrastructure,
            message,
            ["Run `kitchen gc` after it."],
        ));
    }
    let loaded = Loaded::read_for_removal(stand_in.map_or(&gc.common, |found| &found.common))?;
    let how = How {
        remove: gc.yes,
        all: gc.all,
        older_than: gc.older_than,
        limit: gc.timeout,
    };
    let session = &loaded.session;
    for message in tidy(&session.project().kitchen()) {
        streams::say(format_args!("       {message}"));
    }
    note_newer_files(session.newer_files());
    let has_snapshots = collect_snapshots(session, how)?;
    let garbage = runtime()?.block_on(session.collect_garbage(how))?;
    if gc.json {
        mask::print_json(&garbage)?;
    } else {
        let mut out = io::BufWriter::new(mask::out());
        let complete = !has_snapshots && !garbage.silent.iter().any(|it| it.used);
        print(gc, &garbage.things, complete, &mut out)?;
        for cluster in &garbage.records {
            if gc.yes {
                session.remove_cluster_record(cluster)?;
                writeln!(out, "       Removed the record of cluster {cluster}.")?;
            } else {
                writeln!(out, "       Left behind: the record of cluster {cluster}.")?;
            }
        }
        out.flush()?;
    }
    if gc.yes {
        checkouts::remove_unused(session.project(), &recent_checkouts);
    } else {
        checkouts::name_unused(session.project(), &recent_checkouts);
    }
    let mut causes = Vec::new();
    for silent in &garbage.silent {
        let driver = format!("driver {}", silent.driver);
        if silent.used {
            causes.push(report_failure(gc, &driver, &silent.error));
        } else if !gc.json {
            let why = &silent.error.message;
            mask::note(&format!(
                "       Not asked, and not used here: {driver}: {why}"
            ));
        }
    }
    for row in &garbage.things {
        if let Outcome::Failed(error) = &row.outcome {
            causes.push(report_failure(gc, &shown(row), error));
        }
    }
    Ok(worst_exit(causes))
}

/// Names or removes the surplus snapshots that no process uses. Returns whether there were any.
fn collect_snapshots(session: &Session, how: How) -> Result<bool, CliError> {
    let (store, mut any) = (session.snapshots(), false);
    for subject in store.subjects() {
        let surplus = || session.surplus_snapshots(&subject, how);
        if !session.can_collect_snapshots(&subject, how)? {
            continue;
        }
        any = true;
        if how.remove {
            snapshots::remove(store, &subject, false, surplus)?;
        }
        for left in surplus() {
            let name = safe(&left.name, false);
            mask::note(&format!(
                "       `--yes` removes snapshot {name} of {subject}."
            ));
        }
    }
    Ok(any)
}

/// The most important failure decides, as in a run (docs/reference/exit-codes.md).
fn worst_exit(causes: Vec<Cause>) -> Exit {
    causes.into_iter().max().map_or(Exit::Success, Exit::from)
}

/// Prints the error of a driver, unless the JSON has it. Returns its cause.
fn report_failure(gc: &Gc, subject: &str, error: &Error) -> Cause {
    let mut error = error.clone();
    error.message = safe(&mask::secrets().mask(&error.message), false).into_owned();
    if !gc.json {
        plugin(subject, &error).print(gc.common.color);
    }
    cause_of(&error)
}

/// `complete`: every driver of the configuration has answered.
fn print(gc: &Gc, rows: &[Row], complete: bool, out: &mut impl Write) -> io::Result<()> {
    let some = |wanted: fn(&Outcome) -> bool| rows.iter().filter(move |row| wanted(&row.outcome));
    for row in some(|outcome| matches!(outcome, Outcome::Removed)) {
        writeln!(out, "       Removed {} of {}", shown(row), whose(row))?;
    }
    let left = some(|outcome| matches!(outcome, Outcome::Left));
    let (left, colours) = (left.map(cells).collect(), streams::colours(gc.common.color));
    let titles = ["Resource", "Driver", "Of", "Run", "Age", "Why"];
    table::print_titled(&titles, left, colours, out)?;
    for row in rows {
        if let Outcome::Held(by) = &row.outcome {
            writeln!(out, "       Kept {}: {}", shown(row), safe(by, false))?;
        }
    }
    let count = |wanted: fn(&Outcome) -> bool| some(wanted).count();
    let removed = count(|outcome| matches!(outcome, Outcome::Removed));
    let failed = count(|outcome| matches!(outcome, Outcome::Failed(_)));
    match (count(|it| matches!(it, Outcome::Left)), removed + failed) {
        (0, 0) if complete => writeln!(out, "       Nothing was left behind.")?,
        (0, 0) => writeln!(
            out,
            "       Nothing was found, but not every driver answered."
        )?,
        (0, _) => writeln!(out, "       Removed: {removed}, failed: {failed}.")?,
        (left, _) => writeln!(
            out,
            "       Left behind: {left}. `kitchen gc --yes` removes it, as `kitchen destroy` does, without hooks."
        )?,
    }
    let young = count(|outcome| matches!(outcome, Outcome::Young));
    let kept = |wanted: fn(&Class) -> bool| {
        let kept = some(|outcome| matches!(outcome, Outcome::Kept));
        kept.filter(|row| row.class.as_ref().is_some_and(wanted))
            .count()
    };
    for (count, said) in [
        (young, "Left behind, but not older than asked for: {}."),
        (
            kept(|it| matches!(it, Class::InUse)),
            "Still in use: {}. `kitchen destroy` removes it; `kitchen gc --all` counts it here.",
        ),
        (
            kept(|it| matches!(it, Class::Cached)),
            "Kept to be used again: {}. `kitchen gc --all` counts it here.",
        ),
        (
            kept(|it| matches!(it, Class::Unreadable)),
            "Kept, since the state of its instance cannot be read: {}.",
        ),
    ] {
        if count > 0 {
            writeln!(out, "       {}", said.replace("{}", &count.to_string()))?;
        }
    }
    Ok(())
}

fn cells(row: &Row) -> Vec<Cell> {
    let orphan = &row.thing.orphan;
    table::plain([
        shown(row),
        row.thing.asked.name.clone(),
        whose(row),
        orphan.identity.run.chars().take(8).collect(),
        orphan.age.map_or("?".into(), ago),
        row.class.iter().map(Class::to_string).collect(),
    ])
}

/// The resource, as it may stand on a terminal: engines let others choose names.
fn shown(row: &Row) -> String {
    safe(&row.thing.orphan.resource, false).into_owned()
}

/// `app-host/web-host`, or the one of them that there is.
fn whose(row: &Row) -> String {
    let identity = &row.thing.orphan.identity;
    match (&identity.cluster, identity.instance.as_str()) {
        (Some(cluster), "") => cluster.clone(),
        (Some(cluster), instance) => format!("{cluster}/{instance}"),
        (None, "") => "the project".to_owned(),
        (None, instance) => instance.to_owned(),
    }
}

/// Seconds, as people say them.
fn ago(seconds: u64) -> String {
    let units = [(86_400, "d"), (3_600, "h"), (60, "min")];
    let unit = units.iter().find(|(unit, _)| seconds >= 2 * unit);
    unit.map_or(format!("{seconds} s"), |(unit, name)| {
        format!("{} {name}", seconds / unit)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_as_people_say_them() {
        for (seconds, said) in [
            (0, "0 s"),
            (119, "119 s"),
            (120, "2 min"),
            (7_199, "119 min"),
            (7_200, "2 h"),
            (172_799, "47 h"),
            (200_000, "2 d"),
        ] {
            assert_eq!(ago(seconds), said);
        }
    }

    #[test]
    fn the_most_important_failure_is_the_exit_code() {
        let after_timeout = |cause| worst_exit(vec![Cause::Timeout, cause]);
        assert_eq!(after_timeout(Cause::Infrastructure), Exit::Timeout);
        assert_eq!(after_timeout(Cause::Config), Exit::Config);
        assert_eq!(worst_exit(Vec::new()), Exit::Success);
    }
}
