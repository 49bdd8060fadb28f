//! The top level of a Compose file.

use std::collections::BTreeMap;

use banquet_sdk::{Error, ErrorKind, Result};
use serde_json::{Value, json};

use super::Named;
use super::mounts::FileSource;
use super::service::Definition;

keys! {
    /// A whole project.
    Model {
        name: String,
        services: Named<Definition>,
        networks: Named<Resource>,
        volumes: Named<Resource>,
        secrets: Named<FileSource>,
        configs: Named<FileSource>,
        models: Named<Value>,
        #[serde(rename = "x-kitchen")]
        kitchen: Extension,
    }
}

keys! {
    /// A network or a volume.
    Resource {
        /// Its name on the engine.
        name: String,
        driver: String,
        driver_opts: Named<String>,
        external: bool,
        labels: Named<String>,
    }
}

keys! {
    /// The kitchen's own facts in the file of a cluster.
    Extension {
        /// The version of these facts. A file without one has version 1.
        format: u64,
        /// The run that has created the cluster. With other labels, Compose would create networks and volumes again.
        run: String,
        /// The instance of each member.
        instances: BTreeMap<String, String>,
        /// The private copies of mounts, as JSON.
        copies: String,
        /// The words of the release that a member got last.
        release: Vec<String>,
        /// Whether all releases take turns in one set of mounted files and built images, as on a server.
        has_one_checkout: bool,
        /// In the file for a command that upgrades: the words of the release that it replaces.
        replaced_release: Vec<String>,
    }
}

impl Model {
    /// Reads the content of a resolved Compose file.
    pub fn from_json(mut json: Value) -> Result<Self> {
        replace_in_texts(&mut json, "$$", "$");
        serde_json::from_value(json).map_err(|error| {
            // The message of the parser can quote a secret.
            let text = error.to_string();
            let (_, expected) = text.rsplit_once(", expected").unwrap_or_default();
            let message = format!("the Compose project has a value that is not{expected}");
            Error::new(ErrorKind::Config, message)
        })
    }

    /// The content of a file that Compose reads as this model.
    pub fn to_json(&self) -> Value {
        let mut json = json!(self);
        replace_in_texts(&mut json, "$", "$$");
        json
    }

    /// The service that has the container `name`, and the index of that replica.
    pub fn find_service_of_container(&self, name: &str) -> Option<(&str, usize)> {
        self.services.iter().find_map(|(service, definition)| {
            let number: usize = match &definition.container_name {
                Some(written) => (written == name).then_some(1)?,
                None => {
                    let number = name.strip_prefix(&format!("{}-{service}-", self.name))?;
                    number.parse().ok()?
                }
            };
            Some((service.as_str(), number.checked_sub(1)?))
        })
    }

    /// The service whose network stack `service` uses, if it has none of its own.
    pub fn find_network_owner(&self, service: &str) -> Option<&str> {
        let find_next = |name: &str| {
            let mode = self.services.get(name)?.network_mode.as_ref()?;
            mode.strip_prefix("service:")
        };
        let owners = std::iter::successors(find_next(service), |owner| find_next(owner));
        // Compose refuses cycles. The limit is for a stored file that was edited.
        owners.take(self.services.len()).last()
    }

    /// The services that use the network stack of `owner`.
    pub fn list_sidecars(&self, owner: &str) -> Vec<&str> {
        let names = self.services.keys().map(String::as_str);
        names
            .filter(|name| self.find_network_owner(name) == Some(owner))
            .collect()
    }

    /// Adds the services, resources and other keys that only `other` has.
    pub fn add_missing(&mut self, other: &Self) {
        add_missing(&mut self.services, &other.services);
        add_missing(&mut self.networks, &other.networks);
        add_missing(&mut self.volumes, &other.volumes);
        add_missing(&mut self.secrets, &other.secrets);
        add_missing(&mut self.configs, &other.configs);
        add_missing(&mut self.models, &other.models);
        for (key, value) in &other.other {
            self.other.entry(key).or_insert_with(|| value.clone());
        }
    }
}

impl Resource {
    /// Whether Compose creates this volume on the engine's own disk.
    pub fn is_plain_volume(&self) -> bool {
        !self.external && self.driver_opts.is_empty() && self.has_local_driver()
    }

    pub(in crate::compose) fn has_local_driver(&self) -> bool {
        ["", "local"].contains(&self.driver.as_str())
    }

    /// Its name on the engine. `key` is the one in the file.
    pub fn engine_name<'a>(&'a self, key: &'a str) -> &'a str {
        if self.name.is_empty() {
            key
        } else {
            &self.name
        }
    }

    /// A network or volume that Compose neither creates nor removes.
    pub fn existing(name: &str) -> Self {
        Self {
            name: name.into(),
            external: true,
            ..Self::default()
        }
    }
}

fn add_missing<T: Clone>(own: &mut Named<T>, other: &Named<T>) {
    for (name, value) in other {
        own.entry(name.clone()).or_insert_with(|| value.clone());
    }
}

fn replace_in_texts(value: &mut Value, from: &str, to: &str) {
    match value {
        Value::String(text) => *text = text.replace(from, to),
        Value::Array(list) => {
            for item in list {
                replace_in_texts(item, from, to);
            }
        }
        Value::Object(map) => {
            for item in map.values_mut() {
                replace_in_texts(item, from, to);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_keys_and_dollar_signs_survive() {
        let file = json!({"x-own": "$$a", "services": {"web": {
            "command": [],
            "environment": {"PRICE": "5 $$US", "UNSET": null},
            "networks": {"default": null},
            "volumes": [{"type": "bind", "source": "/$$x", "target": "/x", "bind": {"selinux": "z"}}],
            "new_key": {"text": "$$$$"},
        }}});
        let model = Model::from_json(file.clone()).unwrap();
        assert_eq!(model.services["web"].volumes[0].source, "/$x");
        assert_eq!(model.to_json(), file);
    }

    #[test]
    fn value_of_a_wrong_type_is_not_quoted() {
        let file = json!({"services": {"web": {"volumes": "hunter2"}}});
        let message = Model::from_json(file).unwrap_err().message;
        assert!(message.ends_with("is not a sequence"), "{message}");
    }
}
