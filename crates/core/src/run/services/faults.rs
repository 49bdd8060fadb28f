//! Adapts the members of a fault to services that have ended, or that share a network stack.

use banquet_sdk::{Discard, ErrorKind, Exec};

use super::health::{check_services, is_service, network_owner};
use crate::event::{Cause, Failure};
use crate::plan::Persistence;
use crate::run::api::traits::Fault;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::state::{Impact, Site};
use crate::timeline::Observed;

const SAME_SIDE: &str = "A network fault cannot separate them. Put them on the same side, or use `pause` or `kill` on one of them.";

type Groups<'a> = Vec<Vec<&'a Member>>;

/// Whether `member` is a service without a network stack on which faults can be set.
pub(crate) fn lacks_network(job: &Job<'_>, member: &Member) -> bool {
    job.services.has_ended(&member.instance.suite) || network_owner(job, member).is_some()
}

/// The members on which `fault` is set. None if it would have no effect.
pub(crate) async fn affected_groups<'a>(
    job: &'a Job<'_>,
    text: &str,
    fault: &dyn Fault,
    groups: &[Vec<&'a Member>],
    scope: &Scope,
) -> Result<Option<Groups<'a>>, Failure> {
    // A kill would hide an earlier exit.
    check_services(job).await?;
    let mut affected = groups.to_vec();
    if fault.persistence() == Persistence::Repair && fault.ends_fault(Impact::Off) {
        return Ok(Some(affected));
    }
    for group in affected.iter_mut().filter(|group| !group.is_empty()) {
        let first = &group[0].instance.suite;
        group.retain(|it| !job.services.has_ended(&it.instance.suite));
        if group.is_empty() {
            let message = format!("`{text}` has no effect: the service {first} has already ended");
            let help = "Set the fault before the service ends, or on another one.";
            report_no_effect(job, scope, message, help).await;
            return Ok(None);
        }
    }
    if fault.needs_shell() && fault.impact() != Impact::At(Site::Workstation) {
        for member in affected.iter().flatten().filter(|it| is_service(job, it)) {
            require_shell(job, member, scope)
                .await
                .map_err(|it| it.prefixed(text))?;
        }
    }
    if !fault.impact().is_links() {
        return Ok(Some(affected));
    }
    with_network_owners(job, text, &affected).map(Some)
}

/// Gives a step that does nothing the warning `fault-ineffective`.
pub(super) async fn report_no_effect(job: &Job<'_>, scope: &Scope, message: String, help: &str) {
    job.note(scope, message.clone()).await;
    let help = help.into();
    job.record(&scope.step, Observed::FaultIneffective { message, help });
}

/// Checked before the fault is recorded, because without a shell it could never be undone.
pub(crate) async fn require_shell(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(), Failure> {
    let connection = connect_member(job, member, scope).await?;
    match connection.exec(&Exec::new("true && true"), &Discard).await {
        Err(error) if error.kind == ErrorKind::Unsupported => {
            let suite = &member.instance.suite;
            let message = format!("the image of {suite} has no shell, and this fault needs one");
            Err(Failure::new(Cause::Config, message)
                .hint("`kill`, also of the main process, `pause` without `process`, and network faults need none."))
        }
        result => Ok(result.map(drop)?),
    }
}

/// Replaces each service that shares a network stack by its owner. If the two are in different groups,
/// the one that `text` names decides, as in `partition sidecar | rest`.
fn with_network_owners<'a>(
    job: &'a Job<'_>,
    text: &str,
    groups: &[Vec<&'a Member>],
) -> Result<Groups<'a>, Failure> {
    let is_named = |member: &Member| {
        text.split([' ', ',', '|', '>'])
            .any(|it| it == member.instance.suite)
    };
    let mut result = groups.to_vec();
    for (index, group) in groups.iter().enumerate() {
        for (sidecar, owner) in group
            .iter()
            .filter_map(|it| Some((*it, network_owner(job, it)?)))
        {
            let is_owner = |member: &&Member| std::ptr::eq(*member, owner);
            result[index].retain(|it| !std::ptr::eq(*it, sidecar));
            let is_elsewhere =
                result.iter().flatten().any(is_owner) && !result[index].iter().any(is_owner);
            if !is_elsewhere || (is_named(sidecar) && !is_named(owner)) {
                for group in &mut result {
                    group.retain(|it| !is_owner(it));
                }
                result[index].push(owner);
            } else if is_named(sidecar) {
                let (sidecar, owner) = (&sidecar.instance.suite, &owner.instance.suite);
                let message = format!("{text}: {sidecar} and {owner} share one network stack");
                return Err(Failure::new(Cause::Config, message).hint(SAME_SIDE));
            }
        }
    }
    if result
        .iter()
        .zip(groups)
        .any(|(now, before)| now.is_empty() && !before.is_empty())
    {
        let message =
            format!("{text}: all services of one side share a network stack with the other");
        return Err(Failure::new(Cause::Config, message).hint(SAME_SIDE));
    }
    Ok(result)
}
