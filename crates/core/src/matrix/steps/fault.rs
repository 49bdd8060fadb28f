//! The keys of faults, whom they concern, and chaos.

use std::time::Duration;

use banquet_sdk::values::{parse_duration, parse_percentage, parse_rate, parse_signal};
use banquet_sdk::{DiskErrors, DiskFault, Power};

use super::super::fault::{Chaos, Fault, Inside, Packets};
use super::super::fields::{Fields, Incomplete, incomplete};
use super::fault_forms::CHAOS_FAULT_KEYS;

/// Longest schedule of `chaos`. A week with one fault a second fits.
const MAX_CHAOS_FAULTS: u128 = 1_000_000;

pub(super) fn delay(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let by = fields.duration("by").unwrap_or_default();
    let jitter = fields.duration("jitter").unwrap_or_default();
    if !by.is_zero() {
        Ok(Fault::Delay { by, jitter })
    } else {
        Err(incomplete(
            "`delay` says not by how much",
            "write `by: 100ms` below it",
        ))
    }
}

/// The signals that `kill` can send.
const SIGNALS: [&str; 9] = [
    "KILL", "TERM", "INT", "QUIT", "ABRT", "SEGV", "HUP", "USR1", "USR2",
];

fn signal(fields: &mut Fields<'_, '_>) -> Option<&'static str> {
    let (node, text) = (fields.take("signal")?, fields.text("signal")?);
    let name = parse_signal(&text).unwrap_or_default();
    let found = SIGNALS.into_iter().find(|it| *it == name);
    found.or_else(|| fields.wrong("signal", node, &format!("one of {}", SIGNALS.join(", "))))
}

pub(super) fn kill(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let signal = signal(fields);
    match (signalled(fields, signal.unwrap_or("KILL")), signal) {
        (None, Some(_)) => Err(incomplete(
            "`signal` without `process`",
            "write `process: NAME` beside it",
        )),
        (fault, _) => Ok(fault.unwrap_or(Fault::Power(Power::Kill))),
    }
}

pub(super) fn pause(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    Ok(signalled(fields, "STOP").unwrap_or(Fault::Power(Power::Pause)))
}

/// The fault of processes, if the step has `process`.
fn signalled(fields: &mut Fields<'_, '_>, signal: &str) -> Option<Fault> {
    let pattern = fields.pattern("process").filter(|it| it != "false")?;
    Some(Fault::Inside(Inside::Signal {
        pattern: (pattern != "true").then_some(pattern),
        signal: signal.into(),
    }))
}

pub(super) fn limit(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let rate = fields
        .parse_spelling("rate", parse_rate)
        .filter(|it| *it > 0);
    let rate = rate.ok_or_else(|| {
        incomplete(
            "`limit` without a `rate`",
            "write `rate: 100KB` below it, for bytes a second",
        )
    })?;
    Ok(Fault::Packets(Packets::Limit(rate)))
}

pub(super) fn clock(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let jump = fields.parse_spelling("by", |text| {
        let length = parse_duration(text.trim().trim_start_matches(['-', '+']))?;
        Ok((if text.trim().starts_with('-') { -1 } else { 1 }, length))
    });
    let strobe = fields.span("strobe");
    let jump = jump.filter(|(_, it)| !it.is_zero() && it.subsec_nanos() == 0);
    let (sign, length) = jump.ok_or_else(|| {
        incomplete(
            "`clock` needs `by` in whole seconds",
            "write `by: 90s` or `by: -2h` below it",
        )
    })?;
    let by = length.as_secs().cast_signed() * sign;
    Ok(Fault::Inside(Inside::Clock { by, strobe }))
}

pub(super) fn fill(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let free = fields.size("free").unwrap_or_default();
    let path = fields.text("path").filter(|it| it.starts_with('/'));
    let path = path.ok_or_else(|| {
        incomplete(
            "`fill` needs the whole `path` of a directory",
            "write `path: /data` below it",
        )
    })?;
    Ok(Fault::Inside(Inside::Fill { path, free }))
}

pub(super) fn stress(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let memory = fields.size("memory").unwrap_or_default();
    let cpu = fields.number("cpu").unwrap_or(u16::from(memory == 0));
    if cpu > 256 || (cpu, memory) == (0, 0) {
        return Err(incomplete(
            "`stress` needs `cpu` from 1 to 256, or `memory`",
            "write `cpu: 2` or `memory: 200MB` below it",
        ));
    }
    Ok(Fault::Inside(Inside::Stress { cpu, memory }))
}

pub(super) fn disk(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let mut fault = DiskFault::default();
    fault.iops = fields.number::<u32>("iops").map(u64::from);
    fault.rate = fields.parse_spelling("rate", parse_rate);
    fault.errors = fields
        .one_of("errors", &["writes", "all"])
        .map(|word| match word {
            "writes" => DiskErrors::Writes,
            _ => DiskErrors::All,
        });
    if fault == DiskFault::default() || fault.iops == Some(0) || fault.rate == Some(0) {
        return Err(incomplete(
            "`disk` needs `iops` or `rate` above 0, or `errors`",
            "write `iops: 10`, `rate: 1MB` or `errors: writes` below it",
        ));
    }
    Ok(Fault::Disk(fault))
}

/// A fault of a percentage of the packets.
pub(super) fn some(
    word: &str,
    fault: fn(f64) -> Packets,
    fields: &mut Fields<'_, '_>,
) -> Result<Fault, Incomplete> {
    percent(word, fields).map(fault).map(Fault::Packets)
}

pub(super) fn drop(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    percent("drop", fields).map(|percent| Fault::Drop { percent })
}

/// `fault` for members that are written as `A > B` or `A | B`.
pub(super) fn directed(fault: Fault, whom: &str) -> Fault {
    match fault {
        Fault::Partition if whom.contains('>') => Fault::Packets(Packets::OneWay(100.0)),
        Fault::Drop { percent } if whom.contains('>') => Fault::Packets(Packets::OneWay(percent)),
        Fault::Drop { percent } if whom.contains('|') => Fault::Packets(Packets::Between(percent)),
        other => other,
    }
}

fn percent(word: &str, fields: &mut Fields<'_, '_>) -> Result<f64, Incomplete> {
    match fields.parse_spelling("percent", parse_percentage) {
        Some(percent) if percent > 0.0 => Ok(percent),
        _ => Err(incomplete(
            format!("`{word}` says not how many packets"),
            "write `percent:` below it, a number above 0 and up to 100",
        )),
    }
}

/// The groups of suites, patterns and roles in `text`: `A | B C`, `A B`, `A, B`.
pub(super) fn groups(word: &str, text: &str) -> Result<Vec<Vec<String>>, Incomplete> {
    let groups: Vec<Vec<String>> = text
        .split(['|', '>'])
        .map(|group| {
            let names = group
                .split([' ', ',', '\t'])
                .filter(|name| !name.is_empty());
            names.map(str::to_owned).collect()
        })
        .collect();
    let complete = groups.iter().all(|group| !group.is_empty());
    match (word, groups.len()) {
        ("partition", 1) => Err(incomplete(
            format!("`partition {text}` has one side"),
            "write both sides: `partition A | B C`",
        )),
        (_, 3..) if text.contains('>') => Err(incomplete(
            "`>` needs exactly two sides",
            format!("write `{word} A > B C`"),
        )),
        ("partition" | "drop", _) if complete => Ok(groups),
        ("partition", _) => Err(incomplete(
            format!("a side of `partition {text}` is empty"),
            "write both sides: `partition A | B C`",
        )),
        ("heal", 1) if !complete => Ok(Vec::new()),
        (_, 1) if complete => Ok(groups),
        (_, 1) => Err(incomplete(
            format!("the step `{word}` names no suite"),
            format!(
                "write `{word} SUITE`; several suites, a pattern (`web*`) or a role will do as well"
            ),
        )),
        _ => Err(incomplete(
            format!("`{word}` has no sides"),
            format!("write `{word} A B`; only `partition` and `drop` have two sides"),
        )),
    }
}

/// Reads the fault that a word means, if it means one.
type ReadFault<'r> = &'r dyn Fn(&str, &mut Fields<'_, '_>) -> Option<Result<Fault, Incomplete>>;

/// `faults` of `chaos`. The keys of a word stand beside `faults`; `{fault: WORD, …}` has its own.
fn faults(fields: &mut Fields<'_, '_>, read: ReadFault<'_>) -> Result<Vec<Fault>, Incomplete> {
    let one = |word: &str, keys: &mut Fields<'_, '_>| match read(word, keys).transpose()? {
        Some(fault) if fault.lasts() || fault == Fault::Power(Power::Reboot) => Ok(fault),
        _ => Err(incomplete(
            format!("`{word}` is no fault that `chaos` can set"),
            "write `reboot`, or a fault that takes `for`: see `kitchen help steps`",
        )),
    };
    let Some(list) = fields.take("faults").and_then(|it| it.as_list()) else {
        return fields
            .words("faults")
            .unwrap_or_default()
            .iter()
            .map(|word| one(word, fields))
            .collect();
    };
    let mut faults = Vec::new();
    for item in list {
        if let Some(map) = item.as_map() {
            let mut keys = fields.other(map, CHAOS_FAULT_KEYS);
            faults.push(one(&keys.text("fault").unwrap_or_default(), &mut keys)?);
            keys.finish("a fault of `chaos`");
        } else {
            faults.push(one(item.as_str().unwrap_or_default(), fields)?);
        }
    }
    Ok(faults)
}

pub(super) fn chaos(fields: &mut Fields<'_, '_>, read: ReadFault<'_>) -> Result<Chaos, Incomplete> {
    let faults = faults(fields, read)?;
    if faults.is_empty() {
        return Err(incomplete(
            "`chaos` says not which faults",
            "write `faults: [kill, partition, pause]`",
        ));
    }
    let every = fields.duration("every").unwrap_or(Duration::from_secs(10));
    let lasts = fields.duration("for").unwrap_or_default();
    if every.is_zero() || lasts.is_zero() {
        return Err(incomplete(
            "`chaos` says not for how long",
            "write `every: 10s` and `for: 2m`",
        ));
    }
    if lasts <= every {
        return Err(incomplete(
            "`chaos` ends before its first fault",
            "make `for` longer than `every` [default: 10s]",
        ));
    }
    let faults_due = (lasts.as_nanos() - 1) / every.as_nanos();
    if faults_due > MAX_CHAOS_FAULTS {
        return Err(incomplete(
            format!("`chaos` would set {faults_due} faults, and the limit is {MAX_CHAOS_FAULTS}"),
            "make `every` longer, or `for` shorter",
        ));
    }
    Ok(Chaos {
        faults,
        every,
        lasts,
        fault_lasts: fields.span("fault_for"),
        seed: fields.number::<i64>("seed").unwrap_or(1).cast_unsigned(),
        min_in_service: fields.number::<u16>("min_in_service").unwrap_or(1).into(),
        only: None,
    })
}
