//! What requests are answered with.

use std::collections::BTreeMap;
use std::path::PathBuf;

pub use banquet_sdk::Finding;
pub use banquet_sdk::Status;
use banquet_sdk::{CaseStatus, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::context::{Context, Identity};

/// Answer of calls that may change the state.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Done {
    /// The whole state from now on; left out: as it was last checkpointed, else as it was sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<Map<String, Value>>,
}

/// Answer of `driver/status`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusResult {
    /// Whether the machine exists.
    pub status: Status,
}

/// Answer of `driver/lacks`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct LacksResult {
    /// What speaks against it; null: nothing.
    pub lacks: Option<Lack>,
}

/// What speaks against a fault.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Lack {
    /// The problem, in words for the user.
    pub message: String,
    /// What to do, each a sentence.
    #[serde(default)]
    pub advice: Vec<String>,
}

/// Answer of `driver/network` and `driver/local_prefix`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PrefixResult {
    /// The words. Null, from `driver/network` alone: only the machine itself can.
    pub prefix: Option<Vec<String>>,
}

/// Answer of `driver/diff`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DiffResult {
    /// Absolute paths on the machine. One that ends with `/` stands for all below it.
    pub paths: Vec<String>,
}

/// Answer of `driver/snapshot`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SnapshotResult {
    /// For `find`: the size of the disk in bytes. Without it the disk is gone.
    #[serde(default)]
    pub bytes: Option<u64>,
    /// The new state; without it the state stays as it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<Map<String, Value>>,
}

/// Answer of `driver/image_version`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ImageVersionResult {
    /// A text that changes with the image, such as its digest.
    pub version: String,
}

/// Answer of `provisioner/inputs` and `verifier/inputs`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct InputsResult {
    /// Files and directories of the workstation. Without them, the step is never reused.
    #[serde(default)]
    pub paths: Option<Vec<std::path::PathBuf>>,
}

/// Answer of `driver/package`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PackageResult {
    /// Tag, id or file of the image.
    pub image: String,
    /// The new state; without it the state stays as it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<Map<String, Value>>,
}

/// Answer of `doctor` and `examine`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct FindingsResult {
    /// What is wrong.
    pub findings: Vec<Finding>,
}

/// Answer of `driver/orphans`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct OrphansResult {
    /// All that bears the kitchen's labels, whoever's it is.
    pub orphans: Vec<Orphan>,
}

/// A resource that bears the kitchen's labels.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Orphan {
    /// Whose it is. The instance is empty for what the members of a cluster share.
    pub identity: Identity,
    /// The driver's name for it, for people.
    pub resource: String,
    /// Seconds since it was made, where known.
    #[serde(default)]
    pub age: Option<u64>,
    /// Its ids and names of which the state of its instance holds one as long as it is in use.
    #[serde(default)]
    pub names: Vec<String>,
    /// It is kept on purpose, to be used again (an image that was built).
    #[serde(default)]
    pub cache: bool,
}

/// Parameters of `driver/reclaim`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ReclaimParams {
    /// All that is known.
    pub context: Box<Context>,
    /// One of those that `driver/orphans` reported.
    pub orphan: Orphan,
}

/// Answer of `driver/reclaim`.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ReclaimResult {
    /// Whether it is gone now; false: the driver can only destroy an instance as a whole.
    pub reclaimed: bool,
}

/// Answer of `transport/login`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LoginResult {
    /// The program that gives a person a shell.
    pub program: String,
    /// Arguments of the program.
    #[serde(default)]
    pub arguments: Vec<String>,
    /// Variables to set.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
    /// Where it runs; null: where the kitchen was started.
    #[serde(default)]
    pub directory: Option<PathBuf>,
}

/// Answer of `transport/target`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TargetResult {
    /// Where the instance is.
    pub target: Target,
}

/// Answer of `connection/exec`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ExecResult {
    /// How the command ended; a signal is 128 plus its number.
    pub exit_code: i32,
    /// Standard output where it was to be kept: its last MiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out: Option<String>,
    /// Standard error where it was to be kept: its last MiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub err: Option<String>,
}

/// Answer of `connection/dial`: where on the workstation the stream is; it takes one connection.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum DialResult {
    /// Path of a Unix socket.
    Unix(PathBuf),
    /// A TCP address, `HOST:PORT`.
    Tcp(String),
}

/// Answer of `provisioner/converge`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConvergeResult {
    /// What was changed, each a line for people; an empty list: nothing; null: not known.
    pub changes: Option<Vec<String>>,
    /// The new state; without it the state stays as it was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<Map<String, Value>>,
}

/// Answer of `verifier/verify`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct VerifyResult {
    /// Every test; an empty list: no test ran. Null: the tool reports no cases of its own, and all
    /// that it ran is one test, which passed.
    #[serde(deserialize_with = "present")]
    #[schemars(required)]
    pub cases: Option<Vec<Case>>,
    /// The new state; without it the state stays as it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<Map<String, Value>>,
}

/// A value that may be null and must be written: what was forgotten is no test that passed.
fn present<'de, D, T>(deserializer: D) -> Result<Option<T>, D::Error>
where
    D: serde::Deserializer<'de>,
    T: Deserialize<'de>,
{
    Option::deserialize(deserializer)
}

/// One test that the verifier ran.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Case {
    /// The tool's name for it; no two the same.
    pub name: String,
    /// How it ended.
    pub status: CaseStatus,
    /// Seconds, where the tool reports it.
    #[serde(default)]
    pub duration: Option<f64>,
    /// What the tool said about it; a failed test must say something.
    #[serde(default)]
    pub message: Option<String>,
    /// Whether it failed because the test or its tool does not work.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub broken: bool,
}
