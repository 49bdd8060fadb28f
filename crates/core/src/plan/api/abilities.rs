//! Asks a member's driver, before the run, which faults it can set.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::power_control::Switch;
use banquet_sdk::{Context, Driver, Error, Feature, InsideFault, LinkFault, Power, Shell};

use crate::matrix::phases::power_word;
use crate::matrix::{Cluster, Instance, Kind};
use crate::plan::context::plugin_context;
use crate::registry::Registry;
use crate::state::Project;

const USE_MACHINES: &str = "Use a driver that makes machines, such as sandbox or docker.";

pub(crate) struct Abilities<'a> {
    pub(in crate::plan) project: &'a Project,
    pub driver: &'a dyn Driver,
    pub member: &'a Instance,
    /// Whether the run may choose other members instead of this one.
    pub is_candidate: bool,
    pub(in crate::plan) registry: &'a Registry,
    pub(in crate::plan) cluster: &'a Cluster,
    /// The suites on each side of the step.
    pub(in crate::plan) sides: &'a [Vec<String>],
}

impl Abilities<'_> {
    fn context(&self) -> Context {
        plugin_context(self.project, self.member, Kind::Driver, "")
    }

    /// Fails if the settings of the driver rule `feature` out.
    fn require(&self, feature: Feature<'_>) -> Result<(), Error> {
        self.driver
            .lacks(&self.context(), feature)
            .map_or(Ok(()), Err)
    }

    /// Fails unless the kitchen may run its own scripts on the member.
    pub fn require_linux_machine(&self) -> Result<(), Error> {
        let name = &self.member.name;
        if self.member.is_workstation(self.driver) {
            let message = format!("{name} is the workstation itself, which is left alone");
            return Err(Error::unsupported(message).hint(USE_MACHINES));
        }
        if self.is_windows() {
            let message = format!("{name} has Windows, and this fault needs Linux");
            return Err(Error::unsupported(message)
                .hint("Write it as a fault of your own, under `faults`."));
        }
        Ok(())
    }

    pub fn is_windows(&self) -> bool {
        self.member.shell() == Shell::PowerShell
    }

    /// The same member in a fault that names its own `sides`, as one of `chaos` can.
    pub fn with_sides<'s>(&'s self, sides: &'s [Vec<String>]) -> Abilities<'s> {
        Abilities {
            sides: if sides.is_empty() { self.sides } else { sides },
            ..*self
        }
    }

    /// Whether the step has sides, and the member is only on the first.
    pub fn is_sender(&self) -> bool {
        let has_member = |side: &Vec<String>| side.contains(&self.member.suite);
        self.sides.len() > 1 && !self.sides[1..].iter().any(has_member)
    }

    /// Fails unless the other end of each of the member's links can set `faults` in its place.
    pub fn require_from_peers(&self, faults: &[LinkFault]) -> Result<(), Error> {
        let suite = &self.member.suite;
        let is_opposite = |peer: &&Arc<Instance>| {
            let mut others = self.sides.iter().filter(|side| side.contains(&peer.suite));
            self.sides.len() < 2 || others.any(|side| !side.contains(suite))
        };
        let peers = self.cluster.members.iter().filter(is_opposite);
        for member in peers.filter(|peer| peer.suite != *suite) {
            let Ok(driver) = self.registry.driver(&member.driver.name) else {
                continue;
            };
            let peer = Abilities {
                driver: &*driver,
                member,
                ..*self
            };
            if peer.is_windows() || !driver.network().takes_peer_rules() {
                let message = format!(
                    "{suite} has Windows, whose firewall can only cut links, and {} cannot set this fault in its place",
                    member.suite
                );
                return Err(Error::unsupported(message).hint(
                    "Use `partition A | B`, or set the fault on a Linux member alone. Only a Linux member of the driver docker, compose or sandbox can act for Windows.",
                ));
            }
            peer.require_peer_rules()?;
            faults
                .iter()
                .try_for_each(|fault| peer.require_link(*fault))?;
        }
        Ok(())
    }

    pub fn has_main_process(&self) -> bool {
        let main = self.driver.main_process();
        main.is_some_and(|it| it.has_main_process(&self.context()))
    }

    /// Fails if the settings of the driver rule `fault` out.
    pub fn require_inside(&self, fault: &InsideFault) -> Result<(), Error> {
        self.require(Feature::Inside(fault))
    }

    pub fn require_fillable_volumes(&self) -> Result<(), Error> {
        let Some(services) = self.driver.services() else {
            let message = format!(
                "driver {} has no volumes that it can make small",
                self.member.driver.name
            );
            return Err(
                Error::unsupported(message).hint("Use `fill` with the path of a small disk.")
            );
        };
        services.require_fillable_volumes(&self.context())
    }

    pub fn require_link(&self, fault: LinkFault) -> Result<(), Error> {
        let (name, driver) = (&self.member.name, &self.member.driver.name);
        if self.member.is_workstation(self.driver) {
            let message = format!(
                "driver {driver} of {name} is the workstation itself, whose network is left alone"
            );
            return Err(Error::unsupported(message).hint(USE_MACHINES));
        }
        self.require(Feature::Link(fault))
    }

    pub fn require_peer_rules(&self) -> Result<(), Error> {
        if !self.driver.network().takes_peer_rules() {
            let driver = &self.member.driver.name;
            let message = format!("driver {driver} cannot limit this fault to one link or port");
            return Err(Error::unsupported(message).hint(
                "Use the driver sandbox, docker, compose or qemu. Others take no `port`, and sides only for `partition`, `drop`, `reset A | B` and `limit A | B`.",
            ));
        }
        self.require(Feature::PeerRules)
    }

    /// The error suggests the first of `alternatives` that the driver has.
    pub fn require_power(&self, power: Power, alternatives: &[Power]) -> Result<(), Error> {
        let actions = self.driver.power_actions();
        if actions.contains(&power) {
            return self.require(Feature::Power(Switch::Plain(power)));
        }
        let mut message = format!(
            "driver {} cannot {}",
            self.member.driver.name,
            power_word(power)
        );
        if self.driver.capabilities().workstation {
            message += &format!(": {} is the workstation itself", self.member.name);
            return Err(Error::unsupported(message).hint(
                "Use a driver that makes machines, such as sandbox or docker, or `proxy` with \
                 hosts of its own.",
            ));
        }
        if let Some(other) = alternatives.iter().find(|it| actions.contains(it)) {
            message += &format!("; use {}", power_word(*other));
        }
        let supported = Vec::from_iter(actions.into_iter().map(power_word));
        Err(Error::unsupported(message).hint(if supported.is_empty() {
            "It has no power actions; `partition` cuts a member off all the same.".into()
        } else {
            format!("It can {}.", supported.join(", "))
        }))
    }

    /// `action` continues the sentence "the driver cannot …".
    pub fn require_switch(&self, action: &str, switch: Switch) -> Result<(), Error> {
        if !self.driver.can_switch(switch) {
            let message = format!("driver {} cannot {action}", self.member.driver.name);
            return Err(Error::unsupported(message)
                .hint("Use the driver sandbox, docker, compose or qemu."));
        }
        self.require_power(Power::Start, &[])?;
        self.require(Feature::Power(switch))
    }

    pub fn require_stop_timeout(&self, limit: Duration) -> Result<(), Error> {
        if self.driver.can_switch(Switch::ShutDown(Some(limit))) {
            return Ok(());
        }
        let message = format!(
            "driver {} takes no `stop_timeout` from a step",
            self.member.driver.name
        );
        Err(Error::unsupported(message).hint("Set the time limit on the driver."))
    }

    pub fn require_power_to_undo(&self, power: Power) -> Result<(), Error> {
        self.require_power(power, &[]).map_err(|mut error| {
            error.message += ": it could not be undone";
            error
        })
    }
}
