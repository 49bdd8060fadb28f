//! Checks the types of a section one key at a time.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use banquet_sdk::lenient;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{DeserializeOwned, DeserializeSeed, Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

/// Accepts the same keys and values as `T`, and also two names of the same key. A file that serves
/// both kitchen-docker and kitchen-dokken has `run_command` beside `pid_one_command`.
pub struct EachKey<T>(PhantomData<T>);

impl<T: JsonSchema> JsonSchema for EachKey<T> {
    fn schema_name() -> Cow<'static, str> {
        T::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        T::json_schema(generator)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for EachKey<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Self(PhantomData))
    }
}

impl<'de, T: DeserializeOwned> Visitor<'de> for EachKey<T> {
    type Value = Self;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        while let Some(key) = map.next_key()? {
            map.next_value_seed(ValueOf::<T>(key, PhantomData))?;
        }
        Ok(self)
    }
}

/// Checks the value of one key of `T`. An error raised here gets the path of the key.
struct ValueOf<T>(String, PhantomData<T>);

impl<'de, T: DeserializeOwned> DeserializeSeed<'de> for ValueOf<T> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        let section = json!({self.0: Value::deserialize(from)?});
        lenient::from_value::<T>(section)
            .map(drop)
            .map_err(D::Error::custom)
    }
}
