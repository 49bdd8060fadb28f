//! Params of requests and notifications.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;

pub use banquet_sdk::LinkFault;
use banquet_sdk::{InsideFault, Peer, Power, Stream};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::context::Context;

/// A call that concerns no machine.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Plain {
    /// All that is known.
    pub context: Box<Context>,
}

/// A call about a machine.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WithState {
    /// All that is known.
    pub context: Box<Context>,
    /// What the kitchen remembers of the instance.
    pub state: Map<String, Value>,
}

/// A call about a machine that there is a way to.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WithConnection {
    /// All that is known.
    pub context: Box<Context>,
    /// What the kitchen remembers of the instance.
    #[serde(default)]
    pub state: Map<String, Value>,
    /// The way, for `connection/exec` and its like.
    pub connection: String,
}

/// A call about a machine and its peers.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WithPeers {
    /// All that is known.
    pub context: Box<Context>,
    /// All members of the cluster, the instance included.
    pub peers: Vec<Peer>,
    /// What the kitchen remembers of the instance.
    pub state: Map<String, Value>,
}

/// Parameters of `driver/snapshot`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotParams {
    /// All that is known.
    pub context: Box<Context>,
    /// What the kitchen remembers of the instance.
    pub state: Map<String, Value>,
    /// The disk that is meant.
    pub disk: banquet_sdk::Disk,
    /// What to do with it.
    pub action: banquet_sdk::DiskAction,
}

/// Parameters of `driver/power`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PowerParams {
    /// All that is known.
    pub context: Box<Context>,
    /// What the kitchen remembers of the instance.
    pub state: Map<String, Value>,
    /// What the machine is given.
    pub power: Power,
}

/// Parameters of `driver/links`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LinksParams {
    /// All that is known.
    pub context: Box<Context>,
    /// What the kitchen remembers of the instance.
    pub state: Map<String, Value>,
    /// The state that the links are put into, in place of any earlier one.
    pub links: Links,
}

/// All that is wrong with a machine's links.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Links {
    /// Addresses with which no packet is exchanged.
    pub cut: Vec<IpAddr>,
    /// Addresses which `delay` and `drop` concern.
    pub peers: Vec<IpAddr>,
    /// What is sent to the peers leaves so much later.
    pub delay: Option<Delay>,
    /// So many of a hundred packets from and to the peers are lost.
    pub drop: Option<f64>,
    /// Faults of one peer or one kind of packet. Only a plugin with the capability `filters` gets any.
    pub filters: Vec<banquet_sdk::Filter>,
}

/// How late packets are.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Delay {
    /// Length of the delay in seconds.
    pub by: f64,
    /// Seconds more or less.
    pub jitter: f64,
}

/// Parameters of `driver/lacks`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LacksParams {
    /// All that is known.
    pub context: Box<Context>,
    /// The fault that a plan asks for.
    pub fault: LinkFault,
}

/// Parameters of `driver/lacks_power`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LacksPowerParams {
    /// All that is known.
    pub context: Box<Context>,
    /// The action that a plan asks for.
    pub power: Power,
}

/// Parameters of `driver/lacks_inside`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LacksInsideParams {
    /// All that is known.
    pub context: Box<Context>,
    /// The fault that a plan asks for.
    pub fault: InsideFault,
}

/// A request of a plugin belongs to one of the kitchen's.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "In{T}")]
pub struct Ours<T> {
    /// Id of the kitchen's request in whose course this is asked.
    pub call: u64,
    /// The parameters of the method itself.
    #[serde(flatten)]
    pub params: T,
}

/// A state that is to be stored.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StateParams {
    /// The whole of it.
    pub state: Map<String, Value>,
}

/// Names a connection that the kitchen opened.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConnectionId {
    /// The name that the connection got when it was opened.
    pub connection: String,
}

/// Parameters of `connection/exec`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ExecParams {
    /// The name that the connection got when it was opened.
    pub connection: String,
    /// The command line, for the instance's shell.
    pub command: String,
    /// Variables to set.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
    /// What it reads, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stdin: Option<String>,
    /// What it reads, as bytes in Base64; not together with `stdin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stdin_base64: Option<String>,
    /// Run as this user; null: as the connection's own.
    #[serde(default)]
    pub user: Option<String>,
    /// What becomes of the output. To a transport always `stream`.
    #[serde(default)]
    pub output: ExecOutput,
}

/// What becomes of a command's output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ExecOutput {
    /// The answer has it, each stream's last MiB.
    #[default]
    Keep,
    /// It is shown as the output of the plugin's own call.
    Show,
    /// It is shown, and the answer has it too.
    Both,
    /// It comes as notifications `output` whose `call` is the id of this request.
    Stream,
}

/// Parameters of `connection/upload`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UploadParams {
    /// The name that the connection got when it was opened.
    pub connection: String,
    /// Absolute paths of files and directories of the workstation.
    pub locals: Vec<PathBuf>,
    /// Directory of the instance, which is made.
    pub remote: String,
}

/// Parameters of `connection/download`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DownloadParams {
    /// The name that the connection got when it was opened.
    pub connection: String,
    /// Paths of files and directories of the instance.
    pub remotes: Vec<String>,
    /// Absolute path of a directory of the workstation, which is made.
    pub local: PathBuf,
}

/// Parameters of `connection/dial`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DialParams {
    /// The name that the connection got when it was opened.
    pub connection: String,
    /// Port of the instance.
    pub port: u16,
}

/// A line of output.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutputParams {
    /// Id of the request that it belongs to, one of the receiver's.
    pub call: u64,
    /// Which output; `note` is a word of the plugin itself.
    pub stream: Stream,
    /// The line without its end.
    pub text: String,
}

/// Parameters of `$/cancelRequest`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CancelParams {
    /// Id of the request, one of the sender's.
    pub id: u64,
}

/// No parameters, or an answer without more.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Nothing {}
