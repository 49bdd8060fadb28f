//! Tells the user if a command does less than its name suggests. The executor calls it.

use shell_words::quote;

use super::job::Job;
use crate::event::{Cause, Failure};
use crate::plan::Command;
use crate::state::made_with::Outdated;

pub(super) async fn warn_of_changed_settings(job: &Job<'_>) {
    if job.task.begins_anew() || matches!(job.run.command, Command::Destroy | Command::Restore) {
        return;
    }
    let mut outdated = Outdated::default();
    for instance in job.task.subject.members() {
        if let Some(member) = job.members.named(&instance.name) {
            outdated.compare(
                instance,
                member.state().values(),
                &job.run.kitchen.project.root,
            );
        }
    }
    for message in outdated.messages() {
        job.warn(&message).await;
    }
}

pub(super) async fn warn_of_untested_cluster(job: &Job<'_>) {
    let Some(cluster) = &job.task.cluster else {
        return;
    };
    if job.task.omits_cluster {
        let gate = if job.run.options.gate { " --gate" } else { "" };
        job.warn(&format!(
            "{} is only one member: its cluster {} was not tested. Run `kitchen test {}{gate}`.",
            job.task.subject.name(),
            cluster.name,
            quote(&cluster.name)
        ))
        .await;
    }
}

pub(super) fn all_checks_omitted(job: &Job<'_>) -> Failure {
    let name = job.task.subject.name();
    let message =
        format!("{name}: no test was run: `kitchen verify` leaves out every check of this cluster");
    Failure::new(Cause::Verify, message)
        .hint(format!("`kitchen test {} --no-recreate --destroy=never --no-gate` runs all steps on these machines.", quote(name)))
}
