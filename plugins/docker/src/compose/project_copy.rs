//! [`ProjectCopy`] of the driver `compose`.

use std::path::Path;

use banquet_macros::async_trait;
use banquet_sdk::project_copy::{PortOwner, ProjectCopy, ServicePort, SharedData};
use banquet_sdk::{Context, Result, State};
use banquet_sdk_tools::files::locate;

use super::explain::PROJECT_LABEL;
use super::isolation::project_name;
use super::mounts::sharing;
use super::settings::{Settings, docker_context};
use super::stack::engine_variables;
use super::stored_file::file_path;
use super::{host_ports, ways_out, wrapper};
use crate::containers::find;
use crate::driver::Docker;

#[derive(Debug)]
pub struct ComposeCopy(pub Docker);

#[async_trait]
impl ProjectCopy for ComposeCopy {
    fn ports(&self, cx: &Context) -> Result<Vec<ServicePort>> {
        let settings: Settings = cx.config()?;
        let project = settings.project(cx)?;
        let publishes = settings.policy(cx)?.options.publishes_ports;
        let releases = settings.list_releases(cx);
        if releases.is_empty() {
            return Ok(host_ports::list_ports(&settings.outline(cx)?, publishes));
        }
        let mut ports = Vec::new();
        for named in releases {
            let own = host_ports::list_ports(&named.read_outline(project, &cx.root)?, publishes);
            host_ports::add_release(&mut ports, own, &named.release.words);
        }
        Ok(ports)
    }

    async fn find_port_owner(&self, cx: &Context, host_port: u16) -> Result<Option<PortOwner>> {
        let engine = self
            .0
            .connect(&docker_context(cx), &State::in_memory())
            .await?;
        let mut containers = find::list(&engine, Default::default()).await?.into_iter();
        let found = containers.find(|it| {
            it.ports
                .iter()
                .flatten()
                .any(|it| it.public_port == Some(host_port))
        });
        Ok(found.map(|container| {
            let mut owner = PortOwner::default();
            owner.container = sharing::name_of(&container).into();
            owner.is_member = container.labels.unwrap_or_default().get(PROJECT_LABEL)
                == Some(&project_name(&cx.identity));
            owner
        }))
    }

    async fn shared_data(&self, cx: &Context, finds_users: bool) -> Result<Vec<SharedData>> {
        let settings: Settings = cx.config()?;
        let (policy, outline) = (settings.policy(cx)?, settings.outline(cx)?);
        let mut shared = sharing::list_shared(&policy, &outline, &[]);
        if finds_users && !shared.is_empty() {
            let engine = self
                .0
                .connect(&docker_context(cx), &State::in_memory())
                .await?;
            let containers = sharing::list_foreign_containers(&engine).await?;
            shared = sharing::list_shared(&policy, &outline, &containers);
        }
        shared.extend(ways_out::list(&policy, &outline));
        Ok(shared)
    }

    async fn install_wrappers(
        &self,
        cx: &Context,
        state: &State,
        directory: &Path,
        kitchen: &Path,
    ) -> Result<()> {
        let settings: Settings = cx.config()?;
        // A hook may be about to start the engine, or to run after the files were removed.
        let engine = self.0.connect(&docker_context(cx), state).await.ok();
        let outline = settings.outline(cx).unwrap_or_default();
        let (project, policy) = (settings.project(cx)?, settings.policy(cx)?);
        let releases = settings.list_releases(cx);
        let variables = banquet_sdk_tools::process::variables()
            .chain(project.environment.clone())
            .chain(
                releases
                    .iter()
                    .flat_map(|named| named.release.variables.clone()),
            );
        let other_files = releases.iter().flat_map(|named| {
            let files = named.project.files.iter();
            files.map(|file| locate(file, &named.release.root))
        });
        let of_engine = engine.map(|engine| engine_variables(&self.0.shared.engines, &engine, cx));
        let redirection = wrapper::Redirection {
            files: project
                .files
                .iter()
                .map(|it| locate(it, &cx.root))
                .chain(other_files)
                .collect(),
            env_files: project.list_env_files(&cx.root),
            known_variables: variables
                .map(|(name, value)| wrapper::hash_variable(&name, &value))
                .collect(),
            volumes: outline
                .volumes
                .iter()
                .filter(|(key, name)| !policy.lists(&[key, name]))
                .map(|it| it.1.clone())
                .collect(),
            outline,
            is_private: policy.options.has_private_mounts,
            copy_name: project_name(&cx.identity),
            copy_file: file_path(cx),
            variables: project
                .environment
                .clone()
                .into_iter()
                .chain(of_engine.into_iter().flatten())
                .collect(),
        };
        Ok(wrapper::install(&redirection, directory, kitchen)?)
    }
}
