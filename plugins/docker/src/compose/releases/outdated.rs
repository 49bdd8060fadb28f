//! Finds what stays old if a `converge` or a `recreate` is used as an upgrade. Both change only one container.

use std::path::{Path, PathBuf};

use banquet_helper::copy_protocol::digest_file;
use banquet_sdk::releases::{Outdated, Release};
use banquet_sdk::{Context, Result, State};
use banquet_stack::compose::model::{Definition, Model};
use banquet_stack::compose::{Lifetime, Service, unused_variables};
use banquet_system::text;
use bollard::models::ContainerInspectResponse;

use super::edited::find_newer_file;
use super::fingerprint::hash_image;
use super::mounted_code::{list_mounted_paths, read_digests};
use super::notes::{Notes, hash_job};
use crate::compose::driver::Compose;
use crate::compose::isolation::container_name;
use crate::compose::mounts::copies::Copies;
use crate::compose::mounts::policy::{Policy, Source};
use crate::compose::mounts::sharing::describe_source;
use crate::compose::resolved::Resolved;
use crate::compose::settings::{Settings, Update};
use crate::compose::stack::Stack;
use crate::compose::stored_file::require_file;
use crate::containers::find;
use crate::engine::client::blocking;

const USE_UPGRADE: &str = "Use the step `upgrade`, which moves code and jobs too.";
/// A variable is looked for only in files up to this size.
const LARGEST_SEARCHED: u64 = 1 << 20;

struct Review<'a> {
    stack: Stack<'a>,
    /// With the variables of the converge.
    resolved: &'a Resolved,
    policy: Policy,
    stored: Model,
    service: &'a Service,
    /// None after a `recreate`.
    update: Option<&'a Update>,
}

pub async fn list_outdated(
    driver: &Compose,
    cx: &Context,
    state: &State,
    update: Option<&Update>,
) -> Result<Vec<Outdated>> {
    let settings: Settings = cx.config()?;
    let engine = driver.engine(cx, state).await?;
    let cluster = driver.clusters.get(cx);
    let words = Release::read_words(state);
    let resolved = match update {
        Some(_) => cluster.take_update(&cx.identity.suite),
        None => Some(cluster.resolved(cx, &words).await?),
    };
    let Some((resolved, service)) = resolved
        .as_deref()
        .and_then(|resolved| Some((resolved, resolved.outline.service_of(&cx.identity.suite)?)))
    else {
        return Ok(Vec::new());
    };
    let review = Review {
        stack: driver.stack(cx, &engine, &cluster, settings.project(cx)?),
        resolved,
        policy: settings.policy(cx)?,
        stored: require_file(cx)?,
        service,
        update,
    };
    let mut found = Vec::new();
    found.extend(review.find_idle_variables().await?);
    found.extend(review.find_old_code().await?);
    for job in resolved.outline.list_dependencies(service) {
        if job.lifetime == Lifetime::OneShot {
            found.extend(review.find_old_job(job).await?);
        }
    }
    Ok(found)
}

impl Review<'_> {
    fn suite(&self) -> &str {
        &self.stack.cx.identity.suite
    }

    fn definition(&self, service: &Service) -> &Definition {
        &self.resolved.model.services[&service.name]
    }

    async fn inspect(&self, member: &str) -> Result<ContainerInspectResponse> {
        let name = container_name(&self.stack.cx.identity, member);
        Ok(find::inspect(self.stack.engine, &name)
            .await?
            .unwrap_or_default())
    }

    /// The container gets each variable, so it is replaced even for a misspelt one.
    async fn find_idle_variables(&self) -> Result<Option<Outdated>> {
        let Some(update) = self
            .update
            .filter(|update| update.image.is_none() && !update.environment.is_empty())
        else {
            return Ok(None);
        };
        let origin = &self.resolved.origin;
        let unused = unused_variables(&origin.project, &origin.release.root);
        let names: Vec<String> = update.environment.keys().cloned().collect();
        if !names.iter().all(|name| unused.contains(&name.as_str()))
            || self.is_any_read(&names).await?
        {
            return Ok(None);
        }
        Ok(Some(Outdated {
            message: format!(
                "the new variables of {} have changed nothing: neither the Compose files, nor its image or its code name {}",
                self.suite(),
                names.join(" or ")
            ),
            help: "Correct the name. If its program reads the variable, list it in the `environment` of the service.".into(),
            is_certain: false,
        }))
    }

    async fn is_any_read(&self, names: &[String]) -> Result<bool> {
        let image = self.inspect(self.suite()).await?.image.unwrap_or_default();
        let image = self.stack.engine.asked.inspect_image(&image).await.ok();
        let settings = serde_json::json!(image.and_then(|image| image.config)).to_string();
        let build = self.definition(self.service).build.as_ref();
        let context = build.map(|build| self.policy.resolve(Path::new(&build.context)));
        let mut files = Vec::new();
        for path in self.list_paths(self.suite()).chain(context) {
            files.extend(
                self.resolved
                    .list_code(self.stack.cx, &path)
                    .await?
                    .into_values(),
            );
        }
        let names = names.to_vec();
        blocking(move || {
            let has_name = |text: &str| {
                let mut words =
                    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
                words.any(|word| names.iter().any(|name| name == word))
            };
            // The step itself names the variable.
            let is_kitchen_file = |path: &Path| {
                path.file_name()
                    .is_some_and(|name| name.to_string_lossy().contains("kitchen."))
            };
            let mut sources = files.iter().filter(|file| !is_kitchen_file(&file.path));
            has_name(&settings)
                || sources.any(|file| {
                    text::read_lossy(&file.path, LARGEST_SEARCHED).is_ok_and(|text| has_name(&text))
                })
        })
        .await
    }

    fn list_paths(&self, member: &str) -> impl Iterator<Item = PathBuf> {
        let mounted = list_mounted_paths(self.resolved, &self.policy, member).into_iter();
        mounted.map(|mount| mount.path)
    }

    async fn find_old_code(&self) -> Result<Option<Outdated>> {
        let suite = self.suite();
        let message = match self.find_outdated_file(suite).await? {
            Some((file, true)) => format!(
                "{suite} still has the old {file}, because its private copy is from before that file changed"
            ),
            Some((file, false)) => format!("{suite} has not started again since {file} changed"),
            None => return Ok(None),
        };
        Ok(Some(Outdated {
            message,
            help: USE_UPGRADE.into(),
            is_certain: true,
        }))
    }

    /// A mounted file that is newer than the last start of `member`, or than its copy. Also returns whether it is the
    /// copy that is old.
    async fn find_outdated_file(&self, member: &str) -> Result<Option<(String, bool)>> {
        let cx = self.stack.cx;
        let describe = |path: &Path| describe_source(&self.policy, &Source::Path(path.into()));
        if let Some(file) =
            find_newer_file(&self.stack, self.resolved, &self.policy, member).await?
        {
            return Ok(Some((describe(&file), false)));
        }
        let copies = Copies::read(&self.stored);
        for path in self.list_paths(member) {
            let source = Source::Path(path.clone());
            let Some((copy, place)) = copies.find(&source).zip(copies.locate(&source)) else {
                continue;
            };
            let mut edited = self.resolved.list_edited(cx, &path, copy.copied_at).await?;
            // A converge has brought all that is code, unless a service has written it too.
            edited.retain(|_, file| file.is_tracked || self.update.is_none());
            let names: Vec<String> = edited.keys().cloned().collect();
            let actual = read_digests(self.stack.file_helper(), &place, &names).await?;
            // A new file that git does not know may be a report of the test.
            let outdated = edited.iter().find(|(name, file)| {
                let old = actual.get(*name).copied();
                (old.is_some() || file.is_tracked) && old != digest_file(&file.path)
            });
            if let Some((_, file)) = outdated {
                return Ok(Some((describe(&file.path), true)));
            }
        }
        Ok(None)
    }

    async fn find_old_job(&self, job: &Service) -> Result<Option<Outdated>> {
        let Some(member) = job.members.first() else {
            return Ok(None);
        };
        let reason = if self.has_new_definition(job, member)? {
            "its new definition".into()
        } else if self.has_new_image(member).await? {
            "the new image".into()
        } else if let Some((file, _)) = self.find_outdated_file(member).await? {
            format!("the new {file}")
        } else {
            return Ok(None);
        };
        Ok(Some(Outdated {
            message: format!(
                "{} depends on the job {}, which has not run with {reason}",
                self.suite(),
                job.name
            ),
            help: format!("{USE_UPGRADE} Or converge {} in the same step.", job.name),
            is_certain: true,
        }))
    }

    fn has_new_definition(&self, job: &Service, member: &str) -> Result<bool> {
        let notes = Notes::read(self.stack.cx)?;
        let Some((update, known)) = self.update.zip(notes.jobs.get(member)) else {
            return Ok(false);
        };
        let [own, other] = [self.service, job].map(|service| self.definition(service));
        let shares_image = own.image == other.image && own.build == other.build;
        let image = update.image.as_deref().filter(|_| shares_image);
        Ok(!known.contains(&hash_job(&self.resolved.printed[&job.name], image)))
    }

    /// Whether both are built from the same files, and only the member has the last build.
    async fn has_new_image(&self, job: &str) -> Result<bool> {
        let [own, other] =
            [self.suite(), job].map(|member| self.stored.services.get(member)?.build.as_ref());
        if own.is_none() || own != other {
            return Ok(false);
        }
        let own = self.inspect(self.suite()).await?;
        let other = self.inspect(job).await?;
        let hash = |found: &ContainerInspectResponse| {
            let image = found.image.clone().unwrap_or_default();
            async move { hash_image(self.stack.engine, &image).await }
        };
        Ok(own.created > other.created && hash(&own).await != hash(&other).await)
    }
}
