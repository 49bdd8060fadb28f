//! Finds the calls that can neither go to the copy nor stay as they are. Each function returns the reason.

use banquet_sdk_tools::os::is_same_file;
use serde_json::Value;

use super::arguments::Arguments;
use super::redirection::{Caller, Redirection};
use crate::compose::isolation::entries;

const PROTECTED: &str = "which `mounts: private` protects";
const READING_COMMANDS: [&str; 7] = ["events", "images", "logs", "port", "ps", "stats", "top"];

/// Another file in the same directory has the same project name, and so can mean the same containers.
pub fn check_other_file(
    redirection: &Redirection,
    caller: &Caller,
    words: &[String],
) -> Option<String> {
    let mut global = Arguments::parse("compose", words);
    let rest = std::mem::take(&mut global.operands);
    if !redirection.is_private || READING_COMMANDS.contains(&rest.first()?.as_str()) {
        return None;
    }
    let name = &redirection.outline.name;
    let is_dangerous = if global.options.iter().any(|it| it.1.as_deref() == Some("-")) {
        // The input can be read only once.
        global
            .take(&["-p", "--project-name"])
            .pop()
            .is_none_or(|it| it == *name)
    } else {
        let model = resolve(caller, global, &[]).filter(|it| it["name"] == **name)?;
        rest.iter().any(|it| it == "--remove-orphans")
            || redirection
                .outline
                .services
                .iter()
                .any(|it| model["services"][&it.name].is_object())
            || entries(&model["volumes"])
                .any(|(_, volume)| redirection.volumes.iter().any(|it| volume["name"] == **it))
    };
    is_dangerous.then(|| format!("this file would act on your own project {name}, {PROTECTED}. Add it to `files` of `compose`, or choose another project with `-p`."))
}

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
        "the variables or files of this call change the service {name}, which the cluster has defined already. \
         Add them to `compose` in kitchen.yml, or use `run -e` or the step `converge` with `environment`."
    ))
}

/// For the commands of `docker` that remove or mount volumes.
pub fn check_volumes(redirection: &Redirection, command: &str, words: &[String]) -> Option<String> {
    let is_removal = command == "volume"
        && words
            .first()
            .is_some_and(|it| ["rm", "remove"].contains(&it.as_str()));
    if !redirection.is_private || !(is_removal || ["create", "run"].contains(&command)) {
        return None;
    }
    let parts = Vec::from_iter(words.iter().flat_map(|it| it.split(['=', ','])));
    let name = parts
        .windows(2)
        .filter(|it| !it[1].ends_with(":ro"))
        .find_map(|pair| {
            let name = pair[1].split(':').next()?;
            let is_own = match pair[0] {
                "--volumes-from" => redirection
                    .member_for_container(name)
                    .is_some_and(|it| redirection.container_of(&it) != name),
                option => {
                    (is_removal || ["-v", "--volume", "src", "source"].contains(&option))
                        && redirection.volumes.iter().any(|it| it == name)
                }
            };
            is_own.then_some(name)
        })?;
    Some(format!(
        "{name} belongs to your own project, {PROTECTED}. `docker compose run` has the volumes of the cluster."
    ))
}

fn resolve(caller: &Caller, global: Arguments, unset: &[&str]) -> Option<Value> {
    let plugin = (!caller.is_standalone).then(|| "compose".into());
    let words = plugin
        .into_iter()
        .chain(global.into_words())
        .chain(["--profile=*", "config", "--format=json"].map(String::from));
    serde_json::from_str(&caller.ask(&Vec::from_iter(words), unset)?).ok()
}
