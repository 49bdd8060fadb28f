//! The driver: makes, switches and removes the container of an instance.

mod link_control;
mod routes;
mod snapshots;

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_network::links::holders;
use banquet_sdk::main_process::MainProcess;
use banquet_sdk::monitor::Monitoring;
use banquet_sdk::power_control::PowerControl;
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Feature, Finding, LocalPath, Network, NetworkScope,
    Orphan, Peers, PluginInfo, RelayPlace, Result, Routes, Section, SnapshotControl, State, Status,
};
use serde_json::{Map, Value};

use crate::access::peer_files;
use crate::access::transport::DockerTransport;
use crate::config::each_key::EachKey;
use crate::config::flavor::Flavor;
use crate::config::settings::{Pull, Settings, Unneeded};
use crate::config::spec::{MoreKeys, Spec};
use crate::config::{cli, dokken, warnings};
use crate::containers::create::Shared;
use crate::containers::find;
use crate::containers::find::{BUILT, ID, IMAGE, NAME, NETWORK};
use crate::containers::start::Starter;
use crate::containers::volumes::remove_volumes_by_name;
use crate::containers::{
    chef_container, container, diff, inside, labels, orphans, remove, replace, volume_marker,
};
use crate::engine::client as engine;
use crate::engine::client::Engine;
use crate::engine::endpoint::Surroundings;
use crate::engine::tls;
use crate::images::{package, prepare, snapshot};
use crate::networks::planned::{container_networks, container_scope};
use crate::networks::reach::Destination;
use crate::networks::{links, network, project_network, shared_network, subnet};
use crate::power::refusals;
use crate::power::switcher::{self, Switcher};
use crate::{doctor, helper};

/// Makes containers with Docker or Podman. What it keeps are connections and the knowledge of what
/// this process has pulled or built; all else is in the instance's state and the engine's labels.
#[derive(Clone, Debug, Default)]
pub struct Docker {
    pub(crate) shared: Arc<Shared>,
    flavor: Flavor,
    /// Set if it works for the driver `compose`, whose settings share only the key `socket` with it.
    pub(crate) reads_only_socket: bool,
}

#[async_trait]
impl Driver for Docker {
    fn info(&self) -> PluginInfo {
        let summary = match self.flavor {
            Flavor::Docker => "containers of Docker or Podman, through the engine's API",
            Flavor::Dokken => "the same with Chef from an image",
            Flavor::Cli => "containers, with the keys of kitchen-docker_cli",
        };
        let info = PluginInfo::of::<EachKey<Settings>>(self.flavor.name(), summary)
            .with::<MoreKeys>()
            .networks(container_networks);
        let info = match self.flavor {
            Flavor::Docker => info.with::<Unneeded>(),
            Flavor::Dokken => info.with::<dokken::Keys>(),
            Flavor::Cli => info.with::<cli::Keys>().with::<cli::UnneededKeys>(),
        };
        info.weaker(&crate::config::weaker::WEAKER).paths([
            LocalPath::file("/dockerfile"),
            LocalPath::directory("/build_context"),
            LocalPath::file("/tls_cacert"),
            LocalPath::file("/tls_cert"),
            LocalPath::file("/tls_key"),
        ])
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            // The engine forgets the name of a container that is off.
            names_resolve: false,
            diff: true,
            transport: Some(self.flavor.name().into()),
            may_change_address: true,
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, settings: &Section) -> NetworkScope {
        container_scope(settings)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.settings(cx)?.check()
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let spec = self.settings(cx);
        spec.map(|spec| warnings::of_driver(cx, &spec))
            .unwrap_or_default()
    }

    fn conditional_defaults(
        &self,
        settings: &Section,
        platform: &str,
        is_test_kitchen_project: bool,
    ) -> Map<String, Value> {
        let default = prepare::default(self.flavor, settings, platform, is_test_kitchen_project);
        Map::from_iter(default.map(|value| ("prepare".into(), value.into())))
    }

    fn platform_defaults(&self, section: &Section, platform: &str) -> Map<String, Value> {
        let has = |key: &str| section.values.get(key).is_some_and(|it| !it.is_null());
        let image = match self.flavor {
            _ if has("image") || has("dockerfile") => return Map::new(),
            Flavor::Dokken => crate::config::dokken::default_image(platform),
            Flavor::Docker | Flavor::Cli => {
                banquet_sdk_tools::shell::container::default_image(platform)
            }
        };
        Map::from_iter([("image".into(), image.into())])
    }

    async fn gossip(&self, cx: &Context, _peers: &Peers, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        if let (Some(cluster), None, None) =
            (&cx.identity.cluster, &settings.network, state.str(NETWORK))
        {
            state.set(NETWORK, labels::network_name(cluster, &cx.identity));
            state.checkpoint()?;
        }
        crate::networks::proxy_bypass::record_aliases(cx, &settings, state)?;
        subnet::record(
            cx,
            settings
                .first_network
                .ip
                .filter(|_| settings.network.is_none()),
        )
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let starter = self.starter(&engine, cx);
        cx.bounded(
            "creating the container",
            starter.make(settings, state, None),
        )
        .await
    }

    async fn late_gossip(&self, cx: &Context, _peers: &Peers, state: &mut State) -> Result<()> {
        // The start of the helper must not use up the time of a step. Its users report a failure.
        let _ = self.relay(cx, state, RelayPlace::Network).await;
        Ok(())
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        self.shared.reach.helpers.release(&cx.identity);
        let removal = || async {
            helper::remove_for_instance(&engine, cx).await?;
            remove::instance(&engine, cx, &settings, state).await?;
            volume_marker::remove_with_volumes(&engine, cx, state).await?;
            let volumes = replace::inherited(state).into_values().collect();
            remove_volumes_by_name(&engine, cx, volumes).await
        };
        let gone = engine.monitor.despite_interruption(cx, removal);
        cx.bounded("removing the container", gone).await?;
        for key in [
            ID,
            NAME,
            NETWORK,
            IMAGE,
            BUILT,
            chef_container::CHEF,
            holders::STATE_KEY,
            project_network::KEY,
            replace::INHERITED,
            replace::REPLACING,
            snapshot::RESTORED,
            volume_marker::KEY,
            "hostname",
            "host_name",
            "address",
        ]
        .into_iter()
        .chain(prepare::login::STATE_KEYS)
        .chain(switcher::STATE_KEYS)
        {
            state.remove(key);
        }
        Engine::forget(state);
        state.checkpoint()
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let Some(cluster) = &cx.identity.cluster else {
            return Ok(());
        };
        let engine = self.connect(cx, &State::in_memory()).await?;
        let removal = || async {
            helper::remove_for_owner(&engine, cx).await?;
            network::remove(&engine, cx, cluster).await
        };
        engine.monitor.despite_interruption(cx, removal).await
    }

    async fn check_infrastructure(&self, cx: &Context, _state: &State) -> Result<()> {
        self.shared.engines.check(cx).await?;
        self.shared.reach.helpers.check(&cx.identity)
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let engine = self.connect(cx, state).await?;
        let found = find::noted(&engine, cx, state).await?;
        Ok(found.as_ref().map_or(Status::Absent, container::status))
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        let settings = self.settings(cx).ok()?;
        match feature {
            Feature::Power(switch) => refusals::lacks(&settings, switch),
            Feature::Link(fault) => {
                shared_network::refuse_faults(&settings).or_else(|| links::lacks(&settings, fault))
            }
            Feature::PeerRules => links::lacks_rules(&settings),
            Feature::Inside(fault) => inside::lacks(&settings, fault),
            Feature::Snapshots => None,
        }
    }

    async fn write_peers(
        &self,
        cx: &Context,
        state: &State,
        list: &str,
        hosts: Option<&str>,
    ) -> Result<bool> {
        let engine = self.connect(cx, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        let writing = peer_files::write(&engine, &self.shared.reach, cx, id, list, hosts);
        cx.bounded("writing the peers", writing).await?;
        Ok(true)
    }

    async fn diff(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        let engine = self.connect(cx, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        diff::paths(&engine, id).await
    }

    async fn image_version(&self, cx: &Context) -> Result<String> {
        let settings = self.settings(cx)?;
        let (images, platform) = (&self.shared.images, &cx.identity.platform);
        let mut version = String::new();
        if settings.is_built() {
            version.clone_from(&images.plan(cx, &settings, platform).await?.tag);
        }
        if !settings.is_built() || settings.image_preparation().is_some() {
            let engine = self.engine(cx, &settings, &State::in_memory()).await?;
            let image = settings.image(platform);
            // `kitchen plan` is no run, and pulls nothing.
            if settings.pull() == Pull::Always && !cx.identity.run.is_empty() {
                images.pull(&engine, cx, &settings, &image).await?;
            }
            version.extend(
                snapshot::inspect(&engine, &image)
                    .await?
                    .and_then(|it| it.id),
            );
        }
        // The section has only the names of the variables that were expanded.
        if !settings.findings.values.is_empty() {
            version
                .push_str(&blake3::hash(settings.findings.values.join("\0").as_bytes()).to_hex());
        }
        Ok(version)
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        let engine = self.connect(cx, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        package::commit(&engine, &cx.identity, id).await
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let examine = async {
            let settings = self.settings(cx)?;
            let engine = self.engine(cx, &settings, &State::in_memory()).await?;
            // A cached client does not say whether the engine still answers.
            let version = engine.asked.version().await;
            version.map_err(engine.doing("ask for the engine's version"))?;
            doctor::report_path(&engine, cx, &settings).await
        };
        Ok(examine.await.err().map(Finding::from).into_iter().collect())
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        orphans::list(&engine, cx, &settings, &self.shared.images).await
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let engine = self.connect(cx, &State::in_memory()).await?;
        orphans::reclaim(&engine, cx, orphan).await?;
        Ok(true)
    }

    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        Some(self)
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn network(&self) -> &dyn Network {
        self
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }

    fn main_process(&self) -> Option<&dyn MainProcess> {
        Some(self)
    }
}

fn not_created() -> Error {
    Error::machine("find the container: it was never created").hint("Run kitchen create first.")
}

impl Docker {
    /// The driver `dokken`.
    pub fn dokken() -> Self {
        Self {
            flavor: Flavor::Dokken,
            ..Self::default()
        }
    }

    /// The driver `docker_cli`.
    pub fn cli() -> Self {
        Self {
            flavor: Flavor::Cli,
            ..Self::default()
        }
    }

    /// The transport of the same name; it uses the connections of this driver.
    pub fn transport(&self) -> DockerTransport {
        DockerTransport {
            engines: self.shared.engines.clone(),
            reach: self.shared.reach.clone(),
            flavor: self.flavor,
        }
    }

    pub(crate) async fn switcher<'a>(
        &'a self,
        cx: &'a Context,
        state: &State,
    ) -> Result<Switcher<'a>> {
        Ok(Switcher {
            engine: self.connect(cx, state).await?,
            cx,
            shared: &self.shared,
            id: state.str(ID).ok_or_else(not_created)?.into(),
        })
    }

    pub(crate) async fn finish_start(
        &self,
        switcher: &Switcher<'_>,
        state: &mut State,
    ) -> Result<()> {
        let Switcher { engine, cx, id, .. } = switcher;
        self.starter(engine, cx)
            .started(&self.settings(cx)?, id, state)
            .await
    }

    pub(crate) fn starter<'a>(&'a self, engine: &'a Engine, cx: &'a Context) -> Starter<'a> {
        Starter {
            engine,
            cx,
            shared: &self.shared,
            transport: self.transport(),
        }
    }

    async fn look_up<'a>(
        &'a self,
        engine: &'a Engine,
        cx: &'a Context,
        state: &State,
    ) -> Result<Destination<'a>> {
        let id = state.str(ID).ok_or_else(not_created)?;
        self.shared.reach.look_up(engine, &cx.identity, id).await
    }

    /// The engine of the instance.
    pub(crate) async fn connect(&self, cx: &Context, state: &State) -> Result<Engine> {
        self.engine(cx, &*self.settings(cx)?, state).await
    }

    pub(crate) fn settings(&self, cx: &Context) -> Result<Spec> {
        if !self.reads_only_socket {
            return Spec::of(cx, self.flavor);
        }
        let mut cx = cx.clone();
        Arc::make_mut(&mut cx.section)
            .values
            .retain(|key, _| key == "socket");
        Spec::of(&cx, self.flavor)
    }

    async fn engine(&self, cx: &Context, settings: &Settings, state: &State) -> Result<Engine> {
        let certificates = tls::directory(cx, settings, &Surroundings::real())?;
        let reach = async |state: &State| {
            let endpoint = engine::endpoint(state, settings.socket.as_deref())?;
            let endpoint = endpoint.encrypted(certificates.clone());
            self.shared
                .engines
                .get(cx, endpoint, settings.patience())
                .await
        };
        let noted = reach(state).await;
        // The socket may have moved. An engine that has the container is the same engine.
        if noted.is_err()
            && engine::has_other_address(state, settings.socket.as_deref())
            && let Some(id) = state.str(ID)
            && let Ok(engine) = reach(&State::in_memory()).await
            && find::inspect(&engine, id).await?.is_some()
        {
            return Ok(engine);
        }
        noted
    }
}
