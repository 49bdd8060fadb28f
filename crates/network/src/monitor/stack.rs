//! What a probe needs from a driver.

use std::io;
use std::net::Ipv4Addr;

use banquet_sdk::async_trait;

/// Docker's name server. It listens on random ports inside each container, behind NAT.
pub const ENGINE_RESOLVER: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 11);

/// Access to one network namespace.
#[async_trait]
pub trait Stack: Send + Sync {
    /// Sends the requests in order, and returns all replies. A socket runs one dump at a time.
    async fn netlink(&self, protocol: u8, requests: Vec<Vec<u8>>) -> io::Result<Vec<u8>>;

    /// Reads a file of `/proc`, such as `net/tcp`.
    async fn read_proc(&self, path: &str) -> io::Result<String>;
}
