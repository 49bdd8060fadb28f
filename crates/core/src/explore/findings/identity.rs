//! Gives a finding its identity, and compares that with `accept` and with other findings.

use crate::explore::model::{Finding, Identity, Stack, UPGRADE_FAULTS};
use crate::explore::rules::{self, are_related};

impl Stack {
    /// Whether an entry of `accept` fits `finding`.
    pub(crate) fn accepts(&self, finding: &Finding) -> bool {
        let mut entries = self.settings.accept.iter();
        entries
            .any(|entry| self.fits_trigger(entry, finding) && self.fits_diagnosis(entry, finding))
    }

    fn fits_trigger(&self, entry: &Identity, finding: &Finding) -> bool {
        let names = |name: &String| finding.members.iter().any(|own| self.is_named(own, name));
        entry
            .fault
            .as_ref()
            .is_none_or(|fault| *fault == finding.fault)
            && entry.member.as_ref().is_none_or(names)
            && (entry.read.is_empty() || finding.reads.iter().all(|own| entry.read.contains(own)))
    }

    fn fits_diagnosis(&self, entry: &Identity, finding: &Finding) -> bool {
        let Some(diagnosis) = finding
            .diagnosis
            .as_ref()
            .filter(|_| entry.needs_diagnosis())
        else {
            return entry.rule == finding.rule && !entry.needs_diagnosis();
        };
        let names = |wanted: &Option<String>, service: Option<&String>| {
            let fits = |name| service.is_some_and(|service| self.is_named(service, name));
            wanted.as_ref().is_none_or(fits)
        };
        are_related(&entry.rule, &finding.rule)
            && entry
                .cause
                .as_ref()
                .is_none_or(|cause| *cause == diagnosis.cause)
            && names(&entry.suspect, finding.suspects.first())
            && names(&entry.peer, diagnosis.peer.as_ref())
    }
}

impl Finding {
    /// Sets `id` and `accept`. Without a known cause, the fault and the `member` that it has hit must tell bugs apart.
    pub(super) fn identify(&mut self, member: &str) {
        let is_certain = self.find_cause().is_some();
        let has_suspect = is_certain || self.evidence.cure.is_some();
        // Each stage of an upgrade answers a question of its own.
        let has_fault = !is_certain || UPGRADE_FAULTS.contains(&&*self.fault);
        let diagnosis = self.diagnosis.as_ref();
        let identity = Identity {
            rule: self.rule.clone(),
            suspect: self.suspects.first().filter(|_| has_suspect).cloned(),
            cause: diagnosis.map(|own| own.cause.clone()),
            peer: diagnosis.and_then(|own| own.peer.clone()),
            read: self.reads.clone(),
            member: (!is_certain).then(|| member.into()),
            fault: has_fault.then(|| self.fault.clone()),
        };
        let family = rules::find(&self.rule).map_or(&*self.rule, |rule| rule.family);
        self.id = identity.write_id(family);
        self.accept = identity.to_string();
    }

    /// Whether it is the finding `earlier` of another run. One of an earlier release has only its reproducer.
    pub(crate) fn repeats(&self, earlier: &Self) -> bool {
        if self.diagnosis.is_none() || earlier.diagnosis.is_none() {
            return self.reproducer == earlier.reproducer;
        }
        self.id == earlier.id
    }

    /// Whether the diagnoses show two bugs.
    pub(super) fn differs_from(&self, other: &Self) -> bool {
        let has_other_reads = !self.reads.is_empty()
            && !other.reads.is_empty()
            && self.reads.iter().all(|read| !other.reads.contains(read));
        let resists_cure = |cured: &Self, other: &Self| {
            let cure = cured.evidence.cure.as_ref();
            cure.is_some_and(|cure| other.evidence.failed_cures.contains(cure))
        };
        has_other_reads
            || match self.find_cause().zip(other.find_cause()) {
                Some((own, theirs)) => {
                    own.cause != theirs.cause
                        || own.peer != theirs.peer
                        || self.suspects.first() != other.suspects.first()
                }
                None => resists_cure(self, other) || resists_cure(other, self),
            }
    }

    /// Whether both have the same known cause in the same place.
    pub(super) fn has_cause_of(&self, other: &Self) -> bool {
        self.find_cause().is_some() && self.id == other.id
    }
}
