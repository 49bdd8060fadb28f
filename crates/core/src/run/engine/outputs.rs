//! The values of `{{outputs.NAME}}`, which drivers of modules keep in the states of their members.

use handlebars::{Context, Handlebars, Helper, HelperResult, Output, RenderContext, RenderError};
use indexmap::IndexMap;
use serde_json::{Map, Value};

/// The outputs of each member that has a module, by suite.
#[derive(Debug, Default)]
pub(crate) struct Outputs(pub IndexMap<String, Map<String, Value>>);

impl Outputs {
    pub(super) fn of_member(&self, suite: &str) -> Option<Value> {
        self.0.get(suite).cloned().map(Value::Object)
    }

    /// The outputs that need no member's name: those of `own`, and those on which all others agree.
    pub(super) fn shared(&self, own: Option<&str>) -> Map<String, Value> {
        let agree = |name: &String, value: &Value| {
            let mut values = self.0.values().filter_map(|it| it.get(name));
            values.all(|other| other == value)
        };
        let mut shared = Map::new();
        for (name, value) in self.0.values().flatten() {
            if !shared.contains_key(name) && agree(name, value) {
                shared.insert(name.clone(), value.clone());
            }
        }
        shared.extend(
            own.and_then(|it| self.0.get(it))
                .cloned()
                .unwrap_or_default(),
        );
        shared
    }

    /// The reason and the help for a missing output. `path` has the words after `outputs`.
    pub(super) fn explain_missing(&self, path: &[&str]) -> (String, String) {
        let name = path.first().map_or("", |it| it.trim_matches(['[', ']']));
        let shared = self.shared(None);
        let mut known: Vec<&str> = self.0.values().flatten().map(|it| it.0.as_str()).collect();
        known.sort_unstable();
        known.dedup();
        let (reason, help) = if known.is_empty() {
            let help = "Converge first, and declare the output in the module.";
            (format!("there is no output `{name}` yet"), help.into())
        } else if !known.contains(&name) {
            let help = format!("The outputs are {}.", known.join(", "));
            (format!("there is no output `{name}`"), help)
        } else if shared.contains_key(name) && path.len() > 1 {
            let help = format!("`{{{{outputs.{name}}}}}` prints all of it.");
            let part = path[1..].join(".");
            (format!("the output `{name}` has no `{part}`"), help)
        } else {
            let help = format!("Name a member that has it: `peers.SUITE.outputs.{name}`.");
            (format!("the members differ in the output `{name}`"), help)
        };
        (reason, help)
    }
}

/// The helper [`SHOW_OUTPUT`](crate::expression::SHOW_OUTPUT).
pub(super) fn show_output(
    helper: &Helper<'_>,
    _: &Handlebars<'_>,
    _: &Context,
    _: &mut RenderContext<'_, '_>,
    rendered: &mut dyn Output,
) -> HelperResult {
    let parameter = helper.param(0);
    match parameter.filter(|it| !it.is_value_missing()) {
        Some(it) => Ok(rendered.write(&banquet_system::text::unquoted(it.value()))?),
        None => Err(RenderError::strict_error(
            parameter.and_then(|it| it.relative_path()),
        )),
    }
}
