//! The user's project as Compose reads it in one release, and the code that belongs to it.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use banquet_sdk::releases::HAS_COMMAND;
use banquet_sdk::{Context, Result};
use banquet_stack::compose::{Model, Outline, Program, ProjectRelease, read_outline};
use banquet_stack::release::{Code, CodeReader, Mapping};
use serde_json::Value;
use tokio::sync::OnceCell;

use super::mounts::rewrite::replace_networks;
use super::releases::manifest::Manifest;
use super::releases::relocation::{copy_read_only_code, relocate};
use super::secrets;
use super::settings::Settings;
use super::shared_originals::read_cluster_policy;
use super::stored_file::read_file;
use crate::engine::client::{blocking, lock};

#[derive(Debug)]
pub struct Resolved {
    pub origin: ProjectRelease,
    /// Its mounts have the paths of the working tree.
    pub model: Model,
    /// The key `services` as Compose has printed it.
    pub printed: Value,
    pub has_one_checkout: bool,
    pub outline: Outline,
    pub warnings: Vec<String>,
    reader: OnceCell<CodeReader>,
    manifests: Mutex<HashMap<PathBuf, Arc<Manifest>>>,
}

impl Resolved {
    pub async fn read(program: &Program, cx: &Context, origin: ProjectRelease) -> Result<Self> {
        let settings: Settings = cx.config()?;
        let ProjectRelease { release, project } = &origin;
        let (json, warnings) = program.resolve(project, &release.root).await?;
        let printed = json["services"].clone();
        let mut model = Model::from_json(json)?;
        let releases = settings.list_releases(cx);
        // The copy is read with the variables of the working tree.
        program
            .fill_values(project, &release.root, &mut model, !releases.is_empty())
            .await?;
        let mut current = Outline::default();
        if !release.words.is_empty() {
            current = read_outline(settings.project(cx)?, &cx.root)?;
            relocate(
                &mut model,
                &Mapping::new(release, &cx.root),
                &current.volumes,
            );
        }
        secrets::name_variables(&mut model);
        let policy = read_cluster_policy(cx, &settings, &Outline::from_model(&model)?)?;
        replace_networks(&mut model, &policy);
        let mut outline = Outline::from_model(&model)?;
        outline.align_with(&current);
        let has_one_checkout = match read_file(cx)? {
            Some(stored) => stored.kitchen.has_one_checkout,
            None => cx.environment.get(HAS_COMMAND).is_some(),
        };
        if has_one_checkout {
            copy_read_only_code(&mut outline, &model, releases, &cx.root);
        }
        Ok(Self {
            origin,
            model,
            printed,
            has_one_checkout,
            outline,
            warnings,
            reader: OnceCell::new(),
            manifests: Mutex::default(),
        })
    }

    /// The code of the release at `path`, which is a path of the working tree.
    pub async fn list_code(&self, cx: &Context, path: &Path) -> Result<Code> {
        let open = || async {
            let known = cx.config::<Settings>()?.list_releases(cx).to_vec();
            let root = cx.root.clone();
            blocking(move || CodeReader::new(&root, known.iter().map(|named| &named.release))).await
        };
        let reader = self.reader.get_or_try_init(open).await?.clone();
        let release = self.origin.release.clone();
        let path = path.to_owned();
        blocking(move || reader.list(&release, &path)).await
    }

    /// The files of [`Self::list_code`] that have changed since `moment`. Empty if that is not known.
    pub async fn list_edited(
        &self,
        cx: &Context,
        path: &Path,
        moment: Option<SystemTime>,
    ) -> Result<Code> {
        // An export is newer than its content, and never edited.
        let Some(moment) = moment.filter(|_| self.origin.release.export.is_none()) else {
            return Ok(Code::new());
        };
        let mut code = self.list_code(cx, path).await?;
        code.retain(|_, file| file.has_changed_since(moment));
        Ok(code)
    }

    /// The files are read once, so that all members get the same answer.
    pub async fn read_manifest(&self, cx: &Context, path: &Path) -> Result<Arc<Manifest>> {
        if let Some(known) = lock(&self.manifests).get(path) {
            return Ok(known.clone());
        }
        let code = self.list_code(cx, path).await?;
        let manifest = Arc::new(blocking(move || Manifest::read(&code)).await?);
        lock(&self.manifests).insert(path.into(), manifest.clone());
        Ok(manifest)
    }
}
