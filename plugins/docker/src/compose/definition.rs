//! Turns a release of the user's project into definitions of members, and stores them.

use std::collections::BTreeMap;
use std::time::SystemTime;

use banquet_sdk::project_copy::HAS_HOST_PORTS;
use banquet_sdk::{Context, Error, Identity, Result};
use banquet_stack::compose::model::{Definition, Extension, Model};
use tokio::sync::MutexGuard;

use super::isolation::{Isolation, Tagging};
use super::mounts::copies::Copies;
use super::mounts::memory::create_memory_volumes;
use super::mounts::placement::Placement;
use super::mounts::policy::Policy;
use super::mounts::rewrite::{convert_file_mounts, redirect_mounts};
use super::mounts::stamps::Stamps;
use super::releases::fingerprint;
use super::releases::mounted_code::{CodeMove, redirect_to_release};
use super::releases::notes::Notes;
use super::resolved::Resolved;
use super::settings::{Settings, no_service};
use super::shared_originals::read_cluster_policy;
use super::stack::Stack;
use super::stored_file::{FORMAT, file_path, read_file, require_file, write_model};
use super::{host_ports, secrets};

/// The isolated model of a release. The stored file is locked while it lives.
pub struct Draft<'a> {
    _turn: MutexGuard<'a, ()>,
    pub model: Model,
    pub stored: Model,
    notes: Notes,
}

impl Draft<'_> {
    /// Stores the definitions of `members`, and returns the whole file. The others keep those of their containers.
    pub fn store(mut self, cx: &Context, members: &[&str]) -> Result<Model> {
        self.stored.add_missing(&self.model);
        for member in members {
            self.stored.take_service(&self.model, member);
        }
        let stored = Model {
            name: self.model.name,
            kitchen: self.model.kitchen,
            ..self.stored
        };
        write_model(&file_path(cx), &stored)?;
        self.notes.write(cx)?;
        Ok(stored)
    }
}

impl Stack<'_> {
    /// Stores the definitions of `members` after `change`, and returns the whole file.
    pub async fn define(
        &self,
        resolved: &Resolved,
        instances: BTreeMap<String, String>,
        members: &[&str],
        change: impl Fn(&mut Definition),
    ) -> Result<Model> {
        let mut draft = self.draft(resolved, instances, members).await?;
        for member in members {
            let service = &mut draft.model.services[*member];
            let image = service.image.clone();
            change(service);
            let new_image = service.image.as_deref().filter(|_| service.image != image);
            draft.notes.add_job(resolved, member, new_image);
        }
        if self.is_upgrade {
            // Compose applies these without a new definition of the service.
            draft.stored.networks.extend(draft.model.networks.clone());
            for (name, service) in &draft.model.services {
                if let Some(stored) = draft.stored.services.get_mut(name) {
                    stored.depends_on.clone_from(&service.depends_on);
                }
            }
        }
        draft.store(self.cx, members)
    }

    /// Makes the copies of private mounts, and the definitions of `members`. `instances` add to the stored ones.
    pub async fn draft(
        &self,
        resolved: &Resolved,
        mut instances: BTreeMap<String, String>,
        members: &[&str],
    ) -> Result<Draft<'_>> {
        let cx = self.cx;
        let turn = self.cluster.file.lock().await;
        let stored = read_file(cx)?.unwrap_or_default();
        for (suite, instance) in stored.kitchen.instances.clone() {
            instances.entry(suite).or_insert(instance);
        }
        let run = Some(&stored.kitchen.run).filter(|run| !run.is_empty());
        let kitchen = Extension {
            format: FORMAT,
            run: run.unwrap_or(&cx.identity.run).clone(),
            instances,
            release: resolved.origin.release.words.clone(),
            has_one_checkout: resolved.has_one_checkout,
            ..Extension::default()
        };
        let settings: Settings = cx.config()?;
        let policy = read_cluster_policy(cx, &settings, &resolved.outline)?;
        let mut copies = Copies::read(&stored);
        let mut notes = Notes::read(cx)?;
        let follows_releases = self.is_upgrade
            || !settings.list_releases(cx).is_empty()
            || Stamps::are_missing(cx, &copies);
        let stamping = Stamps::record_new(cx, &policy, &resolved.outline, &copies);
        let copying = self.copy_mounts(resolved, &policy, &mut copies);
        let mut model = if follows_releases {
            Stamps::remove_all(cx)?;
            copying.await?
        } else {
            tokio::try_join!(copying, stamping)?.0
        };
        if follows_releases {
            let code_move = CodeMove {
                stack: self,
                resolved,
                policy: &policy,
            };
            code_move
                .update_copies(members, &mut copies, &mut notes)
                .await?;
            redirect_to_release(&mut model, &resolved.origin.release, &cx.root);
        }
        model.kitchen = kitchen;
        let mut model = self.isolate(resolved, model, members).await?;
        copies.store(&mut model)?;
        if policy.options.has_memory_volumes {
            create_memory_volumes(self.file_helper(), &mut model).await?;
        }
        let has_host_ports = cx.environment.get(HAS_HOST_PORTS).is_some();
        let ports = host_ports::list_ports(&resolved.outline, has_host_ports);
        for member in members {
            let service = model.services.get_mut(*member);
            let service = service.ok_or_else(|| no_service(&resolved.origin.project, member))?;
            if service.provider.is_some() {
                let message = format!("the service {member} has a `provider`, and no container");
                return Err(Error::unsupported(message).hint("Put it into a profile."));
            }
            service.ports = host_ports::list_published(member, &ports);
            if follows_releases {
                let new = fingerprint::take(cx, resolved, member).await?;
                fingerprint::add_label(service, &new, stored.services.get(*member));
                secrets::separate_files(&mut model, member);
            }
        }
        Ok(Draft {
            _turn: turn,
            model,
            stored,
            notes,
        })
    }

    /// Builds the images that `members` have in `resolved`, under tags that no container of another release has.
    pub async fn build_for_comparison(
        &self,
        resolved: &Resolved,
        members: &[&str],
    ) -> Result<Model> {
        let mut model = resolved.model.clone();
        model.kitchen = require_file(self.cx)?.kitchen;
        model.kitchen.has_one_checkout = false;
        let model = self.isolate(resolved, model, members).await?;
        self.build(&model, members).await?;
        Ok(model)
    }

    pub async fn isolate(
        &self,
        resolved: &Resolved,
        mut model: Model,
        members: &[&str],
    ) -> Result<Model> {
        self.use_published_images(&mut model, resolved, members)
            .await?;
        let tagging = if model.kitchen.has_one_checkout {
            Tagging::Name
        } else if self
            .cx
            .config::<Settings>()?
            .list_releases(self.cx)
            .is_empty()
        {
            Tagging::Recipe
        } else {
            Tagging::ClusterAndRecipe
        };
        let isolation = Isolation {
            model: &model,
            outline: &resolved.outline,
            identity: &Identity {
                run: model.kitchen.run.clone(),
                ..self.cx.identity.clone()
            },
            tagging,
        };
        Ok(isolation.apply())
    }

    /// Completes `copies`, and returns the model with mounts that lead to them.
    async fn copy_mounts(
        &self,
        resolved: &Resolved,
        policy: &Policy,
        copies: &mut Copies,
    ) -> Result<Model> {
        let mut model = resolved.model.clone();
        convert_file_mounts(
            &mut model,
            policy,
            &policy.sources_to_copy(&resolved.outline),
        );
        let mut placement = Placement {
            helper: self.file_helper(),
            cx: self.cx,
            policy,
            model: &model,
            compose_has_subpaths: self.cluster.program().await?.supports_subpaths(),
            copies,
            began: SystemTime::now(),
        };
        placement.complete(&resolved.outline).await?;
        Ok(redirect_mounts(&model, policy, copies))
    }
}
