//! Requests from the workstation to members, which the switch sends.

use std::net::{SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::{Duration, Instant};

use banquet_helper::response::{MAX_RESPONSE, is_complete};
use banquet_macros::async_trait;
use banquet_sdk::{Error, Exchange, ExchangeFailure, PortStream, Relay, Result};
use tokio::io::AsyncReadExt;

use super::client::SwitchClient;

pub struct SwitchRelay(pub SwitchClient);

impl SwitchRelay {
    /// None if the target refuses the connection.
    async fn response(&self, target: SocketAddrV4, request: &[u8]) -> Result<Option<Vec<u8>>> {
        let Some(mut stream) = self.0.connect(target, request).await? else {
            return Ok(None);
        };
        let (mut response, is_head) = (Vec::new(), request.starts_with(b"HEAD "));
        while !request.is_empty()
            && response.len() < MAX_RESPONSE
            && !is_complete(&response, is_head)
            && stream.read_buf(&mut response).await? > 0
        {}
        Ok(Some(response))
    }
}

#[async_trait]
impl Relay for SwitchRelay {
    async fn open_stream(
        self: Arc<Self>,
        target: SocketAddr,
        timeout: Duration,
    ) -> Result<std::result::Result<Box<dyn PortStream>, ExchangeFailure>> {
        let connecting = self.0.connect(require_ipv4(target)?, &[]);
        let Ok(connected) = tokio::time::timeout(timeout, connecting).await else {
            return Ok(Err(ExchangeFailure::Timeout));
        };
        Ok(match connected? {
            Some(stream) => Ok(Box::new(stream)),
            None => Err(refusal()),
        })
    }

    async fn exchange(
        &self,
        target: SocketAddr,
        request: &[u8],
        timeout: Duration,
    ) -> Result<Exchange> {
        let target = require_ipv4(target)?;
        let started = Instant::now();
        let response = match tokio::time::timeout(timeout, self.response(target, request)).await {
            Ok(response) => response?.ok_or_else(refusal),
            Err(_) => Err(ExchangeFailure::Timeout),
        };
        let took = started.elapsed();
        Ok(Exchange { took, response })
    }
}

fn require_ipv4(target: SocketAddr) -> Result<SocketAddrV4> {
    match target {
        SocketAddr::V4(target) => Ok(target),
        SocketAddr::V6(_) => Err(Error::unsupported("the switch sends no requests over IPv6")),
    }
}

fn refusal() -> ExchangeFailure {
    ExchangeFailure::Connect("Connection refused".into())
}
