//! A deserializer that reads `'5432'` as a number and `'true'` as a boolean if the type asks for one.

use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{Deserializer, Error as _, IntoDeserializer, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Error, Value};

use crate::values::{ParseError, parse_boolean, parse_integer, parse_number};

pub(crate) struct Coercing(pub Value);

impl Coercing {
    /// Replaces a text or number by the result of `parse`. Anything that does not resemble such a
    /// value stays, so that the type reports what it expected.
    fn parsed<T: Into<Value>>(
        self,
        parse: fn(&str) -> Result<T, ParseError>,
    ) -> Result<Value, Error> {
        let parsed = match &self.0 {
            Value::String(text) => parse(text),
            Value::Number(number) => parse(&number.to_string()),
            _ => return Ok(self.0),
        };
        let is_positive = self.0.as_u64().is_some();
        match parsed {
            Ok(value) => Ok(value.into()),
            Err(error) if error.reason().is_some() && (self.0.is_string() || is_positive) => {
                Err(Error::custom(error))
            }
            Err(_) => Ok(self.0),
        }
    }
}

impl IntoDeserializer<'_, Error> for Coercing {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

macro_rules! coerce {
    ($($method:ident: $parse:expr,)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.parsed($parse)?.$method(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for Coercing {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Array(list) => SeqDeserializer::<_, Error>::new(list.into_iter().map(Self))
                .deserialize_any(visitor),
            Value::Object(map) => {
                let entries = map.into_iter();
                let entries = entries.map(|(key, value)| (Self(key.into()), Self(value)));
                MapDeserializer::<_, Error>::new(entries).deserialize_any(visitor)
            }
            scalar => scalar.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_null() {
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
        self.0.deserialize_enum(name, variants, visitor)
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
        if self.0.is_string() {
            self.parsed(parse_number)?.deserialize_f64(visitor)
        } else {
            self.0.deserialize_f64(visitor)
        }
    }

    forward_to_deserialize_any! {
        i128 u128 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map struct
        identifier
    }
}
