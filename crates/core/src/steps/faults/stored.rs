//! Converts between faults and their form in the record of a cluster.

use serde::de::Error as _;
use serde::{Deserializer, Serializer};
use serde_json::Value;

use super::network::narrowed::Narrowed;
use super::process::Signal;
use crate::state::{Broken, StoredFault};
use crate::step::entry::read_stored;
use crate::step::*;

/// A fault inside of another value.
#[derive(Serialize, Deserialize)]
struct Nested {
    kind: String,
    keys: Value,
}

impl Serialize for dyn Fault {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let nested = Nested {
            kind: self.kind().into(),
            keys: self.to_json(),
        };
        nested.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Box<dyn Fault> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Nested { kind, keys } = Nested::deserialize(deserializer)?;
        read_fault(&kind, &keys).ok_or_else(|| D::Error::custom(format!("unknown fault `{kind}`")))
    }
}

fn read_fault(kind: &str, keys: &Value) -> Option<Box<dyn Fault>> {
    match kind {
        Signal::KIND => read_stored::<Signal>(keys),
        Narrowed::KIND => read_stored::<Narrowed>(keys),
        _ => (Form::named(kind)?.fault_readers()?.from_record)(keys),
    }
}

impl StoredFault {
    /// The fault, with as much of its value as `undo` needs.
    pub(crate) fn read(&self) -> Box<dyn Fault> {
        read_fault(&self.kind, &self.keys).unwrap_or_else(|| Box::new(Unknown(self.clone())))
    }
}

impl Broken {
    /// Whether no packet passes between its groups.
    pub fn is_partition(&self) -> bool {
        let effect = self.fault.read().link_effect();
        effect.is_some_and(|effect| effect.cuts_link())
    }
}

/// A fault that a newer version has stored. It cannot be undone, so it stays in the record.
#[derive(Serialize)]
struct Unknown(StoredFault);

impl StoredKind for Unknown {
    fn kind(&self) -> &'static str {
        "unknown"
    }
}

impl DescribeFault for Unknown {
    fn impact(&self) -> Impact {
        // The rules of links and the power are changed without a call of `undo`.
        Impact::At(self.0.impact.site().unwrap_or(Site::Member))
    }

    fn require(&self, _: &Abilities<'_>) -> Result<(), Error> {
        Ok(())
    }
}

#[async_trait]
impl Fault for Unknown {
    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.undo(target).await
    }

    async fn undo(&self, _: &FaultTarget<'_>) -> Result<(), Failure> {
        let message = format!("this version does not know the fault `{}`", self.0.kind);
        Err(Failure::new(Cause::Config, message)
            .hint("A newer version of the kitchen has set it. Undo it with that version."))
    }
}
