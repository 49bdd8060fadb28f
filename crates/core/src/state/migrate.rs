//! Reads the faults in cluster records of format 1. They had eight forms, and the form `command` carried
//! all further faults inside of its text.

use std::time::Duration;

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use super::fault::{Impact, Site, StoredFault};

/// The JSON of a [`Carried`] follows it.
const CARRIER_PREFIX: &str = "echo 'this needs a newer version of the kitchen' >&2; exit 1 # ";

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum OldFault {
    Off,
    Frozen,
    Cut,
    /// In microseconds.
    Delay {
        by: u64,
        jitter: u64,
    },
    Drop {
        percent: f64,
    },
    Packets {
        fault: Packets,
    },
    Command {
        undo: String,
        seconds: f64,
        site: Site,
    },
    Disk {
        fault: Value,
    },
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Packets {
    OneWay(f64),
    Between(f64),
    Reset,
    Limit(u64),
    Dns,
    Duplicate(f64),
    Reorder(f64),
    Corrupt(f64),
}

#[derive(Deserialize)]
struct Carried {
    word: String,
    tag: String,
    keys: Value,
}

/// Reads a fault of either format.
pub(super) fn read_fault<'de, D: Deserializer<'de>>(from: D) -> Result<StoredFault, D::Error> {
    let value = Value::deserialize(from)?;
    let fault = if value.get("kind").is_some() {
        StoredFault::deserialize(value)
    } else {
        OldFault::deserialize(value).map(convert)
    };
    fault.map_err(D::Error::custom)
}

fn convert(old: OldFault) -> StoredFault {
    let (kind, keys) = match old {
        OldFault::Off => return StoredFault::off(),
        OldFault::Frozen => return StoredFault::paused(),
        OldFault::Command {
            undo,
            seconds,
            site,
        } => return convert_command(&undo, seconds, site),
        OldFault::Disk { fault } => {
            let keys = json!({"settings": fault});
            return StoredFault::new_untagged("disk", keys, Impact::At(Site::Load));
        }
        OldFault::Cut => ("partition", json!({"is_one_way": false})),
        OldFault::Delay { by, jitter } => {
            let [by, jitter] = [by, jitter].map(Duration::from_micros);
            ("delay", json!({"by": by, "jitter": jitter}))
        }
        OldFault::Drop { percent } => ("drop", json!({"percent": percent, "peers": "all"})),
        OldFault::Packets { fault } => convert_packets(&fault),
    };
    StoredFault::new_untagged(kind, keys, Impact::Links)
}

fn convert_packets(old: &Packets) -> (&'static str, Value) {
    match *old {
        Packets::OneWay(100.0) => ("partition", json!({"is_one_way": true})),
        Packets::OneWay(percent) => ("drop", json!({"percent": percent, "peers": "first_group"})),
        Packets::Between(percent) => ("drop", json!({"percent": percent, "peers": "other_groups"})),
        Packets::Reset => ("reset", Value::Null),
        Packets::Dns => ("dns", Value::Null),
        Packets::Limit(rate) => ("limit", json!({"rate": rate})),
        Packets::Duplicate(percent) => ("duplicate", json!({"percent": percent})),
        Packets::Reorder(percent) => ("reorder", json!({"percent": percent})),
        Packets::Corrupt(percent) => ("corrupt", json!({"percent": percent})),
    }
}

fn convert_command(undo: &str, seconds: f64, site: Site) -> StoredFault {
    let built_in = match (undo.strip_prefix(CARRIER_PREFIX), site) {
        (Some(carried), _) => convert_carried(carried, site),
        (None, Site::Member | Site::Workstation) => None,
        (None, _) => convert_undo_call(undo, site),
    };
    built_in.unwrap_or_else(|| {
        let timeout = Duration::try_from_secs_f64(seconds).unwrap_or_default();
        let keys = json!({"undo": undo, "local": site == Site::Workstation, "timeout": timeout});
        StoredFault::new_untagged("fault", keys, Impact::At(site))
    })
}

fn convert_carried(json: &str, site: Site) -> Option<StoredFault> {
    let Carried { word, tag, keys } = serde_json::from_str(json).ok()?;
    if let Some(base) = keys.get("narrows") {
        let base = convert(OldFault::deserialize(base).ok()?);
        let keys =
            json!({"base": {"kind": base.kind, "keys": base.keys}, "extent": keys["extent"]});
        return Some(StoredFault {
            kind: "narrowed".into(),
            keys,
            tag,
            impact: Impact::Links,
        });
    }
    let impact = match word.as_str() {
        "stop" | "kill" => Impact::Off,
        _ => Impact::At(site),
    };
    Some(StoredFault {
        kind: word,
        keys,
        tag,
        impact,
    })
}

/// Reads a call of the kitchen's own scripts, such as `undo_fill TAG /data 0`.
fn convert_undo_call(call: &str, site: Site) -> Option<StoredFault> {
    let [function, tag, first, second]: [String; 4] =
        shell_words::split(call).ok()?.try_into().ok()?;
    let number = |text: &str| text.parse::<u64>().ok();
    let keys = match function.as_str() {
        "undo_signal" => json!({"pattern": first, "signal": second}),
        "undo_fill" => json!({"path": first, "free": number(&second)?}),
        "undo_stress" => json!({"cpu": number(&first)?, "memory": number(&second)?}),
        "undo_clock" => {
            let strobe = Duration::try_from_secs_f64(second.parse().ok()?).ok();
            json!({"by": first.parse::<i64>().ok()?, "strobe": strobe.filter(|length| !length.is_zero())})
        }
        _ => return None,
    };
    Some(StoredFault {
        kind: function.strip_prefix("undo_")?.into(),
        keys,
        tag,
        impact: Impact::At(site),
    })
}
