//! The driver: makes, switches and removes the container of an instance.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{
    Capabilities, Context, Disk, DiskAction, Driver, Error, Finding, InsideFault, LinkFault,
    LocalPath, Orphan, Peers, PluginInfo, Power, Residue, Result, Snapshots, State, Status,
    async_trait,
};
use bollard::models::{ContainerConfig, ContainerInspectResponse};
use bollard::query_parameters::CommitContainerOptionsBuilder;

use crate::create::Shared;
use crate::endpoint::Surroundings;
use crate::engine::{self, Engine};
use crate::errors::gone;
use crate::find::{self, BUILT, ID, IMAGE, NAME, NETWORK};
use crate::power::switch;
use crate::settings::{Pull, Settings, Unneeded};
use crate::snapshot::{self, Saved};
use crate::transport::DockerTransport;
use crate::{
    boot, container, diff, dokken, flags, inside, labels, namespace, network, orphans, remove, tls,
};

/// Makes containers with Docker or Podman. What it keeps are connections and the knowledge of what
/// this process has pulled or built; all else is in the instance's state and the engine's labels.
#[derive(Clone, Debug, Default)]
pub struct Docker {
    shared: Arc<Shared>,
    /// Under the name `dokken`, with its options.
    dokken: bool,
}

#[async_trait]
impl Driver for Docker {
    fn info(&self) -> PluginInfo {
        let info = if !self.dokken {
            PluginInfo::of::<Settings>(
                "docker",
                "containers of Docker or Podman, through the engine's API",
            )
            .with::<Unneeded>()
        } else {
            PluginInfo::of::<Settings>("dokken", "the same with Chef from an image")
                .with::<dokken::Keys>()
        };
        info.weaker(&crate::weaker::WEAKER).paths([
            LocalPath::file("/dockerfile"),
            LocalPath::directory("/build_context"),
            LocalPath::file("/tls_cacert"),
            LocalPath::file("/tls_cert"),
            LocalPath::file("/tls_key"),
        ])
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            power: Power::ALL.into(),
            // The engine forgets the name of a container that is off.
            names_resolve: false,
            diff: true,
            snapshots: Snapshots::Quick,
            transport: Some(if self.dokken { "dokken" } else { "docker" }.into()),
            ..Capabilities::default()
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.settings(cx).map(drop)
    }

    async fn gossip(&self, cx: &Context, _peers: &Peers, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        if let (Some(cluster), None, None) =
            (&cx.identity.cluster, &settings.network, state.str(NETWORK))
        {
            state.set(NETWORK, labels::network_name(cluster, &cx.identity));
            state.checkpoint()?;
        }
        Ok(())
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        cx.bounded(
            "creating the container",
            self.make(cx, &settings, state, None),
        )
        .await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let gone = remove::instance(&engine, cx, &settings, state);
        cx.bounded("removing the container", gone).await?;
        for key in [
            ID,
            NAME,
            NETWORK,
            IMAGE,
            BUILT,
            dokken::CHEF,
            snapshot::RESTORED,
            "hostname",
            "host_name",
            "address",
        ] {
            state.remove(key);
        }
        Engine::forget(state);
        state.checkpoint()
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let Some(cluster) = &cx.identity.cluster else {
            return Ok(());
        };
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        network::remove(&engine, cx, cluster).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let found = find::noted(&engine, cx, state).await?;
        Ok(found.as_ref().map_or(Status::Absent, container::status))
    }

    async fn power(&self, cx: &Context, state: &mut State, power: Power) -> Result<()> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?.to_owned();
        let word = format!("{power:?}").to_lowercase();
        let switching = switch(&engine, &id, power);
        cx.bounded(&format!("the {word} of the container"), switching)
            .await?;
        if matches!(power, Power::Start | Power::Reboot) {
            self.started(&engine, cx, &settings, &id, state).await?;
        }
        Ok(())
    }

    fn lacks_link(&self, cx: &Context, fault: LinkFault) -> Option<Error> {
        let settings = self.settings(cx).ok()?;
        namespace::lacks(&settings, fault)
    }

    fn lacks_inside(&self, cx: &Context, fault: &InsideFault) -> Option<Error> {
        inside::lacks(&self.settings(cx).ok()?, fault)
    }

    async fn network_prefix(&self, cx: &Context, state: &State) -> Result<Option<Vec<String>>> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let Some(id) = state.str(ID) else {
            return Ok(None);
        };
        let found = find::inspect(&engine, id).await?;
        Ok(found.and_then(|found| namespace::prefix(&engine.endpoint, id, &found)))
    }

    async fn published_ports(&self, cx: &Context, state: &State) -> Result<Vec<u16>> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let found = find::noted(&engine, cx, state).await?;
        let ports = found
            .and_then(|it| it.network_settings?.ports)
            .unwrap_or_default();
        let tcp = ports.into_iter().filter(|(name, _)| name.ends_with("/tcp"));
        let bindings = tcp.flat_map(|(_, bindings)| bindings.unwrap_or_default());
        Ok(bindings
            .filter_map(|it| it.host_port?.parse().ok())
            .collect())
    }

    async fn diff(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        let engine = self.engine(cx, &self.settings(cx)?, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        diff::paths(&engine, id).await
    }

    async fn snapshot(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let image = snapshot::Image::of(&engine, cx, disk);
        match action {
            DiskAction::Save => image.save(state).await?,
            DiskAction::Find => return image.size().await,
            DiskAction::Restore => {
                self.make(cx, &settings, state, Some(&image.read().await?))
                    .await?;
            }
            DiskAction::Remove => image.remove().await?,
            DiskAction::Export => image.export().await?,
            DiskAction::Import => image.import().await?,
        }
        Ok(None)
    }

    async fn image_version(&self, cx: &Context) -> Result<String> {
        let (settings, images, platform) = (
            self.settings(cx)?,
            &self.shared.images,
            &cx.identity.platform,
        );
        if settings.is_built() {
            return Ok(images.plan(cx, &settings, platform).await?.tag.clone());
        }
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        // `kitchen plan` is no run, and pulls nothing.
        if settings.pull() == Pull::Always && !cx.identity.run.is_empty() {
            images.ensure(&engine, cx, &settings).await?;
        }
        Ok(snapshot::inspect(&engine, &settings.image(platform))
            .await?
            .and_then(|it| it.id)
            .unwrap_or_default())
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, state).await?;
        let id = state.str(ID).ok_or_else(not_created)?;
        let repository = format!(
            "banquet/{}",
            labels::host_name(&cx.identity.instance).to_lowercase()
        );
        let tag = labels::host_name(&cx.identity.run);
        let options = CommitContainerOptionsBuilder::default()
            .container(id)
            .repo(&repository)
            .tag(&tag)
            .changes(&labels::emptied())
            .build();
        engine
            .docker
            .commit_container(options, ContainerConfig::default())
            .await
            .map_err(engine.doing("save the container as an image"))?;
        Ok(format!("{repository}:{tag}"))
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let settings = match self.settings(cx) {
            Ok(settings) => settings,
            Err(error) => return Ok(vec![Finding::from(error)]),
        };
        let engine = match self.engine(cx, &settings, &State::in_memory()).await {
            Ok(engine) => engine,
            Err(error) => return Ok(vec![Finding::from(error)]),
        };
        // A cached client does not say whether the engine still answers.
        match engine.asked.version().await {
            Ok(_) => Ok(Vec::new()),
            Err(error) => Ok(vec![Finding::from(
                engine.error("ask for the engine's version", error),
            )]),
        }
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        orphans::list(&engine, cx, &settings, &self.shared.images).await
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let settings = self.settings(cx)?;
        let engine = self.engine(cx, &settings, &State::in_memory()).await?;
        orphans::reclaim(&engine, cx, orphan).await?;
        Ok(true)
    }
}

fn not_created() -> Error {
    Error::machine("find the container: it was never created").hint("Run kitchen create first.")
}

impl Docker {
    /// The driver `dokken`.
    pub fn dokken() -> Self {
        Self {
            dokken: true,
            ..Self::default()
        }
    }

    /// The transport of the same name; it uses the connections of this driver.
    pub fn transport(&self) -> DockerTransport {
        DockerTransport {
            engines: self.shared.engines.clone(),
            dokken: self.dokken,
        }
    }

    fn settings(&self, cx: &Context) -> Result<Settings> {
        let settings = if self.dokken {
            dokken::settings(cx)?
        } else {
            Settings::of(cx)?
        };
        flags::check(&settings)?;
        Ok(settings)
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

    async fn make(
        &self,
        cx: &Context,
        settings: &Settings,
        state: &mut State,
        saved: Option<&Saved>,
    ) -> Result<()> {
        let engine = self.engine(cx, settings, state).await?;
        engine.note(state);
        let known = find::noted(&engine, cx, state).await?;
        let known = known.filter(|found| container::status(found) != Status::Absent);
        let ran = |found: &ContainerInspectResponse| {
            container::status(found) != Status::Stopped || container::has_ended(found)
        };
        let is_new = !known.as_ref().is_some_and(ran);
        let id = match known.and_then(|found| found.id) {
            Some(id) => id,
            None => {
                let mut settings = settings.clone();
                if self.dokken {
                    dokken::bring_chef(&engine, &self.shared.images, cx, &mut settings, state)
                        .await?;
                }
                self.shared
                    .make_container(&engine, cx, &settings, state, saved)
                    .await?
            }
        };
        state.set(ID, id.clone());
        state.checkpoint()?;
        let starting = engine.docker.start_container(&id, None);
        let started = engine.patiently(cx, "start the container", starting).await;
        if let Err(error) = started.map_err(engine.doing("start the container")) {
            // The next attempt may have other settings.
            if is_new && remove::remove_one(&engine, cx, &id).await.is_ok() {
                state.remove(ID);
                state.checkpoint()?;
                return Err(error);
            }
            return Err(error.residue(Residue::Resources(vec![format!("container {id}")])));
        }
        self.started(&engine, cx, settings, &id, state).await
    }

    /// Notes what the engine gives anew at every start, and waits for an init to boot.
    async fn started(
        &self,
        engine: &Engine,
        cx: &Context,
        settings: &Settings,
        id: &str,
        state: &mut State,
    ) -> Result<()> {
        let found = find::inspect(engine, id).await?.ok_or_else(gone)?;
        let boots = boot::has_init(&found);
        note_addresses(engine, found, state)?;
        if !boots {
            return Ok(());
        }
        let limit = settings.boot_timeout.map(Duration::from_secs);
        boot::wait(cx, &self.transport(), state, limit.unwrap_or(boot::LIMIT)).await
    }
}

fn note_addresses(
    engine: &Engine,
    found: ContainerInspectResponse,
    state: &mut State,
) -> Result<()> {
    let address = container::address(&found, state.str(NETWORK));
    state.set(
        "hostname",
        container::reachable_at(&engine.endpoint, address.as_deref()),
    );
    let own_name = found.config.and_then(|config| config.hostname);
    match own_name.filter(|name| !name.is_empty()) {
        Some(name) => state.set("host_name", name),
        None => drop(state.remove("host_name")),
    }
    match address {
        Some(address) => state.set("address", address),
        None => drop(state.remove("address")),
    }
    state.checkpoint()
}
