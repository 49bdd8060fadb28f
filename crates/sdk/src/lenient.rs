//! Values that kitchen files write in more than one form: `5` or `"5"`, one or a list.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use crate::coercion::Coercing;
use crate::values::{SizeBase, parse_boolean, parse_duration, parse_port, parse_size};

/// The keyword by which the schema of a setting says what its numbers measure: `duration`, `size`,
/// `port` or `number`. On a list or map it applies to all values inside. The kitchen warns if YAML
/// reads such a number in a surprising way, as it does for settings of the type `integer` or `number`.
pub const QUANTITY: &str = "x-quantity";

/// As `serde_json::from_value`, but numbers and booleans may be in quotes, as in
/// [`Section::parse`](crate::Section::parse).
pub fn from_value<T: DeserializeOwned>(value: Value) -> Result<T, serde_json::Error> {
    T::deserialize(Coercing::new(value, &mut String::new()))
}

/// The boolean that a setting is, with or without quotes.
pub fn as_bool(value: &Value) -> Option<bool> {
    match value {
        Value::String(text) => parse_boolean(text).ok(),
        other => other.as_bool(),
    }
}

/// The text for a parser of values, which names a list or map in its error.
fn as_text(value: &Value) -> Cow<'_, str> {
    match value {
        Value::String(text) => text.into(),
        other => other.to_string().into(),
    }
}

/// Reads a field as the number that `parse` makes of its text. An empty value stays empty.
fn convert<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
    parse: fn(&str) -> Result<u64, String>,
) -> Result<T, D::Error> {
    let value = match Value::deserialize(deserializer)? {
        Value::Null => Value::Null,
        value => parse(&as_text(&value)).map_err(D::Error::custom)?.into(),
    };
    from_value(value).map_err(D::Error::custom)
}

/// For `#[serde(deserialize_with)]`: a length of time as whole seconds, rounded up. Its schema is
/// that of [`Seconds`].
pub fn whole_seconds<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<T, D::Error> {
    convert(deserializer, |text| {
        let length = parse_duration(text).map_err(|error| error.to_string())?;
        Ok(length.as_secs() + u64::from(length.subsec_nanos() > 0))
    })
}

/// For `#[serde(deserialize_with)]`: a port. Its schema is [`port_schema`].
pub fn port<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<T, D::Error> {
    convert(deserializer, |text| {
        let port = parse_port(text).map_err(|error| error.to_string())?;
        Ok(port.into())
    })
}

/// For `#[schemars(schema_with)]`: an optional port.
pub fn port_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": ["integer", "null"], "minimum": 0, "maximum": 65535, QUANTITY: "port"})
}

/// For `#[serde(deserialize_with)]`: the size of a cloud's disk in GiB, from `20`, `20GiB` or `20 GB`.
/// Its schema is [`gibibytes_schema`].
pub fn gibibytes<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<T, D::Error> {
    convert(deserializer, |text| {
        let size = parse_size(text, SizeBase::Binary).map_err(|error| error.to_string())?;
        if !text.contains(char::is_alphabetic) {
            Ok(size)
        } else if size.trailing_zeros() >= 30 {
            Ok(size >> 30)
        } else {
            Err(format!("`{text}` is not a whole number of GiB"))
        }
    })
}

/// For `#[schemars(schema_with)]`: an optional size in GiB.
pub fn gibibytes_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": ["integer", "string", "null"], "title": "size", QUANTITY: "number"})
}

/// A length of time: seconds (`1.5`), or a number with a unit (`2min`). An empty value is zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seconds(pub Duration);

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::Null => Ok(Self::default()),
            value => parse_duration(&as_text(&value))
                .map(Self)
                .map_err(D::Error::custom),
        }
    }
}

/// As a whole number where it is one: schemas show defaults so.
impl Serialize for Seconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0.subsec_nanos() {
            0 => serializer.serialize_u64(self.0.as_secs()),
            _ => serializer.serialize_f64(self.0.as_secs_f64()),
        }
    }
}

macro_rules! inline_schema {
    ($type:ident, $schema:tt) => {
        impl JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    };
}

inline_schema!(Seconds, {"type": ["number", "string", "null"], "title": "seconds", "minimum": 0, QUANTITY: "duration"});

/// A text; numbers and booleans are taken as they are written.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Text(pub String);

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::String(text) => Ok(Self(text)),
            value @ (Value::Number(_) | Value::Bool(_)) => Ok(Self(value.to_string())),
            value => Err(D::Error::custom(format!("{value} is no text"))),
        }
    }
}

inline_schema!(Text, {"type": ["string", "number", "boolean"]});

/// A [`List`] of [`Text`], as plain strings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(from = "List<Text>")]
#[schemars(inline, description = "")]
pub struct Texts(pub Vec<String>);

impl From<List<Text>> for Texts {
    fn from(list: List<Text>) -> Self {
        Self(list.0.into_iter().map(|text| text.0).collect())
    }
}

/// A list; a single value is a list of one, and no value is an empty list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct List<T>(pub Vec<T>);

impl<T> Default for List<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let values = match Value::deserialize(deserializer)? {
            Value::Null => Vec::new(),
            Value::Array(values) => values,
            value => vec![value],
        };
        let items: Result<Vec<T>, _> = values.into_iter().map(from_value).collect();
        items.map(Self).map_err(D::Error::custom)
    }
}

impl<T: JsonSchema> JsonSchema for List<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("ListOf{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let one = generator.subschema_for::<T>();
        json_schema!({"anyOf": [one, {"type": "array", "items": one}, {"type": "null"}]})
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read<T: DeserializeOwned>(value: Value) -> Result<T, String> {
        from_value(value).map_err(|error| error.to_string())
    }

    #[test]
    fn seconds_are_numbers_or_their_text() {
        for value in [json!(1.5), json!("1.5"), json!("1500 ms")] {
            assert_eq!(read(value), Ok(Seconds(Duration::from_millis(1500))));
        }
        assert_eq!(read(json!(null)), Ok(Seconds::default()));
        for value in [json!(0), json!(30), json!(1.5)] {
            let seconds: Seconds = read(value.clone()).unwrap();
            assert_eq!(serde_json::to_value(seconds).unwrap(), value);
        }
        for value in [json!(-1), json!("soon"), json!([1]), json!("NaN")] {
            assert!(read::<Seconds>(value).unwrap_err().contains("duration"));
        }
    }

    #[derive(Debug, Default, Deserialize, PartialEq)]
    #[serde(default)]
    struct Settings {
        sudo: bool,
        retries: Option<u8>,
        cpus: f64,
        codes: List<i32>,
        name: String,
        data: Value,
        children: Vec<Self>,
        #[serde(deserialize_with = "whole_seconds")]
        timeout: Option<u64>,
        #[serde(deserialize_with = "port")]
        port: Option<Text>,
        #[serde(deserialize_with = "gibibytes")]
        disk: Option<i32>,
    }

    #[test]
    fn quoted_values_equal_plain_ones_and_text_stays_text() {
        let plain = json!({
            "sudo": true, "retries": 3, "cpus": 1.5, "codes": [-1, 2], "name": "007",
            "data": {"on": "true"}, "children": [{"retries": 1, "timeout": null, "disk": 20}],
            "timeout": 2, "port": 22, "disk": 1024,
        });
        let varied = json!({
            "sudo": "Yes", "retries": "3", "cpus": "1.5", "codes": ["-1", 2], "name": "007",
            "data": {"on": "true"}, "children": [{"retries": 1.0, "disk": "20"}],
            "timeout": "1500ms", "port": " 22", "disk": "1 TB",
        });
        let settings: Settings = read(varied).unwrap();
        assert_eq!(settings, serde_json::from_value(plain).unwrap());
        assert_eq!((&*settings.name, settings.disk), ("007", Some(1024)));
        assert_eq!(settings.data, json!({"on": "true"}));
    }

    #[test]
    fn errors_name_the_key_and_the_cause() {
        for (key, value, cause) in [
            ("sudo", json!("maybe"), "expected true or false"),
            ("retries", json!("many"), "expected a whole number"),
            ("retries", json!(300), "too large"),
            ("cpus", json!("1,5"), "`1.5`"),
            ("name", json!(5), "expected a text"),
            ("timeout", json!("0:30"), "colon"),
            ("port", json!(80520), "not a port"),
            ("disk", json!("1.5GB"), "whole number of GiB"),
        ] {
            let mut section = crate::Section::default();
            section.values.insert(key.into(), value);
            let error = section.parse::<Settings>().unwrap_err();
            assert_eq!(error.key, Some(format!("/{key}")));
            assert!(error.to_string().contains(cause), "{error}");
        }
    }

    #[test]
    fn one_is_a_list_of_one() {
        assert_eq!(read(json!("a")), Ok(List(vec![Text("a".into())])));
        assert_eq!(
            read(json!(["a", 5, true])),
            Ok(List(vec![
                Text("a".into()),
                Text("5".into()),
                Text("true".into())
            ]))
        );
        assert_eq!(read(json!(null)), Ok(List::<u16>(vec![])));
        assert!(read::<List<u16>>(json!("a")).is_err());
    }
}
