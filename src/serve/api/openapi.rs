//! `/openapi.json`, from the table of routes and the schemas of their types.

use std::sync::LazyLock;

use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

use super::reports::FORMATS;
use super::routes::{Route, documented_routes};
use crate::serve::error::{ApiError, JSON, Json};
use crate::serve::guard::Access;

const ERRORS: [(u16, &str); 10] = [
    (400, "The request is malformed"),
    (401, "The token or the signature is missing or wrong"),
    (
        403,
        "The token or the site is read-only, or the Host or the Origin is foreign",
    ),
    (404, "Nothing has this name"),
    (
        409,
        "The configuration is wrong, or the state of the run does not allow it",
    ),
    (
        413,
        "The body is longer than 1 MiB, or 48 MiB for a webhook",
    ),
    (429, "The queue is full"),
    (502, "The answer of a site is malformed or too long"),
    (
        503,
        "The server is stopping, is a standby or has too many event streams, or a site is out of reach",
    ),
    (
        504,
        "A site has not answered, and may have carried out the request",
    ),
];

pub async fn describe() -> Json<&'static Value> {
    static DOCUMENT: LazyLock<Value> = LazyLock::new(document);
    Json(&DOCUMENT)
}

fn document() -> Value {
    let settings = SchemaSettings::draft2020_12()
        .with(|it| it.definitions_path = "/components/schemas".into());
    let mut generator = settings.into_generator();
    let mut paths = json!({});
    for route in documented_routes() {
        let method = route.method.as_str().to_lowercase();
        paths[route.path.replace("{*", "{")][method] = operation(&route, &mut generator);
    }
    json!({
        "openapi": "3.1.0",
        "info": {"title": "kitchen serve", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "schemas": generator.take_definitions(true),
            "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}},
        },
    })
}

fn operation(route: &Route, generator: &mut SchemaGenerator) -> Value {
    let mut responses = json!({});
    for (status, media, schema) in &route.answers {
        let response = &mut responses[status.to_string()];
        response["description"] = "Success".into();
        response["content"][media] =
            schema.map_or(json!({}), |it| json!({"schema": it(generator)}));
    }
    for (status, description) in ERRORS {
        let content = json!({JSON: {"schema": generator.subschema_for::<ApiError>()}});
        responses[status.to_string()] = json!({"description": description, "content": content});
    }
    let mut operation = json!({
        "summary": route.summary,
        "parameters": parameters(route, generator),
        "responses": responses,
        "security": if route.access == Access::Open { json!([]) } else { json!([{"token": []}]) },
    });
    if let Some(schema) = route.body {
        operation["requestBody"] =
            json!({"required": true, "content": {JSON: {"schema": schema(generator)}}});
    }
    operation
}

fn parameters(route: &Route, generator: &mut SchemaGenerator) -> Vec<Value> {
    let names = route.path.split('/').filter_map(|it| {
        it.strip_prefix('{')?
            .trim_start_matches('*')
            .strip_suffix('}')
    });
    let in_path = |name| {
        let schema = match name {
            "number" => json!({"type": "integer", "minimum": 0, "maximum": u32::MAX}),
            "format" => json!({"type": "string", "enum": FORMATS.map(|it| it.0)}),
            _ => json!({"type": "string", "minLength": 1, "not": {"pattern": "\\.\\."}}),
        };
        json!({"name": name, "in": "path", "required": true, "schema": schema})
    };
    let mut parameters: Vec<Value> = names.map(in_path).collect();
    let query = route
        .query
        .map(|it| it(generator).to_value())
        .unwrap_or_default();
    for (name, schema) in query["properties"].as_object().into_iter().flatten() {
        parameters.push(json!({"name": name, "in": "query", "schema": schema}));
    }
    if route.access == Access::Write {
        let description = "Any unique text. A request that is repeated with it takes effect once.";
        parameters.push(json!({"name": "Idempotency-Key", "in": "header", "description": description, "schema": {"type": "string"}}));
    }
    parameters
}
