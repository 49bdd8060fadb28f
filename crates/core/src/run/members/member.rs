//! One machine of a job: its state, on disk at every checkpoint, and the way to it.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use banquet_sdk::{Peer, State};
use banquet_system::Secrets;
use serde_json::{Map, Value};

use super::connection::SharedConnection;
use super::gathering::Ticket;
use super::state_store::{Fading, Store, Writer};
use crate::event::{Cause, Failure};
use crate::matrix::{Form, Instance, Plugins};
use crate::plan::as_made;
use crate::run::events::secrets::learn_state;
use crate::run::mutex::locked;
use crate::state::{Maker, StateFile};

pub(crate) struct Member {
    pub instance: Arc<Instance>,
    store: Arc<Store>,
    /// Held by the action that works on it: two at once would not know of each other's state.
    pub busy: tokio::sync::Mutex<()>,
    /// Held while its links are set: of two changes at once the later one is the last.
    pub links: tokio::sync::Mutex<()>,
    /// Whether its links were to change while it could not be reached.
    pub missed_links: AtomicBool,
    /// Set if the process that held its packets has ended during a fault.
    pub lost_holder: Mutex<Option<Failure>>,
    /// Whether its driver is removing it. Its state still says that it lives.
    pub is_being_destroyed: AtomicBool,
    /// Whether a shutdown has begun and not succeeded. An engine goes on with it after the step has ended.
    pub is_shutting_down: AtomicBool,
    /// Notified when it is back after a start or a reboot.
    pub restarted: tokio::sync::Notify,
    pub connection: SharedConnection,
    /// Known from its first failure on.
    pub has_idle_systemd: tokio::sync::OnceCell<bool>,
    /// The files that its waits read.
    pub awaited_logs: std::sync::OnceLock<std::collections::BTreeSet<String>>,
    /// Notified if a module may have replaced its machine.
    pub replaced: tokio::sync::Notify,
    /// Set while it waits to be created or destroyed together with others.
    pub ticket: Mutex<Option<Ticket>>,
}

/// The names of the instances of each group.
pub(crate) fn names(groups: &[Vec<&Member>]) -> Vec<Vec<String>> {
    let name = |member: &&Member| member.instance.name.clone();
    let groups = groups.iter();
    groups
        .map(|group| group.iter().map(name).collect())
        .collect()
}

impl Member {
    /// The name under which the run that made its machine has locked it; none where there is no machine.
    pub fn lock(&self) -> Option<String> {
        let maker = Maker::of(&self.store.current())?;
        Some(maker.cluster.unwrap_or_else(|| self.instance.name.clone()))
    }

    pub fn new(
        instance: &Arc<Instance>,
        file: StateFile,
        values: Map<String, Value>,
        secrets: &Secrets,
        file_of_configuration: Option<&Path>,
    ) -> Self {
        learn_state(secrets, &values, &Map::new());
        Self {
            instance: instance.clone(),
            store: Arc::new(Store {
                file,
                secrets: secrets.clone(),
                maker: Maker {
                    driver: instance.driver.name.clone(),
                    suite: instance.suite.clone(),
                    platform: instance.platform.clone(),
                    cluster: instance.cluster.clone(),
                    file: file_of_configuration.map(Path::to_path_buf),
                },
                current: Mutex::new(Arc::new(values)),
            }),
            busy: tokio::sync::Mutex::default(),
            links: tokio::sync::Mutex::default(),
            missed_links: AtomicBool::new(false),
            lost_holder: Mutex::default(),
            is_being_destroyed: AtomicBool::new(false),
            is_shutting_down: AtomicBool::new(false),
            restarted: tokio::sync::Notify::new(),
            connection: SharedConnection::default(),
            has_idle_systemd: tokio::sync::OnceCell::new(),
            awaited_logs: Default::default(),
            replaced: tokio::sync::Notify::new(),
            ticket: Mutex::default(),
        }
    }

    pub(crate) fn take_ticket(&self) -> Option<Ticket> {
        locked(&self.ticket).take()
    }

    /// A copy of the state, for one action to work with.
    pub fn state(&self) -> State {
        self.store.copy(Writer::Action)
    }

    /// A copy of the state that stores nothing once the member is destroyed. Only this one can write
    /// the [`super::fault_keys`].
    pub(crate) fn state_for_fault(&self) -> State {
        self.store.copy(Writer::Fault)
    }

    /// `state` for a driver that removes the machine: its checkpoints need no room on a disk.
    pub(crate) fn fading(&self, state: &State) -> State {
        State::new(state.values().clone(), Arc::new(Fading(self.store.clone())))
    }

    /// `state` with checkpoints that must be kept.
    pub fn kept(&self, state: &State) -> State {
        let mut kept = self.state();
        kept.replace(state.values().clone());
        kept
    }

    /// The last action that succeeded.
    pub fn last_action(&self) -> Option<String> {
        let current = self.store.current();
        Some(current.get("last_action")?.as_str()?.to_owned())
    }

    /// The TCP ports that the image of a service exposes.
    pub(crate) fn image_ports(&self) -> Vec<u16> {
        let ports = self
            .state()
            .get(banquet_sdk::project_copy::IMAGE_PORTS)
            .cloned();
        serde_json::from_value(ports.unwrap_or_default()).unwrap_or_default()
    }

    /// The instance as its machine was made, where the configuration says otherwise now.
    pub fn as_made(&self, plugins: &dyn Plugins) -> Option<Arc<Instance>> {
        as_made(&self.instance, Maker::of(&self.store.current()), plugins)
    }

    /// Whether it was made, and not removed since.
    pub(crate) fn lives(&self) -> bool {
        let current = self.store.current();
        let last = current.get("last_action").and_then(Value::as_str);
        last.is_some_and(|last| !Form::is_removal(last))
    }

    /// Fails where it does not exist; `step` needs it.
    pub(crate) fn must_live(&self, step: &str) -> Result<(), Failure> {
        if self.lives() {
            return Ok(());
        }
        let Instance { name, suite, .. } = &*self.instance;
        let message = format!("{step}: {name} does not exist");
        Err(Failure::new(Cause::Verify, message)
            .hint(format!("Let a step `create {suite}` come before.")))
    }

    /// Whether anything is known of it.
    pub(crate) fn is_known(&self) -> bool {
        !self.store.current().is_empty()
    }

    /// Forgets everything (lib/kitchen/instance.rb: the file is removed after destroy).
    pub(crate) fn forget(&self) -> Result<(), Failure> {
        *self.store.current() = Arc::default();
        Ok(self.store.file.remove()?)
    }

    /// What the others may know of it.
    pub fn peer(&self) -> Peer {
        self.instance.peer(&self.state())
    }
}
