//! [`ProjectCopy`] of the driver `compose`.

use banquet_macros::async_trait;
use banquet_sdk::project_copy::{
    CommandGuard, GuardOptions, PortOwner, ProjectCopy, ServicePort, SharedData,
};
use banquet_sdk::{Context, Result, State};

use super::driver::Compose;
use super::explain::PROJECT_LABEL;
use super::guard::EngineGuard;
use super::isolation::project_name;
use super::mounts::refresh::Refresh;
use super::mounts::sharing;
use super::own_project::{Inventory, OwnProject};
use super::settings::Settings;
use super::shared_originals::list_originals_in_use;
use super::{host_ports, ways_out};
use crate::containers::find;

#[async_trait]
impl ProjectCopy for Compose {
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
        let engine = self.engine(cx, &State::in_memory()).await?;
        let mut containers = find::list(&engine, Default::default()).await?.into_iter();
        let found = containers.find(|it| {
            it.ports
                .iter()
                .flatten()
                .any(|it| it.public_port == Some(host_port))
        });
        Ok(found.map(|container| {
            let name = sharing::name_of(&container).into();
            let labels = container.labels.unwrap_or_default();
            PortOwner {
                container: name,
                is_member: labels.get(PROJECT_LABEL) == Some(&project_name(&cx.identity)),
            }
        }))
    }

    async fn shared_data(&self, cx: &Context, finds_users: bool) -> Result<Vec<SharedData>> {
        let settings: Settings = cx.config()?;
        let (policy, outline) = (settings.policy(cx)?, settings.outline(cx)?);
        let mut shared = sharing::list_shared(&policy, &outline, &[]);
        let mut own = Inventory::default();
        let has_ways_out = !ways_out::list(&policy, &outline, &own).is_empty();
        if finds_users && (has_ways_out || !shared.is_empty()) {
            let engine = self.engine(cx, &State::in_memory()).await?;
            let containers = sharing::list_foreign_containers(&engine).await?;
            shared = sharing::list_shared(&policy, &outline, &containers);
            let project = OwnProject::new(cx, &settings, &outline)?;
            own = project.take_inventory(&engine).await?;
        }
        shared.extend(ways_out::list(&policy, &outline, &own));
        for entry in list_originals_in_use(cx, &policy, &outline)? {
            shared.push(SharedData {
                message: format!(
                    "the cluster shares {entry} with your own project, because it was created so"
                ),
                advice: "After `kitchen destroy`, the next cluster gets a copy.".into(),
                ends_with_cluster: true,
                ..SharedData::default()
            });
        }
        Ok(shared)
    }

    async fn refresh_files(&self, cx: &Context, state: &State) -> Result<()> {
        let engine = self.engine(cx, state).await?;
        let helper = self.file_helper(cx, &engine);
        Refresh { cx, helper }.bring_edits(None).await
    }

    async fn guard_commands(
        &self,
        cx: &Context,
        state: &State,
        options: GuardOptions<'_>,
    ) -> Result<Box<dyn CommandGuard>> {
        Ok(Box::new(
            EngineGuard::start(self, cx, state, options).await?,
        ))
    }
}
