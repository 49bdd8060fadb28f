//! The inputs of the last test that failed. A restore is like a reboot and can hide the cause of a
//! failure, so the same inputs must pass on new machines before anything is reused.

use std::collections::BTreeMap;
use std::io;

use banquet_system::private;
use serde::{Deserialize, Serialize};

use super::inputs::Inputs;
use super::point::Marks;
use crate::state::Format;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FailedRun {
    /// The hashes of each stage after the creation, up to the one that failed.
    stages: Vec<BTreeMap<String, String>>,
}

impl FailedRun {
    pub fn new(stages: impl Iterator<Item = Inputs>) -> Self {
        Self {
            stages: stages.map(|inputs| inputs.hashes).collect(),
        }
    }

    pub fn read(marks: &Marks) -> Option<Self> {
        Format::REUSE.read_json(&marks.failed())
    }

    pub fn write(&self, marks: &Marks) -> io::Result<()> {
        private::replace(&marks.failed(), &Format::REUSE.to_json(self)?)
    }

    /// The index of the stage that failed, if `inputs` are unchanged up to it. They begin with the creation.
    pub fn unchanged_stage(&self, inputs: &[Inputs]) -> Option<usize> {
        let current = inputs.get(1..=self.stages.len())?;
        let is_same = current.iter().map(|it| &it.hashes).eq(&self.stages);
        (is_same && !current.is_empty()).then_some(self.stages.len())
    }
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::releases::assert_read_whole;
    use serde_json::json;

    use super::*;

    #[test]
    fn failures_of_releases_are_read_whole() {
        assert_read_whole("checkpoint", "pair-p.failed", |file| {
            let kitchen = file.ancestors().nth(2).unwrap();
            json!(FailedRun::read(&Marks::of(kitchen, "pair-p")))
        });
    }
}
