//! Recognises the file sharing between a laptop and its engine by its behaviour.
//!
//! Docker Desktop shows a file as the property of whoever asks, unless a container has changed its owner.
//! The copier is root, so such files seem to be root's. On macOS and Windows, names also ignore case.

use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown};
use std::path::{Path, PathBuf};

use crate::copy_protocol::{Sharing, Transfer};
use crate::system;

const NOBODY: u32 = 65534;
/// The number of entries of a directory that are examined.
const SAMPLES: usize = 8;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Traits {
    invents_owners: bool,
    pub ignores_case: bool,
}

/// The treatment of the files that seem to be root's.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RootFiles {
    Unchanged,
    /// The destination invents owners too, and would stop that after a `chown`.
    WithoutOwner,
    GivenTo(u32),
    OpenToAll,
}

impl Traits {
    /// A missing path would be created in its nearest ancestor.
    pub fn find(path: &Path, user: Option<u32>) -> Self {
        let Some(path) = path.ancestors().find(|ancestor| ancestor.exists()) else {
            return Self::default();
        };
        let entries = fs::read_dir(path).into_iter().flatten().flatten();
        let children: Vec<PathBuf> = entries.take(SAMPLES).map(|entry| entry.path()).collect();
        // Below an ancestor that is not the source, they may be other mounts.
        let device = |path: &Path| path.symlink_metadata().map(|found| found.dev()).ok();
        let own = children
            .iter()
            .map(PathBuf::as_path)
            .filter(|child| device(child) == device(path));
        Self {
            invents_owners: own
                .chain([path])
                .any(|sample| has_invented_owner(sample, user)),
            ignores_case: children.iter().any(|child| has_other_spelling(child)),
        }
    }

    /// None if `transfer` must not be done for a source with these traits.
    pub fn choose_treatment(self, transfer: &Transfer) -> io::Result<Option<RootFiles>> {
        Ok(match transfer.sharing {
            _ if self == Self::default() => Some(RootFiles::Unchanged),
            Sharing::Decline => None,
            Sharing::Keep => self
                .is_kept_by(transfer)?
                .then_some(RootFiles::WithoutOwner),
            Sharing::Imitate if !self.invents_owners => Some(RootFiles::Unchanged),
            Sharing::Imitate => Some(
                transfer
                    .user
                    .map_or(RootFiles::OpenToAll, RootFiles::GivenTo),
            ),
        })
    }

    fn is_kept_by(self, transfer: &Transfer) -> io::Result<bool> {
        let sample = transfer.to.join("kitchen-sample");
        File::create(&sample)?;
        let is_kept = (!self.invents_owners || has_invented_owner(&sample, transfer.user))
            && (!self.ignores_case || has_other_spelling(&sample));
        fs::remove_file(sample)?;
        Ok(is_kept)
    }
}

fn has_invented_owner(path: &Path, user: Option<u32>) -> bool {
    let is_candidate = |found: Metadata| found.uid() == 0 && (found.is_dir() || found.is_file());
    if !path.symlink_metadata().is_ok_and(is_candidate) {
        return false;
    }
    // The other user may lack the right to open it.
    let Ok(file) = File::open(path) else {
        return false;
    };
    user.into_iter().chain([NOBODY]).any(|asker| {
        system::with_file_user(asker, || file.metadata()).is_ok_and(|found| found.uid() == asker)
    })
}

fn has_other_spelling(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    let spellings = [name.to_ascii_uppercase(), name.to_ascii_lowercase()];
    let Some(other) = spellings.iter().find(|spelling| *spelling != name) else {
        return false;
    };
    let is_listed = || {
        let entries = fs::read_dir(path.with_file_name("")).into_iter().flatten();
        entries.flatten().any(|entry| entry.file_name() == *other)
    };
    path.with_file_name(other).symlink_metadata().is_ok() && !is_listed()
}

impl RootFiles {
    pub fn set_owner(self, copy: &Path, original: &Metadata) -> io::Result<()> {
        let owner = match (self, original.uid()) {
            (Self::WithoutOwner, 0) => return Ok(()),
            (Self::GivenTo(user), 0) => user,
            (_, owner) => owner,
        };
        lchown(copy, Some(owner), Some(original.gid()))
    }

    pub fn choose_permissions(self, original: &Metadata) -> Permissions {
        let mut mode = original.mode();
        if self == Self::OpenToAll && original.uid() == 0 {
            let of_owner = mode & 0o700;
            mode |= (of_owner >> 3) | (of_owner >> 6);
        }
        Permissions::from_mode(mode)
    }

    /// For a directory that has no original.
    pub fn apply(self, directory: &Path) -> io::Result<()> {
        match self {
            Self::Unchanged | Self::WithoutOwner => Ok(()),
            Self::GivenTo(user) => lchown(directory, Some(user), None),
            Self::OpenToAll => fs::set_permissions(directory, Permissions::from_mode(0o777)),
        }
    }
}
