//! The image of the helpers, which has only the program. Each cluster has its own, and so has an
//! instance outside of clusters, so it can be removed with its owner.

use std::collections::HashMap;

use banquet_sdk::{Identity, Orphan, Result};
use bollard::models::ImageSummary;
use bollard::query_parameters::{ImportImageOptions, RemoveImageOptions};
use futures::TryStreamExt;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::program;
use crate::access::files;
use crate::containers::labels;
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause, is_in_use};
use crate::images::snapshot;

/// The first word of the name that `gc` shows.
pub const KIND: &str = "helper-image";
/// The path of the program in the image.
pub const PROGRAM: &str = "/banquet-helper";
/// Marks the image, and the containers that inherit its labels. The value is the image's tag.
pub const LABEL: &str = "org.banquet.helper";
const PROGRAM_HASH: &str = "org.banquet.helper.program";
/// No engine looks for this name in a public registry.
const REPOSITORY: &str = "localhost/banquet-helper";

/// The cluster of `identity`, or the instance itself if it has none.
pub fn owner(identity: &Identity) -> Identity {
    let mut owner = identity.clone();
    if owner.cluster.is_some() {
        for name in [&mut owner.instance, &mut owner.suite, &mut owner.platform] {
            name.clear();
        }
    }
    owner
}

pub fn tag(identity: &Identity) -> String {
    let owner = owner(identity);
    let cluster = owner.cluster.unwrap_or_default();
    let unique = [owner.project, cluster, owner.instance].join("\n");
    blake3::hash(unique.as_bytes()).to_hex()[..16].to_owned()
}

fn name(identity: &Identity) -> String {
    format!("{REPOSITORY}:{}", tag(identity))
}

/// Whether the owner of `identity` has an image. Without one it has no helpers.
pub async fn exists(engine: &Engine, identity: &Identity) -> Result<bool> {
    Ok(snapshot::inspect(engine, &name(identity)).await?.is_some())
}

/// The engine's processor, such as `amd64`. Docker starts programs to answer, so keep the result.
pub async fn read_architecture(engine: &Engine) -> Result<String> {
    let version = engine.asked.version().await;
    let version = version.map_err(engine.doing("ask for the engine's processor"))?;
    Ok(version.arch.unwrap_or_default())
}

/// Imports the image unless the engine has it with this program. Returns its name.
pub async fn ensure(engine: &Engine, identity: &Identity, architecture: &str) -> Result<String> {
    let program = program::load(architecture)?;
    let hash = blake3::hash(&program).to_hex()[..16].to_owned();
    let name = name(identity);
    let found = snapshot::inspect(engine, &name).await?;
    if found.and_then(|it| it.config?.labels?.remove(PROGRAM_HASH)) == Some(hash.clone()) {
        return Ok(name);
    }
    let mut all = labels::of_instance(&owner(identity));
    all.extend([(LABEL.into(), tag(identity)), (PROGRAM_HASH.into(), hash)]);
    let body = bollard::body_full(archive(&name, architecture, &all, &program)?.into());
    let import = engine
        .asked
        .import_image(ImportImageOptions::default(), body, None);
    let imported = import.try_collect::<Vec<_>>().await;
    imported.map_err(engine.doing("import the image of the helper"))?;
    Ok(name)
}

/// The image as `docker save` writes it. Podman cannot set several labels on a plain root archive.
fn archive(
    name: &str,
    architecture: &str,
    labels: &HashMap<String, String>,
    program: &[u8],
) -> Result<Vec<u8>> {
    let layer = files::archive(&[(PROGRAM, program)], 0o755)?;
    let digest = hex::encode(Sha256::digest(&layer));
    let config = json!({
        "architecture": architecture,
        "os": "linux",
        "created": jiff::Timestamp::now(),
        "config": {"Labels": labels},
        "rootfs": {"type": "layers", "diff_ids": [format!("sha256:{digest}")]},
    });
    let manifest = json!([{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]);
    let (config, manifest) = (config.to_string(), manifest.to_string());
    let parts = [
        ("layer.tar", &layer[..]),
        ("config.json", config.as_bytes()),
        ("manifest.json", manifest.as_bytes()),
    ];
    files::archive(&parts, 0o644)
}

/// A filter for the images and containers of the helpers with this tag.
pub fn filter(tag: &str) -> HashMap<String, Vec<String>> {
    HashMap::from([("label".into(), vec![format!("{LABEL}={tag}")])])
}

async fn list(engine: &Engine, filter: &HashMap<String, Vec<String>>) -> Result<Vec<ImageSummary>> {
    let listed = engine.list_images(filter).await;
    listed.map_err(engine.doing("list the images of helpers"))
}

/// The ids of the images with this tag, also of those that have lost their name to a newer one.
pub async fn ids(engine: &Engine, tag: &str) -> Result<Vec<String>> {
    let found = list(engine, &filter(tag)).await?;
    Ok(found.into_iter().map(|image| image.id).collect())
}

/// Asks for the removal of an image. It is no error if the image is gone or still in use.
pub async fn request_removal(engine: &Engine, id: &str) -> Result<()> {
    let removal = engine
        .docker
        .remove_image(id, None::<RemoveImageOptions>, None);
    match removal.await {
        Err(error) if cause(&error) == Cause::Other && !is_in_use(&error) => {
            Err(engine.error("remove the image of the helper", error))
        }
        _ => Ok(()),
    }
}

/// The images of all projects. They have no names for `gc`, because no state mentions them.
pub async fn orphans(engine: &Engine) -> Result<Vec<Orphan>> {
    let any = HashMap::from([("label".into(), vec![LABEL.to_owned()])]);
    let orphans = list(engine, &any).await?.into_iter().filter_map(|image| {
        let identity = labels::identity(&image.labels)?;
        let age = jiff::Timestamp::now().as_second() - image.created;
        let resource = format!("{KIND} {}", name(&identity));
        (image.labels.get(LABEL) == Some(&tag(&identity))).then(|| Orphan {
            age: age.try_into().ok(),
            ..Orphan::new(identity, resource)
        })
    });
    Ok(orphans.collect())
}
