//! Converts between faults and the released `Damage` in the record of a cluster.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Power;

use super::carrier::Placeholder;
use crate::matrix::{Fault as Planned, Inside, OwnFault};
use crate::state::{Broken, Damage, Site};
use crate::step::clock::micros;
use crate::step::{Fault, LedgerEntry};

/// The time that a released version gives to the undoing of one of its own faults.
const SCRIPT_SECONDS: f64 = 60.0;

/// A fault that was read back, with as much of its value as `undo` needs.
pub(super) struct StoredFault {
    pub fault: Box<dyn Fault>,
    pub tag: String,
}

impl Planned {
    pub(crate) fn to_stored(&self, tag: &str) -> Damage {
        let command = |undo, seconds| Damage::Command {
            undo,
            seconds,
            site: self.decode().impact().site().unwrap_or(Site::Member),
        };
        match *self {
            Self::Power(Power::Pause) => Damage::Frozen,
            Self::Power(_) => Damage::Off,
            Self::Partition => Damage::Cut,
            Self::Delay { by, jitter } => Damage::Delay {
                by: micros(by),
                jitter: micros(jitter),
            },
            Self::Drop { percent } => Damage::Drop { percent },
            Self::Packets(fault) => Damage::Packets { fault },
            Self::Disk(fault) => Damage::Disk { fault },
            Self::Inside(ref inside) => command(write_undo_call(inside, tag), SCRIPT_SECONDS),
            Self::Own(ref own) => command(own.undo.clone(), own.timeout.as_secs_f64()),
        }
    }
}

impl Damage {
    /// Whether the member cannot answer.
    pub fn is_of_power(&self) -> bool {
        self.decode().fault.impact().is_power()
    }

    pub fn is_of_links(&self) -> bool {
        self.decode().fault.impact().is_links()
    }

    pub(super) fn decode(&self) -> StoredFault {
        let planned = match *self {
            Self::Off => Planned::Power(Power::Stop),
            Self::Frozen => Planned::Power(Power::Pause),
            Self::Cut => Planned::Partition,
            Self::Delay { by, jitter } => Planned::Delay {
                by: Duration::from_micros(by),
                jitter: Duration::from_micros(jitter),
            },
            Self::Drop { percent } => Planned::Drop { percent },
            Self::Packets { fault } => Planned::Packets(fault),
            Self::Disk { fault } => Planned::Disk(fault),
            Self::Command {
                ref undo,
                seconds,
                site,
            } => match decode_built_in(undo, site) {
                Some(stored) => return stored,
                None => Planned::Own(Arc::new(OwnFault {
                    name: String::new(),
                    set: String::new(),
                    undo: undo.clone(),
                    check: None,
                    needs: None,
                    local: site == Site::Workstation,
                    timeout: Duration::try_from_secs_f64(seconds).unwrap_or_default(),
                })),
            },
        };
        StoredFault {
            fault: planned.decode(),
            tag: String::new(),
        }
    }
}

pub(crate) fn read_fault(stored: Broken) -> LedgerEntry {
    let StoredFault { fault, tag } = stored.what.decode();
    LedgerEntry {
        stored,
        fault: fault.into(),
        tag,
    }
}

/// `None` for a user's command, and for a fault of a newer version.
fn decode_built_in(undo: &str, site: Site) -> Option<StoredFault> {
    let (fault, tag) = match Placeholder::parse(undo) {
        Some(placeholder) => (placeholder.fault()?, placeholder.tag),
        None if matches!(site, Site::Member | Site::Workstation) => return None,
        None => {
            parse_undo_call(undo).map(|(inside, tag)| (Planned::Inside(inside).decode(), tag))?
        }
    };
    Some(StoredFault { fault, tag })
}

fn write_undo_call(inside: &Inside, tag: &str) -> String {
    match inside {
        Inside::Signal { pattern, signal } => shell_words::join([
            "undo_signal",
            tag,
            pattern.as_deref().unwrap_or_default(),
            signal,
        ]),
        Inside::Fill { path, free } => {
            format!("undo_fill {tag} {} {free}", shell_words::quote(path))
        }
        Inside::Stress { cpu, memory } => format!("undo_stress {tag} {cpu} {memory}"),
        Inside::Clock { by, strobe } => format!(
            "undo_clock {tag} {by:+} {}",
            strobe.unwrap_or_default().as_secs_f64()
        ),
    }
}

fn parse_undo_call(call: &str) -> Option<(Inside, String)> {
    let [function, tag, first, second]: [String; 4] =
        shell_words::split(call).ok()?.try_into().ok()?;
    let inside = match function.as_str() {
        "undo_signal" => Inside::Signal {
            pattern: Some(first),
            signal: second,
        },
        "undo_fill" => Inside::Fill {
            path: first,
            free: second.parse().ok()?,
        },
        "undo_stress" => Inside::Stress {
            cpu: first.parse().ok()?,
            memory: second.parse().ok()?,
        },
        "undo_clock" => Inside::Clock {
            by: first.parse().ok()?,
            strobe: Duration::try_from_secs_f64(second.parse().ok()?)
                .ok()
                .filter(|it| !it.is_zero()),
        },
        _ => return None,
    };
    Some((inside, tag))
}
