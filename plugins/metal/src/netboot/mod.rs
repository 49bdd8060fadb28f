//! The boot server of one interface: `dnsmasq` for DHCP and TFTP, and `http` for the rest. The
//! members of a run share it. It exists only while one of them boots, and knows only those.

mod clients;
mod dnsmasq;
mod http;

use std::collections::HashMap;
use std::fs::File;
use std::net::Ipv4Addr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::os;
use if_addrs::{IfAddr, Ifv4Addr};
use tokio::sync::Mutex;
use tokio_util::task::AbortOnDropHandle;

use crate::host::Host;
use crate::recipe::Recipe;
use crate::settings::{Dhcp, Settings};
use clients::Clients;
pub use clients::{Client, Progress};
use dnsmasq::Dnsmasq;
pub use dnsmasq::{find_loaders, find_program};

const POLL: Duration = Duration::from_millis(250);

/// The longest boot has two stages, each with two attempts.
const BOOT_TIMEOUTS: u32 = 4;

/// The running servers, by interface.
#[derive(Default)]
pub struct Servers(Mutex<HashMap<String, Weak<Server>>>);

struct Server {
    dnsmasq: Dnsmasq,
    clients: Arc<Clients>,
    dhcp: Option<Dhcp>,
    _http: AbortOnDropHandle<()>,
    /// Keeps other runs from the ports. It is dropped last.
    _lock: File,
}

/// While this exists, the server answers the host.
pub struct Admission {
    pub client: Arc<Client>,
    server: Arc<Server>,
}

impl Servers {
    /// Lets `host` boot `recipe`. Without one, it only gets its address.
    pub async fn admit(
        &self,
        cx: &Context,
        settings: &Settings,
        host: &Host,
        recipe: Option<Recipe>,
    ) -> Result<Admission> {
        let (interface, boot) = (
            find_interface(&settings.boot.interface, host.address)?,
            &settings.boot,
        );
        let mut servers = self.0.lock().await;
        let server = match servers.get(&boot.interface).and_then(Weak::upgrade) {
            Some(server) => server,
            None => Arc::new(Server::start(cx, settings, &interface).await?),
        };
        servers.insert(boot.interface.clone(), Arc::downgrade(&server));
        if server.dhcp != boot.dhcp {
            let message = format!(
                "the members on {} need the same settings of DHCP",
                boot.interface
            );
            return Err(Error::config("/boot/dhcp", message));
        }
        let client = server.clients.add(host, recipe);
        let admission = Admission { client, server };
        admission.server.dnsmasq.reload(&admission.server.clients)?;
        Ok(admission)
    }
}

impl Server {
    async fn start(cx: &Context, settings: &Settings, interface: &Ifv4Addr) -> Result<Self> {
        let lock = lock_interface(cx, settings).await?;
        let clients = Arc::new(Clients::default());
        let (url, serving) =
            http::start(interface.ip, settings.boot.http_port, clients.clone()).await?;
        Ok(Self {
            dnsmasq: Dnsmasq::start(cx, settings, interface, &url, clients.clone()).await?,
            clients,
            dhcp: settings.boot.dhcp.clone(),
            _http: serving,
            _lock: lock,
        })
    }
}

impl Admission {
    /// From now on, the host gets neither a loader nor a script.
    pub fn end_network_boot(&self) -> Result<()> {
        self.client.end_network_boot();
        self.server.dnsmasq.reload(&self.server.clients)
    }

    /// Fails if the server has ended.
    pub fn check(&self) -> Result<()> {
        self.server.dnsmasq.check()
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        self.server.clients.remove(&self.client);
        // If this fails, the host is still offered a URL, but that no longer answers it.
        let _ = self.server.dnsmasq.reload(&self.server.clients);
    }
}

/// The address of the interface `name` in the network of `host`.
pub fn find_interface(name: &str, host: Ipv4Addr) -> Result<Ifv4Addr> {
    let interfaces = if_addrs::get_if_addrs()?
        .into_iter()
        .filter(|it| it.name == name);
    let addresses: Vec<Ifv4Addr> = interfaces
        .filter_map(|it| match it.addr {
            IfAddr::V4(address) => Some(address),
            IfAddr::V6(_) => None,
        })
        .collect();
    let message = match addresses.first() {
        Some(first) => format!(
            "{host} is not in the network of {name}, {}/{}",
            first.ip, first.prefixlen
        ),
        None => format!("this machine has no interface {name} with an IPv4 address"),
    };
    let found = addresses
        .into_iter()
        .find(|it| it.ip & it.netmask == host & it.netmask);
    found.ok_or_else(|| Error::config("/boot/interface", message))
}

/// Only one server can have the ports of an interface, so runs that share a pool take turns.
async fn lock_interface(cx: &Context, settings: &Settings) -> Result<File> {
    let (directory, name) = (settings.leases(cx)?.0, &settings.boot.interface);
    let path = directory.join(format!("{name}.lock"));
    // Reading is enough for a lock, also on a file that another user has made.
    let file = File::open(&path).or_else(|_| File::create(&path))?;
    if !os::try_lock(&file)? {
        cx.note(format!("another run is booting hosts on {name}; waiting"))
            .await;
        let (what, limit) = (
            format!("waiting for the interface {name}"),
            settings.boot_timeout.0 * BOOT_TIMEOUTS,
        );
        let attempt = || async { Ok(os::try_lock(&file)?.then_some(())) };
        cx.poll(&what, POLL, limit, attempt).await?;
    }
    Ok(file)
}
