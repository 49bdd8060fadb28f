//! Says which setting of the workstation forbids a sandbox, and what else to use.

use std::fs;
use std::sync::Arc;

use banquet_sdk::{Context, Driver, Error, Finding, Result, State};
use banquet_sdk_tools::text::capitalize;

use super::limits::{self, Limits};
use crate::Config;
use crate::labels::new_id;

const OTHERWISE: &str = "Or use `driver: docker`, or run the kitchen as root.";

/// An error of a helper, with what to do about it where that can be known.
pub fn explain(message: &str, errno: Option<i32>) -> Error {
    let error = Error::machine(message);
    if message.contains("nf_tables") {
        return error.hint("`internet: true` needs a kernel with nf_tables and its NAT.");
    }
    let forbidden = [
        libc::EPERM,
        libc::EACCES,
        libc::ENOSPC,
        libc::EUSERS,
        libc::EINVAL,
    ];
    if !message.contains("namespace") && !message.contains("map the") && !message.contains("mount")
        || !errno.is_some_and(|errno| forbidden.contains(&errno))
    {
        return error;
    }
    let findings = settings();
    if findings.is_empty() {
        return error.hint(
            "The kernel, or the container that the kitchen runs in, forbids it. Use `driver: docker`.",
        );
    }
    findings.into_iter().fold(error, |error, fault| {
        error.hint(format!("{}. {}", capitalize(&fault.message), fault.advice))
    })
}

/// Makes an instance and removes it again: what fails is what is wrong.
pub async fn diagnose(driver: &dyn Driver, cx: &Context) -> Result<Vec<Finding>> {
    let mut trial = cx.clone();
    trial.identity.cluster = None;
    trial.identity.instance = format!("doctor-{}", new_id());
    trial.section = Arc::default();
    let mut state = State::in_memory();
    let made = driver.create(&trial, &mut state).await;
    let limits = Limits::from_state(&state);
    driver.destroy(&trial, &mut state).await?;
    let Err(error) = made else {
        return Ok(report_limits(cx, limits).await);
    };
    let findings = settings();
    if !findings.is_empty() {
        return Ok(findings);
    }
    Ok(vec![error.into()])
}

/// Says which users a sandbox has. Only a `rootfs` that it cannot change is a problem.
async fn report_limits(cx: &Context, limits: Option<Limits>) -> Vec<Finding> {
    let Some(limits) = limits else {
        cx.note("The sandbox is created by root, and has all users.")
            .await;
        return Vec::new();
    };
    cx.note(limits.describe_users()).await;
    let rootfs = cx.config::<Config>().ok().map(|it| it.rootfs);
    let rootfs = rootfs.filter(|it| it != "host").map(|it| cx.root.join(it));
    Vec::from_iter(rootfs.and_then(|it| limits::check_rootfs(&it)))
}

/// What the kernel's settings forbid.
fn settings() -> Vec<Finding> {
    let value = |name: &str| {
        let text = fs::read_to_string(format!("/proc/sys/{name}")).ok()?;
        text.trim().parse::<u64>().ok()
    };
    let mut findings = Vec::new();
    for (name, forbids, sets) in [
        ("user/max_user_namespaces", 0, "10000"),
        ("user/max_net_namespaces", 0, "10000"),
        ("user/max_mnt_namespaces", 0, "10000"),
        ("user/max_pid_namespaces", 0, "10000"),
        ("kernel/unprivileged_userns_clone", 0, "1"),
        ("kernel/apparmor_restrict_unprivileged_userns", 1, "0"),
    ] {
        // Root's sandboxes have users of their own as well, but root may always make them.
        let only_for_users = name.starts_with("kernel/");
        if only_for_users && rustix::process::geteuid().is_root() {
            continue;
        }
        if value(name) == Some(forbids) {
            let dotted = name.replace('/', ".");
            findings.push(Finding {
                message: format!("{dotted} is {forbids}, which forbids namespaces"),
                advice: format!("Set it with `sysctl -w {dotted}={sets}` as root. {OTHERWISE}"),
            });
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_forbidden_is_explained_and_what_is_not_is_not() {
        let forbidden = explain("make a user namespace: no", Some(libc::EPERM));
        assert!(forbidden.hints.iter().any(|hint| hint.contains("docker")));
        let missing = explain("enter /nowhere: no such file", Some(libc::ENOENT));
        assert!(missing.hints.is_empty());
    }
}
