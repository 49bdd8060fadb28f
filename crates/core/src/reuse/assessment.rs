//! How much of a test is still valid, and why the rest runs.

use std::path::Path;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk_tools::tool::lookup::shown;
use jiff::Timestamp;

use super::failed::FailedRun;
use super::inputs::{Inputs, Reader, differences};
use super::point::{Marks, Point};
use super::stage::{Stage, stages};
use crate::plan::and_more;
use crate::snapshots::Snapshot;

/// So many changes are named in a reason.
const NAMED: usize = 3;

/// Machines from which a test can go on.
#[derive(Clone, Debug)]
pub struct Start {
    pub(crate) point: Point,
    /// None: the machines are there.
    pub snapshot: Option<Snapshot>,
}

/// What a test can reuse.
#[derive(Debug)]
pub struct Assessment {
    /// The last checkpoint is before the first stage that always runs.
    pub stages: Vec<Stage>,
    /// The valid starts, the best first.
    pub starts: Vec<Start>,
    /// The inputs of each stage.
    pub inputs: Vec<Inputs>,
    /// For each stage, what differs from the earlier run that is most like this one.
    pub changes: Vec<Vec<String>>,
    /// Why a run whose inputs are the same is not used.
    loss: Option<String>,
}

impl Assessment {
    /// Reads all inputs, and changes nothing. `run` is empty outside of a run.
    pub async fn of(reader: &mut Reader<'_>, run: &str) -> Self {
        let mut it = Self {
            stages: stages(reader.task),
            starts: Vec::new(),
            inputs: Vec::new(),
            changes: Vec::new(),
            loss: None,
        };
        for stage in &it.stages {
            it.inputs.push(reader.read(stage, run).await);
        }
        if let Some(first) = it
            .inputs
            .iter()
            .position(|it| it.refusal.is_some())
            .filter(|first| *first < it.kept())
        {
            it.stages[first..]
                .iter_mut()
                .for_each(|stage| stage.is_checkpoint = false);
            if first > 1 {
                it.stages[first - 1].is_checkpoint = true;
            }
        }
        let (store, name) = (reader.store, reader.task.subject.name());
        let marks = Marks::of(&store.project.kitchen(), name);
        let living = Point::read(&marks.current).map(|point| Start {
            point,
            snapshot: None,
        });
        let saved = store.of(name).into_iter().filter(Snapshot::is_complete);
        let saved = saved.filter_map(|it| {
            Some(Start {
                point: Point::read(&it.point_file())?,
                snapshot: Some(it),
            })
        });
        let mut all: Vec<_> = living.into_iter().chain(saved).collect();
        all.sort_by_cached_key(|start| {
            std::cmp::Reverse((it.same(&start.point), start.point.stages.len()))
        });
        if let Some(nearest) = all.first() {
            it.changes = it.differences(&nearest.point, reader);
        }
        let failed = FailedRun::read(&marks);
        if let Some(index) = failed.and_then(|failed| failed.unchanged_stage(&it.inputs)) {
            let title = &it.stages[index].title;
            it.loss = Some(format!(
                "`{title}` failed with the same inputs, and only new machines can confirm a pass"
            ));
            return it;
        }
        for start in all {
            let length = start.point.stages.len();
            if it.same(&start.point) < length || !(1..=it.kept()).contains(&length) {
                continue;
            }
            match usable(&start, reader).await {
                Ok(()) => it.starts.push(start),
                Err(why) => it.loss = Some(why),
            }
        }
        it
    }

    /// The number of stages up to the last checkpoint.
    pub fn kept(&self) -> usize {
        Stage::count_kept(&self.stages)
    }

    /// The number of first stages whose inputs are those of `point`.
    fn same(&self, point: &Point) -> usize {
        self.inputs
            .iter()
            .zip(&point.stages)
            .take_while(|(now, then)| now.hashes == then.inputs.hashes)
            .count()
    }

    fn differences(&self, point: &Point, reader: &Reader<'_>) -> Vec<Vec<String>> {
        let (root, files) = (
            &reader.store.project.root,
            differences(&point.files, &reader.files.seen),
        );
        let explain = |name: &String, now: &Inputs| {
            let top = name
                .strip_prefix("file ")
                .or((name == "the project").then_some(""))
                .map(|it| root.join(it));
            let below = files
                .iter()
                .map(Path::new)
                .filter(|it| top.as_ref().is_some_and(|top| it.starts_with(top)))
                .filter(|path| name != "the project" || reader.is_part_of_project(path));
            let below: Vec<_> = below
                .map(|it| format!("file {}", shown(it, root)))
                .collect();
            if below.is_empty() {
                vec![format!(
                    "{name}{}",
                    now.places.get(name).map_or("", String::as_str)
                )]
            } else {
                below
            }
        };
        let pairs = self.inputs.iter().zip(&point.stages);
        pairs
            .map(|(now, then)| {
                let mut changed = now.changed(&then.inputs);
                // A file that a changed step has begun or ceased to read need not have changed itself.
                let is_cause = |name: &&String| {
                    let is_file = name.starts_with("file ") || *name == "the project";
                    !is_file
                        || (now.hashes.contains_key(*name)
                            && then.inputs.hashes.contains_key(*name))
                };
                if changed.iter().any(is_cause) {
                    changed.retain(is_cause);
                }
                changed
                    .into_iter()
                    .flat_map(|name| explain(name, now))
                    .collect()
            })
            .collect()
    }

    /// Gives up the best start, which has turned out to be of no use.
    pub(crate) fn give_up(&mut self, why: String) {
        self.starts.remove(0);
        self.loss = Some(why);
    }

    /// Says since when the stage at `index` is valid, or why it runs.
    pub fn reason(&self, index: usize) -> String {
        if let Some(done) = self
            .starts
            .first()
            .and_then(|it| it.point.stages.get(index))
        {
            return format!("valid since {:.0}", done.at);
        }
        let refused = self.inputs[..=index]
            .iter()
            .position(|it| it.refusal.is_some());
        let changed = self.changes.iter().position(|it| !it.is_empty());
        let own = self.changes.get(index).map_or(&[][..], Vec::as_slice);
        let title = |other: usize| &self.stages[other].title;
        let why = match (&self.inputs[index].refusal, refused, changed) {
            (Some(why), ..) => why.clone(),
            (_, Some(other), _) => format!("`{}` before it always runs", title(other)),
            _ if index >= self.kept() => "no checkpoint follows it".into(),
            _ if !own.is_empty() => {
                let (named, others) = own.split_at(own.len().min(NAMED));
                format!("{}{} changed", named.join(", "), and_more(others.len()))
            }
            (.., Some(other)) if other < index => format!("`{}` before it changed", title(other)),
            (.., Some(other)) if self.loss.is_none() => format!(
                "`{}` changed, and no checkpoint is between them",
                title(other)
            ),
            _ => self
                .loss
                .clone()
                .unwrap_or_else(|| "no earlier run was kept".into()),
        };
        format!("runs because {why}")
    }
}

async fn usable(start: &Start, reader: &Reader<'_>) -> Result<(), String> {
    let limit = reader.store.matrix.keeping.reuse_for;
    match Duration::try_from(Timestamp::now().duration_since(start.point.stages[0].at)) {
        Err(_) => return Err("the clock was set back since the earlier run".into()),
        Ok(age) if age > limit => {
            return Err(format!(
                "the earlier run is older than {} (`reuse: {{for}}`)",
                time(limit)
            ));
        }
        Ok(_) => {}
    }
    let Some(snapshot) = &start.snapshot else {
        return Ok(());
    };
    snapshot
        .check(&reader.task.subject)
        .and(reader.store.size(snapshot).await)
        .map(drop)
        .map_err(|it| it.message)
}
