//! Driver `docker_cli`: translates the keys of kitchen-docker_cli into those of `docker`.

use banquet_sdk::lenient::Texts;
use banquet_sdk::{Context, Result, Section};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::config::values::Variables;

/// Keys of kitchen-docker_cli that the driver `docker` lacks, or reads in another way.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Keys {
    /// Commands to run on the image before it is used, each a `RUN` line.
    #[schemars(skip)]
    run_command: Texts,
    /// Variables of the image, each an `ENV` line.
    environment: Variables,
    /// Variables for the Dockerfile as a template: `<%= @NAME %>`.
    dockerfile_vars: serde_json::Map<String, Value>,
    /// Changes the default of `prepare` to false.
    skip_preparation: bool,
    /// The opposite of `use_cache`.
    no_cache: bool,
    /// If true, the same as `pull: always`.
    build_pull: bool,
    /// The same as `instance_name`.
    container_name: Option<String>,
    /// Give the container the name of the instance.
    instance_container_name: bool,
    /// The same as `ports`.
    #[schemars(extend("x-quantity" = "port"))]
    publish: Texts,
    /// The same as `links`.
    link: Texts,
    /// The same as `cpu`.
    cpu_shares: Option<i64>,
}

/// Keys of kitchen-docker_cli that change nothing here.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct UnneededKeys {
    /// Without effect: the host name is the name of the instance anyway.
    instance_host_name: Value,
    /// Without effect: only containers that the kitchen created are removed.
    destroy_container_name: Value,
    /// Without effect: the transport is `docker_cli` by default.
    transport: Value,
}

pub fn translate(cx: &Context, section: &mut Section) -> Result<()> {
    let keys: Keys = section.parse()?;
    let values = &mut section.values;
    values.shift_remove("run_command");
    let own_name = keys
        .instance_container_name
        .then(|| cx.identity.instance.clone());
    let translated = [
        ("use_cache", json!(keys.no_cache.then_some(false))),
        ("pull", json!(keys.build_pull.then_some("always"))),
        ("instance_name", json!(keys.container_name.or(own_name))),
        ("cpu", json!(keys.cpu_shares)),
        ("build_context", json!(false)),
        ("tty", json!(true)),
    ];
    for (key, value) in translated.into_iter().filter(|(_, value)| !value.is_null()) {
        values.entry(key).or_insert(value);
    }
    let mut lines = Vec::new();
    if !values.contains_key("dockerfile") {
        // The order of the file matters: a value can use an earlier variable.
        let written = values.get("environment").and_then(Value::as_object);
        let mut variables: Vec<_> = keys.environment.0.iter().collect();
        variables
            .sort_by_key(|(name, _)| written.and_then(|it| it.keys().position(|key| key == *name)));
        lines.extend(
            variables
                .iter()
                .map(|(name, value)| format!("ENV {name}={}", json!(value))),
        );
        lines.extend(
            keys.run_command
                .0
                .iter()
                .map(|command| format!("RUN {command}")),
        );
    }
    let lists = [
        ("intermediate_instructions", lines),
        ("ports", keys.publish.0),
        ("links", keys.link.0),
    ];
    for (key, more) in lists {
        let mut list = Texts::deserialize(values.get(key).unwrap_or(&Value::Null))
            .unwrap_or_default()
            .0;
        list.extend(more);
        values.insert(key.into(), json!(list));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::config::flavor::Flavor;
    use crate::config::spec::Spec;
    use crate::config::spec::tests::context;

    #[test]
    fn keys_are_translated() {
        let cx = context(json!({
            "run_command": ["touch $B"], "environment": {"B": "/b", "A": "$B/\"a\""},
            "publish": "8080:80", "link": ["db:db"], "instance_container_name": true,
            "no_cache": true, "cpu_shares": 512, "memory_limit": "1k",
        }));
        let spec = Spec::of(&cx, Flavor::Cli).unwrap();
        let lines = [r#"ENV B="/b""#, r#"ENV A="$B/\"a\"""#, "RUN touch $B"];
        assert_eq!(spec.intermediate_instructions.0, lines);
        assert_eq!(spec.run_command, None);
        assert_eq!(spec.all_ports(), ["8080:80"]);
        assert_eq!(spec.links.0, ["db:db"]);
        assert_eq!(spec.instance_name.as_deref(), Some("web-debian"));
        assert_eq!((spec.use_cache, spec.cpu), (Some(false), Some(512)));
        assert_eq!(spec.memory.map(|it| it.0), Some(1024));
    }
}
