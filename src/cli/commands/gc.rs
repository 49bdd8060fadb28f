//! `kitchen gc`: what earlier runs of the project left behind.

use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use banquet_core::leftovers::{Class, How, Outcome, Row, Silent, remove, survey};
use banquet_core::plan::Strays;
use banquet_core::snapshots::Store;
use banquet_core::state::{ClusterRecord, Found, Lock, tidy};
use banquet_sdk::Error;
use banquet_sdk::values::parse_duration;
use banquet_sdk_tools::Secrets;
use clap::Args;
use serde_json::{Value, json};

use super::snapshot;
use crate::cli::args::Common;
use crate::cli::error::{CliError, no_colour, plugin};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::table;
use crate::cli::terminal::table::{Cell, GREEN, WHITE};
use crate::cli::terminal::{mask, streams};
use crate::report::safe;

#[derive(Args, Clone, Debug)]
pub struct Gc {
    /// Remove what is listed
    #[arg(short, long)]
    pub yes: bool,
    /// Only what is older than this: 90m, 6h, 2d
    #[arg(long, value_name = "DURATION", value_parser = parse)]
    pub older_than: Option<Duration>,
    /// Also the machines that states know, unless a process uses them, and built images
    #[arg(short, long)]
    pub all: bool,
    /// Print JSON, which also lists what is still in use
    #[arg(short, long)]
    pub json: bool,
    /// Longest time for a driver to list or remove something
    #[arg(long, value_name = "DURATION", value_parser = parse, default_value = "2m")]
    pub timeout: Duration,
    #[command(flatten)]
    pub common: Common,
}

/// A length of time on the command line.
pub fn parse(text: &str) -> Result<Duration, String> {
    parse_duration(text).map_err(|error| {
        let usual = "write a number with a unit: 90m, 6h, 2d";
        error.reason().unwrap_or(usual).to_owned()
    })
}

/// Lists what was left behind, or removes it.
pub fn gc(gc: &Gc) -> Result<Exit, CliError> {
    let loaded = Loaded::read_for_removal(&gc.common)?;
    let how = How {
        remove: gc.yes,
        all: gc.all,
        older_than: gc.older_than,
        limit: gc.timeout,
    };
    let kitchen = loaded.session.project().kitchen();
    for message in tidy(&kitchen) {
        streams::say(format_args!("       {message}"));
    }
    crate::cli::newer_files::note_all(&loaded.session);
    let has_snapshots = snapshots(gc, &loaded)?;
    let strays = loaded.session.strays();
    let (rows, silent) = runtime()?.block_on(async {
        let found = survey(
            loaded.session.project(),
            loaded.session.matrix(),
            &strays,
            loaded.session.registry(),
            how.limit,
        )
        .await;
        let rows = remove(
            loaded.session.project(),
            loaded.session.matrix(),
            found.things,
            how,
        )
        .await;
        rows.map(|rows| (rows, found.silent))
    })?;
    let secrets = mask::secrets();
    let mut out = io::BufWriter::new(if gc.json {
        mask::json_out()
    } else {
        mask::out()
    });
    if gc.json {
        let things: Vec<Value> = rows.iter().map(|row| as_json(row, secrets)).collect();
        let silent: Vec<Value> = silent.iter().map(|it| silent_json(it, secrets)).collect();
        let all =
            json!({"project": loaded.session.project().id, "things": things, "silent": silent});
        writeln!(out, "{:#}", mask::json(all))?;
    } else {
        let complete = !has_snapshots && !silent.iter().any(|it| it.used);
        print(gc, &rows, complete, &mut out)?;
        for cluster in records(&loaded, &strays) {
            writeln!(out, "       {}", forget_record(gc, &loaded, cluster)?)?;
        }
    }
    out.flush()?;
    drop(out);
    let mut exit = Exit::Success;
    for silent in &silent {
        exit = worse(exit, silence(silent, gc, secrets));
    }
    for row in &rows {
        if let Outcome::Failed(error) = &row.outcome {
            let error = plugin(&shown(row), &masked(error, secrets));
            if !gc.json {
                error.print(gc.common.color);
            }
            exit = worse(exit, error.exit);
        }
    }
    Ok(exit)
}

/// Names or removes the snapshots that are half, over a limit, or of nothing that the configuration
/// has. Returns whether there were any.
fn snapshots(gc: &Gc, loaded: &Loaded) -> Result<bool, CliError> {
    let (store, mut any) = (loaded.session.snapshots(), false);
    for subject in store.subjects() {
        let which = |store: Store<'_>| {
            let mut all = if gc.all || store.subject(&subject).is_none() {
                store.of(&subject)
            } else {
                store.surplus(&subject, &[])
            };
            all.retain(|it| {
                gc.older_than.is_none_or(|age| {
                    std::time::SystemTime::from(it.saved)
                        .elapsed()
                        .is_ok_and(|it| it >= age)
                })
            });
            all
        };
        if which(store).is_empty()
            || matches!(
                Lock::look(&store.project.kitchen(), &subject)?,
                Found::Held(_)
            )
        {
            continue;
        }
        any = true;
        if gc.yes {
            snapshot::remove(loaded, &subject, false, which)?;
        }
        for left in which(store) {
            mask::note(&format!(
                "       `--yes` removes snapshot {} of {subject}.",
                safe(&left.name, false)
            ));
        }
    }
    Ok(any)
}

/// The clusters of which nothing but a record is left.
fn records<'a>(loaded: &'a Loaded, strays: &'a Strays) -> impl Iterator<Item = &'a str> {
    let kitchen = loaded.session.project().kitchen();
    let mut kept = ClusterRecord::names(&kitchen);
    kept.retain(|name| ClusterRecord::check_format(&kitchen, name).is_ok());
    let clusters = strays.clusters.iter().filter(|it| it.members.is_empty());
    let names = clusters.map(|it| it.name.as_str());
    names.filter(move |name| kept.iter().any(|it| it == name))
}

/// Removes the record of a cluster where that was asked for; gives what is to be said of it.
fn forget_record(gc: &Gc, loaded: &Loaded, cluster: &str) -> Result<String, CliError> {
    let kitchen = loaded.session.project().kitchen();
    if !gc.yes {
        return Ok(format!("Left behind: the record of cluster {cluster}."));
    }
    let lock = Lock::take(&kitchen, cluster, "gc", None)?;
    ClusterRecord::remove(&kitchen, cluster)?;
    drop(lock);
    Ok(format!("Removed the record of cluster {cluster}."))
}

/// The more important of two, as of the failures of a run (docs/exit-codes.md).
fn worse(one: Exit, other: Exit) -> Exit {
    use Exit::{Config, Infrastructure, Internal, Interrupted, Success, Timeout};
    let order = [
        Success,
        Infrastructure,
        Timeout,
        Config,
        Interrupted,
        Internal,
    ];
    let rank = |exit| order.iter().position(|it| *it == exit);
    if rank(other) > rank(one) { other } else { one }
}

/// Reports a driver that did not answer: a failure where the configuration uses it.
fn silence(silent: &Silent, gc: &Gc, secrets: &Secrets) -> Exit {
    let whom = format!("driver {}", silent.driver);
    let error = plugin(&whom, &masked(&silent.error, secrets));
    if silent.used {
        if !gc.json {
            error.print(gc.common.color);
        }
        error.exit
    } else {
        if !gc.json {
            let (whom, why) = (&silent.driver, &silent.error.message);
            streams::say(format_args!(
                "       Not asked, and not used here: driver {whom}: {}",
                secrets.mask(why)
            ));
        }
        Exit::Success
    }
}

fn masked(error: &Error, secrets: &Secrets) -> Error {
    let mut error = error.clone();
    error.message = safe(&secrets.mask(&error.message), false).into_owned();
    error
}

/// `complete`: every driver of the configuration has answered.
fn print(gc: &Gc, rows: &[Row], complete: bool, out: &mut impl Write) -> io::Result<()> {
    let some = |wanted: fn(&Outcome) -> bool| rows.iter().filter(move |row| wanted(&row.outcome));
    for row in some(|outcome| matches!(outcome, Outcome::Removed)) {
        writeln!(out, "       Removed {} of {}", shown(row), whose(row))?;
    }
    let left: Vec<&Row> = some(|outcome| matches!(outcome, Outcome::Left)).collect();
    if !left.is_empty() {
        let colours = match gc.common.color {
            Some(wanted) => wanted,
            None => io::stdout().is_terminal() && !no_colour(),
        };
        table::print(&table_of(&left), colours, out)?;
    }
    for row in rows {
        if let Outcome::Held(by) = &row.outcome {
            writeln!(out, "       Kept {}: {}", shown(row), safe(by, false))?;
        }
    }
    let count = |wanted: fn(&Outcome) -> bool| some(wanted).count();
    let removed = count(|outcome| matches!(outcome, Outcome::Removed));
    let failed = count(|outcome| matches!(outcome, Outcome::Failed(_)));
    match (left.len(), removed + failed) {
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
    if young > 0 {
        writeln!(
            out,
            "       Left behind, but not older than asked for: {young}."
        )?;
    }
    let kept = |wanted: fn(&Class) -> bool| {
        let kept = some(|outcome| matches!(outcome, Outcome::Kept));
        kept.filter(|row| row.class.as_ref().is_some_and(wanted))
            .count()
    };
    for (count, said) in [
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

fn table_of(rows: &[&Row]) -> Vec<Vec<Cell>> {
    let head = ["Resource", "Driver", "Of", "Run", "Age", "Why"];
    let head = head.map(|title| (title.to_owned(), GREEN)).to_vec();
    let cells = rows.iter().map(|row| {
        let orphan = &row.thing.orphan;
        let run: String = orphan.identity.run.chars().take(8).collect();
        let why = row.class.as_ref().map(ToString::to_string);
        let cells = [
            shown(row),
            row.thing.asked.name.clone(),
            whose(row),
            run,
            orphan.age.map_or("?".into(), ago),
            why.unwrap_or_default(),
        ];
        cells.map(|text| (text, WHITE)).to_vec()
    });
    std::iter::once(head).chain(cells).collect()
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

fn as_json(row: &Row, secrets: &Secrets) -> Value {
    let orphan = &row.thing.orphan;
    let identity = &orphan.identity;
    let (outcome, message) = match &row.outcome {
        Outcome::Left => ("left", None),
        Outcome::Removed => ("removed", None),
        Outcome::Failed(error) => ("failed", Some(secrets.mask(&error.message).into_owned())),
        Outcome::Young => ("young", None),
        Outcome::Kept => ("kept", None),
        Outcome::Held(by) => ("held", Some(by.clone())),
    };
    json!({
        "resource": orphan.resource,
        "driver": row.thing.asked.name,
        "cluster": identity.cluster,
        "instance": (!identity.instance.is_empty()).then_some(&identity.instance),
        "run": identity.run,
        "age": orphan.age,
        "class": row.class.as_ref().map(Class::word),
        "outcome": outcome,
        // The earlier names of `class` and `outcome`, which scripts still read.
        "standing": row.class.as_ref().map(Class::word),
        "fate": outcome,
        "message": message,
    })
}

fn silent_json(silent: &Silent, secrets: &Secrets) -> Value {
    json!({
        "driver": silent.driver,
        "used": silent.used,
        "message": secrets.mask(&silent.error.message),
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
        let one = worse(Exit::Success, Exit::Timeout);
        assert_eq!(worse(one, Exit::Infrastructure), Exit::Timeout);
        assert_eq!(worse(one, Exit::Config), Exit::Config);
        assert_eq!(worse(Exit::Success, Exit::Success), Exit::Success);
    }
}
