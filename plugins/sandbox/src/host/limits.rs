//! The limits of an ordinary user's instance, and the explanation for a command that meets one.
//! The kernel reports them as plain errors, so they are recognised in the command's output.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use banquet_macros::async_trait;
use banquet_sdk::{Error, ExitStatus, Finding, Line, Output, State};
use serde::{Deserialize, Serialize};

use super::keys;
use super::subids::Users;
use crate::wire::FailureCause;

/// Words of programs that change the owner of a file or the user of a process.
const USER_CHANGES: [&str; 16] = [
    "chown",
    "chgrp",
    "ownership",
    "changing group",
    "setuid",
    "setgid",
    "seteuid",
    "setegid",
    "setresuid",
    "setresgid",
    "setgroups",
    "initgroups",
    "su: ",
    "runuser: ",
    "sudo: ",
    "set groups",
];
const INVALID: &str = "nvalid argument";
const NOT_PERMITTED: &str = "peration not permitted";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Limits {
    pub users: Users,
    /// Whether the programs are the workstation's, and so read-only.
    pub shares_host: bool,
    /// The directory `rootfs`, if it belongs to another user.
    pub foreign_rootfs: Option<Finding>,
}

impl Limits {
    /// None for an instance of root.
    pub fn from_state(state: &State) -> Option<Self> {
        serde_json::from_value(state.get(keys::LIMITS)?.clone()).ok()
    }

    /// Says which users exist, and how to get more.
    pub fn describe_users(&self) -> String {
        match &self.users {
            Users::Subordinate { highest } => format!(
                "The sandbox uses your subordinate ids: it has users and groups up to the id \
                 {highest}. For higher ids, add a range to /etc/subuid and /etc/subgid."
            ),
            Users::OnlyRoot { reason, advice } => format!(
                "The sandbox has no user but root, so `chown`, `su` and services that change their \
                 user fail. It cannot use subordinate ids, because {reason}. {advice} Then destroy \
                 the sandbox and create it again."
            ),
        }
    }

    /// Adds a hint to an error of a boot or a restore, if the limits can be its cause.
    pub fn explain_boot(limits: Option<&Self>, error: Error, cause: Option<FailureCause>) -> Error {
        let Some(limits) = limits else { return error };
        if cause == Some(FailureCause::UnmappedOwner) {
            return error.hint(limits.describe_users());
        }
        error.with_hints(limits.foreign_rootfs.iter().map(explain_rootfs).collect())
    }

    fn explain(&self, seen: &Symptoms, failed: bool) -> Option<String> {
        if seen.user_refused || (failed && seen.user_change && seen.invalid) {
            return Some(self.describe_users());
        }
        if !failed {
            return None;
        }
        if self.shares_host && seen.system_refused {
            return Some(
                "A sandbox of an ordinary user shares the programs of the workstation: they are \
                 read-only, and `sudo` does not work. To change them, set `rootfs` to a tar archive \
                 of a system, or use `driver: docker`."
                    .into(),
            );
        }
        let rootfs = self.foreign_rootfs.as_ref().filter(|_| seen.denied)?;
        Some(explain_rootfs(rootfs))
    }
}

/// The problem with a directory `rootfs` whose files this user cannot change through an overlay.
pub fn check_rootfs(rootfs: &Path) -> Option<Finding> {
    let own = rustix::process::geteuid().as_raw();
    let (path, owner) = ["etc", "usr", "var", "."].into_iter().find_map(|name| {
        let path = rootfs.join(name);
        let owner = path.symlink_metadata().ok()?.uid();
        (owner != own).then_some((path, owner))
    })?;
    let owner = match owner {
        0 => "root".into(),
        other => format!("the user {other}"),
    };
    Some(Finding {
        message: format!(
            "{} belongs to {owner}, and a sandbox of an ordinary user cannot change the files of \
             other users",
            path.display()
        ),
        advice: format!(
            "Pack the directory (`sudo tar -C {} -cf rootfs.tar .`) and set `rootfs: rootfs.tar`, \
             or run the kitchen as root.",
            rootfs.display()
        ),
    })
}

fn explain_rootfs(problem: &Finding) -> String {
    format!("{}. {}", problem.message, problem.advice)
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Symptoms {
    /// One line says that a change of the user or the owner was refused.
    user_refused: bool,
    /// A traceback has the call and the error in different lines.
    user_change: bool,
    invalid: bool,
    system_refused: bool,
    denied: bool,
}

impl Symptoms {
    fn add(&mut self, text: &str, users: &Users) {
        let has = |words: &[&str]| words.iter().any(|it| text.contains(it));
        let (user_change, invalid) = (has(&USER_CHANGES), has(&[INVALID]));
        self.user_refused |= match users {
            Users::Subordinate { .. } => user_change && invalid,
            Users::OnlyRoot { .. } => {
                let refused = || invalid || has(&[NOT_PERMITTED, "Authentication"]);
                (user_change && refused()) || has(&["which has root only"])
            }
        };
        self.user_change |= user_change;
        self.invalid |= invalid;
        self.system_refused |= has(&["ead-only file system", "must be owned by uid 0"]);
        self.denied |= has(&["ermission denied", NOT_PERMITTED, "alue too large"]);
    }
}

/// Passes the output of a command on, and looks for symptoms of the limits.
pub struct Observer<'a> {
    limits: &'a Limits,
    output: &'a dyn Output,
    seen: Mutex<Symptoms>,
}

impl<'a> Observer<'a> {
    pub fn new(limits: &'a Limits, output: &'a dyn Output) -> Self {
        let seen = Mutex::default();
        Self {
            limits,
            output,
            seen,
        }
    }

    /// Adds a note to the output if the command has met a limit.
    pub async fn finish(self, status: ExitStatus) {
        let seen = self
            .seen
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some(note) = self.limits.explain(&seen, !status.success()) {
            self.output.note(note).await;
        }
    }
}

#[async_trait]
impl Output for Observer<'_> {
    async fn line(&self, line: Line) {
        self.seen
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .add(&line.text, &self.limits.users);
        self.output.line(line).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explains(output: &str, failed: bool) -> bool {
        let limits = Limits {
            users: Users::OnlyRoot {
                reason: String::new(),
                advice: String::new(),
            },
            shares_host: false,
            foreign_rootfs: None,
        };
        let mut seen = Symptoms::default();
        for line in output.lines() {
            seen.add(line, &limits.users);
        }
        limits.explain(&seen, failed).is_some()
    }

    #[test]
    fn only_refused_changes_of_the_user_are_explained() {
        let traceback = "    os.chown(path, 33, 33)\nOSError: [Errno 22] Invalid argument: 'f'";
        assert!(explains(traceback, true) && !explains(traceback, false));
        assert!(explains("chown: f: Invalid argument", false));
        assert!(!explains("chown: f: No such file or directory", true));
        assert!(!explains("mount: Operation not permitted", true));
    }
}
