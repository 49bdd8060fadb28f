//! A snapshot as one tar archive: its manifest, and a file for each disk.

use std::collections::HashSet;
use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use banquet_sdk::{DiskAction, Error, ErrorKind, Result};
use banquet_system::outside::archive::{Rules, unpack_all};
use banquet_system::scratch::Scratch;

use super::manifest::{MANIFEST, Snapshot};
use super::store::Store;
use crate::matrix::snapshot_name;
use crate::state::Lock;

impl Store<'_> {
    /// Writes `file`, which only its owner can read. It appears only when it is whole.
    pub async fn export(&self, snapshot: &Snapshot, file: &Path) -> Result<()> {
        self.size(snapshot).await?;
        let file = std::path::absolute(file)?;
        // A fixed name, so that the next export replaces what an interrupted one has left.
        let part = file.with_added_extension("part");
        let _ = fs::remove_file(&part);
        let part = tempfile::Builder::new()
            .prefix(part.file_name().unwrap_or_default())
            .rand_bytes(0)
            .tempfile_in(file.parent().unwrap_or(&file))?;
        let mut archive = tar::Builder::new(part);
        archive.append_path_with_name(snapshot.directory.join(MANIFEST), MANIFEST)?;
        for member in &snapshot.members {
            let disk = snapshot.disk(&member.peer.instance).file;
            let is_kept_there = disk.exists();
            let exported = self.ask(snapshot, &member.peer, DiskAction::Export).await;
            let added = exported.and_then(|_| {
                Ok(archive.append_path_with_name(&disk, disk.file_name().unwrap_or_default())?)
            });
            if !is_kept_there && disk.exists() {
                fs::remove_file(&disk)?;
            }
            added?;
        }
        archive
            .into_inner()?
            .persist(file)
            .map(drop)
            .map_err(|it| it.error.into())
    }

    /// Adds the snapshot in `file` to the project, and takes the lock of its subject for that.
    pub async fn import(&self, file: &Path) -> Result<Snapshot> {
        let wrong = |why: String| Error::new(ErrorKind::Config, why);
        let unpacked = Scratch::below(&self.project.kitchen())?;
        File::open(file)
            .and_then(|it| unpack_all(BufReader::new(it), unpacked.path(), Rules::HOME))
            .map_err(|it| wrong(it.to_string()))?;
        let found = Snapshot::read(unpacked.path().into());
        found.check_format()?;
        let names: HashSet<_> = found.members.iter().map(|it| &it.peer.instance).collect();
        let has_disks = found.members.iter().all(|it| {
            found
                .disk(&it.peer.instance)
                .file
                .symlink_metadata()
                .is_ok_and(|it| it.is_file())
        });
        let name = snapshot_name(&found.name.replace(':', "-"))
            .ok()
            .filter(|_| has_disks && names.len() == found.members.len().max(1))
            .ok_or_else(|| wrong("it is no archive of `kitchen snapshot save`".into()))?;
        let subject = self
            .subject(&found.subject)
            .filter(|it| !it.is_member())
            .ok_or_else(|| {
                wrong(format!(
                    "it is of {}, which the configuration has not",
                    found.subject
                ))
            })?;
        found.check(&subject)?;

        let _lock = Lock::take(&self.project.kitchen(), subject.lock(), "snapshot", None)?;
        let mut snapshot = self.begin(subject.name(), &name);
        (snapshot.members, snapshot.knowledge) = (found.members.clone(), found.knowledge.clone());
        snapshot.write()?;
        for member in &found.members {
            fs::rename(
                found.disk(&member.peer.instance).file,
                snapshot.disk(&member.peer.instance).file,
            )?;
            self.ask(&snapshot, &member.peer, DiskAction::Import)
                .await?;
        }
        self.finish(&mut snapshot).await?;
        Ok(snapshot)
    }
}
