//! The driver and the transport `simulation`.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use banquet_core::registry::Registry;
use banquet_sdk::link_control::PeerRule;
use banquet_sdk::monitor::Monitoring;
use banquet_sdk::power_control::PowerControl;
use banquet_sdk::{
    Capabilities, Connection, Context, Disk, DiskAction, DiskFault, Driver, Error, Exchange, Exec,
    ExitStatus, Expand, Hypervisor, Installer, Links, LoginCommand, Network, Output, PluginInfo,
    PortStream, Relay, RelayPlace, Result, Routes, SnapshotControl, Snapshots, State, Status,
    Transport, async_trait,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;

use super::machines::{Machine, Machines, SERVICE_PORT, Service};
use super::shell::Shell;

/// The time of each change to a machine. It keeps faults off the whole seconds at which the
/// heartbeats of the tests ask: the order of two things at the same instant is random.
const CHANGE_TIME: Duration = Duration::from_millis(20);

const RESPONSE: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nready";

/// Has no driver that could reach a real machine.
pub fn build_registry(machines: &Machines) -> Registry {
    let mut registry = Registry::default();
    registry.add_driver(machines.clone());
    let mut with_power = machines.clone();
    with_power.has_power_control = true;
    registry.add_driver(with_power);
    registry.add_transport(machines.clone());
    registry.add_driver(banquet_dummy::driver::Dummy);
    registry.add_transport(banquet_dummy::transport::Dummy);
    registry.add_provisioner(banquet_dummy::provisioner::Dummy);
    registry.add_verifier(banquet_dummy::verifier::Dummy);
    registry.add_provisioner(banquet_shell::provisioner::Shell);
    registry.add_verifier(banquet_shell::verifier::Shell);
    registry.add_verifier(banquet_busser::Busser::new());
    registry.add_verifier(super::playbooks::Playbooks);
    registry
}

#[derive(serde::Deserialize, schemars::JsonSchema)]
struct NoSettings {}

#[derive(Default, serde::Deserialize, schemars::JsonSchema)]
#[serde(default)]
pub struct Settings {
    /// Whether the driver measures ports and traffic.
    pub measure: bool,
    /// Whether the preparation of the image fails.
    pub unprepared: bool,
    /// Whether the first removal of each machine fails.
    pub stubborn: bool,
}

impl Machines {
    pub async fn change(&self, cx: &Context, verb: &str, apply: impl FnOnce(&mut Machine)) {
        self.record_call(&format!("{verb} {}", cx.identity.instance));
        tokio::time::sleep(CHANGE_TIME).await;
        self.with(&cx.identity.instance, apply);
    }

    fn address_of(&self, cx: &Context) -> IpAddr {
        self.with(&cx.identity.instance, |it| it.address)
    }
}

fn reset_machine(machine: &mut Machine) {
    (machine.lose_every, machine.pool) = Default::default();
    (machine.status, machine.service) = (Status::Running, Service::Running);
    (machine.links, machine.files, machine.counter) = Default::default();
    (machine.traffic, machine.backend, machine.ending) = Default::default();
}

/// The first words of the call in the journal.
fn describe_links(links: &Links) -> String {
    if links.is_empty() {
        return "mend".into();
    }
    let mut rules = Vec::from_iter(links.cut.iter().map(|it| format!("Cut({it})")));
    rules.extend(links.delay.map(|it| format!("{it:?}")));
    rules.extend(links.drop.map(|it| format!("Drop({it})")));
    rules.extend(links.filters.iter().map(|it| format!("{it:?}")));
    format!("links {} on", rules.join(" "))
}

#[async_trait]
impl Driver for Machines {
    fn info(&self) -> PluginInfo {
        let name = if self.has_power_control {
            "power-simulation"
        } else {
            "simulation"
        };
        PluginInfo::of::<Settings>(name, "simulated machines")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("simulation".into()),
            is_volatile: true,
            ..Capabilities::default()
        }
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        state.set("address", self.address_of(cx).to_string());
        state.set("host_name", cx.identity.instance.as_str());
        if cx.config::<Settings>()?.unprepared {
            state.set(banquet_sdk_tools::shell::login::NOT_PREPARED, "no packages");
        }
        if self.status(cx, state).await? == Status::Absent {
            self.change(cx, "create", reset_machine).await;
            self.with(&cx.identity.instance, |machine| {
                machine.life = Default::default();
            });
        }
        Ok(())
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        if self.status(cx, state).await? != Status::Absent {
            let refusal = format!("refuse {}", cx.identity.instance);
            if cx.config::<Settings>()?.stubborn && self.count_calls(&refusal) == 0 {
                self.record_call(&refusal);
                return Err(banquet_sdk::Error::machine("the engine is busy"));
            }
            self.change(cx, "destroy", |it| it.status = Status::Absent)
                .await;
        }
        state.remove("address");
        state.remove("host_name");
        Ok(())
    }

    async fn status(&self, cx: &Context, _: &State) -> Result<Status> {
        Ok(self.with(&cx.identity.instance, |it| it.status))
    }

    async fn write_peers(&self, _: &Context, _: &State, _: &str, _: Option<&str>) -> Result<bool> {
        Ok(true)
    }

    fn hypervisor(&self) -> Option<&dyn Hypervisor> {
        Some(self)
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }

    fn installer(&self) -> Option<&dyn Installer> {
        Some(self)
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
}

#[async_trait]
impl Network for Machines {
    async fn set(
        &self,
        cx: &Context,
        _: &mut State,
        wanted: &Links,
        _rules: &[PeerRule],
    ) -> Result<bool> {
        let current = self.with(&cx.identity.instance, |it| it.links.clone());
        if current != *wanted && !(current.is_empty() && wanted.is_empty()) {
            let verb = describe_links(wanted);
            self.change(cx, &verb, |it| it.links = wanted.clone()).await;
        }
        Ok(true)
    }

    /// With loopback in the list, the kitchen does not ask the machine for more.
    async fn addresses(&self, cx: &Context, _: &State) -> Result<Vec<IpAddr>> {
        Ok(vec![Ipv4Addr::LOCALHOST.into(), self.address_of(cx)])
    }
}

#[async_trait]
impl Routes for Machines {
    async fn has_route(&self, _: &Context, _: &State) -> Result<Option<bool>> {
        Ok(Some(false))
    }

    async fn relay(
        &self,
        cx: &Context,
        _: &State,
        place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        Ok(Some(Arc::new(SimulatedRelay {
            machines: self.clone(),
            from: (place == RelayPlace::Machine).then(|| self.address_of(cx)),
        })))
    }
}

#[async_trait]
impl SnapshotControl for Machines {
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
        let (instance, id) = (&cx.identity.instance, &disk.snapshot);
        match action {
            DiskAction::Find => {
                return Ok(self.with(instance, |it| it.snapshots.get(id).map(|_| 1)));
            }
            DiskAction::Remove => drop(self.with(instance, |it| it.snapshots.remove(id))),
            DiskAction::Save => {
                let save =
                    |it: &mut Machine| drop(it.snapshots.insert(id.clone(), it.files.clone()));
                self.change(cx, "save", save).await;
            }
            DiskAction::Restore => {
                self.create(cx, state).await?;
                self.change(cx, "restore", |it| it.files = it.snapshots[id].clone())
                    .await;
            }
            DiskAction::Export | DiskAction::Import => {
                return Err(Error::unsupported("simulated disks are not files"));
            }
        }
        Ok(None)
    }
}

#[async_trait]
impl Hypervisor for Machines {
    async fn set_disk_fault(&self, cx: &Context, _: &State, fault: DiskFault) -> Result<()> {
        let verb = format!("disk {} on", serde_json::json!(fault));
        self.change(cx, &verb, |_| {}).await;
        Ok(())
    }

    async fn forward_console(&self, _: &Context, _: &State) -> Result<()> {
        Ok(())
    }
}

#[async_trait]
impl Installer for Machines {
    fn preview(&self, _: &[Context]) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    async fn reserve(&self, _: &mut [(State, Context)]) -> Result<()> {
        Ok(())
    }

    async fn install(&self, cx: &Context, state: &mut State, _: Expand<'_>) -> Result<()> {
        self.create(cx, state).await
    }

    async fn reinstall(&self, cx: &Context, state: &mut State, _: Expand<'_>) -> Result<()> {
        self.change(cx, "reinstall", reset_machine).await;
        self.create(cx, state).await
    }
}

struct SimulatedRelay {
    machines: Machines,
    from: Option<IpAddr>,
}

#[async_trait]
impl Relay for SimulatedRelay {
    async fn exchange(&self, target: SocketAddr, _: &[u8], timeout: Duration) -> Result<Exchange> {
        let (started, to) = (Instant::now(), (target.ip(), target.port()));
        let result = self.machines.send_request(self.from, to, timeout).await;
        Ok(Exchange {
            took: started.elapsed(),
            response: result.map(|()| RESPONSE.into()),
        })
    }
}

#[async_trait]
impl Transport for Machines {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<NoSettings>("simulation", "simulated commands")
    }

    async fn connect(&self, cx: &Context, _: &State) -> Result<Box<dyn Connection>> {
        Ok(Box::new(Shell::new(self, &cx.identity.instance)))
    }

    async fn login(&self, _: &Context, _: &State) -> Result<LoginCommand> {
        Err(Error::unsupported("the simulation has no login"))
    }
}

#[async_trait]
impl Connection for Shell {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        if self.with_machine(|it| it.status != Status::Running) {
            return Err(Error::machine("the machine does not answer"));
        }
        Ok(ExitStatus(self.run(exec, output).await))
    }

    async fn upload(&self, _: &[&Path], _: &str) -> Result<()> {
        Ok(())
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        for remote in remotes {
            let text = self.read_file(remote);
            let text = text.ok_or_else(|| Error::action(format!("{remote}: no such file")))?;
            let file = local.join(Path::new(remote).file_name().unwrap());
            std::fs::write(file, text).unwrap();
        }
        Ok(())
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let (status, service) = self.with_machine(|it| (it.status, it.service));
        if port != SERVICE_PORT || status != Status::Running || service == Service::Stopped {
            return Err(Error::machine(format!("port {port} is closed")));
        }
        let (client, mut server) = tokio::io::duplex(4096);
        // It ends when the client closes the connection.
        tokio::spawn(async move {
            server.read_u8().await?;
            server.write_all(RESPONSE).await?;
            server.read_to_end(&mut Vec::new()).await
        });
        Ok(Box::new(client))
    }
}
