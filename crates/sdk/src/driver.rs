//! The contract of a driver, which creates, switches and removes machines.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::error::Finding;
use crate::link_control::LinkControl;
use crate::monitor::Monitoring;
use crate::power_control::PowerControl;
use crate::{
    Context, Disk, DiskAction, Error, Hypervisor, Identity, Installer, LinkFault, Links, Modules,
    Peers, PluginInfo, Relay, RelayPlace, Result, Services, Snapshots, State, Status, async_trait,
};

/// What a driver can do; the plan refuses what it cannot before anything runs.
#[derive(Clone, Debug, Default)]
pub struct Capabilities {
    /// Power actions, as far as the settings allow ([`Driver::lacks_power`]).
    pub power: Vec<Power>,
    /// Members resolve each other's names without hosts entries.
    pub names_resolve: bool,
    /// The machine is the workstation: the kitchen must not write its files, such as `/etc/hosts`.
    pub workstation: bool,
    /// Transport that reaches this driver's machines where the configuration names none.
    pub transport: Option<Cow<'static, str>>,
    /// The driver answers [`Driver::diff`].
    pub diff: bool,
    /// How the driver answers [`Driver::snapshot`].
    pub snapshots: Snapshots,
}

/// A change of the power of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Power {
    /// The machine shuts down in order, and keeps its disk.
    Stop,
    /// A machine that is off starts.
    Start,
    /// The machine loses its power, without a shutdown.
    Kill,
    /// The machine shuts down and starts again.
    Reboot,
    /// All processes of the machine stop where they are.
    Pause,
    /// The processes of a paused machine go on.
    Resume,
}

impl Power {
    /// All power actions.
    pub const ALL: [Self; 6] = [
        Self::Stop,
        Self::Start,
        Self::Kill,
        Self::Reboot,
        Self::Pause,
        Self::Resume,
    ];
}

/// A fault that the kitchen sets inside a running machine, and that its settings may rule out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", content = "path", rename_all = "lowercase")]
pub enum InsideFault {
    /// Processes get a signal. They must not be those of the host.
    Signal,
    /// The disk of this directory is filled. It must not be a disk of the host.
    Fill(String),
}

/// A resource that bears this program's labels.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Orphan {
    /// The owner of the resource. The instance is empty for what the members of a cluster share.
    pub identity: Identity,
    /// The driver's name for it, for people (`container 3f2a…`).
    pub resource: String,
    /// Seconds since it was made, where known.
    #[serde(default)]
    pub age: Option<u64>,
    /// Ids and names of the resource. While it is in use, the state of its instance has one of them
    /// as a value (`container_id`). Empty if states do not name such a resource.
    #[serde(default)]
    pub names: Vec<String>,
    /// Whether it is kept on purpose after its instance was destroyed, to be used again (an image
    /// that was built).
    #[serde(default)]
    pub cache: bool,
}

impl Orphan {
    /// A resource of unknown age, without names.
    pub fn new(identity: Identity, resource: impl Into<String>) -> Self {
        Self {
            identity,
            resource: resource.into(),
            age: None,
            names: Vec::new(),
            cache: false,
        }
    }

    /// Whether the state of an instance, `values`, has one of its names as a value.
    pub fn is_noted_in(&self, values: &Map<String, Value>) -> bool {
        values.values().any(|value| self.is_named_by(value))
    }

    fn is_named_by(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.names.contains(text),
            Value::Array(list) => list.iter().any(|value| self.is_named_by(value)),
            Value::Object(values) => self.is_noted_in(values),
            _ => false,
        }
    }
}

/// Makes and removes machines. Every call may be cancelled at any await and leaves nothing that
/// [`Driver::destroy`] does not find.
#[async_trait]
pub trait Driver: Send + Sync {
    /// The name of the plugin, and the keys of its settings.
    fn info(&self) -> PluginInfo;

    /// The optional features that the driver has.
    fn capabilities(&self) -> Capabilities;

    /// Whether nothing is left of a machine when the workstation loses its power. Its state is then
    /// written in a faster way, which survives a killed kitchen but not a power cut.
    fn is_volatile(&self) -> bool {
        false
    }

    /// Whether its machines exist without it. `kitchen explore` then asks before it breaks them.
    fn borrows_machines(&self) -> bool {
        false
    }

    /// Checks the settings before anything runs. The kitchen has already checked their types and
    /// [`PluginInfo::paths`]. It must not contact a machine.
    fn check(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Settings that are accepted but lack their expected effect, each with its key. `validate`,
    /// `plan` and the run show them as warnings. It must not contact a machine.
    fn warnings(&self, _cx: &Context) -> Vec<Error> {
        Vec::new()
    }

    /// Defaults that depend on the project, for keys that `settings` lacks.
    /// `is_test_kitchen_project` is true if the configuration uses nothing that only Banquet knows.
    fn conditional_defaults(
        &self,
        _settings: &crate::Section,
        _platform: &str,
        _is_test_kitchen_project: bool,
    ) -> Map<String, Value> {
        Map::new()
    }

    /// The values that the name of the platform selects, such as the image, for keys that
    /// `settings` lacks. `kitchen plan` and `kitchen diagnose` show them; the section stays as it is.
    fn platform_defaults(&self, _settings: &crate::Section, _platform: &str) -> Map<String, Value> {
        Map::new()
    }

    /// Learns all members before any of them exists. It may store in `state` what `create` needs
    /// (network, address, host name). Makes no machine. It may reserve an address,
    /// which [`Driver::destroy`] gives back.
    async fn gossip(&self, _cx: &Context, _peers: &Peers, _state: &mut State) -> Result<()> {
        Ok(())
    }

    /// Makes the machine. Notes every resource in `state` and checkpoints before making it. A
    /// second call adopts or finishes what a first one began. Sets `hostname` (where the transport
    /// connects) and `address` (where peers connect), where they are known.
    async fn create(&self, cx: &Context, state: &mut State) -> Result<()>;

    /// Learns the real addresses of all members, once they are reachable.
    async fn late_gossip(&self, _cx: &Context, _peers: &Peers, _state: &mut State) -> Result<()> {
        Ok(())
    }

    /// Removes the resources that the state or the labels give to this instance. A missing resource
    /// is no error. With an empty state the labels of `cx.identity` (project and instance; any run)
    /// decide.
    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()>;

    /// Removes what the members of `cx.identity.cluster` shared (a network), after the last one
    /// was destroyed. A missing resource is no error.
    async fn dissolve(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// Whether the machine exists.
    async fn status(&self, cx: &Context, state: &State) -> Result<Status>;

    /// Switches the machine.
    async fn power(&self, _cx: &Context, _state: &mut State, power: Power) -> Result<()> {
        let word = format!("{power:?}").to_lowercase();
        Err(Error::unsupported(format!(
            "driver {} cannot {word}",
            self.info().name
        )))
    }

    /// The reason why these settings prevent the action, although [`Capabilities::power`] has it.
    /// None if the action is possible.
    fn lacks_power(&self, _cx: &Context, _power: Power) -> Option<Error> {
        None
    }

    /// Replaces the network faults of the machine by `wanted`. The kitchen must still reach the
    /// machine. Returns false if the driver leaves this to the kitchen, which then runs a script
    /// behind [`Driver::network_prefix`] or on the machine.
    async fn links(&self, _cx: &Context, _state: &mut State, _wanted: &Links) -> Result<bool> {
        Ok(false)
    }

    /// The reason why this network fault is impossible, if that is known before the machines exist.
    fn lacks_link(&self, _cx: &Context, _fault: LinkFault) -> Option<Error> {
        None
    }

    /// Why its machines cannot have this fault with these settings, whatever their converge does.
    fn lacks_inside(&self, _cx: &Context, _fault: &InsideFault) -> Option<Error> {
        None
    }

    /// Words to put before a command of the workstation so that it runs in the network of the
    /// machine itself and may change it; none if only commands on the machine can do that.
    async fn network_prefix(&self, _cx: &Context, _state: &State) -> Result<Option<Vec<String>>> {
        Ok(None)
    }

    /// Words to put before a command of the workstation so that it reaches the members' addresses;
    /// empty if it reaches them directly.
    async fn local_prefix(&self, _cx: &Context, _state: &State) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    /// Whether a command of the workstation, behind [`Driver::local_prefix`], reaches the `address`
    /// of the machine. None if the driver does not know.
    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(None)
    }

    /// Whether a machine can come back at another address after it was off.
    fn may_change_address(&self) -> bool {
        false
    }

    /// Fails with [`Error::unsupported`] if the kitchen will be unable to connect to ports of the
    /// machine. It is called before a cluster is created, and must create nothing.
    async fn check_port_access(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// A relay that sends requests from `place`. None if the kitchen gets there by itself, or if
    /// the driver has no relay.
    async fn relay(
        &self,
        _cx: &Context,
        _state: &State,
        _place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        Ok(None)
    }

    /// The addresses that lead to the machine, in all families and networks. Network faults cover
    /// them in addition to the `address` of the state.
    async fn addresses(&self, _cx: &Context, _state: &State) -> Result<Vec<IpAddr>> {
        Ok(Vec::new())
    }

    /// Writes `list` to the machine's file of peers, and replaces the kitchen's block in its hosts
    /// file by `hosts`. Returns false if the driver leaves this to the kitchen, which then runs a
    /// script as root over the transport.
    async fn write_peers(
        &self,
        _cx: &Context,
        _state: &State,
        _list: &str,
        _hosts: Option<&str>,
    ) -> Result<bool> {
        Ok(false)
    }

    /// Fails if the service that runs the machine, such as a container engine, was interrupted
    /// while this process used it. The kitchen asks before it blames a failure on the test.
    async fn check_infrastructure(&self, _cx: &Context, _state: &State) -> Result<()> {
        Ok(())
    }

    /// The TCP ports of the workstation that lead to this machine.
    async fn published_ports(&self, _cx: &Context, _state: &State) -> Result<Vec<u16>> {
        Ok(Vec::new())
    }

    /// Absolute paths on the machine that were written or removed since it was made from its image,
    /// as `docker diff` lists them. A path that ends with `/` stands for all below it (a volume).
    async fn diff(&self, _cx: &Context, _state: &State) -> Result<Vec<String>> {
        let name = self.info().name;
        Err(Error::unsupported(format!(
            "driver {name} cannot list changed files"
        )))
    }

    /// Does `action` with a saved disk. Only [`DiskAction::Find`] returns a size, and only saving and
    /// restoring get the state of the machine.
    async fn snapshot(
        &self,
        _cx: &Context,
        _state: &mut State,
        _disk: &Disk,
        _action: DiskAction,
    ) -> Result<Option<u64>> {
        Err(Error::unsupported(format!(
            "driver {} has no snapshots",
            self.info().name
        )))
    }

    /// Whether what the members share is already as the restore of `disk` needs it. If that is so for
    /// all members, the restore does not call [`Driver::dissolve`].
    async fn is_ready_for_restore(&self, _cx: &Context, _disk: &Disk) -> Result<bool> {
        Ok(false)
    }

    /// Why it cannot save disks with these settings, although [`Capabilities::snapshots`] says it can.
    fn lacks_snapshots(&self, _cx: &Context) -> Option<Error> {
        None
    }

    /// A text that changes when a new machine would get another image, such as its digest. Empty if the
    /// image is not there yet, or if only the settings name it.
    async fn image_version(&self, _cx: &Context) -> Result<String> {
        Ok(String::new())
    }

    /// Saves the machine as an image. Returns what the driver's tool calls it: a tag, an id or the
    /// path of a file.
    async fn package(&self, _cx: &Context, _state: &mut State) -> Result<String> {
        Err(Error::unsupported(format!(
            "driver {} cannot package",
            self.info().name
        )))
    }

    /// If this returns a value, the members are services and not machines. Plugins in other
    /// processes cannot offer this.
    fn as_services(&self) -> Option<&dyn Services> {
        None
    }

    /// If this returns a value, the driver controls virtual machines from the outside. Plugins in
    /// other processes cannot offer this.
    fn as_hypervisor(&self) -> Option<&dyn Hypervisor> {
        None
    }

    /// If this returns a value, the driver installs hosts of a pool. Plugins in other processes
    /// cannot offer this.
    fn as_installer(&self) -> Option<&dyn Installer> {
        None
    }

    /// If this returns a value, the driver applies modules. Only built-in drivers can offer this.
    #[doc(hidden)]
    fn as_modules(&self) -> Option<&dyn Modules> {
        None
    }

    /// If this returns a value, the driver measures the ports and the traffic of its machines. Plugins
    /// in other processes cannot offer this.
    fn as_monitoring(&self) -> Option<&dyn Monitoring> {
        None
    }

    /// If this returns a value, network faults can single out links and ports. Plugins in other
    /// processes cannot offer this.
    fn as_link_control(&self) -> Option<&dyn LinkControl> {
        None
    }

    /// If this returns a value, machines can die silently, move and be replaced. Plugins in other
    /// processes cannot offer this.
    fn as_power_control(&self) -> Option<&dyn PowerControl> {
        None
    }

    /// Checks what it needs on the workstation (engine, kernel, tools).
    async fn doctor(&self, _cx: &Context) -> Result<Vec<Finding>> {
        Ok(Vec::new())
    }

    /// Everything on this workstation or account that bears this program's labels.
    async fn orphans(&self, _cx: &Context) -> Result<Vec<Orphan>> {
        Ok(Vec::new())
    }

    /// Removes one thing that [`Driver::orphans`] listed, where its labels still say that it is
    /// what was listed, and nothing else of its instance. A missing resource is no error. Returns
    /// false if the driver can only destroy an instance as a whole.
    async fn reclaim(&self, _cx: &Context, _orphan: &Orphan) -> Result<bool> {
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_state_knows_what_it_names_anywhere() {
        let identity = crate::Identity::for_tests();
        let mut orphan = Orphan::new(identity, "container c1");
        let state = json!({"port": 22, "disks": [{"id": "d1"}], "container_id": "c1"});
        let state = state.as_object().unwrap();
        assert!(!orphan.is_noted_in(state));
        for (names, known) in [
            (vec!["c2"], false),
            (vec!["c2", "c1"], true),
            (vec!["d1"], true),
        ] {
            orphan.names = names.into_iter().map(String::from).collect();
            assert_eq!(orphan.is_noted_in(state), known, "{:?}", orphan.names);
        }
    }
}
