//! Finds services that have exited without a step that ends them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use banquet_sdk::{Health, Mask, NETWORK_OWNER, Services};
use banquet_system::tasks::join_all;
use tokio::time::{Instant, sleep};

use crate::event::{Cause, Failure};
use crate::run::engine::context::quiet_context;
use crate::run::engine::job::Job;
use crate::run::members::member::Member;

const START_LIMIT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(100);

/// The driver of `member`, if that runs services.
pub(crate) fn service_driver<'a>(job: &'a Job<'_>, member: &Member) -> Option<&'a dyn Services> {
    job.builtin_driver(&member.instance)?.services()
}

pub(crate) fn is_service(job: &Job<'_>, member: &Member) -> bool {
    service_driver(job, member).is_some()
}

/// The member whose network stack `member` uses, if it has none of its own.
pub(crate) fn network_owner<'a>(job: &'a Job<'_>, member: &Member) -> Option<&'a Member> {
    service_driver(job, member)?;
    job.members.of_suite(member.state().str(NETWORK_OWNER)?)
}

/// Gives the masker the secrets in the variables of the cluster's services.
pub(crate) async fn learn_secrets(job: &Job<'_>, member: &Member) -> Result<(), Failure> {
    let Some(services) = service_driver(job, member) else {
        return Ok(());
    };
    let learn = || async {
        let variables = services.variables(&quiet_context(job, member)).await?;
        mask_variables(job, &variables);
        Ok::<_, Failure>(())
    };
    job.services.secrets.get_or_try_init(learn).await.map(drop)
}

pub(crate) fn mask_variables(job: &Job<'_>, variables: &serde_json::Value) {
    job.run.sink.secrets.learn_from(variables);
}

/// Asks the driver for the health of `member`, and records an unexpected exit.
pub(crate) async fn observe_health(job: &Job<'_>, member: &Member) -> Result<Health, Failure> {
    let suite = &member.instance.suite;
    let services = service_driver(job, member).ok_or_else(|| {
        let driver = &member.instance.driver.name;
        let message = format!("{suite} is not a service: its driver is {driver}");
        Failure::new(Cause::Config, message).hint("Wait for a `port` or a `command` instead.")
    })?;
    // A step may begin or end while the driver is asked.
    let was_excused = may_be_down(job, member);
    let health = services
        .health(&quiet_context(job, member), &member.state())
        .await?;
    if was_excused || may_be_down(job, member) {
        return Ok(health);
    }
    let has_ended = matches!(health, Health::Finished | Health::Down(_));
    job.services.set_ended(suite, has_ended);
    if !job.run.control.expects_exits
        && let Some(failure) = exit_failure(job, suite, &health)
    {
        job.services.record_exit(failure);
    }
    Ok(health)
}

/// Gives a new service time to become healthy before it is provisioned. Its `ready` judges it later.
pub(crate) async fn wait_while_starting(job: &Job<'_>, member: &Member) -> Result<(), Failure> {
    let deadline = Instant::now() + START_LIMIT;
    while is_service(job, member)
        && Instant::now() < deadline
        && matches!(observe_health(job, member).await?, Health::NotReady(_))
    {
        sleep(POLL).await;
    }
    Ok(())
}

fn exit_failure(job: &Job<'_>, suite: &str, health: &Health) -> Option<Failure> {
    let cluster = job.task.cluster.as_ref();
    let cluster = cluster.map_or(job.task.subject.name(), |it| &it.name);
    let (how, hint) = match health {
        Health::CrashLoop(how) => (
            how,
            "If it needs more attempts, raise `max_restarts` of its driver.".into(),
        ),
        Health::Exited(how) => (
            how,
            format!(
                "If it may exit, give its suite `driver: {{allow_exit: true}}`. \
                 `kitchen create {cluster}` starts it again."
            ),
        ),
        _ => return None,
    };
    let mut failure = Failure::new(Cause::Verify, format!("the service {suite} {how}"));
    let faults = job.ledger.at(job.clock.now());
    if !faults.is_empty() {
        failure = failure.hint(format!("Faults at that time: {}.", faults.join("; ")));
    }
    Some(failure.hint(hint))
}

/// Whether the kitchen itself may have ended the service, or the one whose network it shares.
pub(crate) fn may_be_down(job: &Job<'_>, member: &Member) -> bool {
    let is_taken_down = |member: &Member| {
        !member.lives()
            || member.is_being_destroyed.load(Ordering::Relaxed)
            || job.ledger.silenced(&member.instance.name).is_some()
            || job.services.is_excused(&member.instance.suite)
            || job.services.is_updating(&member.instance.suite)
    };
    is_taken_down(member) || network_owner(job, member).is_some_and(is_taken_down)
}

/// Fails if a service has exited. A driver that does not answer is found by its own check.
pub(crate) async fn check_services(job: &Job<'_>) -> Result<(), Failure> {
    if job.services.has_started() && job.services.check_exits().is_ok() {
        let services = job.members.iter().filter(|it| is_service(job, it));
        let running = services.filter(|it| !may_be_down(job, it));
        join_all(running.map(|it| observe_health(job, it))).await;
    }
    job.services.check_exits()
}

/// Explains the failure of a step by the exit of a service, if there was one.
pub(crate) async fn explain_failure(job: &Job<'_>, failure: Failure) -> Failure {
    if !failure.may_pass() {
        return failure;
    }
    match check_services(job).await {
        Err(exit) if exit.message == failure.message => exit,
        Err(exit) => exit.hint(format!("The step failed with: {}", failure.message)),
        Ok(()) => failure,
    }
}
