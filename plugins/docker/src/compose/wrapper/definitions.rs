//! Finds a call that defines a service otherwise than the cluster does.

use banquet_system::os::is_same_file;
use serde_json::Value;

use super::arguments::Arguments;
use super::redirection::{Caller, Redirection};
use crate::compose::isolation::entries;

/// The copy has its definitions already, so the variables and files of a call would have no effect.
pub fn check_definitions(
    redirection: &Redirection,
    caller: &Caller,
    words: &[String],
    services: &[String],
) -> Option<String> {
    let [mut wanted, mut plain] = [(); 2].map(|()| Arguments::parse("compose", words));
    wanted.operands.clear();
    plain.operands.clear();
    let is_known = |file: &String| {
        redirection
            .files
            .iter()
            .chain(&redirection.env_files)
            .any(|it| is_same_file(it, &caller.directory.join(file)))
    };
    plain.options.retain(|(name, value)| {
        !["-f", "--file", "--env-file"].contains(&name.as_str())
            || value.as_ref().is_some_and(is_known)
    });
    let (wanted, plain) = (
        resolve(caller, wanted, &[])?,
        resolve(caller, plain, &redirection.list_changed_variables(caller))?,
    );
    let mut used = entries(&wanted["services"])
        .filter(|(name, _)| services.is_empty() || services.contains(name));
    let (name, _) = used.find(|(name, it)| plain["services"][name] != **it)?;
    Some(format!(
        "the variables or files of this call add or change the service {name}, but the cluster is defined already. \
         Add them to `compose` in kitchen.yml, or use `run -e` or the step `converge` with `environment`."
    ))
}

/// The model of the files that `global` selects, without the variables in `unset`.
pub fn resolve(caller: &Caller, global: Arguments, unset: &[&str]) -> Option<Value> {
    let plugin = (!caller.is_standalone).then(|| "compose".into());
    let words = plugin
        .into_iter()
        .chain(global.into_words())
        .chain(["--profile=*", "config", "--format=json"].map(String::from));
    serde_json::from_str(&caller.ask(&Vec::from_iter(words), unset)?).ok()
}
