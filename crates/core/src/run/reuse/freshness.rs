//! Remembers the inputs of steps from run to run, so that `--resume` and `--reuse` notice stale evidence.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use banquet_system::private;
use serde::{Deserialize, Serialize};

use crate::event::{Cause, Failure};
use crate::matrix::{Cluster, StepNode};
use crate::plan::Subject;
use crate::reuse::{FailedRun, Files, Marks, Stage, is_step_text, stages};
use crate::run::engine::job::Job;
use crate::state::{ClusterRecord, Format};
use crate::verdict::rules::Fact;

/// The hashes of the inputs of each numbered step that has passed on the machines that are kept.
#[derive(Serialize, Deserialize)]
struct ResumeInputs {
    #[serde(default, skip_serializing)]
    format: u32,
    key: [u8; 32],
    steps: BTreeMap<usize, BTreeMap<String, String>>,
}

impl ResumeInputs {
    fn path(job: &Job<'_>, cluster: &Cluster) -> PathBuf {
        ClusterRecord::resume_inputs_path(&job.run.kitchen.project.kitchen(), &cluster.name)
    }

    fn read(job: &Job<'_>, cluster: &Cluster) -> Option<Self> {
        let mut inputs: Self = Format::RESUME_INPUTS.read_json(&Self::path(job, cluster))?;
        // Format 1 hashed the text of steps in another form. Its hashes of files and settings still hold.
        if inputs.format < 2 {
            for hashes in inputs.steps.values_mut() {
                hashes.retain(|name, _| !is_step_text(name));
            }
        }
        Some(inputs)
    }
}

/// The hashes of the files and settings of steps. Variables of the workstation are left out, because
/// any word of a command may be the name of one.
fn hash_steps<'a>(
    job: &Job<'_>,
    key: [u8; 32],
    nodes: impl Iterator<Item = (usize, &'a StepNode)>,
) -> BTreeMap<usize, BTreeMap<String, String>> {
    let mut reader = job.inputs(Files::without_noise().with_key(key));
    let hash_step = |(number, node): (usize, &StepNode)| {
        let stage = Stage {
            items: 0..0,
            node: Some(node.clone()),
            title: String::new(),
            is_checkpoint: false,
        };
        let mut hashes = reader.local(&stage).hashes;
        hashes.retain(|name, _| !name.starts_with("variable "));
        (number, hashes)
    };
    nodes.map(hash_step).collect()
}

/// For `--resume`: records a fact for each skipped step whose inputs have changed since it ran.
pub(crate) fn find_changed_inputs(job: &Job<'_>, first_step: usize) {
    let Subject::Cluster(cluster) = &job.task.subject else {
        return;
    };
    let Some(earlier) = ResumeInputs::read(job, cluster) else {
        return;
    };
    let skipped = (1..first_step).zip(&cluster.steps);
    for (number, hashes) in hash_steps(job, earlier.key, skipped) {
        let Some(old) = earlier.steps.get(&number) else {
            continue;
        };
        if let Some(input) = hashes
            .keys()
            .filter(|name| !is_step_text(name))
            .chain(old.keys())
            .find(|name| hashes.get(*name) != old.get(*name))
        {
            job.recorder.add_fact(
                &[number],
                Fact::ChangedInput {
                    input: input.clone(),
                },
            );
        }
    }
}

/// Stores the inputs of the numbered steps that have just `passed`, on machines that are kept.
pub(crate) fn store_resume_inputs(job: &Job<'_>, passed: &[usize]) -> io::Result<()> {
    let Subject::Cluster(cluster) = &job.task.subject else {
        return Ok(());
    };
    if passed.is_empty() {
        return Ok(());
    }
    let mut inputs = ResumeInputs::read(job, cluster).unwrap_or_else(|| ResumeInputs {
        format: Format::RESUME_INPUTS.version,
        key: rand::random(),
        steps: BTreeMap::new(),
    });
    let nodes = passed
        .iter()
        .filter_map(|number| Some((*number, cluster.steps.get(number - 1)?)));
    inputs.steps.extend(hash_steps(job, inputs.key, nodes));
    let path = ResumeInputs::path(job, cluster);
    private::directory(&path.with_file_name(""))?;
    private::replace(&path, &Format::RESUME_INPUTS.to_json(&inputs)?)
}

/// Remembers a failure of a whole test at the item `last_item`, or forgets it after a pass. A project
/// that never used `--reuse` has nothing to remember.
pub(crate) fn store_result_for_reuse(
    job: &Job<'_>,
    result: &Result<(), Failure>,
    last_item: usize,
) -> io::Result<()> {
    let marks = job.marks();
    let Some(key) = marks.key().filter(|_| job.task.begins_anew()) else {
        return Ok(());
    };
    match result {
        Ok(()) if job.task.runs_all_steps() => Marks::remove(&marks.failed()),
        Err(failure) if matches!(failure.cause, Cause::Verify | Cause::Converge) => {
            let mut reader = job.inputs(Files::new(key));
            let stages = stages(job.task);
            let reached = stages
                .iter()
                .skip(1)
                .take_while(|stage| stage.items.start <= last_item);
            FailedRun::new(reached.map(|stage| reader.local(stage))).write(&marks)
        }
        _ => Ok(()),
    }
}
