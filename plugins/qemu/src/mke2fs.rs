//! Finds the program that formats the disk for `volumes`.

use std::path::PathBuf;

use banquet_sdk::Result;
use banquet_sdk_tools::tool;
use banquet_system::os;

/// An ordinary user's PATH often lacks these, and Homebrew does not link the package.
const MKE2FS: [&str; 4] = [
    "/usr/sbin/mke2fs",
    "/sbin/mke2fs",
    "/opt/homebrew/opt/e2fsprogs/sbin/mke2fs",
    "/usr/local/opt/e2fsprogs/sbin/mke2fs",
];

pub fn find_mke2fs() -> Result<PathBuf> {
    let install = "`volumes` needs it on the workstation. Install the package e2fsprogs.";
    let found = MKE2FS.into_iter().find_map(os::on_path);
    found.map_or_else(|| tool::needs("mke2fs", install), Ok)
}
