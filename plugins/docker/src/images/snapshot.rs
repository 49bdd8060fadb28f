//! A saved disk is an image. Its tag names project, snapshot and instance, because an imported image
//! keeps the labels of the project that saved it.

use std::collections::HashMap;

use banquet_sdk::{Context, Disk, Error, Identity, Orphan, Result, State};
use bollard::models::{ContainerConfig, ImageInspect, MountPoint};
use bollard::query_parameters::{
    CommitContainerOptionsBuilder, ImportImageOptions, RemoveImageOptionsBuilder,
    TagImageOptionsBuilder,
};
use futures::{StreamExt, TryStreamExt};
use tokio::io::AsyncWriteExt;

use crate::containers::{container, find, labels};
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause, gone};

/// What orphans of this kind are called.
pub const KIND: &str = "snapshot";
/// Key of the state: the id of the image from which the container was restored.
pub const RESTORED: &str = "snapshot_image_id";
const LABEL: &str = "org.banquet.snapshot";

/// Volumes that hold nothing of the instance: Chef of dokken, and what systemd needs.
const WITHOUT_DATA: [&str; 5] = [
    "/opt/chef",
    "/opt/cinc",
    "/sys/fs/cgroup",
    "/run",
    "/run/lock",
];

/// What a restored container is made from.
pub struct Saved {
    pub image: String,
    /// Its subnet and its address, if it was on the network of a cluster.
    pub place: Option<(String, String)>,
}

/// The image of one disk, which need not exist.
pub struct Image<'a> {
    engine: &'a Engine,
    cx: &'a Context,
    disk: &'a Disk,
    repository: String,
    tag: String,
}

fn repository(cx: &Context) -> String {
    format!("{}-snapshot", labels::repository(&cx.identity.project))
}

impl<'a> Image<'a> {
    pub fn of(engine: &'a Engine, cx: &'a Context, disk: &'a Disk) -> Self {
        let instance = &cx.identity.instance;
        let tag = format!(
            "{}-{}-{:.8}",
            disk.snapshot,
            labels::host_name(instance),
            blake3::hash(instance.as_bytes()).to_hex()
        );
        Self {
            engine,
            cx,
            disk,
            repository: repository(cx),
            tag,
        }
    }

    fn name(&self) -> String {
        format!("{}:{}", self.repository, self.tag)
    }

    pub async fn save(&self, state: &State) -> Result<()> {
        let (engine, identity) = (self.engine, &self.cx.identity);
        let found = find::noted(engine, self.cx, state)
            .await?
            .ok_or_else(gone)?;
        for mount in found.mounts.iter().flatten() {
            self.check(mount).await?;
        }
        let network = state.str(find::NETWORK);
        let subnet = match network {
            Some(name) => crate::networks::network::subnet(engine, name).await?,
            None => None,
        };
        let own = [
            ("project", identity.project.clone()),
            ("cluster", identity.group().into()),
            ("id", self.disk.snapshot.clone()),
            ("run", identity.run.clone()),
            ("subnet", subnet.unwrap_or_default()),
            (
                "address",
                container::address(&found, network).unwrap_or_default(),
            ),
        ];
        // Podman 4 ignores labels in the body of the request.
        let own = own.map(|(key, value)| (format!("{LABEL}.{key}"), value));
        let own = labels::as_changes(own.iter().map(|(key, value)| (&**key, &**value)));
        let options = CommitContainerOptionsBuilder::default()
            .container(&found.id.ok_or_else(gone)?)
            .repo(&self.repository)
            .tag(&self.tag)
            .pause(false)
            .changes(&format!("{}\n{own}", labels::emptied()));
        engine
            .docker
            .commit_container(options.build(), ContainerConfig::default())
            .await
            .map(drop)
            .map_err(engine.doing("save the container"))
    }

    /// An image has no mounts. The data of a volume would be lost, or be newer than the disk.
    async fn check(&self, mount: &MountPoint) -> Result<()> {
        let path = mount.destination.as_deref().unwrap_or_default();
        if mount.rw != Some(true) || WITHOUT_DATA.contains(&path) {
            return Ok(());
        }
        if mount.name.as_ref().is_some_and(|name| !name.is_empty()) {
            return Err(Error::unsupported(format!(
                "a snapshot cannot include the volume at {path}"
            ))
            .hint(
                "Leave `volume` out. If the image has the volume, name its path in `tmpfs`, and \
                 keep the data elsewhere.",
            ));
        }
        self.cx
            .note(format!("the snapshot does not include the mount at {path}"))
            .await;
        Ok(())
    }

    /// The size of its own layer in bytes; none if the image is gone.
    pub async fn size(&self) -> Result<Option<u64>> {
        let layers = found(
            self.engine,
            self.engine.asked.image_history(&self.name()).await,
        )?;
        Ok(layers.map(|layers| layers.first().map_or(0, |it| it.size.unsigned_abs())))
    }

    pub async fn read(&self) -> Result<Saved> {
        let missing = || Error::machine(format!("the image {} is gone", self.name()));
        let image = inspect(self.engine, &self.name())
            .await?
            .ok_or_else(missing)?;
        let labels = image.config.and_then(|it| it.labels).unwrap_or_default();
        let label = |key| {
            labels
                .get(&format!("{LABEL}.{key}"))
                .filter(|it| !it.is_empty())
                .cloned()
        };
        Ok(Saved {
            image: image.id.ok_or_else(missing)?,
            place: label("subnet").zip(label("address")),
        })
    }

    /// An image that a container uses only loses its name: see [`release`].
    pub async fn remove(&self) -> Result<()> {
        remove(self.engine, &self.name(), true).await
    }

    pub async fn export(&self) -> Result<()> {
        let mut file = tokio::fs::File::from(banquet_system::private::create(&self.disk.file)?);
        // By its id, so that the archive has no tag of this project.
        let id = self.read().await?.image;
        let mut pieces = self.engine.docker.export_image(&id).boxed();
        while let Some(piece) = pieces
            .try_next()
            .await
            .map_err(self.engine.doing("export the image"))?
        {
            file.write_all(&piece).await?;
        }
        Ok(file.flush().await?)
    }

    pub async fn import(&self) -> Result<()> {
        if has_tags(&self.disk.file)? {
            return Err(Error::machine(
                "import the image: it would replace the names of other images",
            ));
        }
        let engine = self.engine;
        let file = tokio_util::io::ReaderStream::with_capacity(
            tokio::fs::File::open(&self.disk.file).await?,
            1 << 20,
        );
        let options = ImportImageOptions {
            quiet: true,
            ..ImportImageOptions::default()
        };
        let said: Vec<_> = engine
            .docker
            .import_image_stream(options, file, None)
            .try_collect()
            .await
            .map_err(engine.doing("import the image"))?;
        let id = said.iter().find_map(|it| {
            it.stream
                .as_ref()?
                .split_whitespace()
                .find(|it| it.starts_with("sha256:"))
        });
        let id = id.ok_or_else(|| Error::machine("import the image: the engine names none"))?;
        let name = TagImageOptionsBuilder::default()
            .repo(&self.repository)
            .tag(&self.tag);
        engine
            .docker
            .tag_image(id, Some(name.build()))
            .await
            .map_err(engine.doing("name the image"))?;
        Ok(std::fs::remove_file(&self.disk.file)?)
    }
}

/// Removes the image of a restored container that is gone, if its snapshot is gone too.
pub async fn release(engine: &Engine, state: &State) -> Result<()> {
    let Some(id) = state.str(RESTORED) else {
        return Ok(());
    };
    let is_saved = |it: &ImageInspect| {
        it.config
            .iter()
            .filter_map(|it| it.labels.as_ref())
            .any(|it| it.contains_key(&format!("{LABEL}.id")))
    };
    match inspect(engine, id).await?.filter(is_saved) {
        Some(image) if image.repo_tags.as_ref().is_none_or(Vec::is_empty) => {
            remove(engine, id, false).await
        }
        _ => Ok(()),
    }
}

/// The project's images of snapshots that it does not have.
pub async fn orphans(engine: &Engine, cx: &Context) -> Result<Vec<Orphan>> {
    let (label, prefix) = (format!("{LABEL}.project"), format!("{}:", repository(cx)));
    let filters = HashMap::from([("label".into(), vec![label.clone()])]);
    let images = engine.list_images(&filters).await;
    let images = images.map_err(engine.doing("list images"))?;
    let is_lost = |name: &String| {
        // Podman adds a registry to short names.
        let short = name.trim_start_matches("docker.io/library/");
        let short = short.trim_start_matches("localhost/");
        short
            .strip_prefix(&prefix)
            .and_then(|tag| tag.get(..16))
            .is_some_and(|id| !Disk::is_known(&cx.kitchen_dir, id))
    };
    let owner = Identity {
        cluster: None,
        instance: String::new(),
        suite: String::new(),
        platform: String::new(),
        run: String::new(),
        ..cx.identity.clone()
    };
    let mut orphans = Vec::new();
    for image in images {
        let is_ours = image.repo_tags.iter().all(|it| it.starts_with('<'))
            && image.labels.get(&label) == Some(&owner.project);
        let is_unused = is_ours
            && !crate::images::built::in_use(engine)
                .await?
                .contains(image.id.trim_start_matches("sha256:"));
        let age = u64::try_from(
            jiff::Timestamp::now()
                .as_second()
                .saturating_sub(image.created),
        )
        .ok();
        for name in image
            .repo_tags
            .into_iter()
            .filter(is_lost)
            .chain(is_unused.then_some(image.id))
        {
            orphans.push(Orphan {
                age,
                names: vec![name.clone()],
                ..Orphan::new(owner.clone(), format!("{KIND} {name}"))
            });
        }
    }
    Ok(orphans)
}

/// Without `force`, an image stays while anything needs it.
pub async fn remove(engine: &Engine, name: &str, force: bool) -> Result<()> {
    let options = RemoveImageOptionsBuilder::default().force(force).build();
    match engine.docker.remove_image(name, Some(options), None).await {
        Err(error) if !force && cause(&error) == Cause::Conflict => Ok(()),
        removed => found(engine, removed).map(drop),
    }
}

pub async fn inspect(engine: &Engine, name: &str) -> Result<Option<ImageInspect>> {
    found(engine, engine.asked.inspect_image(name).await)
}

fn found<T>(engine: &Engine, answer: Result<T, bollard::errors::Error>) -> Result<Option<T>> {
    match answer {
        Err(error) if matches!(cause(&error), Cause::Absent | Cause::NoImage) => Ok(None),
        answer => answer.map(Some).map_err(engine.doing("reach the image")),
    }
}

/// Whether the archive of an image gives it a name, in any of the three formats that an engine reads.
fn has_tags(archive: &std::path::Path) -> std::io::Result<bool> {
    for entry in tar::Archive::new(std::fs::File::open(archive)?).entries_with_seek()? {
        let entry = entry?;
        if ["manifest.json", "index.json", "repositories"]
            .iter()
            .any(|name| entry.path().is_ok_and(|it| it.ends_with(name)))
        {
            let is_list_of_names = entry.path()?.ends_with("repositories");
            let json: serde_json::Value =
                serde_json::from_reader(std::io::Read::take(entry, 1 << 20))?;
            let text = json.to_string().to_lowercase();
            if is_list_of_names
                || !text.is_ascii()
                || text.contains(r#""repotags":[""#)
                || text.contains(r#".name":"#)
            {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;
    #[test]
    fn an_archive_that_names_its_image_is_noticed() {
        for (tags, wanted) in [("null", false), ("[]", false), (r#"[ "victim:1" ]"#, true)] {
            let (file, json) = (
                tempfile::NamedTempFile::new().unwrap(),
                format!(r#"[{{"RepoTags": {tags}}}]"#),
            );
            let mut header = tar::Header::new_gnu();
            header.set_size(json.len() as u64);
            tar::Builder::new(&file)
                .append_data(&mut header, "manifest.json", json.as_bytes())
                .unwrap();
            assert_eq!(has_tags(file.path()).unwrap(), wanted);
        }
    }
}
