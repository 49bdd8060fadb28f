//! `run_options` and `build_options` of kitchen-docker: words for Docker's command line. There is
//! none here, so each becomes a setting of the section, or a field of what the engine is asked.

use banquet_sdk::{Error, Result, Section};
use banquet_system::text::unquoted;
use serde_json::{Map, Value, json};

/// Other names of keys, as kitchen-docker and kitchen-dokken have them.
pub const ALIASES: [(&str, &str); 7] = [
    ("network_mode", "network"),
    ("extra_hosts", "add_host"),
    ("pid_one_command", "run_command"),
    ("command", "run_command"),
    ("memory_limit", "memory"),
    ("user_ns_mode", "userns_mode"),
    ("docker_host_url", "socket"),
];

/// An option, and its short form.
type Known = (&'static str, Option<char>, To);

/// What an option sets.
#[derive(Clone, Copy, Debug)]
enum To {
    /// A further item of this key; the character stands between name and value in its items.
    Item(&'static str, char),
    /// This key, as text.
    Text(&'static str),
    /// This key, as a number.
    Number(&'static str),
    /// This key, as true or false.
    Switch(&'static str),
    /// This key, as the opposite.
    Not(&'static str),
    /// A field of the container, by its JSON pointer in the engine's API.
    Field(&'static str, Form),
    /// `network` the first time, then a further item of `networks`.
    Network,
    /// Nothing that would matter here; whether it has a value.
    Nothing(bool),
}

/// How the engine's API writes a field.
#[derive(Clone, Copy, Debug)]
enum Form {
    Text,
    Number,
    Switch,
    List,
    Map,
    RestartPolicy,
}

/// A field of the container's `HostConfig`.
macro_rules! host {
    ($name:literal, $form:ident) => {
        To::Field(concat!("/HostConfig/", $name), Form::$form)
    };
}

/// Options of `docker run`.
const RUN: [Known; 62] = [
    ("add-host", None, To::Item("add_host", ':')),
    ("cap-add", None, To::Item("cap_add", ' ')),
    ("cap-drop", None, To::Item("cap_drop", ' ')),
    ("cgroupns", None, To::Text("cgroupns")),
    ("cpu-shares", Some('c'), To::Number("cpu")),
    ("cpus", None, To::Number("cpus")),
    ("cpuset-cpus", None, host!("CpusetCpus", Text)),
    ("detach", Some('d'), To::Nothing(false)),
    ("device", None, To::Item("devices", ' ')),
    ("dns", None, To::Item("dns", ' ')),
    ("dns-opt", None, host!("DnsOptions", List)),
    ("dns-option", None, host!("DnsOptions", List)),
    ("dns-search", None, To::Item("dns_search", ' ')),
    ("domainname", None, To::Field("/Domainname", Form::Text)),
    ("entrypoint", None, To::Text("entrypoint")),
    ("env", Some('e'), To::Item("env", '=')),
    ("env-file", None, To::Item("env_file", ' ')),
    ("expose", None, To::Item("expose", ' ')),
    ("gpus", None, To::Text("gpus")),
    ("group-add", None, host!("GroupAdd", List)),
    ("hostname", Some('h'), To::Text("hostname")),
    ("init", None, To::Switch("init")),
    ("interactive", Some('i'), To::Switch("interactive")),
    ("ip", None, To::Text("ip")),
    ("ip6", None, To::Text("ip6")),
    ("ipc", None, host!("IpcMode", Text)),
    ("isolation", None, To::Text("isolation")),
    ("label", Some('l'), To::Item("labels", '=')),
    ("link", None, To::Item("links", ' ')),
    ("memory", Some('m'), To::Text("memory")),
    ("mount", None, To::Item("mount", ' ')),
    ("name", None, To::Text("instance_name")),
    ("net", None, To::Network),
    ("net-alias", None, To::Item("hostname_aliases", ' ')),
    ("network", None, To::Network),
    ("network-alias", None, To::Item("hostname_aliases", ' ')),
    ("oom-kill-disable", None, host!("OomKillDisable", Switch)),
    ("oom-score-adj", None, host!("OomScoreAdj", Number)),
    ("pid", None, host!("PidMode", Text)),
    ("pids-limit", None, host!("PidsLimit", Number)),
    ("platform", None, To::Text("docker_platform")),
    ("privileged", None, To::Switch("privileged")),
    ("publish", Some('p'), To::Item("ports", ' ')),
    ("publish-all", Some('P'), To::Switch("publish_all")),
    ("pull", None, To::Text("pull")),
    ("read-only", None, host!("ReadonlyRootfs", Switch)),
    ("restart", None, host!("RestartPolicy", RestartPolicy)),
    ("rm", None, host!("AutoRemove", Switch)),
    ("runtime", None, host!("Runtime", Text)),
    ("security-opt", None, To::Item("security_opt", ' ')),
    ("shm-size", None, To::Text("shm_size")),
    ("stop-signal", None, To::Text("stop_signal")),
    (
        "stop-timeout",
        None,
        To::Field("/StopTimeout", Form::Number),
    ),
    ("sysctl", None, host!("Sysctls", Map)),
    ("tmpfs", None, To::Item("tmpfs", ':')),
    ("tty", Some('t'), To::Switch("tty")),
    ("ulimit", None, To::Item("ulimits", '=')),
    ("user", Some('u'), To::Field("/User", Form::Text)),
    ("userns", None, To::Text("userns_mode")),
    ("volume", Some('v'), To::Item("volume", ' ')),
    ("volumes-from", None, To::Item("volumes_from", ' ')),
    ("workdir", Some('w'), To::Field("/WorkingDir", Form::Text)),
];

/// Options of `docker build`.
const BUILD: [Known; 10] = [
    ("build-arg", None, To::Item("build_args", '=')),
    ("force-rm", None, To::Nothing(false)),
    ("network", None, To::Text("build_network")),
    ("no-cache", None, To::Not("use_cache")),
    ("platform", None, To::Text("docker_platform")),
    ("progress", None, To::Nothing(true)),
    ("pull", None, To::Switch("pull")),
    ("quiet", Some('q'), To::Nothing(false)),
    ("rm", None, To::Nothing(false)),
    ("target", None, To::Text("build_target")),
];

/// Fields of the container that no key of the section has, by their JSON pointers.
pub type Fields = Vec<(&'static str, Value)>;

/// Puts what `run_options` and `build_options` say into the other keys of the section; gives the
/// fields that no key has. As on a command line, the last one of an option counts,
/// unless the option can be repeated.
pub fn unfold(section: &mut Section) -> Result<Fields> {
    let mut fields = Fields::new();
    let tables = [("run_options", &RUN[..]), ("build_options", &BUILD[..])];
    for (key, table) in tables {
        let Some(options) = section.values.shift_remove(key) else {
            continue;
        };
        let wrong = |message| Error::config(format!("/{key}"), message);
        let words = words(&options).map_err(wrong)?;
        if words.is_empty() {
            continue;
        }
        for (alias, key) in ALIASES {
            if let Some(value) = section.values.shift_remove(alias) {
                section.values.insert(key.into(), value);
            }
        }
        let mut has_network = false;
        for (mut to, value) in read(words, table).map_err(wrong)? {
            if matches!(to, To::Network) && std::mem::replace(&mut has_network, true) {
                to = To::Item("networks", ' ');
            }
            set(to, value, &mut section.values, &mut fields).map_err(wrong)?;
        }
    }
    Ok(fields)
}

/// The words that kitchen-docker makes of a text, a list or a map (its cli_helper.rb).
fn words(options: &Value) -> Result<Vec<String>, String> {
    match options {
        Value::Null => Ok(Vec::new()),
        Value::Array(all) => {
            let all: Result<Vec<_>, _> = all.iter().map(words).collect();
            Ok(all?.concat())
        }
        Value::Object(map) => {
            let mut all = Vec::new();
            for (name, value) in map {
                let name = name.replace('_', "-");
                let values = match value {
                    Value::Null => &[],
                    Value::Array(values) => values.as_slice(),
                    one => std::slice::from_ref(one),
                };
                all.extend(values.iter().map(|it| format!("--{name}={}", unquoted(it))));
            }
            Ok(all)
        }
        one => shell_words::split(&unquoted(one)).map_err(|error| error.to_string()),
    }
}

/// The options in `words`, each with its value.
fn read(words: Vec<String>, table: &[Known]) -> Result<Vec<(To, String)>, String> {
    let mut all = Vec::new();
    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        if let Some(long) = word.strip_prefix("--") {
            let (name, value) = match long.split_once('=') {
                Some((name, value)) => (name, Some(value.to_owned())),
                None => (long, None),
            };
            let known = table.iter().find(|known| known.0 == name);
            let to = known.ok_or_else(|| unknown(&word, table))?.2;
            let value = value.or_else(|| if is_switch(to) { on() } else { words.next() });
            all.push((to, value.ok_or_else(|| format!("`{word}` has no value"))?));
            continue;
        }
        let letters = word.strip_prefix('-').filter(|letters| !letters.is_empty());
        let mut letters = letters.ok_or_else(|| format!("`{word}` is no option"))?;
        // `-it`, `-v /a:/b` and `-v/a:/b`.
        while let Some(letter) = letters.chars().next() {
            letters = &letters[letter.len_utf8()..];
            let known = table.iter().find(|known| known.1 == Some(letter));
            let to = known.ok_or_else(|| unknown(&word, table))?.2;
            let value = match (is_switch(to), letters) {
                (true, _) => on(),
                (false, "") => words.next(),
                (false, rest) => {
                    letters = "";
                    Some(rest.trim_start_matches('=').to_owned())
                }
            };
            all.push((to, value.ok_or_else(|| format!("`{word}` has no value"))?));
        }
    }
    Ok(all)
}

fn restart_policy(text: &str) -> Result<Value, String> {
    let (name, attempts) = text.split_once(':').unwrap_or((text, "0"));
    match (name, attempts.parse::<u32>()) {
        ("on-failure", Ok(count)) | ("no" | "always" | "unless-stopped", Ok(count @ 0)) => {
            Ok(json!({"Name": name, "MaximumRetryCount": count}))
        }
        _ => Err(format!(
            "`{text}` is not a restart policy: use no, always, unless-stopped or on-failure[:COUNT]"
        )),
    }
}

fn on() -> Option<String> {
    Some("true".into())
}

fn is_switch(to: To) -> bool {
    matches!(
        to,
        To::Switch(_) | To::Not(_) | To::Nothing(false) | To::Field(_, Form::Switch)
    )
}

fn unknown(word: &str, table: &[Known]) -> String {
    let name = word.split('=').next().unwrap_or(word);
    let names: Vec<&str> = table.iter().map(|known| known.0).collect();
    format!(
        "`{name}` cannot be handed to the engine here. These can: {}",
        names.join(", ")
    )
}

fn set(
    to: To,
    value: String,
    section: &mut Map<String, Value>,
    fields: &mut Fields,
) -> Result<(), String> {
    match to {
        To::Item(key, between) => {
            let there = section.remove(key).unwrap_or_default();
            section.insert(key.into(), with_item(there, between, value));
        }
        To::Text(key) => drop(section.insert(key.into(), json!(value))),
        To::Number(key) | To::Switch(key) => drop(section.insert(key.into(), json(&value)?)),
        To::Not(key) => drop(section.insert(key.into(), json!(json(&value)? == json!(false)))),
        To::Network => drop(section.insert("network".into(), json!(value))),
        To::Nothing(_) => {}
        To::Field(pointer, form) => field(fields, pointer, form, value)?,
    }
    Ok(())
}

/// A number, true or false.
fn json(value: &str) -> Result<Value, String> {
    let whole = value.parse::<i64>().map(Value::from);
    let read = whole.or_else(|_| value.parse::<bool>().map(Value::from));
    read.or_else(|_| value.parse::<f64>().map(Value::from))
        .map_err(|_| format!("`{value}` is neither a number nor true or false"))
}

/// What a key holds (nothing, one, a list or a map) as a list with one more item.
fn with_item(there: Value, between: char, item: String) -> Value {
    let mut items = match there {
        Value::Null => Vec::new(),
        Value::Array(items) => items,
        Value::Object(map) => map
            .iter()
            .map(|(name, value)| json!(format!("{name}{between}{}", unquoted(value))))
            .collect(),
        one => vec![one],
    };
    items.push(item.into());
    items.into()
}

fn field(fields: &mut Fields, at: &'static str, form: Form, value: String) -> Result<(), String> {
    let there = fields.iter().position(|(pointer, _)| *pointer == at);
    let there = there.map(|index| fields.remove(index).1);
    let value = match form {
        Form::Text => json!(value),
        Form::RestartPolicy => restart_policy(&value)?,
        Form::Number | Form::Switch => json(&value)?,
        Form::List => with_item(there.unwrap_or_default(), ' ', value),
        Form::Map => {
            let (name, value) = value
                .split_once('=')
                .ok_or_else(|| format!("`{value}` is no NAME=VALUE"))?;
            let mut map = there.unwrap_or_else(|| json!({}));
            map[name] = json!(value);
            map
        }
    };
    fields.push((at, value));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::settings::Settings;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "tests write `json!` in place"
    )]
    fn unfolded(values: Value) -> Result<(Value, Fields)> {
        let mut section = Section {
            values: values.as_object().cloned().unwrap_or_default(),
            ..Section::default()
        };
        let fields = unfold(&mut section)?;
        Ok((Value::Object(section.values), fields))
    }

    #[test]
    fn texts_lists_and_maps_are_options() {
        let wanted = json!({
            "tmpfs": ["/run", "/tmp:exec"], "env": ["A=1", "container=docker"],
            "stop_signal": "SIGRTMIN+3", "cpus": 0.8, "tty": true, "interactive": true,
        });
        let before = json!({"env": {"A": 1}, "tmpfs": "/run"});
        for options in [
            json!("--tmpfs /tmp:exec -e container=docker --stop-signal=SIGRTMIN+3 --cpus=0.8 -it"),
            json!({
                "tmpfs": ["/tmp:exec"], "env": "container=docker", "stop_signal": "SIGRTMIN+3",
                "cpus": 0.8, "tty": true, "interactive": true,
            }),
            json!([{"tmpfs": "/tmp:exec"}, "-econtainer=docker", "--stop-signal 'SIGRTMIN+3' --cpus .8 -it"]),
        ] {
            let mut section = before.clone();
            section["run_options"] = options.clone();
            let (section, fields) = unfolded(section).unwrap();
            assert_eq!(section, wanted, "{options}");
            assert!(fields.is_empty());
        }
    }

    #[test]
    fn what_no_key_has_is_a_field_of_the_container() {
        let options =
            json!("--sysctl a.b=1 --sysctl c=2 --ipc host --read-only --group-add 7 -u app");
        let (section, mut fields) = unfolded(json!({"run_options": options})).unwrap();
        assert_eq!(section, json!({}));
        fields.sort_by_key(|field| field.0);
        let wanted = [
            ("/HostConfig/GroupAdd", json!(["7"])),
            ("/HostConfig/IpcMode", json!("host")),
            ("/HostConfig/ReadonlyRootfs", json!(true)),
            ("/HostConfig/Sysctls", json!({"a.b": "1", "c": "2"})),
            ("/User", json!("app")),
        ];
        assert_eq!(fields, wanted);
    }

    #[test]
    fn every_field_is_one_of_the_engine() {
        let identity = banquet_sdk::Identity {
            project: "p".into(),
            cluster: None,
            instance: "web".into(),
            suite: "web".into(),
            platform: "debian".into(),
            run: "r".into(),
        };
        for (name, _, to) in RUN {
            let To::Field(pointer, form) = to else {
                continue;
            };
            let value = match form {
                Form::Text => json!("a"),
                Form::Number => json!(1),
                Form::Switch => json!(true),
                Form::List => json!(["a"]),
                Form::Map => json!({"a": "1"}),
                Form::RestartPolicy => restart_policy("on-failure:3").unwrap(),
            };
            let settings = Settings {
                fields: vec![(pointer, value.clone())],
                ..Settings::default()
            };
            let body = json!(crate::containers::container::body(
                &settings, &identity, "i", None
            ));
            assert_eq!(body.pointer(pointer), Some(&value), "{name}");
        }
    }

    #[test]
    fn options_of_the_build() {
        let options = json!({"build-arg": ["A=1"], "no-cache": true, "network": "host"});
        let (section, _) = unfolded(json!({"build_options": options})).unwrap();
        let wanted = json!({"build_args": ["A=1"], "use_cache": false, "build_network": "host"});
        assert_eq!(section, wanted);
    }

    #[test]
    fn another_name_of_a_key_gives_way() {
        let section = json!({"network_mode": "lan", "run_options": "--network host"});
        assert_eq!(unfolded(section).unwrap().0, json!({"network": "host"}));
    }

    #[test]
    fn what_cannot_be_is_named() {
        for (options, part) in [
            ("--log-driver=none", "`--log-driver` cannot be handed"),
            ("-z", "`-z` cannot be handed"),
            ("image", "`image` is no option"),
            ("--env", "`--env` has no value"),
            ("--cpus=many", "`many` is neither"),
            ("--env 'A", "missing closing quote"),
        ] {
            let error = unfolded(json!({"run_options": options})).unwrap_err();
            assert_eq!(error.key.as_deref(), Some("/run_options"));
            assert!(error.message.contains(part), "{error}");
        }
    }
}
