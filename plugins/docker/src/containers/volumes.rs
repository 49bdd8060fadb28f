//! Lists and removes volumes.

use std::collections::HashMap;
use std::time::Duration;

use banquet_sdk::{Context, Result};
use banquet_sdk_tools::provider::removal;
use bollard::models::Volume;
use bollard::query_parameters::{ListVolumesOptionsBuilder, RemoveVolumeOptions};

use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause};

const REMOVAL: Duration = Duration::from_secs(30);

pub async fn remove_volumes_by_name(
    engine: &Engine,
    cx: &Context,
    names: Vec<String>,
) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    let filter = HashMap::from([("name".to_owned(), names.clone())]);
    remove_volumes(engine, cx, &filter, |name| names.contains(name)).await
}

pub async fn remove_volumes(
    engine: &Engine,
    cx: &Context,
    filter: &HashMap<String, Vec<String>>,
    is_wanted: impl Fn(&String) -> bool,
) -> Result<()> {
    let list = || async {
        let names = list_volumes(engine, filter)
            .await?
            .into_iter()
            .map(|it| it.name);
        Ok(names.filter(&is_wanted).collect())
    };
    let remove = |name: String| async move {
        match engine
            .docker
            .remove_volume(&name, None::<RemoveVolumeOptions>)
            .await
        {
            // A container that was just removed may still hold it.
            Err(error) if matches!(cause(&error), Cause::Absent | Cause::Conflict) => Ok(()),
            result => result.map_err(engine.doing(&format!("remove the volume {name}"))),
        }
    };
    let note = |name: String| cx.note(format!("removing the volume {name}"));
    removal::remove_listed(cx, "volumes", REMOVAL, list, remove, note).await
}

pub async fn list_volumes(
    engine: &Engine,
    filter: &HashMap<String, Vec<String>>,
) -> Result<Vec<Volume>> {
    let options = ListVolumesOptionsBuilder::default().filters(filter).build();
    let listed = engine.asked.list_volumes(Some(options)).await;
    Ok(listed
        .map_err(engine.doing("list volumes"))?
        .volumes
        .unwrap_or_default())
}
