//! A fault in the ledger. It is read once from its stored form, which it dereferences to.

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

use super::link_effect::LinkEffect;
use crate::run::api::traits::Fault;
use crate::state::{Broken, Impact};

#[derive(Clone)]
pub(crate) struct LedgerEntry {
    pub stored: Broken,
    /// Has as much of the original value as `undo` needs.
    pub fault: Arc<dyn Fault>,
}

impl Deref for LedgerEntry {
    type Target = Broken;

    fn deref(&self) -> &Broken {
        &self.stored
    }
}

impl Borrow<Broken> for LedgerEntry {
    fn borrow(&self) -> &Broken {
        &self.stored
    }
}

impl LedgerEntry {
    pub fn new(stored: Broken) -> Self {
        let fault = stored.fault.read().into();
        Self { stored, fault }
    }

    pub fn tag(&self) -> &str {
        &self.stored.fault.tag
    }

    pub fn impact(&self) -> Impact {
        self.fault.impact()
    }

    pub fn link_effect(&self) -> Option<LinkEffect> {
        self.fault.link_effect()
    }
}

/// A fault and its members, for messages.
pub(crate) fn describe_fault(fault: &Broken) -> String {
    format!("`{}` on {}", fault.step, fault.members())
}

/// A sentence that lists `faults`, if there are any.
pub(crate) fn describe_in_force(faults: &[impl Borrow<Broken>]) -> Option<String> {
    let all: Vec<String> = faults
        .iter()
        .map(|fault| describe_fault(fault.borrow()))
        .collect();
    (!all.is_empty()).then(|| format!("Still in force: {}.", all.join("; ")))
}
