//! Chooses one record for each shard, and decides whether they are of the same test.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use banquet_core::record::Provenance;
use banquet_core::verdict::Ended;
use jiff::SignedDuration;

use super::repetition::list_standing_failures;
use super::search::Candidate;

/// Without an id of the build, shards that began further apart get a warning.
const USUAL_SPREAD: SignedDuration = SignedDuration::from_hours(6);

/// With these options a run reaches the end of the test, so they may repeat a shard.
const CONTINUATIONS: [&str; 3] = ["--resume", "--reuse", "--no-recreate"];

#[derive(Default)]
pub(super) struct Choice<'a> {
    pub records: Vec<&'a Candidate>,
    pub warnings: BTreeSet<String>,
}

impl<'a> Choice<'a> {
    /// `found` has the records of each argument, the newest first. `current` is the build that merges.
    pub fn make(found: &'a [Vec<Candidate>], current: &Provenance) -> Result<Self, String> {
        let mut choice = Self::default();
        choice.take_newest_shards(found)?;
        for records in found {
            choice.take_whole_runs(records);
        }
        let mut known = Vec::new();
        for record in choice.records.clone() {
            let path = record.path.display();
            let Some(tested) = &record.tested else {
                choice.warn(format!(
                    "{path} is from an older kitchen, and does not say what it has tested."
                ));
                continue;
            };
            for (other_path, other) in &known {
                refuse_difference((other_path, other), (&path, tested))?;
                choice
                    .warnings
                    .extend(find_doubt(other, tested).map(Into::into));
            }
            known.push((path, tested.clone()));
        }
        let foreign = known
            .iter()
            .filter(|it| current.build.is_some() && it.1.build != current.build);
        for (path, tested) in foreign {
            let (build, own) = (shown(tested.build.as_ref()), shown(current.build.as_ref()));
            if tested.build.is_some() && tested.pipeline == current.pipeline {
                return Err(format!(
                    "this is build {own}, but {path} is from build {build}; to merge it anyway, set KITCHEN_BUILD_ID={build}"
                ));
            }
            choice.warn(format!("This is build {own}, but shards are from another pipeline or from none (build: {build})."));
        }
        choice.check_spread();
        Ok(choice)
    }

    fn warn(&mut self, text: String) {
        self.warnings.insert(text);
    }

    /// Takes one record from each directory of runs that has no shards.
    fn take_whole_runs(&mut self, records: &'a [Candidate]) {
        let mut stores: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in records.iter().filter(|record| record.shard.is_none()) {
            stores
                .entry(record.runs_directory())
                .or_default()
                .push(record);
        }
        for runs in stores.values() {
            self.take_one(runs);
        }
    }

    /// `runs` are sorted from the newest. Returns whether that one counts.
    fn take_one(&mut self, runs: &[&'a Candidate]) -> bool {
        let taken = list_standing_failures(runs)
            .into_iter()
            .next()
            .unwrap_or(runs[0]);
        self.records.push(taken);
        let is_newest = taken.path == runs[0].path;
        if !is_newest {
            self.warn(format!(
                "{} counts, because the later runs have left out what failed in it.",
                taken.path.display()
            ));
        }
        is_newest
    }

    fn take_newest_shards(&mut self, found: &'a [Vec<Candidate>]) -> Result<(), String> {
        let mut shards = Vec::from_iter(
            found
                .iter()
                .flatten()
                .filter_map(|it| Some((it, it.shard.as_ref()?))),
        );
        shards.sort_by_key(|(record, _)| std::cmp::Reverse(record.started));
        let Some(&(_, newest)) = shards.first() else {
            return Ok(());
        };
        let has_same_selection = |it: &Candidate| {
            it.shard
                .as_ref()
                .is_none_or(|it| it.of == newest.of && it.subjects == newest.subjects)
        };
        // Each directory of runs belongs to an agent or a project, whose last result must not be left out.
        let mut stores = BTreeSet::new();
        for (record, _) in shards
            .iter()
            .filter(|(it, _)| it.is_named || stores.insert(it.runs_directory()))
        {
            let (first, second) = (record.path.display(), shards[0].0.path.display());
            if !has_same_selection(record) {
                return Err(format!(
                    "the records are parts of different selections\n{first}\n{second}"
                ));
            }
            let both = record.tested.as_ref().zip(shards[0].0.tested.as_ref());
            if let Some((one, other)) = both.filter(|(one, other)| one.build == other.build) {
                refuse_difference((&first, one), (&second, other))?;
            }
        }
        let all: Vec<_> = shards.iter().map(|(record, _)| *record).collect();
        if let Some(failed) = list_standing_failures(&all)
            .iter()
            .find(|run| !has_same_selection(run))
        {
            return Err(format!(
                "the newest shards are of another selection, which leaves out what failed in {}",
                failed.path.display()
            ));
        }
        let mut attempts: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (record, shard) in shards.iter().filter(|(it, _)| has_same_selection(it)) {
            attempts
                .entry(shard.number)
                .or_default()
                .push((*record, *shard));
        }
        for (number, attempts) in attempts {
            let ((last, shard), name) = (attempts[0], format!("{number}/{}", newest.of));
            let mut starts = shards
                .iter()
                .filter_map(|(it, _)| Some((it, it.last_attempt(shard)?)));
            if starts.any(|(it, start)| {
                Some(start) > last.started && !it.is_attempt_recorded(shard, start)
            }) {
                self.warn(format!(
                    "The last job of shard {name} has left no record. Earlier ones do not count."
                ));
                continue;
            }
            let runs: Vec<_> = attempts.iter().map(|(record, _)| *record).collect();
            let is_replaced = self.take_one(&runs);
            for earlier in runs.iter().filter(|run| run.started < last.started) {
                if has_failed_in_same_build(earlier, last)? && is_replaced {
                    self.warn(format!(
                        "Shard {name} was repeated after a failure. Its newest record counts."
                    ));
                }
            }
        }
        Ok(())
    }

    fn check_spread(&mut self) {
        let unidentified = self
            .records
            .iter()
            .filter(|it| it.tested.as_ref().is_none_or(|it| it.build.is_none()));
        let starts = unidentified.filter_map(|it| it.started);
        let spread = starts
            .clone()
            .min()
            .zip(starts.max())
            .map(|(first, last)| last.duration_since(first));
        if let Some(spread) = spread.filter(|it| *it > USUAL_SPREAD) {
            let hours = spread.as_hours();
            self.warn(format!("The shards began {hours} hours apart, and name no build. Set KITCHEN_BUILD_ID in each job."));
        }
    }
}

/// Fails if a weaker test of the same build would take the place of that failure.
fn has_failed_in_same_build(earlier: &Candidate, last: &Candidate) -> Result<bool, String> {
    let [one, other] = [earlier, last].map(|run| run.tested.clone().unwrap_or_default());
    let has_failed = one.build == other.build
        && earlier
            .verdict()
            .is_some_and(|verdict| verdict.result == Ended::Failed);
    if has_failed && one.build.is_some() {
        refuse_difference(
            (&earlier.path.display(), &one),
            (&last.path.display(), &other),
        )?;
    }
    Ok(has_failed)
}

fn shown(value: Option<&String>) -> &str {
    value.map_or("none", String::as_str)
}

/// Each argument has the path of a record, and what that has tested.
fn refuse_difference(
    one: (&impl Display, &Provenance),
    other: (&impl Display, &Provenance),
) -> Result<(), String> {
    find_difference(one.1, other.1).map_or(Ok(()), |difference| {
        Err(format!(
            "the records are not of the same test: they have {difference}\n{}\n{}",
            one.0, other.0
        ))
    })
}

fn shared_digest(tested: &Provenance) -> Option<&String> {
    tested.shared_digest.as_ref().or(tested.digest.as_ref())
}

fn find_difference(one: &Provenance, other: &Provenance) -> Option<String> {
    let command = |it: &Provenance| {
        let partial = it
            .partial
            .iter()
            .map(String::as_str)
            .filter(|it| !CONTINUATIONS.contains(it));
        let words = [it.command.as_str()]
            .into_iter()
            .chain(it.gate.then_some("--gate"))
            .chain(partial);
        Some(format!("`{}`", Vec::from_iter(words).join(" ")))
    };
    let are_builds_comparable =
        one.pipeline == other.pipeline || one.build.is_none() || other.build.is_none();
    let properties = [
        (
            "the commits",
            &one.commit,
            &other.commit,
            one.commit.is_some() && other.commit.is_some(),
        ),
        (
            "kitchen files with the digests",
            &one.digest,
            &other.digest,
            shared_digest(one) != shared_digest(other),
        ),
        (
            "the builds",
            &one.build,
            &other.build,
            are_builds_comparable,
        ),
        ("the commands", &command(one), &command(other), true),
    ];
    let (name, one, other, _) = properties
        .into_iter()
        .find(|(_, one, other, counts)| *counts && one != other)?;
    Some(format!(
        "{name} {} and {}",
        shown(one.as_ref()),
        shown(other.as_ref())
    ))
}

/// For records without a difference.
fn find_doubt(one: &Provenance, other: &Provenance) -> Option<&'static str> {
    if one.build != other.build {
        Some(
            "The shards are from several pipelines, whose builds cannot be compared. Give them one KITCHEN_BUILD_ID.",
        )
    } else {
        (one.commit != other.commit).then_some("Only some of the shards name their commit.")
    }
}
