//! Repeats the converges of members, in the order of the file, with the files of their new release.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::releases::Release;
use banquet_stack::release::CodeReader;
use banquet_system::tasks::{join_all, spawn_blocking};
use futures::FutureExt;

use super::members::{find_checkout, read_release, store_release};
use crate::event::Failure;
use crate::matrix::{Action, Form, StepNode};
use crate::run::actions::action::action_of_fault;
use crate::run::engine::group::with_batches;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::cover_new_addresses;
use crate::run::fault::recreation::list_converges;
use crate::run::members::member::Member;
use crate::run::members::service;
use crate::run::monitor::checkpoints::Intervention;
use crate::run::observers::log_marking::mark_before_restart;
use crate::run::services::health::is_service;
use crate::timeline::members::Means;

type Wave<'a> = Vec<(&'a Member, Arc<Work>)>;

/// The differences between the release of each of `members` and `target`. Nobody knows which files a converge reads.
pub(super) async fn list_changes(
    job: &Job<'_>,
    members: &[&Member],
    target: &Release,
) -> Result<Vec<Vec<String>>, Failure> {
    let mut by_release: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    let mut all = Vec::new();
    for member in members {
        let words = read_release(member);
        if !by_release.contains_key(&words) {
            let own = find_checkout(job, &words).await?.release.clone();
            let root = job.run.kitchen.project.root.clone();
            let target = target.clone();
            let changes = spawn_blocking(move || {
                let reader = CodeReader::new(&root, [&own, &target]);
                let has_other_files = !reader.list_differences(&own, &target).is_empty();
                let has_other_variables = own.variables != target.variables;
                let kinds = [
                    ("files", has_other_files),
                    ("variables", has_other_variables),
                ];
                let differing = kinds.into_iter().filter(|(_, differs)| *differs);
                differing.map(|(kind, _)| kind.to_owned()).collect()
            });
            by_release.insert(words.clone(), changes.await?);
        }
        all.push(by_release[&words].clone());
    }
    Ok(all)
}

pub(super) async fn converge_to(
    job: &Job<'_>,
    members: &[&Member],
    target: &Release,
    waits: bool,
    scope: &Scope,
) -> Result<(), Failure> {
    let mut waves: BTreeMap<Vec<usize>, Wave<'_>> = BTreeMap::new();
    for member in members {
        for work in list_work(job, member) {
            let wave = waves.entry(find_place(job, &work)).or_default();
            wave.push((member, Arc::new(work)));
        }
    }
    for wave in waves.values() {
        let converging = wave.iter().map(|(member, _)| *member);
        let _changing = Intervention::begin(job, converging, Means::Provisioner);
        let run = async |scopes: Vec<Scope>| {
            let converges = wave.iter().zip(scopes).map(|((member, work), scope)| {
                async move {
                    let result = converge(job, member, work, target, &scope).await;
                    scope.leave_batch();
                    result
                }
                .boxed()
            });
            let converges: Vec<_> = converges.collect();
            join_all(converges).await.into_iter().collect()
        };
        with_batches(job, vec![scope.clone(); wave.len()], scope, run).await?;
        if waits {
            let waiting: Vec<_> = wave
                .iter()
                .map(|(member, _)| service::ready(job, member, scope))
                .collect();
            join_all(waiting)
                .await
                .into_iter()
                .collect::<Result<(), Failure>>()?;
        }
    }
    Ok(())
}

async fn converge(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
    target: &Release,
    scope: &Scope,
) -> Result<(), Failure> {
    mark_before_restart(job, member, scope).await;
    store_release(member, &target.words)?;
    action_of_fault(job, member, work, scope).await?;
    cover_new_addresses(job, member, scope).await
}

/// The converges that it has had. A machine without any gets the one of its suite.
fn list_work(job: &Job<'_>, member: &Member) -> Vec<Work> {
    let last_action = member.last_action().and_then(|word| Form::named(&word));
    let mut converges = list_converges(job, member, last_action);
    if converges.is_empty() && !is_service(job, member) {
        let action = Action::converge();
        converges.push(Work::of(action, &member.instance, job.task));
    }
    converges
}

/// The path of the step of `work`, or of the block whose steps it ran beside.
fn find_place(job: &Job<'_>, work: &Work) -> Vec<usize> {
    let mut place = Vec::new();
    let Some((cluster, own)) = job.task.cluster.as_ref().zip(work.step.as_ref()) else {
        return place;
    };
    cluster.visit_nodes(&mut |path, node| {
        if matches!(node, StepNode::Step(step) if Arc::ptr_eq(step, own)) {
            place = path.into();
        }
    });
    let parent = place
        .split_last()
        .and_then(|(_, path)| cluster.node_at(path));
    if parent.is_some_and(|block| block.form().starts_all_at_once()) {
        place.pop();
    }
    place
}
