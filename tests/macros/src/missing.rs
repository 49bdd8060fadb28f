//! Shared by the build script and by the test that its result still holds.

use crate::basics;

/// The basic requirements that this machine lacks, or that `BANQUET_SKIP` names.
pub(crate) fn find() -> Vec<&'static str> {
    let is_missing = |need: &&str| is_listed(need, "BANQUET_SKIP") || basics::check(need).is_err();
    basics::NAMES.into_iter().filter(is_missing).collect()
}

pub(crate) fn is_listed(need: &str, variable: &str) -> bool {
    let list = std::env::var(variable).unwrap_or_default();
    let mut names = list.split(',').map(str::trim);
    names.any(|name| name == need || name == "all")
}
