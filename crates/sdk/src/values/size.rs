//! Numbers of bytes.

use super::error::{ParseError, Reason};
use super::number::{Decimal, name_limit, too_large};

/// The meaning of `k`, `MB` and the other units without an `i`. `KiB` and `Mi` are always binary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SizeBase {
    /// Powers of 1000, as in steps and in Kubernetes.
    Decimal,
    /// Powers of 1024, as in Docker and for the memory and disks of virtual machines.
    Binary,
}

/// The letter, the decimal and the binary prefix of each power.
const PREFIXES: [(&str, &str, &str); 5] = [
    ("k", "kilo", "kibi"),
    ("m", "mega", "mebi"),
    ("g", "giga", "gibi"),
    ("t", "tera", "tebi"),
    ("p", "peta", "pebi"),
];

/// Bytes, rounded down: `1024`, `512M`, `512 mb`, `1.5GB`, `512MiB`, `1Gi`, `2 gigabytes`.
pub fn parse_size(text: &str, base: SizeBase) -> Result<u64, ParseError> {
    bytes(text, base)
        .map_err(|reason| ParseError::new(text, "a size such as `500MB` or `10GB`", reason))
}

/// Bytes a second: a size in powers of 1000, with or without `/s`.
pub fn parse_rate(text: &str) -> Result<u64, ParseError> {
    let expected = "a size such as `100KB`, for each second";
    let is_second = |it: &str| ["s", "sec", "second"].contains(&it.trim().to_lowercase().as_str());
    let size = match text.split_once('/') {
        Some((size, _))
            if ["Kb", "Mb", "Gb"]
                .iter()
                .any(|it| size.trim().ends_with(it)) =>
        {
            let reason = "it counts bytes, not bits, so divide by 8 and write `B`";
            return Err(ParseError::new(text, expected, Some(reason.into())));
        }
        Some((size, time)) if is_second(time) => size,
        _ => text,
    };
    bytes(size, SizeBase::Decimal).map_err(|reason| ParseError::new(text, expected, reason))
}

fn bytes(text: &str, base: SizeBase) -> Result<u64, Reason> {
    let (number, name) = Decimal::split(text.trim())?;
    let unit = unit_in_bytes(&name.to_ascii_lowercase(), base)?;
    if unit == 1 && !number.is_whole() {
        return Err(Some("a number with a fraction needs a unit".into()));
    }
    let bytes = number.times(unit);
    bytes
        .and_then(|bytes| u64::try_from(bytes).map_err(|_| too_large()))
        .map_err(|reason| name_limit(reason, &format!("{} bytes", u64::MAX)))
}

fn unit_in_bytes(name: &str, base: SizeBase) -> Result<u64, Reason> {
    let mut suffixes = ["bytes", "byte", "b"].into_iter();
    let prefix = suffixes.find_map(|it| name.strip_suffix(it));
    let prefix = prefix.unwrap_or(name);
    if prefix.is_empty() {
        return Ok(1);
    }
    for ((letter, decimal, binary), power) in PREFIXES.into_iter().zip(1..) {
        let is_plain = prefix == letter || prefix == decimal;
        if is_plain && base == SizeBase::Decimal {
            return Ok(1000_u64.pow(power));
        }
        if is_plain || prefix == binary || prefix.strip_suffix('i') == Some(letter) {
            return Ok(1024_u64.pow(power));
        }
    }
    if ["bit", "bits", "bps"].iter().any(|it| name.ends_with(it)) {
        return Err(Some("it counts bytes, not bits, so divide by 8".into()));
    }
    Err(name.chars().all(char::is_alphabetic).then(|| {
        format!("`{name}` is not one of the units B, kB, MB, GB, TB, KiB, MiB, GiB and TiB")
    }))
}
