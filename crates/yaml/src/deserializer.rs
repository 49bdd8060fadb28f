//! Converts the tree of a document to a type.

use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Error as _, IntoDeserializer, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};
use serde_json::Value;

use crate::dialect::Dialect;
use crate::error::Error;
use crate::tree::{Content, Node, read_document};

/// Reads a file with one document. If `T` asks for a list or map, null is an empty one. If it asks for
/// a boolean, the words of `parse_boolean` count in every dialect.
pub fn from_str<T: DeserializeOwned>(text: &str, dialect: Dialect) -> Result<T, Error> {
    read_document(text, dialect)
        .and_then(T::deserialize)
        .map_err(|error| error.name_invisible_character(text))
}

/// A scalar as it was written, even if it is empty or `null`. A `String` refuses these.
#[derive(Debug, Deserialize)]
pub struct Verbatim(pub String);

/// Parses the booleans of YAML 1.1, in any case.
pub fn parse_boolean(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "y" | "on" => Some(true),
        "false" | "no" | "n" | "off" => Some(false),
        _ => None,
    }
}

impl Node {
    fn from_text(text: String, line: usize) -> Self {
        let content = Content::Scalar(text.as_str().into(), text);
        Self {
            line,
            content,
            is_plain: false,
        }
    }

    fn is_null(&self) -> bool {
        matches!(self.content, Content::Scalar(Value::Null, _))
    }

    fn replace_null(self, content: Content) -> Self {
        if self.is_null() {
            Self { content, ..self }
        } else {
            self
        }
    }
}

fn visit_scalar<'de, V: Visitor<'de>>(value: Value, visitor: V) -> Result<V::Value, Error> {
    match value {
        Value::String(text) => visitor.visit_string(text),
        Value::Bool(flag) => visitor.visit_bool(flag),
        Value::Number(number) => match (number.as_u64(), number.as_i64()) {
            (Some(whole), _) => visitor.visit_u64(whole),
            (_, Some(negative)) => visitor.visit_i64(negative),
            _ => visitor.visit_f64(number.as_f64().unwrap_or(f64::NAN)),
        },
        _ => visitor.visit_unit(),
    }
}

impl IntoDeserializer<'_, Error> for Node {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for Node {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let result = match self.content {
            Content::Scalar(value, _) => visit_scalar(value, visitor),
            Content::List(items) => {
                SeqDeserializer::new(items.into_iter()).deserialize_any(visitor)
            }
            Content::Map(entries) => {
                let entries = entries.into_iter();
                let pairs = entries.map(|it| (Self::from_text(it.key, it.key_line), it.value));
                MapDeserializer::new(pairs).deserialize_any(visitor)
            }
        };
        result.map_err(|error| error.or_at_line(self.line))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if let Content::Scalar(_, text) = &self.content
            && let Some(flag) = parse_boolean(text)
        {
            return visitor.visit_bool(flag);
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.is_null() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.replace_null(Content::List(Vec::new()))
            .deserialize_any(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let node = self.replace_null(Content::Map(Vec::new()));
        match node.content {
            Content::Map(_) => node.deserialize_any(visitor),
            // serde would fill a struct from a list, and name the Rust type in its error.
            _ => Err(Error::custom("expected a map").or_at_line(node.line)),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(match self.content {
            Content::Scalar(_, text) if name == "Verbatim" => Self::from_text(text, self.line),
            _ => self,
        })
    }

    /// Only variants without data are supported.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let result: Result<_, Error> = match self.content {
            Content::Scalar(_, text) => visitor.visit_enum(text.into_deserializer()),
            _ => Err(Error::unknown_variant("", variants)),
        };
        result.map_err(|error| error.or_at_line(self.line))
    }

    forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct tuple tuple_struct identifier ignored_any
    }
}
