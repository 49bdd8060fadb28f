//! Numbers, and the values that are a number or a word without a choice of units.

use super::error::{ParseError, Reason};

/// Further digits after the point are ignored.
const MAX_FRACTION_DIGITS: usize = 18;

/// A number that is not negative, without the rounding errors of a float.
#[derive(Clone, Copy, Debug)]
pub(super) struct Decimal {
    whole: u128,
    /// In units of 10^-18.
    fraction: u128,
}

impl Decimal {
    const ONE: u128 = 10_u128.pow(18);

    /// Reads the number at the start of `text`, and returns the rest without leading blanks.
    pub fn split(text: &str) -> Result<(Self, &str), Reason> {
        if text.starts_with('-') && text[1..].starts_with(|c: char| c.is_ascii_digit() || c == '.')
        {
            return Err(Some("it is negative".into()));
        }
        let text = text.strip_prefix('+').unwrap_or(text);
        let (written, rest) = text.split_at(number_length(text));
        if !written.contains(|c: char| c.is_ascii_digit()) {
            return Err(None);
        }
        if written.contains(',') && !has_thousands_separators(written) {
            let decimal = written.replace(',', ".");
            return Err(Some(format!(
                "the comma in `{written}` is ambiguous, and a fraction is written `{decimal}`"
            )));
        }
        let mut digits = written.replace([',', '_'], "");
        if digits.contains(['e', 'E']) {
            digits = digits.parse::<f64>().map_err(|_| None)?.to_string();
        }
        let (whole, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
        if fraction.contains('.') {
            return Err(None);
        }
        let fraction = format!("{fraction:0<MAX_FRACTION_DIGITS$.MAX_FRACTION_DIGITS$}");
        let number = Self {
            whole: format!("0{whole}").parse().map_err(|_| too_large())?,
            fraction: fraction.parse().map_err(|_| None)?,
        };
        Ok((number, rest.trim_start()))
    }

    /// Reads a text that is only a number.
    fn parse(text: &str) -> Result<Self, Reason> {
        match Self::split(text)? {
            (number, "") => Ok(number),
            _ => Err(None),
        }
    }

    pub fn is_whole(self) -> bool {
        self.fraction == 0
    }

    /// The product, rounded down.
    pub fn times(self, unit: u64) -> Result<u128, Reason> {
        let unit = u128::from(unit);
        (self.whole.checked_mul(unit))
            .and_then(|it| it.checked_add(self.fraction * unit / Self::ONE))
            .ok_or_else(too_large)
    }

    fn to_f64(self) -> Result<f64, Reason> {
        let Self { whole, fraction } = self;
        let digits = format!("{whole}.{fraction:0MAX_FRACTION_DIGITS$}");
        digits.parse().map_err(|_| None)
    }
}

pub(super) fn too_large() -> Reason {
    Some("it is too large".into())
}

/// Adds `limit` to the reason of [`too_large`], and leaves all others as they are.
pub(super) fn name_limit(reason: Reason, limit: &str) -> Reason {
    if reason == too_large() {
        Some(format!("it is too large, and the limit is {limit}"))
    } else {
        reason
    }
}

/// Bytes of the digits, points, separators and exponent at the start of `text`.
fn number_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let mut end = 0;
    loop {
        match bytes.get(end) {
            Some(b'0'..=b'9' | b'.') => end += 1,
            Some(b',' | b'_') if end > 0 && is_digit(end + 1) => end += 1,
            _ => break,
        }
    }
    if matches!(bytes.get(end), Some(b'e' | b'E')) {
        let mut exponent = end + 1 + usize::from(matches!(bytes.get(end + 1), Some(b'+' | b'-')));
        while is_digit(exponent) {
            exponent += 1;
            end = exponent;
        }
    }
    end
}

/// Whether the commas of a number stand between groups of three digits, as in `1,000.5`.
fn has_thousands_separators(number: &str) -> bool {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let mut groups = whole.split(',');
    let first = groups.next().unwrap_or_default();
    (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && !fraction.contains(',')
        && groups.all(|group| group.len() == 3)
}

/// Whether the number is negative, and the number without its sign.
fn split_sign(text: &str) -> Result<(bool, Decimal), Reason> {
    match text.trim().strip_prefix('-') {
        Some(rest) if rest.starts_with(['+', '-']) => Err(None),
        Some(rest) => Ok((true, Decimal::parse(rest)?)),
        None => Ok((false, Decimal::parse(text.trim())?)),
    }
}

fn integer<T: TryFrom<i128>>(text: &str) -> Result<T, Reason> {
    let (is_negative, number) = split_sign(text)?;
    if !number.is_whole() {
        return Err(Some("it has a fraction".into()));
    }
    let number = i128::try_from(number.whole).map_err(|_| too_large())?;
    if is_negative {
        T::try_from(-number).map_err(|_| Some("it is too small".into()))
    } else {
        T::try_from(number).map_err(|_| too_large())
    }
}

/// A whole number that a `T` can hold: `5`, `-5`, `1_000`, `1,000`. Leading zeros are not octal.
pub fn parse_integer<T: TryFrom<i128>>(text: &str) -> Result<T, ParseError> {
    integer(text).map_err(|reason| {
        // The largest value of each integer type is one less than a power of two.
        let mut maxima = (0..i128::BITS).map(|shift| i128::MAX >> shift);
        let maximum = maxima.find(|maximum| T::try_from(*maximum).is_ok());
        let reason = name_limit(reason, &maximum.unwrap_or_default().to_string());
        ParseError::new(text, "a whole number in its range", reason)
    })
}

/// A finite number: `1.5`, `-2`, `1e3`.
pub fn parse_number(text: &str) -> Result<f64, ParseError> {
    split_sign(text)
        .and_then(|(is_negative, it)| Ok(it.to_f64()? * if is_negative { -1.0 } else { 1.0 }))
        .map_err(|reason| ParseError::new(text, "a number", reason))
}

/// A port: `5432`.
pub fn parse_port(text: &str) -> Result<u16, ParseError> {
    integer(text).map_err(|reason| ParseError::new(text, "a port from 0 to 65535", reason))
}

/// A number from 0 to 100: `10`, `10%`, `0.5 %`, `10 percent`.
pub fn parse_percentage(text: &str) -> Result<f64, ParseError> {
    let read = || -> Result<f64, Reason> {
        let (number, unit) = Decimal::split(text.trim())?;
        let unit = unit.trim_end_matches('%').to_ascii_lowercase();
        if !["", "percent", "per cent", "pct"].contains(&unit.as_str()) {
            return Err(None);
        }
        let percentage = number.to_f64()?;
        if percentage > 100.0 {
            return Err(Some("it is above 100".into()));
        }
        Ok(percentage)
    };
    read().map_err(|reason| ParseError::new(text, "a percentage such as `10%`", reason))
}

/// The words that YAML reads as booleans, in any letter case: `true`, `yes`, `on`, `false`, `no`,
/// `off`.
pub fn parse_boolean(text: &str) -> Result<bool, ParseError> {
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Ok(true),
        "false" | "no" | "off" => Ok(false),
        _ => Err(ParseError::new(text, "`true` or `false`", None)),
    }
}
