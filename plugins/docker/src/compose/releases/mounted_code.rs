//! Gives the mounts of members the code of their release.
//!
//! A read-only mount gets the files of the release itself. A private copy has code and data, and other members may
//! share it. So its code is replaced in place, as a checkout does it on a server. If the project has its own command
//! for upgrades, read-only code is copied too, so that the command meets the files as it would there.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_helper::copy_protocol::Report;
use banquet_sdk::releases::Release;
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_stack::compose::Storage;
use banquet_stack::compose::model::{FileKind, Model};
use banquet_stack::release::Mapping;

use super::manifest::Manifest;
use super::notes::Notes;

use crate::compose::mounts::copies::{Copies, Place, PrivateCopy};
use crate::compose::mounts::file_helper::{FileHelper, NAMES_AT_ONCE};
use crate::compose::mounts::policy::{Policy, Source, Treatment};
use crate::compose::mounts::sharing::describe_source;
use crate::compose::resolved::Resolved;
use crate::compose::stack::Stack;

/// Leads the read-only mounts of `model` to the files of `release`. A path that it lacks has local data.
pub fn redirect_to_release(model: &mut Model, release: &Release, root: &Path) {
    let mapping = Mapping::new(release, root);
    model.change_paths(|path, is_read_only| {
        Some(mapping.to_release(path)).filter(|counterpart| is_read_only && counterpart.exists())
    });
}

/// A path of the workstation that a member mounts.
pub struct MountedPath {
    storage: Storage,
    pub path: PathBuf,
    pub is_writable: bool,
}

/// The files of secrets and configs count too.
pub fn list_mounted_paths(resolved: &Resolved, policy: &Policy, member: &str) -> Vec<MountedPath> {
    let model = &resolved.model;
    let Some(service) = resolved.outline.service_of(member) else {
        return Vec::new();
    };
    let definition = &model.services[&service.name];
    let mounts = definition.volumes.iter();
    let mut all: Vec<(Storage, bool)> = mounts
        .filter_map(|mount| Some((Storage::of_mount(mount, model)?, !mount.read_only)))
        .collect();
    for kind in FileKind::ALL {
        let uses = definition.files(kind).iter();
        let files = uses.filter_map(|used| model.files(kind).get(&used.source)?.file.as_ref());
        all.extend(files.map(|file| (Storage::Bind(file.into()), false)));
    }
    let describe = |(storage, is_writable): (Storage, bool)| {
        let path = policy.source(&storage)?.path()?.to_owned();
        Some(MountedPath {
            storage,
            path,
            is_writable,
        })
    };
    all.into_iter().filter_map(describe).collect()
}

pub struct CodeMove<'a> {
    pub stack: &'a Stack<'a>,
    pub resolved: &'a Resolved,
    pub policy: &'a Policy,
}

impl CodeMove<'_> {
    /// Moves the copies that `members` mount to the release.
    pub async fn update_copies(
        &self,
        members: &[&str],
        copies: &mut Copies,
        notes: &mut Notes,
    ) -> Result<()> {
        let mut mounted = BTreeSet::new();
        for member in members {
            for mount in list_mounted_paths(self.resolved, self.policy, member) {
                if mount.is_writable {
                    self.refuse_shared_code(&mount.storage, &mount.path).await?;
                }
                mounted.insert(Source::Path(mount.path));
            }
        }
        for copy in &mut copies.complete {
            let is_mounted = mounted
                .iter()
                .any(|source| copy.source.contains(source) || source.contains(&copy.source));
            let Some(path) = copy.source.path() else {
                continue;
            };
            let name = copy.source.copy_name();
            if !notes.code.contains_key(&name) {
                notes
                    .code
                    .insert(name.clone(), self.read_first_code(copy, path).await?);
            }
            if is_mounted {
                let began = SystemTime::now();
                let target = self.resolved.read_manifest(self.stack.cx, path).await?;
                self.move_copy(copy, path, &notes.code[&name], &target)
                    .await?;
                notes.code.insert(name, Manifest::clone(&target));
                copy.copied_at = Some(began);
            }
        }
        Ok(())
    }

    /// Each copy begins as one of the working tree, which may have changed since.
    async fn read_first_code(&self, copy: &PrivateCopy, path: &Path) -> Result<Manifest> {
        let cx = self.stack.cx;
        let current = self.stack.cluster.resolved(cx, &[]).await?;
        let mut manifest = Manifest::clone(&*current.read_manifest(cx, path).await?);
        let edited = current.list_edited(cx, path, copy.copied_at).await?;
        let names: Vec<String> = edited.into_keys().collect();
        manifest.digests.retain(|name, _| !names.contains(name));
        manifest
            .digests
            .extend(read_digests(self.stack.file_helper(), &copy.place, &names).await?);
        Ok(manifest)
    }

    async fn move_copy(
        &self,
        copy: &PrivateCopy,
        path: &Path,
        before: &Manifest,
        target: &Manifest,
    ) -> Result<()> {
        let cx = self.stack.cx;
        let release = &self.resolved.origin.release;
        let mut differing = before.list_differences(target);
        let is_left_out = |name: &String| self.is_left_out(&path.join(name));
        differing.retain(|name| !is_left_out(name));
        let actual = read_digests(self.stack.file_helper(), &copy.place, &differing).await?;
        let mut plan = before.plan_move(target, &actual);
        plan.replaced.retain(|name| !is_left_out(name));
        let described = describe_source(self.policy, &copy.source);
        if let Some(name) = plan.written.first() {
            let text = format!(
                "warning: a service has written {name} in {described}, so that stays, and does not follow the release"
            );
            cx.note(text).await;
        }
        let from = Mapping::new(release, &cx.root).to_release(path);
        let helper = self.stack.file_helper();
        let replacing = helper.replace_files("replace", &from, &copy.place, &plan.replaced);
        let doing = format!("give {described} the code of {}", release.name());
        replacing.await.map_err(|error| error.while_doing(doing))
    }

    /// Whether `shared` or `empty` keeps `path` out of the copy.
    fn is_left_out(&self, path: &Path) -> bool {
        let options = &self.policy.options;
        let entries = options.shared.iter().chain(&options.empty);
        let mut paths = entries.filter_map(|entry| self.policy.path_of_entry(entry));
        paths.any(|entry| path.starts_with(entry))
    }

    /// The working tree is never changed, so a service that writes to it can run no other code from there.
    async fn refuse_shared_code(&self, storage: &Storage, path: &Path) -> Result<()> {
        let cx = self.stack.cx;
        let release = &self.resolved.origin.release;
        let treatment = self.policy.treatment(storage);
        if release.root == cx.root || ![Treatment::Shared, Treatment::Listed].contains(&treatment) {
            return Ok(());
        }
        let own = self.resolved.read_manifest(cx, path).await?;
        let current = self.stack.cluster.resolved(cx, &[]).await?;
        let current = current.read_manifest(cx, path).await?;
        let is_code =
            |name: &String| treatment == Treatment::Shared || current.tracked.contains(name);
        if !own.list_differences(&current).iter().any(is_code) {
            return Ok(());
        }
        let described = describe_source(self.policy, &Source::Path(path.into()));
        let message = format!(
            "{described} has other files in {}, but the cluster shares it with your own project",
            release.name()
        );
        Err(Error::new(ErrorKind::Config, message)
            .hint("Remove `mounts: shared`, or this path from `shared`. Or mount it with `:ro`."))
    }
}

/// The digests of those of `names` that the copy has.
pub async fn read_digests(
    file_helper: FileHelper<'_>,
    place: &Place,
    names: &[String],
) -> Result<BTreeMap<String, u64>> {
    let mut digests = BTreeMap::new();
    for names in names.chunks(NAMES_AT_ONCE) {
        let arguments = [&["digest", "/copy"].map(String::from), names].concat();
        let mounts = vec![place.describe_mount("/copy")];
        let mut reports = file_helper.start(mounts, &arguments).await?;
        while let Some(report) = reports.next().await? {
            if let Report::Digest(index, digest) = report {
                digests.extend(names.get(index).map(|name| (name.clone(), digest)));
            }
        }
    }
    Ok(digests)
}
