//! Decides which images a cluster builds, and builds them.
//!
//! A test must not run old code, so a service with `build` is always built, unless its `pull_policy`
//! asks for the published image, and the engine has that and not just an earlier build.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_stack::compose::Model;
use banquet_system::scratch::Scratch;

use super::build_context::Contexts;
use super::explain::StartError;
use super::resolved::Resolved;
use super::settings::Settings;
use super::stack::Stack;
use super::stored_file::write_model;
use crate::engine::client::blocking;
use crate::images::pull::is_published;
use crate::images::turn;

const BUILD_LIMIT: Duration = Duration::from_secs(3600);

impl Stack<'_> {
    /// Like Compose, it leaves a service to its `build` if its image cannot be pulled.
    pub async fn use_published_images(
        &self,
        model: &mut Model,
        resolved: &Resolved,
        members: &[&str],
    ) -> Result<()> {
        let limit = self.cx.config::<Settings>()?.start_timeout();
        for (name, service) in &resolved.model.services {
            let (Some(build), Some(image)) = (&service.build, &service.image) else {
                continue;
            };
            let accepts_local = match service.pull_policy.as_deref() {
                None | Some("build" | "never") => continue,
                Some(policy) => ["missing", "if_not_present"].contains(&policy),
            };
            let exists = || async { self.engine.asked.inspect_image(image).await.is_ok() };
            let mut all = resolved.outline.members();
            let is_needed =
                all.any(|(service, member)| service.name == *name && members.contains(&member));
            if is_needed && !(accepts_local && exists().await) {
                self.cx.note(format!("pulling {image}")).await;
                let origin = &resolved.origin;
                let program = self.cluster.program().await?;
                let command = program.command_with_files(&origin.project, &origin.release.root);
                let arguments = ["pull", "--quiet", "--ignore-pull-failures", "--", name];
                self.run_on_engine(command, &arguments, limit).await?;
            }
            if exists().await
                && !(build.has_sources() && self.is_earlier_build(name, image, resolved).await?)
            {
                model.remove_build(name);
            }
        }
        Ok(())
    }

    /// Whether the image was built on this engine, from sources that may have changed since.
    async fn is_earlier_build(
        &self,
        service: &str,
        image: &str,
        resolved: &Resolved,
    ) -> Result<bool> {
        if is_published(self.engine, self.cx, image).await? {
            return Ok(false);
        }
        if resolved.origin.release.root != self.cx.root {
            return Ok(true);
        }
        // Variables can name the image of another version, whose sources are not in the working tree.
        let current = self.cluster.resolved(self.cx, &[]).await?;
        let current = current.model.services.get(service);
        Ok(current.is_some_and(|service| service.image.as_deref() == Some(image)))
    }

    /// Builds the images of `members`, each once, and from contexts without `.kitchen`.
    pub async fn build(&self, model: &Model, members: &[&str]) -> Result<(), StartError> {
        let mut images = HashSet::new();
        let mut members = members.to_vec();
        members.retain(|member| {
            let service = model.services.get(*member);
            service.is_some_and(|service| service.build.is_some() && images.insert(&service.image))
        });
        if members.is_empty() {
            return Ok(());
        }
        let scratch = Scratch::of(self.cx)?;
        let file = scratch.path().join("compose.json");
        let mut contexts = Contexts::new(&self.cx.kitchen_dir, scratch.path());
        let mut redirected = model.clone();
        let names: Vec<String> = members.iter().map(|member| (*member).into()).collect();
        let copying = blocking(move || {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            contexts
                .redirect(&mut redirected, &names)
                .map(|()| redirected)
        });
        let written = copying
            .await?
            .and_then(|redirected| write_model(&file, &redirected));
        written.map_err(|error| Error::from(error).while_doing("copy the context of the build"))?;
        for member in members {
            // Clusters share their images, and the containerd store fails one of two builds that write
            // a tag at once. The tags are sorted, so no two builds wait for each other.
            let built = model.list_built(&[member]).into_iter();
            let tags: BTreeSet<&str> = built
                .filter_map(|name| model.services[name].image.as_ref()?.rsplit(':').next())
                .collect();
            let mut turns = Vec::new();
            for tag in tags {
                turns.push(turn::take(self.cx, tag).await?);
            }
            self.cx
                .note(format!("building the image of {member}"))
                .await;
            let arguments = ["build", "--force-rm", "--", member];
            let build = || self.run(&file, model, &arguments, BUILD_LIMIT);
            let built = match build().await {
                // The classic builder fails if another project removes a cached layer meanwhile.
                Err(error) if error.message.contains("No such image: sha256:") => build().await,
                result => result,
            };
            if let Err(error) = built {
                let error = error.while_doing(format!("build the service {member}"));
                return Err(StartError::in_service(member, error));
            }
        }
        Ok(())
    }
}
