//! The contract of a driver, which creates, switches and removes machines.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::error::Finding;
use crate::main_process::MainProcess;
use crate::monitor::Monitoring;
use crate::network::PlainNetwork;
use crate::power_control::{Power, PowerControl, Shutdown, Switch};
use crate::{
    Context, Disk, DiskAction, Error, Hypervisor, Identity, Installer, LinkFault, Modules, Network,
    NetworkScope, Peers, PluginInfo, Result, Routes, Services, SnapshotControl, Snapshots, State,
    Status, async_trait,
};

/// Facts about a driver and its machines, which hold with any settings.
#[derive(Clone, Debug, Default)]
pub struct Capabilities {
    /// Members resolve each other's names without hosts entries.
    pub names_resolve: bool,
    /// The machine is the workstation: the kitchen must not write its files, such as `/etc/hosts`.
    pub workstation: bool,
    /// Transport that reaches this driver's machines where the configuration names none.
    pub transport: Option<Cow<'static, str>>,
    /// The driver answers [`Driver::diff`].
    pub diff: bool,
    /// Nothing is left of a machine when the workstation loses its power. Its state is then written
    /// in a faster way, which survives a killed kitchen but not a power cut.
    pub is_volatile: bool,
    /// The machines exist without the driver. `kitchen explore` then asks before it breaks them.
    pub borrows_machines: bool,
    /// A machine can come back at another address after it was off.
    pub may_change_address: bool,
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

/// Something that the settings of a driver can rule out: see [`Driver::lacks`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature<'a> {
    /// A change of power that [`PowerControl::supports`].
    Power(Switch),
    /// A network fault.
    Link(LinkFault),
    /// Rules for single peers and ports, if [`Network::takes_peer_rules`].
    PeerRules,
    /// A fault inside the machine, whatever its converge does.
    Inside(&'a InsideFault),
    /// Saved disks, if the driver has [`Driver::snapshots`].
    Snapshots,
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
///
/// Further abilities are small traits, which accessors such as [`Driver::power`] return. A plugin in
/// another process can offer only power, network, routes and snapshots.
#[async_trait]
pub trait Driver: Send + Sync {
    /// The name of the plugin, and the keys of its settings.
    fn info(&self) -> PluginInfo;

    /// Facts about the driver and its machines.
    fn capabilities(&self) -> Capabilities;

    /// The network of a cluster's member with these settings. A plugin in another process is asked
    /// only once, with empty settings.
    fn network_scope(&self, _settings: &crate::Section) -> NetworkScope {
        NetworkScope::Unknown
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

    /// The reason why these settings rule the feature out, if they do. It must not contact a machine.
    fn lacks(&self, _cx: &Context, _feature: Feature<'_>) -> Option<Error> {
        None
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

    /// Absolute paths on the machine that were written or removed since it was made from its image,
    /// as `docker diff` lists them. A path that ends with `/` stands for all below it (a volume).
    async fn diff(&self, _cx: &Context, _state: &State) -> Result<Vec<String>> {
        let name = self.info().name;
        Err(Error::unsupported(format!(
            "driver {name} cannot list changed files"
        )))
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

    /// Switches the machines.
    fn power(&self) -> Option<&dyn PowerControl> {
        None
    }

    /// Sets network faults.
    fn network(&self) -> &dyn Network {
        &PlainNetwork
    }

    /// Leads from the workstation to the machines.
    fn routes(&self) -> &dyn Routes {
        &PlainNetwork
    }

    /// Saves and restores disks.
    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        None
    }

    /// Measures the ports and the traffic of the machines.
    fn monitoring(&self) -> Option<&dyn Monitoring> {
        None
    }

    /// Set if a machine ends with its main process.
    fn main_process(&self) -> Option<&dyn MainProcess> {
        None
    }

    /// Set if the members are services and not machines.
    fn services(&self) -> Option<&dyn Services> {
        None
    }

    /// Controls virtual machines from the outside.
    fn hypervisor(&self) -> Option<&dyn Hypervisor> {
        None
    }

    /// Installs hosts of a pool.
    fn installer(&self) -> Option<&dyn Installer> {
        None
    }

    /// Applies modules of infrastructure as code.
    fn modules(&self) -> Option<&dyn Modules> {
        None
    }
}

impl dyn Driver + '_ {
    /// Whether it has [`Driver::power`], and that supports `switch`.
    pub fn can_switch(&self, switch: Switch) -> bool {
        self.power().is_some_and(|power| power.supports(switch))
    }

    /// The plain actions that it supports.
    pub fn power_actions(&self) -> Vec<Power> {
        let mut actions = Power::ALL.to_vec();
        actions.retain(|power| self.can_switch(Switch::Plain(*power)));
        actions
    }

    /// Calls [`PowerControl::switch`], or fails if the driver does not support `switch`.
    pub async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        match (self.power(), switch) {
            (Some(power), _) if power.supports(switch) => power.switch(cx, state, switch).await,
            (_, Switch::Plain(power)) => Err(self.cannot(&format!("{power:?}").to_lowercase())),
            _ => Err(Error::unsupported("the driver does not support this fault")),
        }
    }

    /// How it saves disks.
    pub fn snapshot_kind(&self) -> Snapshots {
        self.snapshots()
            .map_or(Snapshots::Unsupported, SnapshotControl::kind)
    }

    /// Calls [`SnapshotControl::apply`], or fails if the driver has no snapshots.
    pub async fn snapshot(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let Some(snapshots) = self.snapshots() else {
            let name = self.info().name;
            return Err(Error::unsupported(format!(
                "driver {name} has no snapshots"
            )));
        };
        snapshots.apply(cx, state, disk, action).await
    }

    fn cannot(&self, action: &str) -> Error {
        Error::unsupported(format!("driver {} cannot {action}", self.info().name))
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
