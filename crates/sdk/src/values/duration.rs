//! Lengths of time.

use std::time::Duration;

use super::error::{ParseError, Reason};
use super::number::{Decimal, name_limit, too_large};

/// 250 years. Longer durations, which people write for "no limit", count as this one, so that it is
/// safe to add any of them to a point in time.
pub(super) const LONGEST_DURATION: Duration = Duration::from_secs(250 * 365 * 24 * 3600);

/// Durations of more seconds than this are refused as mistakes.
const MAX_SECONDS: u128 = 1_000_000_000_000;

/// In nanoseconds.
const SECOND: u64 = 1_000_000_000;

/// Numbers with units, the largest first: `500ms`, `5 s`, `2min`, `1.5 Hours`, `1h 30min`, `PT30S`.
/// A number without a unit counts seconds. The result is at most 250 years.
pub fn parse_duration(text: &str) -> Result<Duration, ParseError> {
    let expected = "a duration such as `500ms`, `30s`, `2m`";
    let nanos = nanoseconds(text.trim()).and_then(|nanos| {
        if nanos > MAX_SECONDS * u128::from(SECOND) {
            return Err(too_large());
        }
        Ok(u64::try_from(nanos).unwrap_or(u64::MAX))
    });
    nanos
        .map(|nanos| Duration::from_nanos(nanos).min(LONGEST_DURATION))
        .map_err(|reason| name_limit(reason, &format!("{MAX_SECONDS} seconds")))
        .map_err(|reason| ParseError::new(text, expected, reason))
}

fn nanoseconds(text: &str) -> Result<u128, Reason> {
    let lowercase = text.to_lowercase();
    let mut rest = lowercase.strip_prefix("pt").unwrap_or(&lowercase);
    // Many people write `1,500` for one and a half. Only small units are counted in thousands.
    if let Ok((_, unit)) = Decimal::split(&lowercase)
        && lowercase
            .strip_suffix(unit)
            .is_some_and(|it| it.contains(','))
        && !unit_in_nanoseconds(unit).is_ok_and(|nanos| nanos < SECOND)
    {
        let reason = "a comma can mark thousands or a fraction, so write `1500` or `1.5`";
        return Err(Some(reason.into()));
    }
    match Decimal::split(text) {
        Ok((seconds, "")) => return seconds.times(SECOND),
        Ok((_, "M")) => {
            let reason = "`M` can mean minutes or months, so write `min` or a number of days";
            return Err(Some(reason.into()));
        }
        Ok((_, after)) if after.starts_with(':') => {
            let reason =
                "a colon can follow hours or minutes, so write units, as in `1h30m` or `1m30s`";
            return Err(Some(reason.into()));
        }
        _ => {}
    }
    let (mut total, mut previous_unit) = (0_u128, u64::MAX);
    loop {
        let (number, after) = Decimal::split(rest)?;
        let letters = after.find(|c: char| !c.is_alphabetic());
        let (name, after) = after.split_at(letters.unwrap_or(after.len()));
        if name.is_empty() {
            return Err(after
                .is_empty()
                .then(|| "its last number has no unit".into()));
        }
        let unit = unit_in_nanoseconds(name)?;
        if unit >= previous_unit {
            return Err(Some("each unit must come once, the largest first".into()));
        }
        previous_unit = unit;
        total = total.saturating_add(number.times(unit)?);
        if after.is_empty() {
            return Ok(total);
        }
        let after = after.strip_prefix(',').unwrap_or(after).trim_start();
        rest = after.strip_prefix("and ").unwrap_or(after).trim_start();
    }
}

fn unit_in_nanoseconds(name: &str) -> Result<u64, Reason> {
    Ok(match name {
        "ns" | "nsec" | "nanos" | "nanosecond" | "nanoseconds" => 1,
        "us" | "\u{b5}s" | "\u{3bc}s" | "usec" | "micros" | "microsecond" | "microseconds" => 1000,
        "ms" | "msec" | "msecs" | "millis" | "millisecond" | "milliseconds" => 1_000_000,
        "s" | "sec" | "secs" | "second" | "seconds" => SECOND,
        "m" | "min" | "mins" | "minute" | "minutes" => 60 * SECOND,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3600 * SECOND,
        "d" | "day" | "days" => 24 * 3600 * SECOND,
        "w" | "wk" | "wks" | "week" | "weeks" => 7 * 24 * 3600 * SECOND,
        "mo" | "month" | "months" | "y" | "yr" | "yrs" | "year" | "years" => {
            let reason = "months and years vary in length, so write a number of days";
            return Err(Some(reason.into()));
        }
        _ => {
            return Err(Some(format!(
                "`{name}` is not one of the units ns, us, ms, s, m, h, d and w"
            )));
        }
    })
}
