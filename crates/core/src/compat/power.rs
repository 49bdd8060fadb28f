//! Converts the faults that have [`PowerOptions`]. Without options, they keep their released values.

use banquet_sdk::Power;
use serde::Deserialize;
use serde_json::{Value, json};

use super::carrier::Placeholder;
use crate::matrix::Fault as Planned;
use crate::state::{Damage, Impact};
use crate::step::{Declare, DescribeFault, EncodeFault};
use crate::steps::faults::power::options::PowerOptions;
use crate::steps::faults::power::{kill, reboot, recreate, resume, start, stop};

macro_rules! conversions {
    ($($type:ty = $released:expr;)*) => {
        $(impl EncodeFault for $type {
            fn to_planned(&self) -> Planned {
                encode(Self::FORM.word, $released, self.0)
            }

            fn to_stored(&self, tag: &str) -> Damage {
                // No other option matters for undoing.
                if self.changes_address() {
                    self.to_planned().to_stored(tag)
                } else {
                    Damage::Off
                }
            }

            fn from_keys(keys: &Value) -> Option<Self> {
                PowerOptions::deserialize(keys).ok().map(Self)
            }
        })*
    };
}

conversions! {
    stop::Stop = Some(Power::Stop);
    start::Start = Some(Power::Start);
    kill::Kill = Some(Power::Kill);
    reboot::Reboot = Some(Power::Reboot);
    resume::Resume = Some(Power::Resume);
    recreate::Recreate = None;
}

fn encode(word: &str, released: Option<Power>, options: PowerOptions) -> Planned {
    match released {
        Some(power) if options == PowerOptions::default() => Planned::Power(power),
        _ => Placeholder::plan_fault(word, json!(options), Impact::Off),
    }
}
