//! The requirements that tests of the first level may have. Root meets them on a minimal Debian with perl.

use std::io;
use std::process::Command;

pub(crate) const NAMES: [&str; 8] = [
    "sandbox",
    "user-sandbox",
    "root",
    "ordinary-user",
    "terminal",
    "bash",
    "prove",
    "memusage",
];

const IS_ROOT: &str = r#"[ "$(id -u)" = 0 ]"#;
const AS_ORDINARY_USER: &str = "setpriv --reuid 54321 --regid 54321 --clear-groups";

/// The driver is not asked, because a bug in it must fail its tests instead of hiding them.
const CREATE_NAMESPACES: &str = "unshare --map-root-user --net --pid --fork --mount-proc true";

/// The error has the command that failed, and its output.
pub(crate) fn check(need: &str) -> io::Result<()> {
    let script = match need {
        "sandbox" => format!("{CREATE_NAMESPACES}; ! {IS_ROOT} || unshare --net --mount true"),
        "user-sandbox" => format!("! {IS_ROOT} || set {AS_ORDINARY_USER}; $@ {CREATE_NAMESPACES}"),
        // Root in an ordinary container cannot mount.
        "root" => format!("{IS_ROOT}; unshare --mount true"),
        "ordinary-user" => "setpriv --version; perl -e 1".into(),
        "terminal" => "script --version".into(),
        // A library of glibc that counts allocations.
        "memusage" => "LD_PRELOAD=libmemusage.so /bin/true 2>&1 | grep -q 'total calls'".into(),
        program => format!("{program} --version"),
    };
    let output = Command::new("sh").args(["-ec", &script]).output()?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("`{script}` failed. {reason}")))
}
