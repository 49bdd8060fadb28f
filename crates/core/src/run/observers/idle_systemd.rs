//! Adds a hint to a failure on a machine whose systemd is installed, but was not booted.

use std::time::Duration;

use banquet_sdk::{Discard, Exec};

use crate::event::{Cause, Failure};
use crate::matrix::{Kind, Plugins};
use crate::run::engine::job::Job;
use crate::run::members::member::Member;

/// The key with which a driver boots systemd.
const KEY: &str = "systemd";
const IS_IDLE: &str = "[ ! -d /run/systemd/system ] && { [ -x /lib/systemd/systemd ] || [ -x /usr/lib/systemd/systemd ]; }";
const LIMIT: Duration = Duration::from_secs(5);

pub(crate) async fn explain_idle_systemd(
    job: &Job<'_>,
    member: Option<&Member>,
    failure: Failure,
) -> Failure {
    let Some(member) = member else {
        return failure;
    };
    if !matches!(failure.cause, Cause::Converge | Cause::Verify)
        || job.ledger.is_down(&member.instance.name)
    {
        return failure;
    }
    // Retries and probes must not wait for the question each time.
    if !*member
        .has_idle_systemd
        .get_or_init(|| is_idle(job, member))
        .await
    {
        return failure;
    }
    failure.hint(format!(
        "{} has systemd, but it is not running, so no unit starts. If you need it, give the driver `systemd: true`, and make the machine again: `kitchen destroy` or `kitchen test`.",
        member.instance.name
    ))
}

async fn is_idle(job: &Job<'_>, member: &Member) -> bool {
    let keys = job
        .registry()
        .keys(Kind::Driver, &member.instance.driver.name);
    if !keys.is_some_and(|keys| keys.iter().any(|key| key == KEY)) {
        return false;
    }
    let Some(connection) = member.connection.established() else {
        return false;
    };
    let answer = tokio::time::timeout(LIMIT, connection.exec(&Exec::new(IS_IDLE), &Discard)).await;
    matches!(answer, Ok(Ok(status)) if status.success())
}
