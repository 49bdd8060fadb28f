//! The traits of the SDK, which delegate to the other modules.

use std::path::PathBuf;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_network::links::shared_limits;
use banquet_sdk::link_control::{Interfaces, PeerRule};
use banquet_sdk::monitor::{Effort, Monitor, Monitoring};
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Disk, DiskAction, DiskFault, Driver, Error, Finding, Hypervisor, Links,
    Network, NetworkScope, Orphan, Peers, PluginInfo, Power, Relay, RelayPlace, Residue, Result,
    Routes, Section, SnapshotControl, Snapshots, State, Status, WeakSetting,
};
use banquet_sdk_tools::settings::weaker;

use crate::images::sources::Sources;
use crate::machine::record::{Machine, STATE_KEYS};
use crate::machine::{boot_cache, console, create};
use crate::monitor::MachineMonitor;
use crate::network::client::SwitchClient;
use crate::network::protocol::{FAULTS_FILE, Faults};
use crate::network::relay::SwitchRelay;
use crate::settings::Settings;
use crate::store::files::write_json;
use crate::store::members::{self, Member};
use crate::{doctor, snapshot};

const WEAKER: [WeakSetting; 1] = [WeakSetting {
    at: "/internet",
    when: weaker::is_on,
    means: "the machine reaches whatever this workstation reaches",
    instead: "Leave it out if the tests need nothing from outside.",
}];

/// Creates virtual machines with QEMU.
#[derive(Clone, Debug)]
pub struct Qemu {
    helper: PathBuf,
}

impl Qemu {
    /// `helper` is a program that calls [`helper_main`](crate::helper_main), as the kitchen does.
    pub fn new(helper: PathBuf) -> Self {
        Self { helper }
    }

    fn machine<'a>(&'a self, cx: &'a Context, state: &State) -> Result<Machine<'a>> {
        Machine::existing(cx, &self.helper, state)
    }

    async fn set_power(&self, cx: &Context, state: &mut State, power: Power) -> Result<()> {
        let mut machine = self.machine(cx, state)?;
        if power == Power::Start {
            SwitchClient::start(cx, &self.helper, &machine.member).await?;
        }
        cx.bounded("switching the machine", machine.switch(power))
            .await?;
        store_endpoints(&machine, state)
    }

    async fn recreate(&self, cx: &Context, state: &mut State) -> Result<()> {
        let Some(mut machine) = Machine::find(cx, &self.helper, state)? else {
            return self.create(cx, state).await;
        };
        cx.bounded("recreating the machine", machine.recreate())
            .await?;
        machine.describe(state);
        state.checkpoint()
    }
}

/// Stores the state if the machine has another address or ssh port.
fn store_endpoints(machine: &Machine<'_>, state: &mut State) -> Result<()> {
    let address = machine.record.hardware.address.to_string();
    if state.u64("port") == Some(machine.record.ssh_port.into())
        && state.str("address") == Some(address.as_str())
    {
        return Ok(());
    }
    machine.describe(state);
    state.checkpoint()
}

#[async_trait]
impl Driver for Qemu {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("qemu", "virtual machines of QEMU, without root").weaker(&WEAKER)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("ssh".into()),
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, _: &Section) -> NetworkScope {
        NetworkScope::Closed
    }

    fn check(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("driver qemu")?;
        Sources::of(cx, &Settings::of(cx)?)?.check_files()
    }

    async fn gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        // The same address in each run finds the same entry of the boot cache.
        let position = peers
            .0
            .iter()
            .position(|it| it.instance == cx.identity.instance);
        let member = Member::of(cx, state);
        member
            .reserve(cx, state, position.unwrap_or(0))
            .await
            .map(drop)
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let creating = create::create(cx, &self.helper, state);
        let created = cx.bounded("creating the machine", creating).await;
        created.map_err(|error| match Member::of(cx, state).directory {
            path if path.exists() => {
                error.residue(Residue::Resources(vec![path.display().to_string()]))
            }
            _ => error,
        })
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let mut found = members::find_members(cx);
        found.push(Member::of(cx, state));
        for member in found {
            let _ = console::forward(cx, &member).await;
            member.remove(cx).await?;
        }
        boot_cache::prune(cx);
        for key in STATE_KEYS {
            state.remove(key);
        }
        Ok(())
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        members::dissolve(cx).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let machine = Machine::find(cx, &self.helper, state)?;
        Ok(machine.map_or(Status::Absent, |it| it.status()))
    }

    async fn check_infrastructure(&self, cx: &Context, state: &State) -> Result<()> {
        doctor::check_cluster(&Member::of(cx, state)).await
    }

    async fn image_version(&self, cx: &Context) -> Result<String> {
        Ok(Sources::of(cx, &Settings::of(cx)?)?.version(cx))
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        let mut machine = self.machine(cx, state)?;
        let image = cx.bounded("writing the image", machine.package()).await?;
        Ok(image.display().to_string())
    }

    fn hypervisor(&self) -> Option<&dyn Hypervisor> {
        Some(self)
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        Ok(doctor::examine(cx).await)
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        Ok(members::orphans(cx))
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        members::reclaim(cx, orphan).await?;
        boot_cache::prune(cx);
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
}

#[async_trait]
impl Routes for Qemu {
    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(Some(false))
    }

    async fn relay(
        &self,
        cx: &Context,
        state: &State,
        place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        if place == RelayPlace::Machine {
            return Ok(None);
        }
        let switch =
            SwitchClient::start(cx, &self.helper, &self.machine(cx, state)?.member).await?;
        Ok(Some(Arc::new(SwitchRelay(switch))))
    }
}

#[async_trait]
impl SnapshotControl for Qemu {
    fn kind(&self) -> Snapshots {
        Snapshots::Quick
    }

    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let work = async {
            match action {
                DiskAction::Find => return Ok(snapshot::size(disk)),
                DiskAction::Save => snapshot::save(self.machine(cx, state)?, disk).await?,
                DiskAction::Restore => snapshot::restore(cx, &self.helper, state, disk).await?,
                DiskAction::Export => snapshot::export(disk).await?,
                DiskAction::Import => snapshot::import(disk).await?,
                // The kitchen removes the directory of the snapshot.
                DiskAction::Remove => {}
            }
            Ok(None)
        };
        cx.bounded("the snapshot", work).await
    }
}

impl Monitoring for Qemu {
    fn monitor(&self, _effort: Effort) -> Box<dyn Monitor> {
        Box::new(MachineMonitor::new(self.helper.clone()))
    }
}

#[async_trait]
impl Hypervisor for Qemu {
    async fn set_disk_fault(&self, cx: &Context, state: &State, fault: DiskFault) -> Result<()> {
        let applied = self.machine(cx, state)?.set_disk_fault(fault).await;
        applied.map_err(|error: Error| error.while_doing("set the fault of the disk"))
    }

    async fn count_disk_requests(
        &self,
        cx: &Context,
        state: &State,
        fault: DiskFault,
    ) -> Result<Option<u64>> {
        self.machine(cx, state)?.count_disk_requests(fault).await
    }

    async fn forward_console(&self, cx: &Context, state: &State) -> Result<()> {
        console::forward(cx, &Member::of(cx, state)).await
    }
}

#[async_trait]
impl Network for Qemu {
    fn takes_peer_rules(&self) -> bool {
        true
    }

    async fn interfaces(&self, cx: &Context, state: &State) -> Result<Option<Interfaces>> {
        let hardware = self.machine(cx, state)?.record.hardware;
        Ok(Some(Interfaces {
            assigned: vec![hardware.address.into()],
            macs: vec![hardware.mac()],
            can_disturb_outgoing: true,
            ..Interfaces::default()
        }))
    }

    async fn set(
        &self,
        cx: &Context,
        state: &mut State,
        links: &Links,
        rules: &[PeerRule],
    ) -> Result<bool> {
        let member = self.machine(cx, state)?.member;
        let faults = Faults {
            links: links.clone(),
            limits: shared_limits(cx, links),
            rules: rules.to_vec(),
        };
        write_json(&member.file(FAULTS_FILE), &faults)?;
        let switch = SwitchClient::start(cx, &self.helper, &member).await?;
        switch.refresh(&member).await.map(|_| true)
    }
}

#[async_trait]
impl PowerControl for Qemu {
    fn supports(&self, switch: Switch) -> bool {
        !matches!(switch, Switch::ShutDown(Some(_)))
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        match switch {
            Switch::ShutDown(_) => {
                let mut machine = self.machine(cx, state)?;
                return cx
                    .bounded("shutting the machine down", machine.shut_down())
                    .await;
            }
            Switch::StartAtNewAddress => {
                self.machine(cx, state)?.change_address().await?;
                self.set_power(cx, state, Power::Start).await?;
            }
            Switch::Recreate { .. } => self.recreate(cx, state).await?,
            // Every kill is silent, because the guest's kernel ends with QEMU.
            Switch::Plain(_) | Switch::SilentKill | Switch::Restart => {
                self.set_power(cx, state, switch.power()).await?;
            }
        }
        Ok(None)
    }

    fn keeps_unsynced_writes(&self) -> Option<bool> {
        Some(false)
    }
}
