//! The workstation's SSH agent: the connection to it, and its forwarding to a machine.

use std::path::{Path, PathBuf};

use russh::Channel;
use russh::client::{ChannelOpenHandle, Msg};
use russh::keys::agent::client::{AgentClient, AgentStream};
use tokio::task::JoinSet;

pub(crate) type Agent = AgentClient<Box<dyn AgentStream + Send + Unpin>>;

/// A machine may hold this many connections to the agent at once.
const MAX_CONNECTIONS: usize = 256;

pub(crate) async fn connect(socket: &Path) -> Result<Agent, russh::keys::Error> {
    let stream = banquet_system::os::socket::connect(socket).await?;
    Ok(AgentClient::connect(stream).dynamic())
}

/// Relays a machine's requests to the agent. Dropping it ends all relays.
pub(crate) struct Forwarder {
    socket: PathBuf,
    relays: JoinSet<()>,
}

impl Forwarder {
    pub fn new(socket: PathBuf) -> Self {
        Self {
            socket,
            relays: JoinSet::new(),
        }
    }

    /// Connects `channel` to the agent. If that fails, dropping `reply` refuses the channel.
    pub fn relay(&mut self, channel: Channel<Msg>, reply: ChannelOpenHandle) {
        while self.relays.try_join_next().is_some() {}
        if self.relays.len() >= MAX_CONNECTIONS {
            return;
        }
        let socket = self.socket.clone();
        self.relays.spawn(async move {
            let Ok(agent) = connect(&socket).await else {
                return;
            };
            reply.accept().await;
            let (mut local, mut remote) = (agent.into_inner(), channel.into_stream());
            // The program on the machine reports a broken connection itself.
            let _ = tokio::io::copy_bidirectional(&mut local, &mut remote).await;
        });
    }
}
