//! Measures whether the workstation reaches containers at their addresses, and connects to them.
//!
//! An answer from the address is no proof: another engine or a VPN may have the same subnet. The
//! answer must come from the container's own network stack, or from a helper beside it.

use std::collections::HashMap;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_sdk::{Error, Identity, PortStream, Result, Status, wording};
use bollard::models::ContainerInspectResponse;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::sync::OnceCell;
use tokio::time::timeout;

use crate::containers::{container, find};
use crate::engine::client::{Engine, lock};
use crate::engine::errors::gone;
use crate::helper::{Helpers, Session, Site};
use crate::networks::{host_route, namespace, network};

/// How long the kernel of a container may take to refuse a connection.
const PROBE: Duration = Duration::from_millis(400);
/// How long the helper may take to send its greeting.
const GREETING: Duration = Duration::from_secs(3);
/// How long a container may take to accept a connection.
const DIAL: Duration = Duration::from_secs(10);
/// Nothing is expected to listen on this port.
const CLOSED_PORT: u16 = 1;

/// How the workstation reaches the containers of a network, with the evidence.
#[derive(Clone, Debug)]
pub enum Path {
    Direct(String),
    ThroughEngine(String),
}

type Measurements<T> = Mutex<HashMap<String, Arc<OnceCell<T>>>>;

/// The cell for the result of `key`. It stays usable while the map is unlocked.
fn find_cell<T>(measurements: &Measurements<T>, key: String) -> Arc<OnceCell<T>> {
    lock(measurements).entry(key).or_default().clone()
}

/// The helpers of this process, and the path to each network that it has measured.
#[derive(Debug, Default)]
pub struct Reach {
    pub helpers: Helpers,
    /// By the id of the network, or of a container without an address.
    paths: Measurements<Path>,
    /// Whether the host helper reaches the containers of a network, by its id.
    host_routes: Measurements<bool>,
    /// The containers as their monitors last saw them, by instance.
    last_seen: Mutex<HashMap<String, ContainerInspectResponse>>,
}

/// One container, as the workstation sees it now.
pub struct Destination<'a> {
    pub reach: &'a Reach,
    pub engine: &'a Engine,
    pub identity: &'a Identity,
    pub container: ContainerInspectResponse,
}

impl Reach {
    pub fn remember(&self, identity: &Identity, found: &ContainerInspectResponse) {
        lock(&self.last_seen).insert(identity.instance.clone(), found.clone());
    }

    /// Like [`Reach::look_up`], but spares the request if a remembered container still has the same
    /// process, and so the same network stack. It may have been paused or resumed since.
    pub async fn look_up_stack<'a>(
        &'a self,
        engine: &'a Engine,
        identity: &'a Identity,
        id: &str,
    ) -> Result<Destination<'a>> {
        let seen = lock(&self.last_seen).get(&identity.instance).cloned();
        let is_current = |it: &ContainerInspectResponse| {
            it.id.as_deref() == Some(id) && namespace::prefix(&engine.endpoint, it).is_some()
        };
        match seen.filter(is_current) {
            Some(container) => Ok(Destination {
                reach: self,
                engine,
                identity,
                container,
            }),
            None => self.look_up(engine, identity, id).await,
        }
    }

    /// Addresses change when a container starts again, so the result is for immediate use.
    pub async fn look_up<'a>(
        &'a self,
        engine: &'a Engine,
        identity: &'a Identity,
        id: &str,
    ) -> Result<Destination<'a>> {
        Ok(Destination {
            reach: self,
            engine,
            identity,
            container: find::inspect(engine, id).await?.ok_or_else(gone)?,
        })
    }
}

/// Whether the engine's default bridge is in another network stack, so that a helper will be needed.
/// This only decides how early it starts: the path is still measured.
pub async fn expects_helper(engine: &Engine) -> bool {
    let default = network::inspect(engine, "bridge").await.ok();
    let bridge = default.and_then(|it| it.options?.remove("com.docker.network.bridge.name"));
    bridge.is_some_and(|name| {
        !std::path::Path::new("/proc/sys/net/ipv4/conf")
            .join(name)
            .exists()
    })
}

/// A container without an address is reached at the loopback address of its network stack.
fn address(container: &ContainerInspectResponse) -> IpAddr {
    let address = container::address(container, None).and_then(|it| it.parse().ok());
    address.unwrap_or(Ipv4Addr::LOCALHOST.into())
}

impl Destination<'_> {
    /// Whether the container has a network stack, which a paused one has too.
    pub fn is_on(&self) -> bool {
        let status = container::status(&self.container);
        matches!(status, Status::Running | Status::Paused)
    }

    /// The path to the container's network. It is measured once, with a container that is on.
    pub async fn path(&self) -> Result<Path> {
        let key = container::network_id(&self.container).or_else(|| self.container.id.clone());
        let cell = find_cell(&self.reach.paths, key.unwrap_or_default());
        cell.get_or_try_init(|| self.measure()).await.cloned()
    }

    pub async fn is_direct(&self) -> Result<bool> {
        Ok(matches!(self.path().await?, Path::Direct(_)))
    }

    /// The helper from which the container is reached without a route.
    pub async fn helper_beside(&self) -> Result<Arc<Session>> {
        if self.has_host_route().await {
            self.helper(Site::Host).await
        } else {
            self.helper(Site::beside(&self.container)).await
        }
    }

    /// Whether the host helper reaches the container's network. It is measured once.
    async fn has_host_route(&self) -> bool {
        let Some(network) = container::network_id(&self.container) else {
            return false;
        };
        let cell = find_cell(&self.reach.host_routes, network);
        *cell.get_or_init(|| self.measure_host_route()).await
    }

    async fn measure_host_route(&self) -> bool {
        let helpers = &self.reach.helpers;
        let Some(helper) = helpers.try_host(self.engine, self.identity).await else {
            return false;
        };
        let has_route = host_route::reaches(helper, &self.container, CLOSED_PORT, PROBE).await;
        if !has_route {
            helpers.release_host(self.identity);
        }
        has_route
    }

    /// The helper in the container's own network stack.
    pub async fn helper_inside(&self) -> Result<Arc<Session>> {
        self.helper(Site::inside(&self.container)).await
    }

    async fn helper(&self, site: Site) -> Result<Arc<Session>> {
        let helpers = &self.reach.helpers;
        helpers.get(self.engine, self.identity, site).await
    }

    /// Opens a TCP stream to `port` of the container.
    pub async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        match self.connect(port).await {
            // No helper can join a container that crashes in a loop. That is an outage of the member, and not of the helper.
            Err(error) if error.lost && container::is_restarting(&self.container) => {
                Err(Error::machine(format!(
                    "connect to port {port} of the container: it is restarting"
                )))
            }
            result => result,
        }
    }

    async fn connect(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let doing = format!("connect to port {port} of the container");
        if !self.is_on() {
            return Err(Error::machine(format!("{doing}: it is not running")));
        }
        let target = SocketAddr::new(address(&self.container), port);
        let doing = format!("{doing} at {target}");
        // `lost` tells a failure of the helper from a closed port.
        let mark_lost = |error| Error {
            lost: true,
            ..error
        };
        if !self.is_direct().await.map_err(mark_lost)? {
            let helper = self.helper_beside().await.map_err(mark_lost)?;
            let connected = helper.connect(target, DIAL).await.map_err(mark_lost)?;
            return connected.map_err(|reason| {
                Error::machine(format!("{doing}: {}", wording::without_os_codes(&reason)))
            });
        }
        match timeout(DIAL, TcpStream::connect(target)).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(Error::from(error).while_doing(doing)),
            Err(_) => Err(Error::timeout(doing, DIAL)),
        }
    }

    async fn measure(&self) -> Result<Path> {
        if !self.is_on() {
            return Err(Error::machine("reach the container: it is not running"));
        }
        let address = address(&self.container);
        let process = namespace::local_process(&self.container);
        let before = process.and_then(resets_sent);
        let probe = timeout(PROBE, TcpStream::connect((address, CLOSED_PORT))).await;
        let is_refused = |error: &std::io::Error| error.kind() == ErrorKind::ConnectionRefused;
        match probe {
            Ok(Err(error)) if is_refused(&error) && process.and_then(resets_sent) > before => {
                Ok(Path::Direct(format!("the container at {address} answered")))
            }
            Ok(Err(error)) if !is_refused(&error) && process.is_none() => Ok(no_route(address)),
            Ok(Err(error)) if error.kind() == ErrorKind::NetworkUnreachable => {
                Ok(no_route(address))
            }
            Err(_) if process.is_none() => Ok(Path::ThroughEngine(format!(
                "the container at {address} did not answer"
            ))),
            // Somebody else may have answered, or the container may have a firewall.
            _ => self.measure_with_helper().await,
        }
    }

    async fn measure_with_helper(&self) -> Result<Path> {
        let helper = self.helper(Site::beside(&self.container)).await?;
        let found = find::inspect(self.engine, helper.container()).await?;
        let address = address(&found.ok_or_else(gone)?);
        let greeting: [u8; 16] = rand::random();
        let port = helper.listen(&greeting).await?;
        let read_greeting = async {
            let connecting = timeout(PROBE, TcpStream::connect((address, port)));
            let (mut stream, mut read) = (connecting.await.ok()?.ok()?, [0; 16]);
            timeout(GREETING, stream.read_exact(&mut read))
                .await
                .ok()?
                .ok()?;
            Some(read)
        };
        Ok(if read_greeting.await == Some(greeting) {
            Path::Direct(format!("the container at {address} answered"))
        } else {
            Path::ThroughEngine(format!("{address} does not lead to the container"))
        })
    }
}

fn no_route(address: IpAddr) -> Path {
    Path::ThroughEngine(format!("the workstation has no route to {address}"))
}

/// The number of TCP resets that the network stack of a process has sent. Any user may read it.
fn resets_sent(process: i64) -> Option<u64> {
    let table = std::fs::read_to_string(format!("/proc/{process}/net/snmp")).ok()?;
    let mut rows = table.lines().filter(|line| line.starts_with("Tcp:"));
    let mut columns = rows.next()?.split(' ').zip(rows.next()?.split(' '));
    columns.find(|(name, _)| *name == "OutRsts")?.1.parse().ok()
}
