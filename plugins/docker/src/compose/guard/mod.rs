//! Decides what the local commands of a cluster may do to the engine.
//!
//! Their `DOCKER_HOST` leads to the `proxy`, as `detour` arranges. The proxy reads the `route` of each request, and
//! asks the `rules`, which know through `ownership` what the test has made. `creation` has the rules for new
//! containers and volumes, and `ports` adds the forwarded host ports to its answers.
//! A command can still find the engine's own socket, so `watch` notices what disappears from
//! the user's project.

mod cluster;
mod creation;
mod detour;
mod ownership;
mod ports;
mod proxy;
mod route;
mod rules;
mod watch;

use std::path::Path;
use std::sync::{Arc, Mutex};

use banquet_macros::async_trait;
use banquet_sdk::project_copy::{CommandGuard, CommandWatch, EngineDetour, GuardOptions};
use banquet_sdk::{Context, Result, State};
use banquet_system::os::socket::Listener;
use banquet_system::scratch::Scratch;
use banquet_system::tasks;
use tokio::sync::OnceCell;
use tokio_util::task::AbortOnDropHandle;

use self::cluster::GuardedCluster;
use self::watch::Watch;
use super::driver::Compose;
use super::isolation::container_name;
use super::own_project::OwnProject;
use super::settings::Settings;
use super::wrapper;

const SOCKET_NAME: &str = "engine";

/// Dropping it closes the socket, and removes the wrappers.
pub struct EngineGuard {
    cluster: Arc<GuardedCluster>,
    detour: EngineDetour,
    wrappers: Option<Scratch>,
    _server: AbortOnDropHandle<()>,
    _directory: Scratch,
}

impl EngineGuard {
    pub async fn start(
        driver: &Compose,
        cx: &Context,
        state: &State,
        options: GuardOptions<'_>,
    ) -> Result<Self> {
        let settings: Settings = cx.config()?;
        // A hook may run after the files were removed.
        let outline = settings.outline(cx).unwrap_or_default();
        let directory = Scratch::for_sockets(&cx.kitchen_dir, SOCKET_NAME.len())?;
        let listener = Listener::bind(&directory.path().join(SOCKET_NAME))?;
        let cluster = Arc::new(GuardedCluster {
            docker: driver.docker.clone(),
            shared: driver.clusters.get(cx),
            forwards: options
                .forwards
                .iter()
                .map(|(suite, port, address)| {
                    (container_name(&cx.identity, suite), *port, *address)
                })
                .collect(),
            cx: cx.clone(),
            state: state.clone(),
            project: OwnProject::new(cx, &settings, &outline)?,
            settings,
            outline,
            socket: listener.address().into(),
            has_redirected_ports: options.has_redirected_ports,
            host_ports: options.host_ports.into(),
            first_look: OnceCell::new(),
            refusals: Mutex::default(),
        });
        let engine = cluster.connect().await.ok();
        let detour = detour::prepare(&cluster, engine.as_ref(), directory.path())?;
        let wrappers = match options.kitchen {
            Some(kitchen) => wrapper::install(
                cx,
                &cluster.outline,
                &detour,
                kitchen,
                options.has_redirected_ports,
            )?,
            None => None,
        };
        Ok(Self {
            _server: AbortOnDropHandle::new(tasks::spawn(proxy::serve(listener, cluster.clone()))),
            cluster,
            detour,
            wrappers,
            _directory: directory,
        })
    }
}

#[async_trait]
impl CommandGuard for EngineGuard {
    fn detour(&self) -> &EngineDetour {
        &self.detour
    }

    fn wrappers(&self) -> Option<&Path> {
        self.wrappers.as_ref().map(Scratch::path)
    }

    async fn watch(&self) -> Box<dyn CommandWatch> {
        Box::new(Watch::begin(self.cluster.clone()).await)
    }
}
