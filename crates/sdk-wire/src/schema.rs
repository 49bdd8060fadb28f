//! The JSON Schema of the protocol.

use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::message::{
    ConnectionId, Entry, ErrorObject, METHODS, Need, Nothing, Notification, PluginRequest, Request,
};

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
enum Version {
    #[default]
    #[serde(rename = "2.0")]
    Two,
}

/// A request of the kitchen.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct KitchenRequestMessage {
    jsonrpc: Version,
    id: u64,
    #[serde(flatten)]
    request: Request,
}

/// A request of a plugin.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct PluginRequestMessage {
    jsonrpc: Version,
    id: u64,
    #[serde(flatten)]
    request: PluginRequest,
}

/// A notification, either way.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct NotificationMessage {
    jsonrpc: Version,
    #[serde(flatten)]
    notification: Notification,
}

/// The answer to a request that succeeded: what `results` has for its method.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct ResultMessage {
    jsonrpc: Version,
    id: u64,
    result: Map<String, Value>,
}

/// The answer to a request that failed.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct ErrorMessage {
    jsonrpc: Version,
    /// Null where the request could not be read.
    id: Option<u64>,
    error: ErrorObject,
}

/// JSON Schema of every message; `results` has the schema of each method's result.
pub fn schema() -> Schema {
    let mut generator = SchemaSettings::draft2020_12().into_generator();
    let messages = [
        generator.subschema_for::<KitchenRequestMessage>(),
        generator.subschema_for::<PluginRequestMessage>(),
        generator.subschema_for::<NotificationMessage>(),
        generator.subschema_for::<ResultMessage>(),
        generator.subschema_for::<ErrorMessage>(),
    ];
    let result = |it: &Entry| (it.name.to_owned(), (it.result)(&mut generator).to_value());
    let results: Map<_, _> = methods().map(result).collect();
    json_schema!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Message of a plugin in another process, or to one",
        "anyOf": messages,
        "results": results,
        "$defs": generator.take_definitions(true),
    })
}

/// The methods that only plugins call.
const OF_PLUGINS: [Entry; 2] = [
    Entry {
        name: "state/checkpoint",
        need: Need::Required,
        result: SchemaGenerator::subschema_for::<Nothing>,
    },
    Entry {
        name: "connection/open",
        need: Need::Required,
        result: SchemaGenerator::subschema_for::<ConnectionId>,
    },
];

/// The methods of all requests, of either side.
pub(super) fn methods() -> impl Iterator<Item = &'static Entry> {
    METHODS.iter().chain(&OF_PLUGINS)
}
