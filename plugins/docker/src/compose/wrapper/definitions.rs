//! Finds a call that defines a service otherwise than the cluster does.

use banquet_stack::compose::Model;
use banquet_system::os::is_same_file;

use super::arguments::Arguments;
use super::redirection::{Caller, Redirection};

/// The copy has its definitions already, so the files of a call, and the variables of a test, would have no effect.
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
    plain.take(&["--profile"]);

    let has_names = !services.is_empty();
    let wanted = resolve(caller, wanted, &[], has_names)?;
    // An upgrade takes the variables over.
    let unset = if caller.is_upgrade() {
        Vec::new()
    } else {
        redirection.list_changed_variables(caller)
    };
    let plain = resolve(caller, plain, &unset, true)?;
    let is_known = |name: &String| {
        has_names
            || redirection
                .outline
                .services
                .iter()
                .any(|service| service.name == *name)
    };
    let mut used = wanted
        .services
        .iter()
        .filter(|(name, _)| !has_names || services.contains(name));
    let (name, _) =
        used.find(|(name, service)| !is_known(name) || plain.services.get(*name) != Some(service))?;
    Some(format!(
        "the variables, profiles or files of this call add or change the service {name}, but the cluster is defined already. \
         Add them to `compose` in kitchen.yml, or use `run -e` or the step `converge` with `environment`."
    ))
}

/// The services with a `build` in the files and profiles that `words` select.
pub fn list_built_services(caller: &Caller, words: &[String]) -> Vec<String> {
    let mut global = Arguments::parse("compose", words);
    global.operands.clear();
    let mut model = resolve(caller, global, &[], false).unwrap_or_default();
    model.services.retain(|_, service| service.build.is_some());
    model.services.into_keys().collect()
}

/// The model of the files that `global` selects, without the variables in `unset`.
pub fn resolve(
    caller: &Caller,
    global: Arguments,
    unset: &[&str],
    has_all_profiles: bool,
) -> Option<Model> {
    let plugin = (!caller.is_standalone).then(|| "compose".into());
    let words = plugin
        .into_iter()
        .chain(global.into_words())
        .chain(has_all_profiles.then(|| "--profile=*".into()))
        .chain(["config", "--format=json"].map(String::from));
    let printed = caller.ask(&Vec::from_iter(words), unset)?;
    Model::from_json(printed.parse().ok()?).ok()
}
