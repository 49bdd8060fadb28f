//! Asks controllers on behalf of `doctor`. A run waits for a controller that restarts, but `doctor`
//! reports it at once. The driver is called for one instance after the other, so delays would add up.

use std::collections::HashMap;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk::{Error, ErrorKind, Result};
use tokio::net::{TcpStream, UdpSocket, lookup_host};
use tokio::sync::OnceCell;
use tokio::time::{Instant, timeout};

use super::protocol::PowerState;
use super::{Controller, ipmi};

/// No request is repeated after this time. A slow answer still has `bmc_timeout`.
const RETRY_LIMIT: Duration = Duration::from_secs(5);
const CONNECT_LIMIT: Duration = Duration::from_secs(8);
const PING_LIMIT: Duration = Duration::from_millis(500);

/// ipmitool ignores that a port is closed, and waits for longer than this.
const IPMITOOL_LIMIT: Duration = Duration::from_secs(4);

/// For this long, a failure is reported to further instances without asking again.
const FAILURE_LIFETIME: Duration = Duration::from_secs(30);

/// RMCP's presence ping, which needs no login.
const PING: [u8; 12] = [6, 0, 0xff, 6, 0, 0, 0x11, 0xbe, 0x80, 0, 0, 0];

#[derive(Default)]
pub struct Checkup {
    /// By the controller's URL.
    failures: Mutex<HashMap<String, (Instant, Error)>>,
    /// Whether ipmitool hung at the first closed port. If not, it is a wrapper with a route of its own.
    is_ping_reliable: OnceCell<bool>,
}

impl Checkup {
    pub async fn is_on(&self, controller: &Controller<'_>) -> Result<bool> {
        let url = &controller.host.bmc.url;
        let failures = || self.failures.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((since, error)) = failures().get(url)
            && since.elapsed() < FAILURE_LIFETIME
        {
            return Err(error.clone());
        }
        let result = self.power_state(controller).await;
        if let Err(error) = &result
            && error.kind == ErrorKind::Machine
        {
            failures().insert(url.clone(), (Instant::now(), error.clone()));
        }
        Ok(result? != PowerState::Off)
    }

    async fn power_state(&self, controller: &Controller<'_>) -> Result<PowerState> {
        self.check_port(controller).await.map_err(|error| {
            controller.named(error).hint("Check `bmc.url`, and that the protocol is enabled on the controller. If it is restarting, try again.")
        })?;
        let limit = RETRY_LIMIT.min(controller.limit);
        controller
            .retry_for(limit, || controller.protocol.power_state())
            .await
    }

    async fn check_port(&self, controller: &Controller<'_>) -> Result<()> {
        let url = controller.host.bmc.parsed_url().map_err(Error::machine)?;
        let port = url.port_u16().unwrap_or(match url.scheme_str() {
            Some("ipmi") => ipmi::PORT,
            Some("http") => 80,
            _ => 443,
        });
        let server = format!("{}:{port}", url.host().unwrap_or_default());
        let failed = |reason: String| Error::machine(format!("connect to {server}: {reason}"));
        if url.scheme_str() != Some("ipmi") {
            let limit = CONNECT_LIMIT.min(controller.limit);
            return match timeout(limit, TcpStream::connect(&server)).await {
                Ok(result) => result.map(drop).map_err(|it| failed(it.to_string())),
                Err(_) => Err(failed(format!("no answer within {}", time(limit)))),
            };
        }
        // Silence proves nothing, because a controller need not answer the ping.
        let Ok(Err(error)) = timeout(PING_LIMIT, ping_any(&server)).await else {
            return Ok(());
        };
        let ipmitool_hangs = || async {
            let request = controller.attempt(controller.protocol.power_state());
            timeout(IPMITOOL_LIMIT.min(controller.limit / 2), request)
                .await
                .is_err()
        };
        if error.kind() == io::ErrorKind::ConnectionRefused
            && *self.is_ping_reliable.get_or_init(ipmitool_hangs).await
        {
            return Err(failed(error.to_string()));
        }
        Ok(())
    }
}

/// Fails if every address of `server` does.
async fn ping_any(server: &str) -> io::Result<()> {
    let mut result = Ok(());
    for address in lookup_host(server).await? {
        result = ping(address).await;
        if result.is_ok() {
            break;
        }
    }
    result
}

async fn ping(address: SocketAddr) -> io::Result<()> {
    let socket = match address {
        SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).await?,
        SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).await?,
    };
    socket.connect(address).await?;
    socket.send(&PING).await?;
    socket.recv(&mut [0; 64]).await.map(drop)
}
