//! The table of a run that has ended: each cluster, its phases and its steps.

use std::collections::{BTreeSet, HashSet};

use banquet_core::run::{Cause, Outcome};
use banquet_core::verdict::progress::{Done, Progress, Subject};
use console::{measure_text_width, truncate_str};

use crate::report::lines::details::checks_idempotence;
use crate::report::lines::text::{
    AS_EXPECTED, UNCHANGED, action_title, is_routine, left_out, minutes, path, safe, short,
    short_member,
};

/// Columns of a table that is written to no terminal.
pub const COLUMNS: usize = 80;

/// Columns that notes have at least, where there are any.
const NOTES: usize = 18;

/// Columns of the result and the time, with the blanks around them.
const FIGURES: usize = 23;

/// The table of steps, in at most so many columns; none where a plain instance passed, as in Test
/// Kitchen. `brief`: of what passed one row only.
pub fn table(progress: &Progress, brief: bool, columns: usize) -> Vec<String> {
    let plain = |subject: &&Subject| !subject.cluster && subject.failures.is_empty();
    if progress.subjects.iter().all(|subject| plain(&subject)) {
        return Vec::new();
    }
    rows(progress, brief, columns)
}

/// One row for each cluster and instance, except for those whose index is in `left_out`.
pub fn subjects(progress: &Progress, left_out: &HashSet<usize>, columns: usize) -> Vec<String> {
    let subjects = progress.subjects.iter().enumerate();
    let rows: Vec<Row> = subjects
        .filter(|(index, _)| !left_out.contains(index))
        .map(|(_, subject)| head(subject, &progress.run.platforms))
        .collect();
    fitted(&rows, columns)
}

/// The table, also of plain instances.
pub fn rows(progress: &Progress, brief: bool, columns: usize) -> Vec<String> {
    let platforms = &progress.run.platforms;
    let mut rows = Vec::new();
    for subject in &progress.subjects {
        rows.push(head(subject, platforms));
        let again = subject.done.iter().any(|done| done.attempts > 1);
        let all = subject.cluster && (!brief || again);
        if all || !subject.failures.is_empty() {
            rows.extend(steps(subject, platforms));
        } else {
            // What was left out of a block was not tested, which no brevity hides.
            let partly = |done: &&Done| matches!(done.outcome, Outcome::Partly(_));
            let partly = subject.done.iter().filter(partly);
            rows.extend(partly.map(|done| row(subject, done, platforms)));
        }
    }
    fitted(&rows, columns)
}

/// What, how it ended, how long it took, what else there is to say.
struct Row {
    what: String,
    how: &'static str,
    took: String,
    note: String,
}

/// Rows as lines: titles and notes are cut where a line would be too long.
fn fitted(rows: &[Row], columns: usize) -> Vec<String> {
    let widest = |text: fn(&Row) -> &str| {
        let widths = rows.iter().map(|row| measure_text_width(text(row)));
        widths.max().unwrap_or(0)
    };
    let room = columns.saturating_sub(FIGURES + widest(|row| &row.note).min(NOTES));
    let width = widest(|row| &row.what).min(room);
    let notes = columns.saturating_sub(width + FIGURES);
    let line = |row: &Row| {
        let what = truncate_str(&row.what, width, "…");
        let gap = width.saturating_sub(measure_text_width(&what));
        let note = truncate_str(&row.note, notes, "…");
        let (how, took) = (row.how, &row.took);
        let line = format!("{what}{:gap$}  {how:<9} {took:>9}  {note}", "");
        line.trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

fn head(subject: &Subject, platforms: &[String]) -> Row {
    let (how, took, note) = match &subject.ended {
        Some((Outcome::Skipped(reason), _)) => ("skipped", String::new(), reason.clone()),
        Some((outcome, took)) => (how(outcome), minutes(*took), String::new()),
        None => ("not ended", String::new(), String::new()),
    };
    Row {
        what: safe(short(&subject.name, platforms), false).into_owned(),
        how,
        took,
        note: safe(&note, false).into_owned(),
    }
}

/// The phases before the steps, the steps in order, those that were not reached, the phases after.
fn steps(subject: &Subject, platforms: &[String]) -> Vec<Row> {
    let done = &subject.done;
    let in_step = |done: &Done| !done.place.step.is_empty();
    let first = done.iter().position(in_step).unwrap_or(done.len());
    let end = done
        .iter()
        .rposition(in_step)
        .map_or(first, |last| last + 1);
    // Blocks end after the steps in them, and are listed before.
    let mut steps: Vec<&Done> = done[first..end].iter().collect();
    steps.sort_by(|a, b| a.place.step.cmp(&b.place.step));
    let mut rows = phases(subject, &done[..first], platforms);
    rows.extend(rounds(&steps).map(|round| {
        let row = row(subject, round.shown, platforms);
        let is_expected = round.forgiven && subject.has_failed_as_expected(&round.shown.place.step);
        Row {
            how: match (is_expected, round.forgiven) {
                (true, _) => "expected",
                (_, true) => "allowed",
                _ => row.how,
            },
            note: match (round.times, row.note) {
                _ if is_expected => AS_EXPECTED.into(),
                (2.., note) if note.is_empty() => format!("{} times", round.times),
                (_, note) => note,
            },
            ..row
        }
    }));
    if !subject.failures.is_empty() {
        let reached: HashSet<usize> = steps
            .iter()
            .filter_map(|it| it.place.step.first().copied())
            .collect();
        let meant: HashSet<usize> = subject
            .items
            .iter()
            .filter_map(|it| it.parse().ok())
            .collect();
        let rest = subject
            .titles()
            .filter(|(number, _)| meant.contains(number) && !reached.contains(number));
        rows.extend(rest.map(|(number, title)| Row {
            what: format!("  {number} {}", safe(title, false)),
            how: "not run",
            took: String::new(),
            note: String::new(),
        }));
    }
    rows.extend(phases(subject, &done[end..], platforms));
    rows
}

/// A step that was done several times, by the rounds or attempts of a block around it.
struct Round<'a> {
    /// The last one that failed where the block failed, else the last one.
    shown: &'a Done,
    times: usize,
    /// It failed, and the block around it did not.
    forgiven: bool,
}

/// Each of `steps`, which are sorted by their paths, once.
fn rounds<'a>(steps: &'a [&Done]) -> impl Iterator<Item = Round<'a>> {
    let good = |done: &&&Done| {
        matches!(
            done.outcome,
            Outcome::Passed | Outcome::Reused(_) | Outcome::Allowed(_)
        )
    };
    let good: HashSet<&[usize]> = steps
        .iter()
        .filter(good)
        .map(|it| &it.place.step[..])
        .collect();
    let equal = |a: &&Done, b: &&Done| a.place.step == b.place.step && a.what == b.what;
    steps.chunk_by(equal).map(move |times| {
        let failed = |done: &&&Done| matches!(done.outcome, Outcome::Failed(_));
        let step = &times[0].place.step;
        let forgiven = (1..step.len()).any(|depth| good.contains(&step[..depth]));
        let last = &times[times.len() - 1];
        let shown = match times.iter().rev().find(failed) {
            Some(failed) if !forgiven => failed,
            _ => last,
        };
        Round {
            shown,
            times: times.len(),
            forgiven: forgiven && failed(&shown),
        }
    })
}

/// Actions outside of steps: one row an action, which took as long as the slowest member; open
/// where anything but passing at once is to be reported.
fn phases(subject: &Subject, done: &[Done], platforms: &[String]) -> Vec<Row> {
    let mut actions: Vec<&str> = Vec::new();
    for done in done {
        if !actions.contains(&done.what.as_str()) {
            actions.push(&done.what);
        }
    }
    let mut rows = Vec::new();
    for action in actions {
        let members: Vec<&Done> = done.iter().filter(|it| it.what == action).collect();
        let failed = |it: &&&Done| matches!(it.outcome, Outcome::Failed(_));
        if is_routine(action) && !members.iter().any(|done| failed(&done)) {
            continue;
        }
        if let [one] = members[..] {
            rows.push(row(subject, one, platforms));
            continue;
        }
        let plain = |it: &&Done| it.outcome == Outcome::Passed && it.attempts <= 1;
        let distinct = |done: &mut dyn Iterator<Item = &&Done>| {
            done.map(|it| &it.place.instance)
                .collect::<BTreeSet<_>>()
                .len()
        };
        let slowest = members.iter().map(|done| done.duration).max();
        let worst = members.iter().find(failed).unwrap_or(&members[0]);
        rows.push(Row {
            what: format!("  {}", action_title(action)),
            how: how(&worst.outcome),
            took: minutes(slowest.unwrap_or_default()),
            note: match (
                distinct(&mut members.iter().filter(failed)),
                distinct(&mut members.iter()),
            ) {
                (0, 1) => String::new(),
                (0, all) => format!("{all} members"),
                (failed, all) => format!("{failed} of {all} members"),
            },
        });
        if !members.iter().all(plain) {
            rows.extend(members.iter().map(|done| {
                let row = row(subject, done, platforms);
                let what = format!("  {}", row.what);
                Row { what, ..row }
            }));
        }
    }
    rows
}

fn row(subject: &Subject, done: &Done, platforms: &[String]) -> Row {
    let indent = "  ".repeat(done.place.step.len().max(1));
    let what = match (&done.place.step[..], &done.place.instance) {
        ([], Some(instance)) if *instance != subject.name => {
            format!(
                "{} {}",
                action_title(&done.what),
                short_member(instance, &subject.name, platforms)
            )
        }
        ([], _) => action_title(&done.what).into(),
        (step, _) => format!("{} {}", path(step), done.what),
    };
    let note = match done.attempts {
        0 | 1 => match &done.outcome {
            Outcome::Reused(since) => format!("valid since {since:.0}"),
            Outcome::Passed
                if subject.expecting_step(&done.place.step) == Some(&done.place.step) =>
            {
                AS_EXPECTED.into()
            }
            Outcome::Partly(left) => left_out(left),
            Outcome::Passed if checks_idempotence(subject, &done.place.step) => UNCHANGED.into(),
            _ if checks_idempotence(subject, &done.place.step) => "idempotence check".into(),
            _ => String::new(),
        },
        attempts if done.outcome == Outcome::Passed => format!("{attempts} attempts: flaky"),
        attempts => format!("{attempts} attempts"),
    };
    Row {
        what: format!("{indent}{}", safe(&what, false)),
        how: how(&done.outcome),
        took: minutes(done.duration),
        note,
    }
}

fn how(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Passed => "passed",
        Outcome::Reused(_) => "reused",
        Outcome::Partly(_) => "partly run",
        Outcome::Allowed(_) => "allowed",
        Outcome::Failed(failure) if failure.cause == Cause::Interrupted => "stopped",
        Outcome::Failed(_) => "FAILED",
        Outcome::Skipped(_) => "skipped",
    }
}
