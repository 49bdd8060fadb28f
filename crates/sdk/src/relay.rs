//! Requests from a network that the workstation cannot enter by itself.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::{Error, PortStream, Result, async_trait};

/// The place from which a [`Relay`] connects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RelayPlace {
    /// The network that the machine is attached to. Faults between members do not apply.
    Network,
    /// The machine's own network stack, with its addresses and its faults.
    Machine,
}

/// The outcome of one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The time from the start of the connection to the outcome, measured at the relay.
    pub took: Duration,
    /// The bytes of the response, or the reason why there is none.
    pub response: std::result::Result<Vec<u8>, ExchangeFailure>,
}

/// Why the target of a request did not respond.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExchangeFailure {
    /// The connection could not be opened, with the message of the operating system.
    Connect(String),
    /// The time limit passed.
    Timeout,
}

/// Sends requests for the kitchen. Calls may run at the same time.
#[async_trait]
pub trait Relay: Send + Sync {
    /// Connects to `target`, sends the HTTP/1 `request` and reads one response, all within
    /// `timeout`. With an empty request it only connects.
    ///
    /// An error means that the relay itself failed, and says nothing about the target.
    async fn exchange(
        &self,
        target: SocketAddr,
        request: &[u8],
        timeout: Duration,
    ) -> Result<Exchange>;

    /// Connects to `target` within `timeout`, for a protocol with several rounds such as TLS.
    ///
    /// The outer error means that the relay itself failed, or does not offer this.
    async fn open_stream(
        self: Arc<Self>,
        _target: SocketAddr,
        _timeout: Duration,
    ) -> Result<std::result::Result<Box<dyn PortStream>, ExchangeFailure>> {
        Err(Error::unsupported("this driver cannot relay https")
            .hint("Send the request with a command on a member, such as curl."))
    }
}
