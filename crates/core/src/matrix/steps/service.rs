//! `start`, `ready`, `process` and `collect` of a suite.

use std::sync::Arc;
use std::time::Duration;

use super::declare::Draft;
use super::form::Form;
use super::options::OPTION_KEYS;
use crate::config::count::BASE_NAME;
use crate::config::file_keys::SUITE;
use crate::config::{Node, Problems, Sources};
use crate::matrix::model::instance::{Collected, Collection, Service};
use crate::matrix::model::options::StepOptions;
use crate::matrix::model::step::{Action, Step};
use crate::matrix::model::time_limit::TimeLimit;
use crate::matrix::values::fields::Fields;

const READY_WITHIN: Duration = Duration::from_secs(60);

/// Reads them from `node`, the map of `suite`.
pub fn service(suite: &str, node: &Node, sources: &Sources, problems: &mut Problems) -> Service {
    let mut service = Service::default();
    let Some(map) = node.as_map() else {
        return service;
    };
    let step = |key: &str, action: Action, limit| {
        Arc::new(Step {
            options: StepOptions {
                limit: Some(limit),
                ..StepOptions::default()
            },
            origin: node.get(key).and_then(|it| sources.origin(it.span)),
            suite: Some(suite.into()),
            ..Step::new(format!("`{key}` of {suite}"), action)
        })
    };
    let mut fields = Fields::new(map, SUITE, sources, problems);
    let mut limit = TimeLimit::new(READY_WITHIN, "the default of `timeout` in `ready`");
    if let Some((written, mut inner)) = node.get("ready").zip(fields.inner("ready")) {
        let form = Form::of_ready();
        inner.declare(form.declared_keys);
        inner.declare(OPTION_KEYS);
        limit = inner.limit("timeout").unwrap_or(limit);
        let action = form
            .read_step(&mut inner, &mut Draft::default())
            .ok()
            .or_else(|| inner.wrong("ready", written, "one condition, such as `{port: 80}`"));
        inner.finish("`ready`");
        service.ready = action.map(|action| step("ready", action, limit.clone()));
        service.ready_keys = written.as_map().cloned().unwrap_or_default();
    }
    for command in fields.texts("start").unwrap_or_default() {
        let action = Action::exec(command);
        service.start.push(step("start", action, limit.clone()));
    }
    service.base_suite = node.get(BASE_NAME).and_then(Node::as_str).map(String::from);
    service.process = fields.process_pattern("process");
    service.is_exempt_from_mutation = fields.take("mutate").is_some() && !fields.flag("mutate");
    service.collect = read_collections(&mut fields);
    service
}

/// `collect` is one entry or a list, and each entry is a path or a map.
fn read_collections(fields: &mut Fields<'_, '_>) -> Vec<Collection> {
    let mut collections = Vec::new();
    let keys = fields.inner_keys("collect");
    for entry in fields.take("collect").map_or(&[][..], Node::one_or_many) {
        let mut sources = Vec::new();
        let mut is_always = false;
        if let Some(map) = entry.as_map() {
            let mut inner = fields.other(map, keys);
            let mut read = |key| inner.texts(key).into_iter().flatten();
            sources.extend(read("paths").map(Collected::Path));
            sources.extend(read("command").map(Collected::Command));
            sources.extend(read("unit").map(Collected::Unit));
            is_always = inner.one_of("when", &["failure", "always"]) == Some("always");
            inner.finish("`collect`");
        } else if let Some(path) = entry.as_str() {
            // A template can leave an entry empty.
            sources.extend((!path.trim().is_empty()).then(|| Collected::Path(path.into())));
        } else {
            fields.wrong::<()>("collect", entry, "a path, or a map such as `{unit: nginx}`");
        }
        let to_collection = |source| Collection { source, is_always };
        collections.extend(sources.into_iter().map(to_collection));
    }
    collections
}
