//! Saved disks of machines, and the files that decide whether they are still valid.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lenient::List;
use crate::{Context, Result, State, async_trait};

/// See [`Driver::snapshots`](crate::Driver::snapshots).
#[async_trait]
pub trait SnapshotControl: Send + Sync {
    /// How the driver saves disks.
    fn kind(&self) -> Snapshots;

    /// Does `action` with a saved disk. Only [`DiskAction::Find`] returns a size, and only saving and
    /// restoring get the state of the machine.
    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>>;

    /// Whether what the members share is already as the restore of `disk` needs it. If that is so for
    /// all members, the restore does not call [`Driver::dissolve`](crate::Driver::dissolve).
    async fn is_ready_for_restore(&self, _cx: &Context, _disk: &Disk) -> Result<bool> {
        Ok(false)
    }
}

/// How a driver saves disks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Snapshots {
    /// The driver cannot save disks.
    #[default]
    Unsupported,
    /// The disk is saved in its machine, and is lost with it. Only the user asks for that.
    InMachine,
    /// The disk outlives its machine, but takes minutes or costs money. Only the user asks for that.
    Slow,
    /// The disk outlives its machine, and can be exported. `--reuse` saves such disks by itself.
    Quick,
}

/// The disk of one instance in one snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Disk {
    /// Id of the snapshot: 16 hexadecimal digits. With project and instance, it names the disk.
    pub snapshot: String,
    /// A file of the workstation for the disk. The kitchen removes it with the snapshot.
    pub file: PathBuf,
}

impl Disk {
    /// Whether the project of `kitchen_dir` (`.kitchen`) has the snapshot `id`. If not, a driver lists
    /// its disks among the orphans.
    pub fn is_known(kitchen_dir: &std::path::Path, id: &str) -> bool {
        let mut subjects = std::fs::read_dir(kitchen_dir.join("snapshots"))
            .into_iter()
            .flatten()
            .flatten();
        subjects.any(|subject| subject.path().join(id).is_dir())
    }
}

/// What a driver does with a [`Disk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DiskAction {
    /// Saves the disk of the machine, which is off or paused if the driver can pause.
    Save,
    /// Returns the size of the saved disk in bytes (0 if it is unknown), or none if the disk is gone.
    Find,
    /// Creates the machine with this disk, with its old address if possible. The kitchen has destroyed
    /// the old machine, unless the disk is in it.
    Restore,
    /// Removes the disk, also a half-saved one. It need not exist.
    Remove,
    /// Writes the disk to its file, unless it is kept there anyway.
    Export,
    /// Takes the disk from its file, which another project has exported.
    Import,
}

/// A key of every provisioner and verifier, which the kitchen itself reads.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Reads {
    /// More files and directories on which the result depends, for `--reuse` and `kitchen watch`.
    pub reads: List<PathBuf>,
}
