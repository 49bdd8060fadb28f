//! Every message of the protocol, as docs/reference/plugin-protocol.md has it.

mod context;
mod failure;
mod handshake;
mod params;
mod request;
mod results;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use context::*;
pub(crate) use failure::*;
pub(crate) use handshake::*;
pub(crate) use params::*;
pub(crate) use request::{Entry, METHODS, Method, Need, Request};
pub(crate) use results::*;

pub use context::Context;
pub use handshake::{Examples, Initialized, Partner, PluginKind};
pub use results::OrphansResult;

/// Version of the protocol that this crate speaks. Plugin and kitchen must have the same major.
pub const PROTOCOL: &str = "1.1";

/// What a plugin asks the kitchen, in the course of one of the kitchen's requests.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "method", content = "params")]
pub(crate) enum PluginRequest {
    /// Answered when the state is on disk.
    #[serde(rename = "state/checkpoint")]
    Checkpoint(Ours<StateParams>),
    /// A connection to the instance over its own transport, for drivers.
    #[serde(rename = "connection/open")]
    Open(Ours<StateParams>),
    /// Runs a command on the instance.
    #[serde(rename = "connection/exec")]
    Exec(Ours<ExecParams>),
    /// Copies from the workstation to the instance.
    #[serde(rename = "connection/upload")]
    Upload(Ours<UploadParams>),
    /// Copies from the instance to the workstation.
    #[serde(rename = "connection/download")]
    Download(Ours<DownloadParams>),
    /// Opens a stream to a port of the instance.
    #[serde(rename = "connection/dial")]
    Dial(Ours<DialParams>),
    /// Closes what `connection/open` opened.
    #[serde(rename = "connection/close")]
    Close(Ours<ConnectionId>),
}

impl PluginRequest {
    /// Id of the kitchen's request in whose course it is.
    pub(crate) fn call(&self) -> u64 {
        match self {
            Self::Checkpoint(it) | Self::Open(it) => it.call,
            Self::Exec(it) => it.call,
            Self::Upload(it) => it.call,
            Self::Download(it) => it.call,
            Self::Dial(it) => it.call,
            Self::Close(it) => it.call,
        }
    }
}

/// What wants no answer. Both sides ignore those that they do not know.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "method", content = "params")]
pub(crate) enum Notification {
    /// Either way: a line of output of a request.
    #[serde(rename = "output")]
    Output(OutputParams),
    /// Either way: the sender of a request no longer wants it.
    #[serde(rename = "$/cancelRequest")]
    Cancel(CancelParams),
    /// To the kitchen: a connection is broken.
    #[serde(rename = "connection/lost")]
    Lost(ConnectionId),
}
