//! One suite on one platform, with the plugins that it uses.

use std::sync::Arc;

use banquet_sdk::{Driver, Origin, Peer, Platform, Section, State};

use super::kind::{Kind, default_plugin};
use super::settings::Settings;
use super::step::Step;
use crate::config::Map;

/// A plugin's name and its merged settings for one instance.
#[derive(Clone, Debug)]
pub struct PluginUse {
    /// Name in the configuration; the plugin need not exist.
    pub name: String,
    /// Whether the configuration names it; else the name is a default.
    pub named: bool,
    /// The merged settings, without `name`.
    pub section: Settings,
}

/// What runs on the machine of a suite: its `start` and `ready`, as steps.
#[derive(Clone, Debug, Default)]
pub struct Service {
    /// The commands after each power-on but the first.
    pub start: Vec<Arc<Step>>,
    /// The `wait` that says when the member is in service.
    pub ready: Option<Arc<Step>>,
    /// The keys of `ready`, for a step `wait` without a condition.
    pub(in crate::matrix) ready_keys: Map,
    /// The pattern for `process: true` of a fault.
    pub process: Option<String>,
    pub(crate) collect: Vec<Collection>,
    /// Whether `--mutate` leaves the member alone, because its suite has `mutate: false`.
    pub is_exempt_from_mutation: bool,
    /// The name of the suite in the file, if `count` has numbered it.
    pub(crate) base_suite: Option<String>,
}

/// One entry of `collect`.
#[derive(Clone, Debug)]
pub(crate) struct Collection {
    pub source: Collected,
    /// Whether it is stored after a run that passes too.
    pub is_always: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Collected {
    Path(String),
    Command(String),
    /// The journal of a unit of systemd.
    Unit(String),
}

/// One suite on one platform.
#[derive(Clone, Debug)]
pub struct Instance {
    /// `<suite>-<platform>` by Test Kitchen's name rules. A cluster's own copy of a suite is
    /// `<multisuite>-<suite>-<platform>`.
    pub name: String,
    /// The suite of the instance (`web1`).
    pub suite: String,
    /// The platform of the instance (`centos-7`).
    pub platform: String,
    /// What kind of system the platform is.
    pub platform_type: Platform,
    /// Roles of the suite: its own `roles`, and those in its run list.
    pub(crate) roles: Vec<String>,
    pub service: Arc<Service>,
    pub driver: PluginUse,
    pub transport: PluginUse,
    pub provisioner: PluginUse,
    pub verifier: PluginUse,
    /// Lifecycle hooks (`pre_create: […]`), merged as in Test Kitchen.
    pub(crate) lifecycle: Arc<Section>,
    /// Name of the cluster that it is a member of.
    pub cluster: Option<String>,
    /// Where the name of its suite is written.
    pub origin: Option<Origin>,
}

impl Instance {
    /// The system of the machine. WinRM reaches only Windows, whatever the platform is called.
    pub(crate) fn system(&self) -> banquet_sdk::Platform {
        if self.transport.name == "winrm" {
            banquet_sdk::Platform::windows()
        } else {
            self.platform_type.clone()
        }
    }

    /// The language of commands on the machine.
    pub fn shell(&self) -> banquet_sdk::Shell {
        self.system().shell()
    }

    /// The transport's name as Test Kitchen lists it: where the configuration names none and the
    /// driver is one of Test Kitchen's world, its default and not the transport that is used here.
    pub(crate) fn listed_transport(&self) -> &str {
        let ours = matches!(self.driver.name.as_str(), "exec" | "sandbox");
        if self.transport.named || ours {
            &self.transport.name
        } else {
            default_plugin(Kind::Transport, &self.platform)
        }
    }

    /// The plugin of the given kind.
    pub fn plugin(&self, kind: Kind) -> &PluginUse {
        match kind {
            Kind::Driver => &self.driver,
            Kind::Transport => &self.transport,
            Kind::Provisioner => &self.provisioner,
            Kind::Verifier => &self.verifier,
        }
    }

    /// Whether its commands run on the workstation, which is never changed unasked.
    pub(crate) fn is_workstation(&self, driver: &dyn Driver) -> bool {
        driver.capabilities().workstation
            || matches!(self.transport.name.as_str(), "exec" | "localhost")
    }

    /// Whether it is a module without a machine, and its transport is not the workstation's.
    pub(crate) fn lacks_machine(&self, driver: &dyn Driver, state: &State) -> bool {
        driver.modules().is_some_and(|it| !it.has_machine(state)) && !self.is_workstation(driver)
    }

    /// Whether neither a driver nor a transport is set. Their default, `dummy`, says that every
    /// command succeeds.
    pub(crate) fn has_no_machine(&self) -> bool {
        !self.driver.named && !self.transport.named
    }

    /// Whether the key `compose` has made it.
    pub fn is_compose_service(&self) -> bool {
        // The key sets `projects`. Without it, the driver is a user's own plugin of that name.
        self.driver.name == banquet_stack::compose::NAME
            && self.driver.section.values.contains_key("projects")
    }

    /// Whether it is a Compose service for which the file has no verifier.
    pub fn has_idle_verifier(&self) -> bool {
        self.is_compose_service() && !self.verifier.named
    }

    /// What the others of its cluster may know of it while its state is `state`.
    pub fn peer(&self, state: &State) -> Peer {
        Peer {
            suite: self.suite.clone(),
            instance: self.name.clone(),
            platform: self.platform.clone(),
            driver: self.driver.name.clone(),
            address: state.address().map(str::to_owned),
            hostname: state.str("host_name").map(str::to_owned),
            roles: self.roles.clone(),
        }
    }
}

/// Each plugin of each of `instances`.
pub(crate) fn plugin_uses(
    instances: &[Arc<Instance>],
) -> impl Iterator<Item = (&Instance, Kind, &PluginUse)> {
    let instances = instances.iter();
    instances.flat_map(|it| Kind::ALL.map(|kind| (&**it, kind, it.plugin(kind))))
}
