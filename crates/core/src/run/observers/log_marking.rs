//! Takes the [marks](super::log_marks) of log files on a member.

use std::collections::BTreeSet;
use std::time::Duration;

use banquet_sdk::{Exec, Shell};

use super::log_marks::Marks;
use crate::matrix::{Step, each};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;

const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Prints the size, the checksum and the modification time of the file `$LOG`, a line each.
const DESCRIBE: &str = r#"[ -f "$LOG" ] && size=$(wc -c <"$LOG") && echo $size && head -c $size "$LOG" | cksum && stat -c %y "$LOG""#;

/// Call it before `member` or its service goes down.
pub(crate) async fn mark_before_restart(job: &Job<'_>, member: &Member, scope: &Scope) {
    let marks = describe_logs(job, member, scope).await;
    job.log_marks.add(marks);
}

pub(crate) async fn mark_for_snapshot(job: &Job<'_>, name: &str, scope: &Scope) {
    let mut marks = Marks::new();
    for member in job.members.living() {
        marks.extend(describe_logs(job, member, scope).await);
    }
    job.log_marks.save_snapshot(name, marks);
}

/// A file that does not exist, is not regular or cannot be read gets no mark.
async fn describe_logs(job: &Job<'_>, member: &Member, scope: &Scope) -> Marks {
    let (instance, mut marks) = (&member.instance, Marks::new());
    if instance.shell() != Shell::Posix || job.ledger.silenced(&instance.name).is_some() {
        return marks;
    }
    for file in awaited_logs(job, member) {
        let Ok(runner) = Runner::new(job, Some(member), scope).await else {
            break;
        };
        if let Ok(description) = runner
            .ask(Exec::new(DESCRIBE).var("LOG", &file), TIME_LIMIT)
            .await
        {
            marks.insert((instance.name.clone(), file), description);
        }
    }
    marks
}

pub(crate) fn awaited_logs(job: &Job<'_>, member: &Member) -> BTreeSet<String> {
    member
        .awaited_logs
        .get_or_init(|| find_awaited_logs(job, member))
        .clone()
}

fn find_awaited_logs(job: &Job<'_>, member: &Member) -> BTreeSet<String> {
    let mut files = BTreeSet::new();
    let mut add_file = |step: &Step| {
        if step.is_on(&member.instance.suite)
            && let Some(file) = step.behavior().awaited_log()
        {
            files.extend(
                job.expressions(Some(&member.instance), step.rolling)
                    .text(file, None),
            );
        }
    };
    if let Some(ready) = member.instance.service.ready.as_ref() {
        add_file(ready);
    }
    for node in job.task.cluster.iter().flat_map(|cluster| &cluster.steps) {
        each(node, &mut |step| add_file(step));
    }
    files
}
