//! The keys of faults, whom they concern, and chaos.

use std::time::Duration;

use banquet_sdk::Power;

use super::super::fault::{Chaos, Fault};
use super::super::fields::Fields;
use super::options::{Incomplete, incomplete};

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

pub(super) fn drop(fields: &mut Fields<'_, '_>) -> Result<Fault, Incomplete> {
    let text = fields.text("percent");
    let given = text
        .as_deref()
        .map(|text| text.trim_end_matches('%').trim());
    match given.map(str::parse) {
        Some(Ok(percent)) if percent > 0.0 && percent <= 100.0 => Ok(Fault::Drop { percent }),
        _ => Err(incomplete(
            "`drop` says not how many packets",
            "write `percent:` below it, a number above 0 and up to 100",
        )),
    }
}

/// The groups of suites, patterns and roles in `text`: `A | B C`, `A B`, `A, B`.
pub(super) fn groups(word: &str, text: &str) -> Result<Vec<Vec<String>>, Incomplete> {
    let groups: Vec<Vec<String>> = text
        .split('|')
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
        ("partition", _) if complete => Ok(groups),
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
            format!("write `{word} A B`; only `partition` has `|`"),
        )),
    }
}

/// `chaos: {…}`; `read` reads the fault that a word means, if it means one.
pub(super) fn chaos<'a, 'p>(
    fields: &mut Fields<'a, 'p>,
    read: impl Fn(&str, &mut Fields<'a, 'p>) -> Option<Result<Fault, Incomplete>>,
) -> Result<Chaos, Incomplete> {
    let words = fields.words("faults").unwrap_or_default();
    if words.is_empty() {
        return Err(incomplete(
            "`chaos` says not which faults",
            "write `faults: [kill, partition, pause]`",
        ));
    }
    let mut faults = Vec::new();
    for word in words {
        let fault = match read(&word, fields).transpose()? {
            Some(fault) if fault.lasts() || fault == Fault::Power(Power::Reboot) => fault,
            _ => {
                return Err(incomplete(
                    format!("`{word}` is no fault that `chaos` can set"),
                    "there are stop, kill, reboot, pause, partition, delay and drop",
                ));
            }
        };
        faults.push(fault);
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
    Ok(Chaos {
        faults,
        every,
        lasts,
        fault_lasts: fields.span("fault_for"),
        seed: fields.number::<i64>("seed").unwrap_or(1).cast_unsigned(),
        min_in_service: fields.number::<u16>("min_in_service").unwrap_or(1).into(),
    })
}
