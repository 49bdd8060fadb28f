//! The types that PyYAML gives to plain scalars: those of YAML 1.1, with some exceptions.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

/// Python prints no longer integer. It also bounds the quadratic change of the base.
const MAX_DIGITS: usize = 4300;

static INTEGER: LazyLock<Regex> = LazyLock::new(|| {
    let forms = "0b[01_]+|0x[0-9a-fA-F_]+|0[0-7_]*|[1-9][0-9_]*(:[0-5]?[0-9])*";
    Regex::new(&format!("^[-+]?({forms})$")).expect("a valid pattern")
});

/// A float needs a dot, and its exponent needs a sign.
static FLOAT: LazyLock<Regex> = LazyLock::new(|| {
    let decimal = r"([-+]?[0-9][0-9_]*\.[0-9_]*|\.[0-9][0-9_]*)([eE][-+][0-9]+)?";
    let base_60 = r"[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+\.[0-9_]*";
    Regex::new(&format!("^({decimal}|{base_60})$")).expect("a valid pattern")
});

/// Under other keys keystone needs text, so `password: yes` keeps its spelling.
pub fn resolve_flag(key: &str, text: &str) -> Option<bool> {
    match text {
        _ if !matches!(key, "verify" | "insecure") => None,
        "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => Some(true),
        "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => Some(false),
        _ => None,
    }
}

/// Numbers become the text that Python's `str` gives. Dates keep their spelling.
pub fn resolve(text: &str) -> Value {
    let printed = match text {
        ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => Some("inf".into()),
        "-.inf" | "-.Inf" | "-.INF" => Some("-inf".into()),
        ".nan" | ".NaN" | ".NAN" => Some("nan".into()),
        _ if text.len() > MAX_DIGITS => None,
        _ if INTEGER.is_match(text) => print_integer(&text.replace('_', "")),
        _ if FLOAT.is_match(text) => print_float(&text.replace('_', "")),
        _ => None,
    };
    printed.as_deref().unwrap_or(text).into()
}

fn split_sign(text: &str) -> (&str, &str) {
    let sign = if text.starts_with('-') { "-" } else { "" };
    (sign, text.trim_start_matches(['-', '+']))
}

/// Ids have more digits than any integer type, so this computes on decimal digits.
fn print_integer(text: &str) -> Option<String> {
    let (sign, text) = split_sign(text);
    let (first, sixtieths) = text.split_once(':').unwrap_or((text, ""));
    let (radix, first) = match first.split_at_checked(2) {
        Some(("0b", rest)) => (2, rest),
        Some(("0x", rest)) => (16, rest),
        _ if first.starts_with('0') => (8, first),
        _ => (10, first),
    };
    // The least significant digit comes first.
    let mut decimal: Vec<u32> = Vec::new();
    let mut append = |radix: u32, mut carry: u32| {
        for digit in &mut decimal {
            carry += *digit * radix;
            (*digit, carry) = (carry % 10, carry / 10);
        }
        while carry > 0 {
            decimal.push(carry % 10);
            carry /= 10;
        }
    };
    for digit in first.chars() {
        append(radix, digit.to_digit(radix)?);
    }
    for part in sixtieths.split_terminator(':') {
        append(60, part.parse().ok()?);
    }
    if decimal.is_empty() {
        return (!first.is_empty()).then(|| "0".into());
    }
    let digits: String = decimal.iter().rev().map(u32::to_string).collect();
    Some(format!("{sign}{digits}"))
}

fn print_float(text: &str) -> Option<String> {
    let (sign, text) = split_sign(text);
    let (mut number, mut weight) = (0.0_f64, 1.0);
    for part in text.rsplit(':') {
        number += part.parse::<f64>().ok()? * weight;
        weight *= 60.0;
    }
    // Rust changes to an exponent at the same sizes as Python, but prints it in another way.
    let printed = format!("{sign}{number:?}");
    Some(match printed.split_once('e') {
        Some((digits, exponent)) => format!("{digits}e{:+03}", exponent.parse::<i32>().ok()?),
        None => printed,
    })
}
