//! Services whose restart policy stays on. `fault::restarts` acts on their restarts.

use banquet_sdk::main_process::{Launch, MainProcess, Phase};

use super::health::{is_service, may_be_down};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::members::member::Member;
use crate::run::mutex::locked;

fn find_driver<'a>(job: &'a Job<'_>, member: &Member) -> Option<&'a dyn MainProcess> {
    let driver = job.builtin_driver(&member.instance);
    driver.filter(|_| is_service(job, member))?.main_process()
}

async fn read_launch(job: &Job<'_>, member: &Member) -> Option<Launch> {
    let (cx, state) = (quiet_context(job, member), member.state());
    find_driver(job, member)?.launch(&cx, &state).await.ok()
}

/// Follows a service whose policy is always on, unless a step follows it already.
pub(crate) async fn track_kept_policy(job: &Job<'_>, member: &Member) {
    let suite = &member.instance.suite;
    let is_untracked = || !job.services.may_restart(suite) && !may_be_down(job, member);
    if let Some(driver) = find_driver(job, member)
        && is_untracked()
        && driver.keeps_restart_policy(&quiet_context(job, member))
        && let Some(launch) = read_launch(job, member).await
        && is_untracked()
    {
        job.services.follow(suite, &launch.id);
    }
}

/// Whether its policy may have given the member a new network stack, which has yet to get its rules.
pub(crate) async fn may_lack_rules(job: &Job<'_>, member: &Member) -> bool {
    let suite = &member.instance.suite;
    let Some(known) = locked(&job.services.restarting).get(suite).cloned() else {
        return false;
    };
    let is_known = |launch: Launch| {
        launch.phase == Phase::Running && known.try_lock().is_ok_and(|known| *known == launch.id)
    };
    job.services.is_starting(suite) || !read_launch(job, member).await.is_some_and(is_known)
}
