//! The output `kitchen_members`, and the keys that the driver keeps in the state of an instance.

use std::sync::LazyLock;

use banquet_sdk::{Context, Error, Result, State, lenient};
use banquet_sdk_tools::provider::power_commands::{MACHINE_ID, POWER};
use banquet_system::files;
use regex::Regex;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::NAME;
use crate::deployment::place::Place;
use crate::deployment::record::Record;
use crate::settings::Module;
use crate::sources;

pub(crate) const WORKSPACE: &str = "terraform_workspace";
/// The keys of kitchen-terraform, which its users' tests read from the state file.
pub(crate) const OUTPUTS: &str = "kitchen_terraform_outputs";
pub(crate) const VARIABLES: &str = "kitchen_terraform_variables";

const MEMBERS: &str = "kitchen_members";
const EXAMPLE: &str = "`kitchen help terraform` has an example of the output `kitchen_members`.";

/// An entry of the output.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Login {
    address: String,
    host: Option<String>,
    #[serde(default, deserialize_with = "lenient::port")]
    port: Option<u16>,
    username: Option<String>,
    password: Option<String>,
    ssh_key: Option<String>,
    id: Option<lenient::Text>,
}

/// Whether `create` applies the module to get a machine. Otherwise the module itself is under test.
pub(crate) fn creates_machines(cx: &Context) -> bool {
    let declares_members = || Module::from_context(cx).is_ok_and(|it| declares_members(cx, &it));
    cx.plugins.provisioner != NAME || (cx.identity.cluster.is_some() && declares_members())
}

/// The plan needs the answer before any `init`, so this reads the files. It also works
/// if they have a syntax error.
fn declares_members(cx: &Context, module: &Module) -> bool {
    static DECLARATION: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = format!(r#"(?m)^\s*output\s+"?{MEMBERS}"?\s*\{{|"{MEMBERS}"\s*:"#);
        Regex::new(&pattern).expect("a valid pattern")
    });
    sources::configuration_files(&module.path(&cx.root))
        .filter_map(|path| sources::read(&path))
        .any(|source| DECLARATION.is_match(&source))
}

fn entry<'a>(record: &'a Record, suite: &str) -> Option<&'a Value> {
    let members = record.outputs.as_ref()?.get(MEMBERS)?;
    members["value"].get(suite).filter(|it| !it.is_null())
}

fn login(record: &Record, suite: &str) -> Result<Login> {
    let wrong = |problem: String| Error::unsupported(problem).hint(EXAMPLE);
    let Some(members) = record.outputs.as_ref().and_then(|it| it.get(MEMBERS)) else {
        let problem = format!(
            "the module in {} has no output `{MEMBERS}`",
            record.module.name()
        );
        let hint = "To test a module that creates no machine, set `provisioner: terraform`.";
        return Err(wrong(problem).hint(hint));
    };
    let Some(entry) = entry(record, suite) else {
        let keys = members["value"]
            .as_object()
            .map(|it| Vec::from_iter(it.keys().cloned()));
        let keys = keys.map_or("it is not a map".into(), |it| {
            format!("it has [{}]", it.join(", "))
        });
        return Err(wrong(format!(
            "the output `{MEMBERS}` has no key `{suite}`: {keys}"
        )));
    };
    parse_login(entry).map_err(|it| wrong(format!("`{suite}` in the output `{MEMBERS}`: {it}")))
}

/// The error quotes no value, which could be a password.
fn parse_login(entry: &Value) -> Result<Login, String> {
    let entry = entry.as_object().ok_or("it is not a map")?;
    if entry
        .get("address")
        .and_then(Value::as_str)
        .is_none_or(str::is_empty)
    {
        return Err("`address` must be a text that is not empty".into());
    }
    let is_wrong = |(key, value): &(&String, &Value)| {
        lenient::from_value::<Login>(json!({"address": "", *key: value})).is_err()
    };
    lenient::from_value(entry.clone().into()).map_err(|_| {
        let key = entry.iter().find(is_wrong).map_or("", |it| it.0);
        format!("`{key}` is unknown or has the wrong type. The keys are address, host, port, username, password, ssh_key and id")
    })
}

/// Whether the output has a valid entry for each suite of the last apply.
pub(crate) fn are_listed(record: &Record) -> bool {
    record
        .applied
        .suites
        .iter()
        .all(|it| login(record, it).is_ok())
}

/// The suites that exist before and after an apply, and whose entries differ.
pub(crate) fn list_changed(before: &Record, after: &Record) -> Vec<String> {
    let has_changed = |suite: &&String| {
        entry(before, suite)
            .zip(entry(after, suite))
            .is_some_and(|(old, new)| old != new)
    };
    after
        .applied
        .suites
        .iter()
        .filter(has_changed)
        .cloned()
        .collect()
}

/// Fails if the module has kept a machine, so that a failover test would prove nothing.
pub(crate) fn require_absent(record: &Record, suites: &[String]) -> Result<()> {
    match suites.iter().find(|it| entry(record, it).is_some()) {
        Some(suite) => Err(Error::unsupported(format!(
            "the module still has `{suite}` in the output `{MEMBERS}`"
        ))
        .hint(
            "To destroy single members, create the machines with `for_each = var.kitchen_suites`.",
        )),
        None => Ok(()),
    }
}

/// Copies the results of the last apply into `state`. The login is optional unless `needs_machine`.
pub(crate) fn update_state(
    cx: &Context,
    (place, record): (&Place, &Record),
    state: &mut State,
    needs_machine: bool,
) -> Result<()> {
    state.set(WORKSPACE, record.workspace.clone());
    let Some(mut outputs) = record.outputs.clone() else {
        return Ok(());
    };
    // Its passwords are masked by their key. Addresses and ports must stay readable.
    if let Some(Value::Object(members)) = outputs.get_mut(MEMBERS) {
        members.insert("sensitive".into(), false.into());
    }
    state.set(OUTPUTS, outputs);
    state.set(VARIABLES, record.applied.variables.values());
    let suite = &cx.identity.suite;
    // A machine that is off may have no address.
    let is_on = state.get(POWER).is_none();
    let is_member = place.is_shared && record.applied.suites.contains(suite);
    let is_offered = entry(record, suite).is_some() && cx.plugins.transport != NAME;
    if needs_machine || (is_on && (is_member || is_offered)) {
        let login = login(record, suite)?;
        set_login(cx, (place, record), login, state);
    }
    Ok(())
}

fn set_login(cx: &Context, (place, record): (&Place, &Record), login: Login, state: &mut State) {
    let ssh_key = match &login.ssh_key {
        Some(file) => Some(files::locate(file, &record.module.path(&cx.root))),
        // The state would win over the transport's own key.
        None if cx.transport_setting("ssh_key").is_some() => None,
        None if cx.transport.is_none() && state.get("ssh_key").is_none() => None,
        None => Some(place.private_key()),
    };
    let id = login.id.map(|it| it.0);
    if state.str("address") != Some(&login.address) || state.str(MACHINE_ID) != id.as_deref() {
        // The kitchen asks a new machine for it.
        state.remove("host_name");
    }
    let values = [
        (
            "hostname",
            json!(login.host.as_ref().unwrap_or(&login.address)),
        ),
        ("address", json!(login.address)),
        ("port", json!(login.port)),
        ("username", json!(login.username)),
        ("password", json!(login.password)),
        ("ssh_key", json!(ssh_key.map(|it| it.display().to_string()))),
        (MACHINE_ID, json!(id)),
    ];
    for (key, value) in values {
        if value.is_null() {
            state.remove(key);
        } else {
            state.set(key, value);
        }
    }
}

/// The value of each output in `state`.
pub(crate) fn output_values(state: &State) -> Map<String, Value> {
    let outputs = state
        .get(OUTPUTS)
        .and_then(Value::as_object)
        .into_iter()
        .flatten();
    outputs
        .map(|(name, output)| (name.clone(), output["value"].clone()))
        .collect()
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};

    use super::*;

    fn context(root: &std::path::Path) -> Context {
        Context::for_tests(Identity::for_tests(), root.into(), Section::default())
    }

    fn update(members: &Value) -> Result<State> {
        let cx = context("/project".as_ref());
        let place = Place::of_instance(&cx);
        let mut record = Record::new(&cx, &place, Module::from_context(&cx).unwrap());
        let output = json!({"sensitive": true, "type": "object", "value": members});
        record.outputs = Some(Map::from_iter([(MEMBERS.into(), output)]));
        let mut state = State::in_memory();
        update_state(&cx, (&place, &record), &mut state, true).map(|()| state)
    }

    #[test]
    fn the_transport_gets_the_host_and_the_peers_get_the_address() {
        let login = json!({"address": "10.0.0.2", "host": "192.0.2.1", "port": "5986", "password": "p", "id": 7, "username": null});
        let state = update(&json!({"s": login})).unwrap();
        let values = [
            "hostname", "address", "port", "password", MACHINE_ID, "username",
        ]
        .map(|it| state.get(it));
        assert_eq!(
            json!(values),
            json!(["192.0.2.1", "10.0.0.2", 5986, "p", "7", null])
        );
    }

    #[test]
    fn a_wrong_entry_is_named_without_its_values() {
        for (members, problem) in [
            (json!(["s"]), "has no key `s`: it is not a map"),
            (json!({"t": {}}), "has no key `s`: it has [t]"),
            (json!({"s": {"host": "h"}}), "`address` must be"),
            (json!({"s": {"address": ""}}), "`address` must be"),
            (
                json!({"s": {"address": "a", "user": "u"}}),
                "`user` is unknown",
            ),
            (
                json!({"s": {"address": "a", "port": "hunter22"}}),
                "`port` is unknown or has the wrong type",
            ),
        ] {
            let message = update(&members).unwrap_err().message;
            assert!(
                message.contains(problem) && !message.contains("hunter22"),
                "{message}"
            );
        }
    }

    #[test]
    fn a_comment_does_not_declare_members() {
        let root = tempfile::tempdir().unwrap();
        let cx = context(root.path());
        for (source, expected) in [
            ("# output \"kitchen_members\" {}", false),
            ("\noutput \"kitchen_members\" {\n}", true),
        ] {
            std::fs::write(root.path().join("main.tf"), source).unwrap();
            assert_eq!(
                declares_members(&cx, &Module::from_context(&cx).unwrap()),
                expected
            );
        }
    }
}
