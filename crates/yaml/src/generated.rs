//! Writes YAML, and reads YAML that a program wrote, such as a state. Do not use this reader for the
//! files of users: it turns an unquoted `08154711` into a float, and its errors quote the text.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::Value;
pub use serde_saphyr::{from_str, to_string};

/// Words that YAML reads as something other than a string, in any case.
const RESERVED: [&str; 12] = [
    "y", "n", "yes", "no", "on", "off", "true", "false", "null", "nan", "inf", "infinity",
];

/// The library writes longer keys and values in other ways.
const LONGEST_WORD: usize = 64;

/// Appends the lines of one top-level entry, exactly as the library writes them. A state is written
/// after every action, so simple words skip the library's search for characters that need quotes.
pub fn append_entry(
    text: &mut String,
    key: &str,
    value: &Value,
) -> Result<(), serde_saphyr::ser::Error> {
    match value {
        Value::Object(map)
            if is_word(key)
                && !map.is_empty()
                && map.iter().all(|(key, value)| simple(key, value).is_some()) =>
        {
            text.extend([key, ":\n"]);
            for (key, value) in map {
                text.push_str("  ");
                append_entry(text, key, value)?;
            }
        }
        _ => match simple(key, value) {
            Some((word, quote)) => text.extend([key, ": ", quote, word, quote, "\n"]),
            None => text.push_str(&serde_saphyr::to_string(&BTreeMap::from([(key, value)]))?),
        },
    }
    Ok(())
}

/// The text of `value` and the quote around it, if it needs no escapes and its key is a word.
fn simple<'a>(key: &str, value: &'a Value) -> Option<(&'a str, &'static str)> {
    let written = match value {
        Value::Null => ("null", ""),
        Value::String(text) if is_word(text) || is_uuid(text) => (text.as_str(), ""),
        // YAML 1.1 reads an address as a number.
        Value::String(text) if text.parse::<Ipv4Addr>().is_ok() => (text.as_str(), "\""),
        _ => return None,
    };
    is_word(key).then_some(written)
}

fn is_word(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-';
    text.len() <= LONGEST_WORD
        && text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(is_allowed)
        && !RESERVED.iter().any(|word| word.eq_ignore_ascii_case(text))
}

fn is_uuid(text: &str) -> bool {
    let fits = |(index, byte): (usize, u8)| match index {
        8 | 13 | 18 | 23 => byte == b'-',
        _ => byte.is_ascii_hexdigit(),
    };
    text.len() == 36 && text.bytes().enumerate().all(fits)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::Map;

    use super::*;

    fn text() -> impl Strategy<Value = String> {
        prop_oneof![
            "(?i-u)y|n|yes|no|on|off|true|false|null|nan|inf|infinity|nil|none",
            "[aeEnoxy0-9_-]{0,5}",
            "[a-zA-Z][a-zA-Z0-9_-]{0,90}",
            "[01be]{8}(-[01be]{4}){3}-[01be]{12}",
            "[0-9]{8}(-[0-9]{4}){3}-[0-9]{12}",
            "[0-9]{1,2}(\\.[0-9]{1,2}){1,3}",
            "[a: #'\n-]{0,6}",
        ]
    }

    fn map(
        value: impl Strategy<Value = Value>,
        least: usize,
    ) -> impl Strategy<Value = Map<String, Value>> {
        prop::collection::vec((text(), value), least..4).prop_map(Map::from_iter)
    }

    fn value() -> impl Strategy<Value = Value> {
        let scalar = prop_oneof![
            8 => text().prop_map(Value::from),
            1 => Just(Value::Null),
            1 => any::<i32>().prop_map(Value::from),
        ];
        scalar.prop_recursive(2, 8, 4, |inner| {
            prop_oneof![
                map(inner.clone(), 0).prop_map(Value::Object),
                prop::collection::vec(inner, 0..3).prop_map(Value::Array),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 1000,
            rng_seed: RngSeed::Fixed(44),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn entries_are_written_as_the_library_writes_them(state in map(value(), 1)) {
            let mut text = String::new();
            for (key, value) in &state {
                append_entry(&mut text, key, value).unwrap();
            }
            prop_assert_eq!(text, serde_saphyr::to_string(&state).unwrap());
        }
    }
}
