//! The directory of the workstation for the copies that a volume cannot hold.
//!
//! It is outside of the project, so that neither builds nor test runners find the copies. Its name follows
//! from the cluster, and the cluster's volumes outlive it, so `destroy` and `gc` need no state to find it.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Identity, Result};
use banquet_system::files::cache_home;
use banquet_system::private;

use super::copies::Place;
use super::file_helper::FileHelper;
use super::policy::Source;
use crate::compose::isolation::project_name;
use crate::engine::client::{Engine, blocking};
use crate::helper::{self, Helpers};

/// It has the copies of all clusters.
pub fn find_root() -> Option<PathBuf> {
    Some(cache_home()?.join("banquet").join("mounts"))
}

pub fn create_directory(identity: &Identity, source: &Source) -> Result<String> {
    let root = find_root().ok_or_else(|| Error::machine("this user has no home directory"))?;
    let of_cluster = root.join(project_name(identity));
    private::directory(&of_cluster)?;
    let directory = of_cluster.join(source.copy_name());
    std::fs::create_dir_all(&directory)?;
    Ok(directory.to_string_lossy().into())
}

/// Call it when the containers of the cluster are gone.
pub async fn remove_copies(engine: &Engine, cx: &Context, identity: &Identity) -> Result<()> {
    let directory = find_root().map(|root| root.join(project_name(identity)));
    let Some(directory) = directory.filter(|directory| directory.exists()) else {
        return Ok(());
    };
    let path = directory.to_string_lossy().into_owned();
    if blocking(move || std::fs::remove_dir_all(directory))
        .await?
        .is_ok()
    {
        return Ok(());
    }
    // The files may belong to the users of services.
    let helpers = &Helpers::default();
    let clearing = async {
        let mount = Place::Path(path.clone()).describe_mount("/copies");
        let arguments = ["clear", "/copies"].map(String::from);
        let helper = FileHelper {
            engine,
            helpers,
            identity,
        };
        helper.start(vec![mount], &arguments).await?.next().await?;
        Ok(std::fs::remove_dir(&path)?)
    };
    let cleared: Result<()> = clearing.await;
    helper::remove_all(engine, cx, identity).await?;
    cleared.map_err(|error| error.while_doing(format!("remove the private mounts in {path}")))
}
