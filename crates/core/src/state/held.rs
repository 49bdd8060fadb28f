//! `.kitchen/clusters/<cluster>/held.json`: the faults that `kitchen step` has left in force on
//! purpose. Every other fault in a cluster's record is a leftover, which the next command undoes.

use std::path::{Path, PathBuf};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::record::Broken;
use super::{Error, Format, read_if_there, remove_if_there, write_atomically};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct HeldFaults {
    format: u32,
    /// The number and the start of each fault. A later fault can have the same number.
    faults: Vec<(u64, Timestamp)>,
}

impl HeldFaults {
    fn path(kitchen: &Path, cluster: &str) -> PathBuf {
        kitchen.join("clusters").join(cluster).join("held.json")
    }

    /// If the file cannot be read, no fault is held, so all of them are undone.
    pub fn read(kitchen: &Path, cluster: &str) -> Self {
        let text = read_if_there(&Self::path(kitchen, cluster)).ok().flatten();
        let held = text.and_then(|text| serde_json::from_str::<Self>(&text).ok());
        held.filter(|it| it.format <= Format::HELD_FAULTS.version)
            .unwrap_or_default()
    }

    /// Replaces the held faults of `cluster` by `faults`.
    pub fn write(kitchen: &Path, cluster: &str, faults: &[Broken]) -> Result<(), Error> {
        let path = Self::path(kitchen, cluster);
        if faults.is_empty() {
            return remove_if_there(&path);
        }
        let held = Self {
            format: Format::HELD_FAULTS.version,
            faults: faults.iter().map(|it| (it.id, it.since)).collect(),
        };
        write_atomically(&path, serde_json::json!(held).to_string().as_bytes())
    }

    pub fn contains(&self, fault: &Broken) -> bool {
        self.faults.contains(&(fault.id, fault.since))
    }
}
