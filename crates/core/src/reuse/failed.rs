//! The inputs of the last test that failed. A restore is like a reboot and can hide the cause of a
//! failure, so the same inputs must pass on new machines before anything is reused.

use std::collections::BTreeMap;
use std::io;

use banquet_sdk_tools::private;
use serde::{Deserialize, Serialize};

use super::inputs::Inputs;
use super::point::Marks;
use crate::state::Format;

const FORMAT: u32 = Format::REUSE.version;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FailedRun {
    format: u32,
    /// The hashes of each stage after the creation, up to the one that failed.
    stages: Vec<BTreeMap<String, String>>,
}

impl FailedRun {
    pub fn new(stages: impl Iterator<Item = Inputs>) -> Self {
        Self {
            format: FORMAT,
            stages: stages.map(|inputs| inputs.hashes).collect(),
        }
    }

    pub fn read(marks: &Marks) -> Option<Self> {
        let text = std::fs::read(marks.failed()).ok()?;
        serde_json::from_slice(&text)
            .ok()
            .filter(|it: &Self| it.format == FORMAT)
    }

    pub fn write(&self, marks: &Marks) -> io::Result<()> {
        private::replace(&marks.failed(), &serde_json::to_vec(self)?)
    }

    /// The index of the stage that failed, if `inputs` are unchanged up to it. They begin with the creation.
    pub fn unchanged_stage(&self, inputs: &[Inputs]) -> Option<usize> {
        let current = inputs.get(1..=self.stages.len())?;
        let is_same = current.iter().map(|it| &it.hashes).eq(&self.stages);
        (is_same && !current.is_empty()).then_some(self.stages.len())
    }
}
