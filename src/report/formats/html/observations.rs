//! Arranges the timeline of a run for the pages, with limited memory.

use std::collections::HashMap;
use std::mem::{Discriminant, discriminant};
use std::path::Path;

use banquet_core::timeline::members::MemberChange;
use banquet_core::timeline::traffic::{FaultTotal, FlowTotal};
use banquet_core::timeline::{Entry, NamedOperation, Observed, Reader};

/// Each kind of line has its own limit, so that a flapping member cannot displace the faults.
const MAX_BYTES_PER_KIND: usize = 4 << 20;

#[derive(Debug, Default)]
pub struct Observations {
    subjects: HashMap<String, Tracks>,
    empty: Tracks,
    reader: Reader,
    bytes_kept: HashMap<Discriminant<Observed>, usize>,
    is_incomplete: bool,
}

/// The observations of one subject. Times are microseconds since 1970.
#[derive(Debug, Default)]
pub struct Tracks {
    pub members: HashMap<String, Vec<(u64, MemberChange)>>,
    pub flows: Vec<FlowTotal>,
    pub faults: Vec<FaultTotal>,
    /// The reason, by member.
    pub not_measured: HashMap<String, String>,
    pub stalls: Vec<(u64, u64)>,
    /// By the step of their workload.
    pub operations: HashMap<Vec<usize>, Vec<NamedOperation>>,
    /// What a pass does not show, by the step of its workload.
    pub caveats: HashMap<Vec<usize>, String>,
}

impl Tracks {
    /// Returns whether the pages show entries of this kind.
    fn add(&mut self, entry: Entry) -> bool {
        match entry.observed {
            Observed::Member(change) => {
                let changes = self.members.entry(change.member.clone());
                changes.or_default().push((entry.at, change));
            }
            Observed::Flow(flow) => self.flows.push(flow),
            Observed::Fault(fault) => self.faults.push(fault),
            Observed::NotMeasured { member, reason } => {
                self.not_measured.insert(member, reason);
            }
            Observed::Stall { began } => self.stalls.push((began, entry.at)),
            Observed::NamedOperations { operations } => {
                self.operations
                    .entry(entry.step)
                    .or_default()
                    .extend(operations);
            }
            Observed::Caveat { text } => {
                self.caveats.insert(entry.step, text);
            }
            _ => return false,
        }
        true
    }
}

impl Observations {
    pub fn tracks(&self, subject: &str) -> &Tracks {
        self.subjects.get(subject).unwrap_or(&self.empty)
    }

    /// Whether lines were skipped.
    pub fn is_incomplete(&self, is_running: bool) -> bool {
        self.is_incomplete
            || self.reader.has_damaged_line
            || (self.reader.has_partial_line && !is_running)
    }

    /// Reads the new lines of the timeline beside `record`.
    pub fn advance(&mut self, record: &Path) {
        let result = self.reader.advance(record, &mut |line, length| {
            let kept = self
                .bytes_kept
                .entry(discriminant(&line.entry.observed))
                .or_default();
            if *kept + length > MAX_BYTES_PER_KIND {
                self.is_incomplete = true;
            } else if self
                .subjects
                .entry(line.subject)
                .or_default()
                .add(line.entry)
            {
                *kept += length;
            }
        });
        self.is_incomplete |= result.is_err();
    }
}
