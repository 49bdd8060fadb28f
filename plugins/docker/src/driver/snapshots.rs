//! [`SnapshotControl`] of the driver `docker`: saves a container as an image, and restores it.

use banquet_macros::async_trait;
use banquet_sdk::{Context, Disk, DiskAction, Result, SnapshotControl, Snapshots, State};

use super::Docker;
use crate::helper;
use crate::images::snapshot;
use crate::networks::network;

#[async_trait]
impl SnapshotControl for Docker {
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
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let image = snapshot::Image::of(&engine, cx, disk);
        match action {
            DiskAction::Save => image.save(state).await?,
            DiskAction::Find => return image.size().await,
            DiskAction::Restore => {
                let saved = image.read().await?;
                self.starter(&engine, cx)
                    .make(settings, state, Some(&saved))
                    .await?;
            }
            DiskAction::Remove => image.remove().await?,
            DiskAction::Export => image.export().await?,
            DiskAction::Import => image.import().await?,
        }
        Ok(None)
    }

    async fn is_ready_for_restore(&self, cx: &Context, disk: &Disk) -> Result<bool> {
        let settings = self.settings(cx)?;
        if cx.after_crash || settings.network.is_some() || settings.first_network.ip.is_some() {
            return Ok(false);
        }
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        let saved = snapshot::Image::of(&engine, cx, disk).read().await?;
        // A helper could hold the address that a member needs.
        match saved.place {
            Some((subnet, _)) if !helper::has_image(&engine, &cx.identity).await? => {
                network::is_free_with_subnet(&engine, cx, &subnet).await
            }
            _ => Ok(false),
        }
    }
}
