//! Describes a check for the verdict, which sees neither its text nor its plugin.

use std::hash::BuildHasher;

use crate::expression::{Names, peers};
use crate::matrix::StepNode;
use crate::plan::fingerprint::describe_keys;
use crate::run::engine::job::Job;
use crate::timeline::checks::CheckProperties;

/// A step that a test has requested is not in the plan, and gets the defaults.
pub(super) fn describe_check(job: &Job<'_>, path: &[usize]) -> CheckProperties {
    let cluster = job
        .task
        .cluster
        .as_deref()
        .filter(|_| job.monitor.expects_faults());
    let Some((cluster, StepNode::Step(step))) =
        cluster.and_then(|it| Some((it, it.node_at(path)?)))
    else {
        return CheckProperties::default();
    };
    let behavior = step.behavior();
    let instance = job.of_step(step).ok().map(|it| it.instance.for_step(step));
    let (question, demand) = (
        behavior.question(instance.as_ref()),
        describe_keys(step).to_string(),
    );
    let variables = behavior
        .command()
        .and_then(|it| it.environment)
        .filter(|it| !it.is_empty());
    // Without a command or a URL, all of the step is its question.
    let whole = (question.is_empty() || step.form().runs_tests)
        .then_some((&demand, &step.options.tests_dir));
    let has_demand =
        !step.form().watches && (behavior.has_expectation() || behavior.request().is_some());

    let names = Names::of(Some(cluster), instance.as_ref(), step.rolling);
    let texts = behavior
        .expression_texts()
        .into_iter()
        .chain([question.as_str()]);
    let named = texts
        .flat_map(|it| peers(it, &names))
        .filter_map(|(suite, _)| cluster.member(&suite));
    CheckProperties {
        identity: Some((
            job.recorder
                .hasher
                .hash_one((&step.suite, &question, variables, whole)),
            job.recorder.hasher.hash_one(has_demand.then_some(&demand)),
        )),
        has_history: step.form().watches && step.form().keeps_data,
        is_delimited: job.monitor.has_faults() && step.checks() && !step.form().watches,
        // A plugin in another process need not say where it runs its tests.
        uses_workstation: step.form().runs_tests,
        peers: named.map(|it| it.name.clone()).collect(),
    }
}
