//! Engines at `ssh://`. A [`Tunnel`] is a local socket that leads to the engine, so the API client
//! and the tools of verifiers need to know nothing about ssh. All its connections share one login.

mod address;
#[cfg(unix)]
mod session;
#[cfg(unix)]
mod tunnel;

pub use address::Address;
#[cfg(unix)]
pub use tunnel::Tunnel;

/// Sharing a login needs Unix sockets.
#[cfg(not(unix))]
#[derive(Debug)]
pub enum Tunnel {}

#[cfg(not(unix))]
impl Tunnel {
    pub fn open(_: Address, _: &std::path::Path) -> banquet_sdk::Result<Self> {
        let error = banquet_sdk::Error::unsupported("reach an engine by ssh:// from this system");
        Err(error.hint("Use tcp:// with TLS."))
    }

    pub fn url(&self) -> &str {
        match *self {}
    }

    pub fn is_closed(&self) -> bool {
        match *self {}
    }

    pub fn take_loss(&self) -> Option<String> {
        match *self {}
    }
}
