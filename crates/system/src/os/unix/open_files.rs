//! The limit of open files. A Mac starts programs with 256, which the ports of a small cluster use up.

use std::sync::OnceLock;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::process::Command;

/// The limits to try, because the hard one cannot serve. On Linux it can be a billion, and a program that inherits
/// it may try to close each descriptor. On macOS it is infinite, and `setrlimit` may refuse more than `OPEN_MAX`.
const WANTED: [u64; 2] = [65_536, 10_240];

/// The limit that this process had before it raised it.
static ORIGINAL: OnceLock<Rlimit> = OnceLock::new();

/// How many files this process may have open. `None` means no limit.
pub fn open_files_limit() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Raises the soft limit, as far as the system allows.
pub fn raise_open_files_limit() {
    let original = getrlimit(Resource::Nofile);
    for limit in list_higher_limits(original) {
        let raised = Rlimit {
            current: Some(limit),
            maximum: original.maximum,
        };
        if setrlimit(Resource::Nofile, raised).is_ok() {
            ORIGINAL.get_or_init(|| original);
            return;
        }
    }
}

fn list_higher_limits(limit: Rlimit) -> impl Iterator<Item = u64> {
    let soft = limit.current.unwrap_or(u64::MAX);
    let hard = limit.maximum.unwrap_or(u64::MAX);
    let allowed = WANTED.into_iter().map(move |wanted| wanted.min(hard));
    allowed.filter(move |allowed| *allowed > soft)
}

/// Gives `command` the limit that it would have in the user's shell. Programs that use `select` rely on a low one.
#[allow(unsafe_code, reason = "what runs between fork and exec is marked so")]
pub(super) fn restore_limit(command: &mut Command) {
    let Some(&original) = ORIGINAL.get() else {
        return;
    };
    // SAFETY: between fork and exec there is only one system call, and nothing is allocated.
    unsafe {
        command.pre_exec(move || {
            // It fails only if somebody has lowered the hard limit meanwhile.
            let _ = setrlimit(Resource::Nofile, original);
            Ok(())
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_rises_to_a_finite_value_and_never_falls() {
        let list = |current, maximum| -> Vec<u64> {
            list_higher_limits(Rlimit { current, maximum }).collect()
        };
        assert_eq!(list(Some(256), None), [65_536, 10_240]);
        assert_eq!(list(Some(1024), Some(4096))[0], 4096);
        assert_eq!(list(Some(20_000), None), [65_536]);
        assert_eq!(list(Some(256), Some(256)), [0; 0]);
        assert_eq!(list(None, None), [0; 0]);
    }
}
