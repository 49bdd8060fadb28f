//! Reads the lifecycle hooks of an instance.

use std::collections::BTreeMap;

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::wording;
use serde::Deserialize;
use serde_json::Value;

use crate::event::{Cause, Failure};
use crate::matrix::{Filter, Instance};

/// One hook, as written; a string is a local command.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Hook {
    pub local: Option<Text>,
    pub remote: Option<Text>,
    pub environment: BTreeMap<String, Value>,
    pub cwd: Option<String>,
    pub user: Option<Text>,
    pub skippable: bool,
    includes: List<String>,
    excludes: List<String>,
    /// Of both, read.
    #[serde(skip)]
    pub filter: Filter,
}

impl Hook {
    pub fn read(written: &Value) -> Result<Self, String> {
        let mut hook: Self = match written {
            Value::String(command) => Self {
                local: Some(Text(command.clone())),
                ..Self::default()
            },
            other => banquet_sdk::lenient::from_value(other.clone())
                .map_err(|error| wording::serde_error(&error.to_string()))?,
        };
        hook.filter = Filter::new(&hook.includes.0, &hook.excludes.0)?;
        Ok(hook)
    }
}

/// The commands of all local hooks of `instance`. A hook that cannot be read fails when its turn comes.
pub(in crate::run) fn list_local_hooks(instance: &Instance) -> Vec<String> {
    let keys = instance.lifecycle.values.keys();
    let all = keys.flat_map(|key| hooks(instance, key).unwrap_or_default());
    all.filter(|hook| hook.filter.lets(&instance.platform))
        .filter_map(|hook| Some(hook.local?.0))
        .collect()
}

/// What is wrong with one hook, before anything runs.
pub fn check(written: &Value) -> Result<(), String> {
    match Hook::read(written)? {
        Hook {
            local: None,
            remote: None,
            ..
        } => Err("it has neither `local` nor `remote`".into()),
        _ => Ok(()),
    }
}

pub(super) fn hooks(instance: &Instance, key: &str) -> Result<Vec<Hook>, Failure> {
    let Some(written) = instance.lifecycle.values.get(key) else {
        return Ok(Vec::new());
    };
    let list = match written {
        Value::Array(list) => list.as_slice(),
        Value::Null => &[],
        one => std::slice::from_ref(one),
    };
    list.iter()
        .map(Hook::read)
        .collect::<Result<_, _>>()
        .map_err(|error| {
            let place = instance.lifecycle.origin(&format!("/{key}"));
            let place = place.map(|at| format!(" ({at})")).unwrap_or_default();
            Failure::new(
                Cause::Config,
                format!("lifecycle hook {key}{place}: {error}"),
            )
            .hint(
                "A hook is a command, `{local, environment, cwd, user}` or `{remote, skippable}`.",
            )
        })
}
