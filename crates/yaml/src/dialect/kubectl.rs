//! The types that kubectl gives to plain scalars.

use serde_json::{Number, Value};

pub fn resolve(text: &str) -> Value {
    match text {
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => {
            true.into()
        }
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            false.into()
        }
        _ if text.starts_with(|it: char| it.is_ascii_digit() || "+-.".contains(it)) => {
            let digits = text.replace('_', "").to_ascii_lowercase();
            let number = parse_integer(&digits).or_else(|| parse_float(&digits));
            number.map_or_else(|| text.into(), Value::Number)
        }
        _ => text.into(),
    }
}

fn parse_integer(text: &str) -> Option<Number> {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (radix, digits) = match unsigned.split_at_checked(2) {
        Some(("0b", rest)) => (2, rest),
        Some(("0o", rest)) => (8, rest),
        Some(("0x", rest)) => (16, rest),
        _ if unsigned.starts_with('0') => (8, unsigned),
        _ => (10, unsigned),
    };
    if digits.starts_with(['-', '+']) {
        return None;
    }
    let value = i128::from_str_radix(digits, radix).ok()?;
    Number::from_i128(if text.starts_with('-') { -value } else { value })
}

/// kubectl sends `1.0` and `1e3` as integers, so the API accepts them for integer fields.
fn parse_float(text: &str) -> Option<Number> {
    let value: f64 = text.parse().ok()?;
    let whole = value.to_string().parse::<i64>().ok();
    whole.map(Number::from).or_else(|| Number::from_f64(value))
}
