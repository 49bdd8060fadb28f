//! Moves services between releases of the project.
//!
//! `relocation` gives the model of a release the paths and volumes of the working tree, so that data stays. A
//! `fingerprint` on each container tells what a release would change. `mounted_code` leads mounts to the code of the
//! release, `deployment` replaces the containers, `jobs` delays its migrations, and `interruption` kills them. A
//! project's own `command` replaces the containers itself, and its variables make `amendments`.
//!
//! `edited` says whether a plain converge must replace a container for its mounted files, and `outdated` finds what a
//! plain converge has left behind, with the `notes` that are stored beside the cluster's Compose file.

pub mod amendments;
mod command;
mod deployment;
pub mod edited;
pub mod fingerprint;
mod interruption;
mod jobs;
pub mod manifest;
pub mod mounted_code;
pub mod notes;
mod outdated;
pub mod relocation;
mod target;

use std::collections::BTreeMap;

use banquet_macros::async_trait;
use banquet_sdk::releases::{
    CommandPhase, Definition, DeployOptions, Layout, Outdated, Participant, Release, Releases,
};
use banquet_sdk::{Context, Result, Section, State};

pub use self::deployment::list_needed_members;
use self::target::Target;
use super::driver::Compose;
use super::settings::Settings;
use super::stored_file::{find_definition, require_file};
use super::{member, secrets};

#[async_trait]
impl Releases for Compose {
    fn list_dependencies(&self, cx: &Context) -> Vec<String> {
        let outline = cx
            .config::<Settings>()
            .and_then(|settings| settings.outline(cx));
        let outline = outline.unwrap_or_default();
        let service = outline.service_of(&cx.identity.suite);
        service.map_or_else(Vec::new, |service| list_needed_members(&outline, service))
    }

    async fn read_layout(&self, cx: &Context, release: &Release) -> Result<Layout> {
        let resolved = self
            .clusters
            .get(cx)
            .resolve_again(cx, &release.words)
            .await?;
        let members = resolved
            .outline
            .members()
            .map(|(service, member)| Definition {
                suite: member.into(),
                dependencies: list_needed_members(&resolved.outline, service),
            });
        Ok(Layout {
            members: members.collect(),
            variables: secrets::list_candidates(cx, &resolved.origin, &resolved.model)?,
        })
    }

    async fn compare(
        &self,
        cx: &Context,
        state: &State,
        release: &Release,
        suites: &[String],
    ) -> Result<BTreeMap<String, Vec<String>>> {
        let target = Target::open(self, cx, state, release).await?;
        let members: Vec<&str> = suites.iter().map(String::as_str).collect();
        let Target {
            engine, resolved, ..
        } = &target;
        let model = target
            .stack()?
            .build_for_comparison(resolved, &members)
            .await?;
        let mut changes = BTreeMap::new();
        let stored = require_file(cx)?;
        for member in members {
            let image = find_definition(&model, member).image.unwrap_or_default();
            let old = find_definition(&stored, member);
            let differences =
                fingerprint::list_changes(cx, engine, resolved, member, (&old, &image)).await?;
            changes.insert(member.to_owned(), differences);
        }
        Ok(changes)
    }

    async fn stage(
        &self,
        cx: &Context,
        state: &mut State,
        release: &Release,
        suites: &[String],
    ) -> Result<()> {
        let target = Target::open(self, cx, state, release).await?;
        member::record_resources(cx, &target.resolved, state)?;
        state.checkpoint()?;
        let members: Vec<&str> = suites.iter().map(String::as_str).collect();
        let stack = target.stack()?;
        let model = stack
            .define(&target.resolved, BTreeMap::new(), &members, |_| {})
            .await?;
        // The comparison has built them under other tags.
        if model.kitchen.has_one_checkout {
            stack.build(&model, &members).await?;
        }
        Ok(())
    }

    async fn deploy(
        &self,
        release: &Release,
        members: &mut [Participant],
        options: DeployOptions,
    ) -> Result<()> {
        deployment::deploy(self, release, members, options).await
    }

    async fn prepare_command(&self, release: &Release, members: &mut [Participant]) -> Result<()> {
        let Some(first) = members.first() else {
            return Ok(());
        };
        let cx = &first.cx.clone();
        let target = Target::open(self, cx, &first.state, release).await?;
        command::prepare(&target, cx, members).await
    }

    async fn follow_command(
        &self,
        release: &Release,
        members: &mut [Participant],
        phase: CommandPhase,
    ) -> Result<()> {
        let Some(first) = members.first() else {
            return Ok(());
        };
        let cx = &first.cx.clone();
        let target = Target::open(self, cx, &first.state, release).await?;
        cx.bounded(
            "the upgrade of the services",
            command::follow(&target, cx, members, phase),
        )
        .await
    }

    async fn list_outdated(
        &self,
        cx: &Context,
        state: &State,
        settings: Option<&Section>,
    ) -> Result<Vec<Outdated>> {
        let update = settings
            .map(|section| section.written().parse())
            .transpose()?;
        outdated::list_outdated(self, cx, state, update.as_ref()).await
    }
}
