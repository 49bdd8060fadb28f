//! What the guard knows about its cluster and the engine.

use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use banquet_sdk::{Context, Result, State};
use banquet_stack::compose::{Model, Outline};
use banquet_system::tasks;
use bollard::query_parameters::EventsOptionsBuilder;
use futures::StreamExt;
use tokio::sync::OnceCell;
use tokio_util::task::AbortOnDropHandle;

use crate::compose::on_demand::{self, Demand};
use crate::compose::own_project::OwnProject;
use crate::compose::settings::Settings;
use crate::compose::shared::Cluster;
use crate::compose::stack::Stack;
use crate::containers::volumes::list_volumes;
use crate::driver::Docker;
use crate::engine::client::{Engine, lock};

/// What all connections of one guard share.
pub struct GuardedCluster {
    pub docker: Docker,
    pub shared: Arc<Cluster>,
    pub cx: Context,
    pub state: State,
    pub settings: Settings,
    pub outline: Outline,
    pub project: OwnProject,
    /// The guard's own socket.
    pub socket: PathBuf,
    pub has_redirected_ports: bool,
    pub host_ports: Vec<u16>,
    /// The name of a member's container, its TCP port, and the address that leads there.
    pub forwards: Vec<(String, u16, SocketAddr)>,
    /// Set at the first contact with the engine. A hook may have to start that.
    pub first_look: OnceCell<FirstLook>,
    /// The reasons of the refusals that no command has reported yet.
    pub refusals: Mutex<Vec<String>>,
}

pub struct FirstLook {
    pub volumes: HashSet<String>,
    pub events: VolumeEvents,
}

impl GuardedCluster {
    pub async fn connect(&self) -> Result<Engine> {
        self.docker.connect(&self.cx, &self.state).await
    }

    /// The engine's address in the form of `DOCKER_HOST`.
    pub fn find_address(&self, engine: &Engine) -> String {
        let engines = &self.docker.shared.engines;
        engines.host_for_tools(&self.cx, &engine.endpoint)
    }

    pub async fn define_on_demand(&self, demand: &Demand) -> Result<Model> {
        let stack = Stack {
            cx: &self.cx,
            engine: &self.connect().await?,
            shared: &self.docker.shared,
            cluster: &self.shared,
            project: self.settings.project(&self.cx)?,
            is_upgrade: false,
        };
        on_demand::define(&stack, demand).await
    }

    pub async fn look_first(&self, engine: &Engine) -> Result<&FirstLook> {
        let look = || async {
            let events = VolumeEvents::follow(engine);
            let all = HashMap::new();
            let volumes = list_volumes(engine, &all).await?;
            let volumes = volumes.into_iter().map(|volume| volume.name).collect();
            Ok(FirstLook { volumes, events })
        };
        self.first_look.get_or_try_init(look).await
    }
}

/// The names of the volumes that the engine has removed. A volume has no id, so a list would not show one that was
/// removed and created again.
pub struct VolumeEvents {
    pub removed: Arc<Mutex<Vec<String>>>,
    _reader: AbortOnDropHandle<()>,
}

impl VolumeEvents {
    fn follow(engine: &Engine) -> Self {
        let filters = HashMap::from([("type", vec!["volume"]), ("event", vec!["destroy"])]);
        let options = EventsOptionsBuilder::default().filters(&filters).build();
        let mut events = engine.docker.events(Some(options)).boxed();
        let removed: Arc<Mutex<Vec<String>>> = Arc::default();
        let names = removed.clone();
        let reader = tasks::spawn(async move {
            while let Some(Ok(event)) = events.next().await {
                lock(&names).extend(event.actor.and_then(|actor| actor.id));
            }
        });
        Self {
            removed,
            _reader: AbortOnDropHandle::new(reader),
        }
    }
}
