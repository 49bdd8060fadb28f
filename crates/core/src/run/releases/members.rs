//! The release at which each member is. Its state has it, so later commands know it too.

use std::sync::Arc;

use banquet_sdk::releases::{RELEASE_KEY, Release};
use serde_json::json;

use super::table::Checkout;
use crate::event::Failure;
use crate::matrix::{Instance, Kind};
use crate::run::engine::job::Job;
use crate::run::engine::work::Work;
use crate::run::members::member::Member;

pub(crate) async fn find_checkout(
    job: &Job<'_>,
    words: &[String],
) -> Result<Arc<Checkout>, Failure> {
    let cluster = job.task.cluster.as_ref();
    let platform = cluster.map_or("", |cluster| &cluster.platform);
    job.releases.find(job.run, platform, words).await
}

pub(crate) fn read_release(member: &Member) -> Vec<String> {
    Release::read_words(&member.state())
}

pub(super) fn store_release(member: &Member, words: &[String]) -> Result<(), Failure> {
    let mut state = member.state();
    state.set(RELEASE_KEY, json!(words));
    Ok(state.checkpoint()?)
}

/// A new member gets the release that all others have, or else the first one of its cluster.
pub(crate) fn choose_first_release(job: &Job<'_>, member: &Member) -> Result<(), Failure> {
    let Some(cluster) = &job.task.cluster else {
        return Ok(());
    };
    if member.lives() || member.state().get(RELEASE_KEY).is_some() {
        return Ok(());
    }
    let mut releases = job.members.living().map(read_release);
    let common = releases.next().filter(|first| {
        member.instance.is_in_release(first) && releases.all(|other| other == *first)
    });
    let words = common.unwrap_or_else(|| cluster.first_release());
    if words.is_empty() {
        return Ok(());
    }
    store_release(member, &words)
}

/// `work` with the files and the settings of the member's release, if it runs the user's code.
pub(crate) async fn adapt_to_release(
    job: &Job<'_>,
    member: &Member,
    work: &Arc<Work>,
) -> Result<Arc<Work>, Failure> {
    let own = &member.instance;
    let is_update = |kind: &Kind| {
        work.instance.plugin(*kind).name == own.driver.name && own.is_compose_service()
    };
    let kind = work.action.form.user_code().filter(|kind| !is_update(kind));
    let words = kind.map(|_| read_release(member)).unwrap_or_default();
    if words.is_empty() {
        return Ok(work.clone());
    }
    let checkout = find_checkout(job, &words).await?;
    let Some(then) = checkout.find_suite(own)? else {
        let name = checkout.release.name();
        let message = format!(
            "the release `{name}` has no suite {}, so that of the working tree is used",
            own.suite
        );
        if job.releases.is_new_warning(&message) {
            job.warn(&message).await;
        }
        return Ok(work.clone());
    };
    let mut instance = Instance::clone(own);
    if then.provisioner.named || !own.is_compose_service() {
        instance.provisioner = then.provisioner.clone();
    }
    instance.verifier = then.verifier.clone();
    instance.lifecycle = then.lifecycle.clone();
    if let Some(step) = &work.step {
        instance = instance.for_step(step);
    }
    Ok(Arc::new(Work {
        instance: Arc::new(instance),
        checkout: Some(checkout),
        ..Work::clone(work)
    }))
}
