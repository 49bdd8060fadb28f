//! Starts the switch of a network, and sends requests to it.

use std::io;
use std::net::SocketAddrV4;
use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;

use super::protocol::{CONNECTED, CONTROL_SOCKET, PortStatus, Request};
use crate::socket::SocketPath;
use crate::store::members::Member;

const START_LIMIT: Duration = Duration::from_secs(30);
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(5);

pub struct SwitchClient {
    socket: SocketPath,
}

impl SwitchClient {
    /// A client for the switch of `member`, which is started if it does not run.
    pub async fn start(cx: &Context, helper: &Path, member: &Member) -> Result<Self> {
        let socket = SocketPath::new(cx, member.network(), CONTROL_SOCKET)?;
        let switch = member.switch();
        let starting = async {
            let mut has_spawned = false;
            while socket.connect().await.is_err() {
                if has_spawned && !switch.is_running() {
                    let errors = switch.last_errors();
                    return Err(Error::machine(format!("the switch ended: {errors}")));
                }
                has_spawned = has_spawned || switch.spawn(helper, &[])?;
                tokio::time::sleep(POLL).await;
            }
            Ok(())
        };
        tokio::time::timeout(START_LIMIT, starting)
            .await
            .map_err(|_| Error::timeout("starting the switch", START_LIMIT))??;
        Ok(Self { socket })
    }

    /// When this returns, the switch uses the present files of `member`.
    pub async fn refresh(&self, member: &Member) -> Result<PortStatus> {
        let asking = async {
            let member = member.name();
            let mut stream = self.send(&Request::Refresh { member }).await?;
            let mut answer = Vec::new();
            stream.read_to_end(&mut answer).await?;
            Ok(serde_json::from_slice::<Result<PortStatus, String>>(
                &answer,
            )?)
        };
        tokio::time::timeout(ANSWER_LIMIT, asking)
            .await
            .map_err(|_| Error::timeout("the answer of the switch", ANSWER_LIMIT))?
            .map_err(unreachable)?
            .map_err(Error::machine)
    }

    /// Connects to a member and sends `data`. Returns what the target answers, or none if it refuses.
    /// The caller sets the limit.
    pub async fn connect(&self, target: SocketAddrV4, data: &[u8]) -> Result<Option<UnixStream>> {
        let data = data.to_vec();
        let request = Request::Connect { target, data };
        let mut stream = self.send(&request).await.map_err(unreachable)?;
        let outcome = stream.read_u8().await.map_err(unreachable)?;
        Ok((outcome == CONNECTED).then_some(stream))
    }

    async fn send(&self, request: &Request) -> io::Result<UnixStream> {
        let mut line = serde_json::to_vec(request)?;
        line.push(b'\n');
        let mut stream = self.socket.connect().await?;
        stream.write_all(&line).await?;
        Ok(stream)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn unreachable(error: io::Error) -> Error {
    Error::machine(format!(
        "the switch of the cluster does not answer: {error}"
    ))
}
