//! The driver. Whatever does not concern Compose is left to the driver `docker`.

use std::path::Path;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::main_process::MainProcess;
use banquet_sdk::monitor::{Effort, Monitor, Monitoring};
use banquet_sdk::power_control::PowerControl;
use banquet_sdk::releases::Release;
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Feature, Finding, InsideFault, Network, NetworkScope,
    Orphan, Peers, PluginInfo, Relay, RelayPlace, Result, Routes, Section, Services, State, Status,
};
use banquet_stack::compose::{NAME, Program, Project, Service};

use super::isolation::container_name;
use super::monitor::ServiceMonitor;
use super::mounts::file_helper::FileHelper;
use super::mounts::{sharing, workstation};
use super::outlines::Outlines;
use super::settings::{Settings, no_service};
use super::shared::{Cluster, Clusters};
use super::stack::Stack;
use super::startup::Startup;
use super::stored_file::{find_definition, read_file};
use super::{cleanup, creation, member};
use crate::containers::volumes::remove_volumes_by_name;
use crate::containers::{find, volume_marker};
use crate::driver::Docker;
use crate::engine::client::Engine;
use crate::networks::reach::Reach;
use crate::power::refusals::refuse_network_mode;

/// Runs the services of Compose files as the members of a cluster.
#[derive(Debug)]
pub struct Compose {
    pub(super) docker: Docker,
    pub(super) clusters: Clusters,
    outlines: Outlines,
}

impl Compose {
    /// A driver that shares the connections of `docker`, whose transport reaches the services.
    pub fn new(mut docker: Docker) -> Self {
        docker.reads_only_socket = true;
        Self {
            docker,
            clusters: Clusters::default(),
            outlines: Outlines::default(),
        }
    }

    pub(super) async fn engine(&self, cx: &Context, state: &State) -> Result<Engine> {
        self.docker.connect(cx, state).await
    }

    pub(super) fn reach(&self) -> &Reach {
        &self.docker.shared.reach
    }

    pub(super) fn startup<'a>(&'a self, engine: &'a Engine, cx: &'a Context) -> Startup<'a> {
        Startup {
            engine,
            reach: self.reach(),
            cx,
        }
    }

    pub(super) fn stack<'a>(
        &'a self,
        cx: &'a Context,
        engine: &'a Engine,
        cluster: &'a Cluster,
        project: &'a Project,
    ) -> Stack<'a> {
        Stack {
            cx,
            engine,
            shared: &self.docker.shared,
            cluster,
            project,
            is_upgrade: false,
        }
    }

    pub(super) fn file_helper<'a>(&'a self, cx: &'a Context, engine: &'a Engine) -> FileHelper<'a> {
        FileHelper {
            engine,
            helpers: &self.reach().helpers,
            identity: &cx.identity,
        }
    }
}

#[async_trait]
impl Driver for Compose {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>(
            NAME,
            "the services of the key `compose`, created by Docker Compose",
        )
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            names_resolve: true,
            diff: true,
            transport: self.docker.capabilities().transport,
            may_change_address: true,
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, _: &Section) -> NetworkScope {
        NetworkScope::Engine("the networks of the Compose project".into())
    }

    fn services(&self) -> Option<&dyn Services> {
        Some(self)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let settings: Settings = cx.config()?;
        let policy = settings.policy(cx)?;
        let service = policy
            .options
            .has_private_mounts
            .then(|| self.outlines.find_service(cx))
            .flatten();
        service.map_or(Ok(()), |it| sharing::check_service(&policy, &it))
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let read = |it: Settings| Ok((it.policy(cx)?, self.outlines.get(cx)?));
        let Ok((policy, outline)) = cx.config().and_then(read) else {
            return Vec::new();
        };
        let Some(service) = outline.service_of(&cx.identity.suite) else {
            return Vec::new();
        };
        let external = service.external_networks.iter().map(String::as_str);
        let external = external.filter(|key| {
            let name = outline
                .external_networks
                .get(*key)
                .map_or(*key, String::as_str);
            !policy.options.has_private_mounts && !policy.lists(&[key, name])
        });
        let warning = |network| {
            let name = &service.name;
            let message = format!(
                "the service {name} uses the network {network}, where copies of the cluster can interfere"
            );
            Error::config("/name", message)
        };
        external
            .map(warning)
            .chain(sharing::warn_of_unused_entries(&policy, &outline))
            .collect()
    }

    async fn gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        let cluster = self.clusters.get(cx);
        // Compose and its files are checked before anything is recorded.
        let resolved = cluster.resolved(cx, &Release::read_words(state)).await?;
        member::announce(&self.engine(cx, state).await?, cx, &resolved, state)?;
        let (mut queue, suite) = (cluster.queue.lock().await, &cx.identity.suite);
        let services = peers.0.iter().filter(|peer| peer.driver == NAME);
        queue.instances = services
            .map(|it| (it.suite.clone(), it.instance.clone()))
            .collect();
        queue.results.remove(suite);
        queue.pending.retain(|it| it.suite != *suite);
        queue.pending.push(member::subject(cx, state)?);
        Ok(())
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let (settings, suite): (Settings, _) = (cx.config()?, &cx.identity.suite);
        let engine = self.engine(cx, state).await?;
        let cluster = self.clusters.get(cx);
        let project = settings.project(cx)?;
        let resolved = cluster.resolved(cx, &Release::read_words(state)).await?;
        member::announce(&engine, cx, &resolved, state)?;
        let stack = self.stack(cx, &engine, &cluster, project);
        let creating = creation::create(
            &stack,
            &resolved,
            member::subject(cx, state)?,
            settings.start_timeout(),
        );
        let created = cx.bounded("creating the services", creating).await;
        if created.is_err() && read_file(cx)?.is_none() {
            // All was removed, so `destroy` need not wait for this container to appear.
            state.remove(find::NAME);
        }
        created?;
        member::record_container(cx, state);
        let service = resolved.outline.service_of(suite);
        let service = service.ok_or_else(|| no_service(project, suite))?;
        let model = read_file(cx)?.unwrap_or_default();
        member::record_service(service, &model, suite, state);
        if state.get(banquet_sdk::NETWORK_OWNER).is_some() {
            // It is replaced together with its owner, in a call that does not have this state.
            member::record_anonymous_volumes(&engine, cx, &find_definition(&model, suite), state)
                .await?;
        }
        if service.is_optional {
            member::dispense_if_failed(&engine, cx, state).await?;
        }
        let startup = self.startup(&engine, cx);
        cx.bounded("the start of the service", startup.finish_creation(state))
            .await?;
        member::record_addresses(&engine, self.reach(), cx, state).await
    }

    async fn late_gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        if state.get(banquet_sdk::NETWORK_OWNER).is_some() {
            let engine = self.engine(cx, state).await?;
            // Its owner may be destroyed, and then it keeps the last address.
            let _ = member::record_addresses(&engine, self.reach(), cx, state).await;
            return Ok(());
        }
        self.docker.late_gossip(cx, peers, state).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let engine = self.engine(cx, state).await?;
        self.docker.destroy(cx, state).await?;
        remove_volumes_by_name(&engine, cx, member::inherited_volumes(state)).await?;
        member::forget(state)
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let engine = self.engine(cx, &State::in_memory()).await?;
        let removal = || cleanup::remove_cluster(&engine, cx, cx.after_crash);
        engine.monitor.despite_interruption(cx, removal).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        self.docker.status(cx, state).await
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        let service = || self.outlines.find_service(cx);
        let refusal = match feature {
            Feature::Inside(fault) => return lacks_inside(cx, service()?, fault),
            Feature::Power(switch) => service()?
                .network_mode
                .and_then(|mode| refuse_network_mode(&mode, switch)),
            Feature::Link(_) if service()?.network_mode.as_deref() == Some("host") => Some(
                Error::unsupported(
                    "the service uses the network of the host, which a network fault would hit too",
                )
                .hint("Remove `network_mode: host`, or leave the service out of the fault."),
            ),
            _ => None,
        };
        refusal.or_else(|| self.docker.lacks(cx, feature))
    }

    /// The files of a service are left alone. Compose resolves the names of its peers.
    async fn write_peers(&self, _: &Context, _: &State, _: &str, _: Option<&str>) -> Result<bool> {
        Ok(true)
    }

    async fn check_infrastructure(&self, cx: &Context, state: &State) -> Result<()> {
        self.docker.check_infrastructure(cx, state).await
    }

    async fn diff(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        self.docker.diff(cx, state).await
    }

    async fn image_version(&self, _cx: &Context) -> Result<String> {
        Err(Error::unsupported(
            "the inputs of a Compose project are not known",
        ))
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        self.docker.package(cx, state).await
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let mut findings = self.docker.doctor(cx).await?;
        findings.extend(Program::find().await.err().map(Finding::from));
        Ok(findings)
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let mut orphans = self.docker.orphans(cx).await?;
        let engine = self.engine(cx, &State::in_memory()).await?;
        orphans.extend(cleanup::orphaned_volumes(&engine).await?);
        Ok(orphans)
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        if orphan.resource.split(' ').next() != Some(cleanup::VOLUME) {
            return self.docker.reclaim(cx, orphan).await;
        }
        let engine = self.engine(cx, &State::in_memory()).await?;
        let listed = cleanup::orphaned_volumes(&engine).await?.into_iter();
        let same = listed.filter(|it| it.identity == orphan.identity && it.names == orphan.names);
        workstation::remove_copies(&engine, cx, &orphan.identity).await?;
        for name in Vec::from_iter(same.flat_map(|it| it.names)) {
            remove_volumes_by_name(&engine, cx, volume_marker::read(&engine, &name).await).await?;
            remove_volumes_by_name(&engine, cx, vec![name]).await?;
        }
        Ok(true)
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn network(&self) -> &dyn Network {
        &self.docker
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }

    fn main_process(&self) -> Option<&dyn MainProcess> {
        Some(self)
    }
}

#[async_trait]
impl Routes for Compose {
    async fn has_route(&self, cx: &Context, state: &State) -> Result<Option<bool>> {
        self.docker.has_route(cx, state).await
    }

    async fn check_port_access(&self, cx: &Context) -> Result<()> {
        self.docker.check_port_access(cx).await
    }

    async fn relay(
        &self,
        cx: &Context,
        state: &State,
        place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        let mut state = state.clone();
        // Requests to the network start beside the container that has the address.
        if let (RelayPlace::Network, Some(owner)) = (place, state.str(banquet_sdk::NETWORK_OWNER)) {
            state.set(find::ID, container_name(&cx.identity, owner));
        }
        let relay = self.docker.relay(cx, &state, place).await;
        // A command for an upgrade may have removed the container for a while.
        if relay.is_err() && self.docker.status(cx, &state).await? == Status::Absent {
            return Ok(None);
        }
        relay
    }
}

impl Monitoring for Compose {
    fn monitor(&self, effort: Effort) -> Box<dyn Monitor> {
        Box::new(ServiceMonitor(self.docker.monitor(effort)))
    }

    fn measures_usage(&self) -> bool {
        true
    }
}

fn lacks_inside(cx: &Context, service: Service, fault: &InsideFault) -> Option<Error> {
    let settings: Settings = cx.config().ok()?;
    match fault {
        InsideFault::Signal => service.shares_host_processes.then(|| {
            Error::unsupported("the service shares the processes of its host")
                .hint("Remove `pid: host`.")
        }),
        InsideFault::Fill(path) => {
            let mut mounts = service.other_file_systems;
            if settings.policy(cx).ok()?.options.has_memory_volumes {
                mounts.extend(service.plain_volume_paths);
            }
            let is_mounted = mounts
                .iter()
                .any(|mount| Path::new(path).starts_with(mount));
            (!is_mounted).then(|| {
                    Error::unsupported(format!("{path} is on a disk of the host"))
                        .hint(format!(
                            "Give the service `tmpfs: [\"{path}:size=64m\"]`. For a named volume, write `volumes: memory` in `compose`."
                        ))
                        .hint("If the path leads through a link, write the real path.")
                })
        }
    }
}
