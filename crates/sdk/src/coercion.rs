//! A deserializer that reads `'5432'` as a number and `'true'` as a boolean if the type asks for one.
//!
//! The derived code of a type is compiled once for each deserializer, and some settings have a hundred keys. So
//! this one tracks the path itself, and passes no list or map of a struct on to another deserializer.

use serde::de::{DeserializeSeed, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Error, Value};
use serde_path_to_error::{Segment, Track};

use crate::values::{ParseError, parse_boolean, parse_integer, parse_number};

pub(crate) struct Coercing<'a> {
    value: Value,
    pointer: &'a mut String,
}

impl<'a> Coercing<'a> {
    /// After an error, `pointer` is the JSON pointer of the value at fault.
    pub(crate) fn new(value: Value, pointer: &'a mut String) -> Self {
        Self { value, pointer }
    }

    /// Replaces a text or number by the result of `parse`. Anything that does not resemble such a
    /// value stays, so that the type reports what it expected.
    fn parsed<T: Into<Value>>(
        self,
        parse: fn(&str) -> Result<T, ParseError>,
    ) -> Result<Value, Error> {
        let parsed = match &self.value {
            Value::String(text) => parse(text),
            Value::Number(number) => parse(&number.to_string()),
            _ => return Ok(self.value),
        };
        let is_positive = self.value.as_u64().is_some();
        match parsed {
            Ok(value) => Ok(value.into()),
            Err(error) if error.reason().is_some() && (self.value.is_string() || is_positive) => {
                Err(Error::custom(error))
            }
            Err(_) => Ok(self.value),
        }
    }
}

fn push_segment(pointer: &mut String, key: &str) {
    pointer.push('/');
    for character in key.chars() {
        match character {
            '~' => pointer.push_str("~0"),
            '/' => pointer.push_str("~1"),
            other => pointer.push(other),
        }
    }
}

fn push_path(pointer: &mut String, track: Track) {
    for segment in &track.path() {
        match segment {
            Segment::Seq { index } => push_segment(pointer, &index.to_string()),
            Segment::Map { key } | Segment::Enum { variant: key } => push_segment(pointer, key),
            Segment::Unknown => {}
        }
    }
}

/// The entries of a map, or the items of a list with their indices as keys.
struct Children<'a> {
    unread: std::vec::IntoIter<(String, Value)>,
    total: usize,
    key: String,
    value: Value,
    pointer: &'a mut String,
    parent_length: usize,
}

impl<'a> Children<'a> {
    fn new(parent: Coercing<'a>) -> Self {
        let entries: Vec<_> = match parent.value {
            Value::Object(map) => map.into_iter().collect(),
            Value::Array(list) => (0_usize..)
                .map(|index| index.to_string())
                .zip(list)
                .collect(),
            _ => Vec::new(),
        };
        Self {
            total: entries.len(),
            unread: entries.into_iter(),
            key: String::new(),
            value: Value::Null,
            parent_length: parent.pointer.len(),
            pointer: parent.pointer,
        }
    }

    /// Returns false after the last child.
    fn advance(&mut self) -> bool {
        let Some(child) = self.unread.next() else {
            return false;
        };
        (self.key, self.value) = child;
        true
    }

    /// Reads the key or the value of the current child. The pointer stays there if that fails.
    fn read<'de, S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
        value: Value,
    ) -> Result<S::Value, Error> {
        self.pointer.truncate(self.parent_length);
        push_segment(self.pointer, &self.key);
        let result = seed.deserialize(Coercing::new(value, self.pointer));
        if result.is_ok() {
            self.pointer.truncate(self.parent_length);
        }
        result
    }

    fn refuse_unread(&self, container: &str) -> Result<(), Error> {
        let expected = match self.total - self.unread.len() {
            count if count == self.total => return Ok(()),
            1 => format!("1 element in {container}"),
            count => format!("{count} elements in {container}"),
        };
        Err(Error::invalid_length(self.total, &expected.as_str()))
    }
}

impl<'de> SeqAccess<'de> for Children<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        if !self.advance() {
            return Ok(None);
        }
        self.next_value_seed(seed).map(Some)
    }
}

impl<'de> MapAccess<'de> for Children<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        if !self.advance() {
            return Ok(None);
        }
        self.read(seed, Value::String(self.key.clone())).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        let value = self.value.take();
        self.read(seed, value)
    }
}

macro_rules! coerce {
    ($($method:ident: $parse:expr,)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.parsed($parse)?.$method(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for Coercing<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(value),
            Value::Number(number) => number.deserialize_any(visitor),
            Value::String(text) => visitor.visit_string(text),
            Value::Array(_) => {
                let mut items = Children::new(self);
                let list = visitor.visit_seq(&mut items)?;
                items.refuse_unread("sequence")?;
                Ok(list)
            }
            Value::Object(_) => {
                let mut entries = Children::new(self);
                let map = visitor.visit_map(&mut entries)?;
                entries.refuse_unread("map")?;
                Ok(map)
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_null() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let mut track = Track::new();
        let tracking = serde_path_to_error::Deserializer::new(self.value, &mut track);
        let result = tracking.deserialize_enum(name, variants, visitor);
        push_path(self.pointer, track);
        result
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    coerce! {
        deserialize_bool: parse_boolean,
        deserialize_i8: parse_integer::<i8>,
        deserialize_i16: parse_integer::<i16>,
        deserialize_i32: parse_integer::<i32>,
        deserialize_i64: parse_integer::<i64>,
        deserialize_u8: parse_integer::<u8>,
        deserialize_u16: parse_integer::<u16>,
        deserialize_u32: parse_integer::<u32>,
        deserialize_u64: parse_integer::<u64>,
    }

    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_f64(visitor)
    }

    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_string() {
            self.parsed(parse_number)?.deserialize_f64(visitor)
        } else {
            self.value.deserialize_f64(visitor)
        }
    }

    forward_to_deserialize_any! {
        i128 u128 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map struct
        identifier
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;
    use serde_json::json;

    use super::*;

    #[derive(Debug, Deserialize, PartialEq)]
    enum Disk {
        Sized { size: u8 },
    }

    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Host {
        ports: (u16, u16),
        disk: Option<Disk>,
    }

    #[test]
    fn error_has_the_pointer_of_its_value() {
        for (host, suffix, message) in [
            (json!({"ports": [1, []]}), "/ports/1", "invalid type"),
            (json!({"ports": [1]}), "/ports", "invalid length 1"),
            (json!({"ports": [1, 2, 3]}), "/ports", "expected 2 elements"),
            (json!({"disk": null}), "", "missing field"),
            (json!({"other": 1}), "/other", "unknown field"),
            (json!({"disk": "Other"}), "/disk", "unknown variant"),
            (
                json!({"disk": {"Sized": {"size": []}}}),
                "/disk/Sized/size",
                "invalid type",
            ),
        ] {
            let value = json!({"a/~b": [{"ports": ["1", 2]}, host]});
            let mut pointer = String::new();
            let read =
                BTreeMap::<String, Vec<Host>>::deserialize(Coercing::new(value, &mut pointer));
            let error = read.unwrap_err().to_string();
            assert!(error.contains(message), "{error}");
            assert_eq!(pointer, format!("/a~1~0b/1{suffix}"));
        }
    }
}
