//! Finds out whether the system forbids sandboxes. A probe decides that, because an AppArmor profile
//! or a container changes what the kernel's settings mean. The settings only choose the advice.

use std::fs;
use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Context, Error};
use banquet_system::os::quote;

use super::client::{Helper, receive};
use crate::apparmor::{apparmor_profile, profile_name};
use crate::labels::{Labels, new_id};
use crate::wire::{Answer, Failure, Request};

const PROBE_LIMIT: Duration = Duration::from_secs(20);
const APPARMOR_SETTING: &str = "kernel.apparmor_restrict_unprivileged_userns";
const ALTERNATIVE: &str = "Or use `driver: docker`, which needs none of this. In a new directory, \
    `kitchen init --cluster --driver docker` writes an example.";
const CONTAINER_OPTIONS: &str = "A Docker container needs \
    `--security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined`.";

#[derive(Debug, PartialEq, Eq)]
enum Cause {
    /// The assignments for `sysctl` that allow namespaces.
    Settings(Vec<String>),
    AppArmor,
    Unknown,
}

/// The error of a system that forbids sandboxes, with the remedy. None if it allows them.
pub async fn explain(helper: &Helper, cx: &Context) -> Option<Error> {
    let (failure, cause) = probe(helper, cx).await?;
    let message =
        format!("this system restricts the user namespaces that a sandbox needs ({failure})");
    Some(
        Error::unsupported(message)
            .with_hints(remedy(&cause, &helper.0))
            .hint(ALTERNATIVE),
    )
}

/// The text of the AppArmor profile, if the lack of one forbids sandboxes.
pub async fn needed_profile(helper: &Helper, cx: &Context) -> Option<String> {
    let (_, cause) = probe(helper, cx).await?;
    (cause == Cause::AppArmor).then(|| format!("The profile is:\n{}", apparmor_profile(&helper.0)))
}

/// The call that the system refuses, and why.
async fn probe(helper: &Helper, cx: &Context) -> Option<(String, Cause)> {
    let asking = cx.bounded("probing the system", async {
        let labels = Labels::of_instance("probe", &cx.identity, &new_id());
        let mut call = helper.ask(&labels, &Request::Probe, true).await?;
        receive(&mut call.socket.split().0).await
    });
    let (answer, _) = tokio::time::timeout(PROBE_LIMIT, asking).await.ok()?.ok()?;
    let Answer::Failed(Failure { message, errno, .. }) = answer else {
        return None;
    };
    let cause = find_cause(errno?, rustix::process::geteuid().is_root(), read_setting)?;
    Some((message, cause))
}

fn read_setting(name: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/sys/{}", name.replace('.', "/")));
    text.ok()?.trim().parse().ok()
}

/// None if the failure may pass, such as a limit that other sandboxes have used up.
fn find_cause(errno: i32, is_root: bool, setting: impl Fn(&str) -> Option<u64>) -> Option<Cause> {
    let limits =
        ["user", "net", "mnt", "pid"].map(|it| (format!("user.max_{it}_namespaces"), 10_000));
    let switch = (!is_root).then(|| ("kernel.unprivileged_userns_clone".to_owned(), 1));
    let off = limits
        .into_iter()
        .chain(switch)
        .filter(|(name, _)| setting(name) == Some(0));
    let assignments = Vec::from_iter(off.map(|(name, value)| format!("{name}={value}")));
    match errno {
        _ if !assignments.is_empty() => Some(Cause::Settings(assignments)),
        libc::EPERM | libc::EACCES if !is_root && setting(APPARMOR_SETTING) == Some(1) => {
            Some(Cause::AppArmor)
        }
        libc::EPERM | libc::EACCES | libc::EINVAL | libc::ENOSYS => Some(Cause::Unknown),
        _ => None,
    }
}

fn remedy(cause: &Cause, program: &Path) -> Vec<String> {
    match cause {
        Cause::Settings(assignments) => vec![
            "This command allows them until the next boot; a file in /etc/sysctl.d keeps the setting:".into(),
            format!("  sudo sysctl -w {}", assignments.join(" ")),
        ],
        Cause::AppArmor => {
            let file = format!("/etc/apparmor.d/{}", profile_name(program));
            let program = program.to_string_lossy();
            let mut lines = vec![
                format!("{APPARMOR_SETTING} is 1, so the kitchen needs an AppArmor profile. This command installs it:"),
                format!(
                    "  {} doctor --apparmor-profile | sudo tee {file} && sudo apparmor_parser -r {file}",
                    quote(&program)
                ),
            ];
            // A container shows the settings of its host, but cannot load a profile.
            if ["/.dockerenv", "/run/.containerenv"].iter().any(|it| Path::new(it).exists()) {
                lines.push(format!(
                    "In a container, run `sudo sysctl -w {APPARMOR_SETTING}=0` on the host instead. {CONTAINER_OPTIONS}"
                ));
            }
            lines
        }
        Cause::Unknown => vec![format!("The kernel, a security policy or a container forbids it. {CONTAINER_OPTIONS}")],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(errno: i32, is_root: bool, name: &str, value: u64) -> Option<Cause> {
        find_cause(errno, is_root, |asked| (asked == name).then_some(value))
    }

    #[test]
    fn apparmor_is_blamed_only_for_what_it_can_refuse() {
        assert_eq!(
            cause(libc::EACCES, false, APPARMOR_SETTING, 1),
            Some(Cause::AppArmor)
        );
        assert_eq!(
            cause(libc::EPERM, false, APPARMOR_SETTING, 0),
            Some(Cause::Unknown)
        );
        assert_eq!(
            cause(libc::EPERM, true, APPARMOR_SETTING, 1),
            Some(Cause::Unknown)
        );
        assert_eq!(cause(libc::ENOMEM, false, APPARMOR_SETTING, 1), None);
    }

    #[test]
    fn limit_is_a_restriction_only_if_it_is_zero() {
        let name = "user.max_user_namespaces";
        let expected = Cause::Settings(vec![format!("{name}=10000")]);
        assert_eq!(cause(libc::ENOSPC, true, name, 0), Some(expected));
        assert_eq!(cause(libc::ENOSPC, true, name, 50), None);
    }
}
