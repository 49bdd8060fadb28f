//! What an archive may hold, and what is kept of each entry.

use std::ffi::OsString;
use std::io;

/// Largest sum of the sizes that headers give, in bytes: a header of 512 bytes may claim more than
/// any disk holds.
pub(super) const LARGEST: u64 = 1 << 40;

/// What a hard link names: a file, and the directories above it.
pub(super) fn parted(target: &[OsString]) -> io::Result<(&OsString, &[OsString])> {
    let parts = target.split_last();
    parts.ok_or_else(|| io::Error::other("a hard link to a directory"))
}

/// The error of a hard link to anything else than a file.
pub(super) fn no_file() -> io::Error {
    io::Error::other("a hard link to what is no file")
}

/// What an archive may bring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// Files keep their whole mode; else it loses set-user, set-group and sticky bits and what
    /// lets group and others write, and the owner may always enter and change directories.
    pub modes: bool,
    /// Links may lead anywhere; else those that leave the directory are left out.
    pub links: bool,
    /// Files get the owners that the archive gives.
    pub owners: bool,
    /// Links below the directory are followed as if it were the root (Linux alone); else one in the
    /// way is an error.
    pub follow: bool,
}

impl Rules {
    /// For the workstation: what comes from a machine.
    pub const HOME: Self = Self {
        modes: false,
        links: false,
        owners: false,
        follow: false,
    };
    /// For the inside of a machine: what comes from the workstation.
    pub const MACHINE: Self = Self {
        modes: true,
        links: true,
        owners: false,
        follow: false,
    };
    /// For a machine's root directory, in a place that no other user can reach: set-user bits mean
    /// something inside the machine, and would on the workstation.
    pub const ROOT: Self = Self {
        modes: true,
        links: true,
        owners: true,
        follow: true,
    };
}

/// Mode, owner and time of an entry, as far as the rules let them through.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(unix), allow(dead_code, reason = "there are no modes and owners"))]
pub(super) struct Meta {
    pub(super) mode: u32,
    pub(super) owner: Option<(u32, u32)>,
    pub(super) modified: u64,
}

impl Meta {
    pub(super) fn of(header: &tar::Header, rules: Rules) -> io::Result<Self> {
        let mode = header.mode()?;
        let small = |id: io::Result<u64>| id.map(|id| u32::try_from(id).unwrap_or(u32::MAX - 1));
        Ok(Self {
            mode: mode & if rules.modes { 0o7777 } else { 0o755 },
            owner: if rules.owners {
                Some((small(header.uid())?, small(header.gid())?))
            } else {
                None
            },
            modified: header.mtime()?,
        })
    }
}
