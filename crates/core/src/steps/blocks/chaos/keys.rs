//! The keys of `chaos`.

use std::sync::Arc;
use std::time::Duration;

use super::schedule::Chaos;
use crate::matrix::steps::sides::split_groups;
use crate::step::*;

/// Longest schedule of `chaos`. A week with one fault a second fits.
const MAX_CHAOS_FAULTS: u128 = 1_000_000;

pub(super) const CHAOS_KEYS: &[Key] = keys! {
    /// The faults: `reboot`, `recreate`, each that takes `for`, and your own. `{fault: kill, process: true}`
    /// has its own keys. A network fault may name its link: `delay app > db`.
    faults: Either(&[Text, List(&Any)]), required;
    /// Suites, patterns and roles that can get a fault.
    members: NAMES, default "all";
    /// Time between two faults.
    every: DURATION, default "10s";
    /// Duration of the whole step.
    for: DURATION, required;
    /// Duration of a fault.
    fault_for: DURATION, default "random, from half of `every` to one and a half";
    /// The same seed gives the same schedule.
    seed: Integer, default "1";
    /// Number of members that are `ready` and have no fault.
    min_in_service: U16, default "1";
};

/// A map in `faults` of `chaos`, without the keys of its fault.
const CHAOS_FAULT_KEYS: &[Key] = keys! {
    /// The word of the fault.
    fault: Text, required;
};

pub(super) fn read_chaos(
    fields: &mut Fields<'_, '_>,
    draft: &Draft<'_>,
) -> Result<Chaos, Incomplete> {
    let faults = read_faults(fields, draft)?;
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

/// `faults` of `chaos`. The keys of a word stand beside `faults`; `{fault: WORD, …}` has its own.
fn read_faults(
    fields: &mut Fields<'_, '_>,
    draft: &Draft<'_>,
) -> Result<Vec<Arc<dyn Fault>>, Incomplete> {
    let Some(list) = fields.take("faults").and_then(|it| it.as_list()) else {
        return fields
            .words("faults")
            .unwrap_or_default()
            .iter()
            .map(|word| read_fault(draft, word, fields))
            .collect();
    };
    let mut faults = Vec::new();
    for item in list {
        if let Some(map) = item.as_map() {
            let mut keys = fields.other(map, CHAOS_FAULT_KEYS);
            faults.push(read_fault(
                draft,
                &keys.text("fault").unwrap_or_default(),
                &mut keys,
            )?);
            keys.finish("a fault of `chaos`");
        } else {
            faults.push(read_fault(
                draft,
                item.as_str().unwrap_or_default(),
                fields,
            )?);
        }
    }
    Ok(faults)
}

/// Empty if the schedule chooses the members.
fn read_sides(form: &Form, word: &str, operand: &str) -> Result<Vec<Vec<String>>, Incomplete> {
    match form.syntax {
        _ if operand.is_empty() => Ok(Vec::new()),
        Syntax::Groups(sides) => split_groups(word, sides, operand),
        _ => split_groups(word, Sides::One, operand),
    }
}

fn read_fault(
    chaos: &Draft<'_>,
    text: &str,
    fields: &mut Fields<'_, '_>,
) -> Result<Arc<dyn Fault>, Incomplete> {
    let (word, operand) = text
        .split_once(' ')
        .filter(|it| it.1.contains(['|', '>']))
        .unwrap_or((text, ""));
    if let Some(form) = Form::of_line(word, chaos.own_faults)
        && let Some(readers) = form.fault_readers()
    {
        fields.declare(form.declared_keys);
        let fault = (readers.from_file)(
            fields,
            &mut Draft {
                word,
                operand,
                sides: read_sides(form, word, operand)?,
                own_faults: chaos.own_faults,
                ..Draft::default()
            },
        )?;
        if fault.persistence() != Persistence::Repair {
            return Ok(fault.into());
        }
    }
    Err(incomplete(
        format!("`{word}` is no fault that `chaos` can set"),
        "write `reboot`, or a fault that takes `for`: see `kitchen help steps`",
    ))
}
