//! Saves the layer of an instance to a file, and boots from such a file.

use banquet_macros::async_trait;
use banquet_sdk::{Context, Disk, DiskAction, Result, SnapshotControl, Snapshots, State};

use super::driver::{LayerSource, SandboxDriver};
use crate::wire::Request;

#[async_trait]
impl SnapshotControl for SandboxDriver {
    fn kind(&self) -> Snapshots {
        Snapshots::Quick
    }

    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        match action {
            DiskAction::Save => {
                let saving = self.start_transfer(cx, state, disk, Request::SaveLayer);
                saving.await?.answer().await?;
            }
            DiskAction::Restore => self.boot(cx, state, LayerSource::Snapshot(disk)).await?,
            DiskAction::Find => return Ok(disk.file.metadata().ok().map(|it| it.len())),
            // The disk is its file.
            DiskAction::Remove | DiskAction::Export | DiskAction::Import => {}
        }
        Ok(None)
    }
}
