//! The driver: a group's keeper, and an init for every instance.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_network::links::holders;
use banquet_sdk::monitor::Monitoring;
use banquet_sdk::power_control::PowerControl;
use banquet_sdk::{
    Capabilities, Context, Disk, Driver, Error, Feature, Finding, LinkFault, Network, NetworkScope,
    Orphan, Peers, PluginInfo, Residue, Result, Routes, Section, SnapshotControl, State, Status,
    WeakSetting,
};
use banquet_sdk_tools::settings::weaker;
use banquet_sdk_tools::shell::peer_files::root::Root;
use banquet_system::outside::file::{INSTANT, within};

use super::client::{Call, Helper, receive};
use super::group::Group;
use super::holders::lacks_delay;
use super::limits::{self, Limits};
use super::state::{
    check_version, keeper_of, layer_of, live_init, placed, running, status_of, working_init,
};
use super::subids::Users;
use super::{doctor, hosts, image, keys, names, owners, processes, restriction, volumes};
use crate::Config;
use crate::labels::{self, Labels, new_id};
use crate::wire::{Answer, Boot, Request, Target, Transfer};

/// The layer is in memory: a listing that takes this long will not end.
const LIST_LIMIT: Duration = Duration::from_secs(600);

/// Makes instances from Linux namespaces.
#[derive(Clone, Debug)]
pub struct SandboxDriver {
    pub(super) helper: Helper,
}

/// The files with which an instance boots.
#[derive(Clone, Copy)]
pub(super) enum LayerSource<'a> {
    /// Those that it had, if any.
    Kept,
    /// Those of `rootfs`, and its volumes.
    Image,
    Snapshot(&'a Disk),
}

impl SandboxDriver {
    /// A driver whose helpers are `helper`: a program that calls
    /// [`helper_main`](crate::helper_main), as the kitchen itself does.
    pub fn new(helper: PathBuf) -> Self {
        let helper = Helper(helper);
        Self { helper }
    }

    /// Starts the instance's init; its address is the one that it had, if any.
    pub(super) async fn boot(
        &self,
        cx: &Context,
        state: &mut State,
        source: LayerSource<'_>,
    ) -> Result<()> {
        check_version(state)?;
        let cx = &placed(cx, state);
        let config: Config = cx.config()?;
        let rootfs = image::lower(cx, &config.rootfs).await?;
        let id = match state.str(keys::ID) {
            Some(id) => {
                let id = id.to_owned();
                // What an interrupted creation may have left half-made.
                processes::kill_all(cx, |labels| labels.verb == "boot" && labels.id == id).await?;
                id
            }
            None => new_id(),
        };
        state.set(keys::ID, id.clone());
        state.remove(keys::UNPLUGGED);
        if let Some(cluster) = &cx.identity.cluster {
            state.set(keys::CLUSTER, cluster.clone());
        }
        state.checkpoint()?;
        let mut group = Group::lock(cx).await?;
        let keeper = group.keeper(cx, &self.helper).await?;
        let address = group.member(&cx.identity.instance)?;
        let gateway = group.gateway()?;
        group.permit(cx, address, &config.internet)?;
        let online = config.internet.is_on();
        if online {
            group.open_gate(cx, &self.helper, &keeper).await?;
        }
        let limits = group.users().map(|users| Limits {
            users,
            shares_host: rootfs.is_none(),
            foreign_rootfs: rootfs.as_deref().and_then(limits::check_rootfs),
        });
        drop(group);
        if let Some(limits) = &limits {
            state.set(keys::LIMITS, json(limits)?);
        }
        state.set(keys::KEEPER, json(&keeper.target)?);
        state.set(keys::KEEPER_ID, keeper.id.clone());
        state.set("address", address.to_string());
        state.set("hostname", address.to_string());
        let hostname = host_name(config.hostname.as_ref().unwrap_or(&cx.identity.instance));
        state.set(keys::HOST_NAME, hostname.as_str());
        state.checkpoint()?;
        let explain = |error, cause| Limits::explain_boot(limits.as_ref(), error, cause);
        if let LayerSource::Snapshot(disk) = source {
            let mut call = self
                .start_transfer(cx, state, disk, Request::LoadLayer)
                .await?;
            let (answer, _) = receive(&mut call.socket.split().0).await?;
            if let Answer::Failed(failure) = answer {
                return Err(explain(Error::machine(failure.message), failure.cause));
            }
        }
        let (service_directories, owners) = match (limits.as_ref().map(|it| &it.users), &rootfs) {
            (Some(_), None) => (owners::service_directories(), None),
            (Some(Users::Subordinate { .. }), Some(lower)) => (
                Vec::new(),
                owners::of_archive(cx, &config.rootfs, lower).await?,
            ),
            _ => (Vec::new(), None),
        };
        let request = Request::Boot(Boot {
            keeper: keeper.target,
            layer: id.clone(),
            hostname,
            address,
            gateway: online.then_some(gateway),
            rootfs,
            resolv_conf: names::resolv_conf(online.then_some(gateway)),
            service_directories,
            owners,
            volumes: volumes::normalize(&config.volumes)?,
            discards_layer: matches!(source, LayerSource::Image),
        });
        let labels = Labels::of_instance("boot", &cx.identity, &id);
        let init = self
            .helper
            .ask(&labels, &request, false)
            .await?
            .ready()
            .await
            .map_err(|error| explain(error, None))?;
        state.set(keys::INIT, json(&init)?);
        state.checkpoint()
    }

    /// Starts copying the instance's layer to or from the file of `disk`.
    pub(super) async fn start_transfer(
        &self,
        cx: &Context,
        state: &State,
        disk: &Disk,
        request: fn(Transfer) -> Request,
    ) -> Result<Call> {
        let (keeper, layer) = layer_of(state)?;
        let labels = Labels::of_instance("layer", &cx.identity, &layer);
        let request = request(Transfer {
            keeper,
            layer,
            file: disk.file.clone(),
        });
        self.helper.ask(&labels, &request, false).await
    }

    /// Ends the init at once.
    pub(super) async fn cut(&self, cx: &Context, state: &State) -> Result<()> {
        if let (Some(init), Some(id)) = (live_init(state), state.str(keys::ID))
            && let Some(handle) = init.process.open_labelled(id)
        {
            processes::kill(cx, init.process, handle).await?;
        }
        Ok(())
    }

    /// Removes the layer of a member whose cluster lives on.
    async fn forget(&self, cx: &Context, state: &State) -> Result<()> {
        let (Some(keeper), Some(id)) = (keeper_of(state), state.str(keys::ID)) else {
            return Ok(());
        };
        if !keeper.lives() {
            return Ok(());
        }
        let labels = Labels::of_instance("forget", &cx.identity, id);
        let request = Request::Forget {
            keeper: keeper.target,
            layer: id.to_owned(),
        };
        let mut call = self.helper.ask(&labels, &request, false).await?;
        call.answer().await.map(drop)
    }
}

/// What `kitchen doctor` reports.
const WEAKER: [WeakSetting; 1] = [WeakSetting {
    at: "/internet",
    when: weaker::is_on,
    means: "the instance reaches whatever this workstation reaches",
    instead: "Leave it out where the tests need nothing from outside.",
}];

#[async_trait]
impl Driver for SandboxDriver {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("sandbox", crate::SUMMARY).weaker(&WEAKER)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        volumes::normalize(&config.volumes)?;
        match &*config.rootfs {
            "host" => Ok(()),
            rootfs => banquet_sdk_tools::tool::required(cx, "rootfs", rootfs).map(drop),
        }
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            names_resolve: true,
            diff: true,
            transport: Some("sandbox".into()),
            is_volatile: true,
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, settings: &Section) -> NetworkScope {
        match settings.parse::<Config>() {
            Ok(config) if !config.internet.is_on() => NetworkScope::Closed,
            _ => NetworkScope::Unknown,
        }
    }

    async fn gossip(&self, cx: &Context, _peers: &Peers, state: &mut State) -> Result<()> {
        let mut group = Group::lock(cx).await?;
        if let Some(saved) = state
            .str(keys::SAVED_ADDRESS)
            .and_then(|it| it.parse().ok())
        {
            group.prefer_address(&cx.identity.instance, saved)?;
        }
        let address = group.member(&cx.identity.instance)?;
        state.set("address", address.to_string());
        Ok(())
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        if let Some(init) = working_init(state) {
            check_version(state)?;
            return in_network_of(cx, init);
        }
        let left = || Residue::Resources(vec![format!("sandbox {}", cx.identity.instance)]);
        let booting = cx.bounded(
            "making the sandbox",
            self.boot(cx, state, LayerSource::Kept),
        );
        let Err(error) = booting.await else {
            return Ok(());
        };
        Err(match restriction::explain(&self.helper, cx).await {
            Some(refusal) if keeper_of(state).is_none() => refusal,
            refusal => refusal.unwrap_or(error).residue(left()),
        })
    }

    async fn late_gossip(&self, _cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        let (init, peers) = (running(state)?.process, peers.clone());
        let name = state.str(keys::HOST_NAME).map(String::from);
        let own = name.zip(state.address().and_then(|it| it.parse().ok()));
        let what = "writing /etc/hosts of the instance";
        // Its files may lie on a file system that the instance itself serves, or does not.
        within(INSTANT, what, move || hosts::write(init, &peers, own)).await
    }

    async fn write_peers(
        &self,
        _cx: &Context,
        state: &State,
        list: &str,
        _hosts: Option<&str>,
    ) -> Result<bool> {
        let (init, list) = (running(state)?.process, list.to_owned());
        within(INSTANT, "writing the list of peers", move || {
            let root = Root::of_process(init.pid).ok();
            let root = root.filter(|_| init.open().is_some());
            Ok(root.is_some_and(|root| root.write_peers(&list, None).is_ok()))
        })
        .await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let cx = &placed(cx, state);
        if live_init(state).is_some() {
            self.cut(cx, state).await?;
        } else {
            processes::kill_all(cx, |labels| labels.is_of_instance(&cx.identity)).await?;
        }
        if cx.identity.cluster.is_none() {
            Group::dissolve(cx).await?;
        } else {
            self.forget(cx, state).await?;
        }
        for key in [
            keys::INIT,
            keys::KEEPER,
            keys::KEEPER_ID,
            keys::CLUSTER,
            keys::LIMITS,
            keys::UNPLUGGED,
            keys::ID,
            holders::STATE_KEY,
            "address",
            "hostname",
            keys::HOST_NAME,
        ] {
            state.remove(key);
        }
        Ok(())
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        Group::dissolve(cx).await
    }

    async fn status(&self, _cx: &Context, state: &State) -> Result<Status> {
        Ok(status_of(state))
    }

    fn lacks(&self, _cx: &Context, feature: Feature<'_>) -> Option<Error> {
        (feature == Feature::Link(LinkFault::Delay)).then(|| lacks_delay(&self.helper))?
    }

    async fn diff(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        let (keeper, layer) = layer_of(state)?;
        let labels = Labels::of_instance("layer", &cx.identity, &layer);
        let request = Request::ListLayer { keeper, layer };
        let listing = self.helper.ask(&labels, &request, false).await?.paths();
        let limit = cx.within(LIST_LIMIT);
        tokio::time::timeout(limit, listing)
            .await
            .unwrap_or_else(|_| Err(Error::timeout("listing the changed files", limit)))
    }

    async fn image_version(&self, cx: &Context) -> Result<String> {
        Ok(image::version(cx, &cx.config::<Config>()?.rootfs))
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        doctor::diagnose(self, &self.helper, cx).await
    }

    async fn orphans(&self, _cx: &Context) -> Result<Vec<Orphan>> {
        let ticks = rustix::param::clock_ticks_per_second();
        let uptime = fs::read_to_string("/proc/uptime").unwrap_or_default();
        let uptime = uptime
            .split('.')
            .next()
            .and_then(|text| text.parse::<u64>().ok());
        let stays = |labels: &Labels| ["keep", "boot"].contains(&labels.verb.as_str());
        Ok(labels::scan()
            .into_iter()
            .filter(|(_, labels)| stays(labels))
            .filter_map(|(process, labels)| {
                Some(Orphan {
                    age: uptime.map(|uptime| uptime.saturating_sub(process.start / ticks)),
                    names: vec![labels.id.clone()],
                    ..Orphan::new(
                        labels.identity()?,
                        format!("sandbox process {}", process.pid),
                    )
                })
            })
            .collect())
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        // With a keeper all of its group ends, at once.
        let listed = |labels: &Labels| {
            orphan.names.contains(&labels.id)
                && labels.identity().as_ref() == Some(&orphan.identity)
        };
        processes::kill_all(cx, listed).await?;
        Ok(true)
    }

    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        Some(self)
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn network(&self) -> &dyn Network {
        &self.helper
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

/// What the kernel takes of a name: 64 bytes.
fn host_name(name: &str) -> String {
    let name = banquet_sdk_tools::shell::peer_files::to_one_name(name);
    name[..name.floor_char_boundary(64)].to_owned()
}

/// An instance that was made for itself has no way to the members of a cluster.
fn in_network_of(cx: &Context, init: Target) -> Result<()> {
    let made = labels::labels_of(init.process.pid).unwrap_or_default();
    match &cx.identity.cluster {
        Some(cluster) if made.owner.cluster.as_ref() != Some(cluster) => Err(Error::machine(
            format!("the sandbox runs outside of the network of {cluster}"),
        )
        .hint("Destroy it first: it was made without its cluster.")),
        _ => Ok(()),
    }
}

fn json(value: &impl serde::Serialize) -> Result<serde_json::Value> {
    Ok(serde_json::to_value(value).map_err(std::io::Error::from)?)
}
