//! The inputs and the strictness of a run. They are the key `tested` in the header of its record.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The inputs and the strictness of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Provenance {
    /// Such as `test` or `explore`.
    pub command: String,
    /// Whether a weak or flaky pass would have failed.
    pub gate: bool,
    /// The options that leave out a part of the test, such as `--until 2`.
    pub partial: Vec<String>,
    /// The commit that was checked out. The files may have had further changes.
    pub commit: Option<String>,
    /// A hash of the project's kitchen files, before their templates were rendered.
    pub digest: Option<String>,
    /// Like `digest`, but without the settings of `kitchen.local.yml` that only adapt the project to an agent.
    /// Absent if it equals `digest`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_digest: Option<String>,
    /// The id that all jobs of a build share, also when one is repeated.
    pub build: Option<String>,
    /// The workflow or job of the build server, within which ids of builds can be compared.
    pub pipeline: Option<String>,
    /// The user who asked a server for the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
}

impl Provenance {
    /// `gate` or `partial`, unless it is an ordinary run.
    pub fn mode(&self) -> Option<&'static str> {
        let partial = (!self.partial.is_empty()).then_some("partial");
        self.gate.then_some("gate").or(partial)
    }
}
