//! Finds out on which addresses of a member a port is open.

use std::time::Duration;

use banquet_network::sockets::parse_listeners;
use banquet_sdk::{Connection, Exec};
use banquet_system::process::Collect;

const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Whether all sockets that listen on `port` have a loopback address. False if that is unknown.
pub(crate) async fn is_loopback_only(connection: &dyn Connection, port: u16) -> bool {
    let exec = Exec::new(format!(
        "grep -h ':{port:04X} .* 0A ' /proc/net/tcp /proc/net/tcp6"
    ));
    let output = Collect::default();
    let _ = tokio::time::timeout(TIME_LIMIT, connection.exec(&exec, &output)).await;
    let mut addresses = parse_listeners(output.into_parts().0.lines());
    addresses.retain(|address| address.port() == port);
    !addresses.is_empty() && addresses.iter().all(|address| address.ip().is_loopback())
}
