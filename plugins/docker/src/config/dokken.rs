//! Driver `dokken`: the driver `docker` with the options of kitchen-dokken.

use banquet_sdk::{Context, Section, lenient};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

/// Keys of kitchen-dokken's driver that driver `docker` does not have (driver/dokken.rb).
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Keys {
    /// Image with Chef or Cinc in a volume; default: `chef/chef`, and `cincproject/cinc` where the
    /// provisioner's `product_name` is `cinc`.
    pub chef_image: Option<String>,
    /// The tag of `chef_image`; default: `latest`.
    pub chef_version: Option<banquet_sdk::lenient::Text>,
    /// Whether `chef_image` is pulled at every creation; default: true.
    pub pull_chef_image: Option<bool>,
    /// Without effect: a request is repeated only if the engine is busy.
    pub api_retries: Value,
    /// Without effect: files go through the engine.
    pub data_image: Value,
    /// Without effect, as `data_image`.
    pub data_ssh_port: Value,
    /// Without effect: the engine is asked.
    pub docker_info: Value,
    /// Without effect: images that are built have names of their own.
    pub image_prefix: Value,
    /// Whether the network of the project has IPv6. The first instance decides.
    pub ipv6: Option<bool>,
    /// The subnet for `ipv6`; default: `2001:db8:1::/64`.
    pub ipv6_subnet: Option<String>,
    /// Without effect: credentials come from the user's Docker configuration.
    pub creds_file: Value,
    /// Without effect, as `creds_file`.
    pub docker_config_creds: Value,
    /// Without effect: uploads have no time limit.
    pub write_timeout: Value,
}

impl Keys {
    /// The IPv6 subnet of the project's network; none without `ipv6`.
    pub fn ipv6_subnet(self) -> Option<String> {
        let subnet = self.ipv6_subnet.unwrap_or_else(|| "2001:db8:1::/64".into());
        (self.ipv6 == Some(true)).then_some(subnet)
    }

    /// The image with Chef. The repository's tag `stable` is called `latest`.
    pub fn image(&self, cx: &Context) -> String {
        let product = cx.provisioner.values.get("product_name");
        let is_cinc = product.and_then(Value::as_str) == Some("cinc");
        let image = self.chef_image.as_deref().unwrap_or(if is_cinc {
            "cincproject/cinc"
        } else {
            "chef/chef"
        });
        let version = self.chef_version.as_ref().map(|version| version.0.as_str());
        let version = version.filter(|version| *version != "stable");
        format!("{image}:{}", version.unwrap_or("latest"))
    }
}

/// The variables that kitchen-dokken gives every container.
pub fn variables() -> impl Iterator<Item = (String, String)> {
    let ci = std::env::var("CI").ok().map(|value| ("CI".into(), value));
    ci.into_iter().chain([("TEST_KITCHEN".into(), "1".into())])
}

/// Adds the defaults of kitchen-dokken, as keys of the driver `docker`.
pub fn add_defaults(cx: &Context, section: &mut Section) {
    let values = &mut section.values;
    // Its own network for all instances of the workstation is the project's or the cluster's here.
    if values.get("network_mode").and_then(Value::as_str) == Some("dokken") {
        values.shift_remove("network_mode");
    }
    let mut default = |key: &str, value: Value| {
        values.entry(key).or_insert(value);
    };
    default("pull_platform_image", json!(true));
    default("image", json!(default_image(&cx.identity.platform)));
    if cx.identity.cluster.is_none() {
        default("hostname", json!("dokken"));
    }
    if values.get("privileged").and_then(lenient::as_bool) == Some(true) {
        values.insert("userns_host".into(), json!(true));
    }
}

/// The image for the name of a platform: `centos-7` is `centos:7`.
pub fn default_image(platform: &str) -> String {
    let mut parts = platform.split('-');
    let name = parts.next().unwrap_or_default();
    let release = parts.next();
    release.map_or(name.to_owned(), |release| format!("{name}:{release}"))
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Result};
    use banquet_sdk_testing::settings as values;

    use super::*;
    use crate::config::flavor::Flavor;
    use crate::config::spec::Spec;

    fn settings(cx: &Context) -> Result<Spec> {
        Spec::of(cx, Flavor::Dokken)
    }

    fn cx(cluster: Option<&str>, section: Value) -> Context {
        let identity = Identity {
            project: "p".into(),
            cluster: cluster.map(Into::into),
            instance: "web-centos-7".into(),
            suite: "web".into(),
            platform: "centos-7".into(),
            run: "r".into(),
        };
        Context::for_tests(identity, "/nowhere".into(), values(section))
    }

    #[test]
    fn defaults_are_those_of_kitchen_dokken() {
        let alone = settings(&cx(None, json!({"network_mode": "dokken", "platform": ""}))).unwrap();
        assert_eq!(alone.image("centos-7"), "centos:7");
        assert_eq!(alone.pull(), crate::config::settings::Pull::Always);
        assert_eq!(alone.host_name("web-centos-7"), "dokken");
        assert_eq!(alone.network, None, "the project's");
        assert_eq!(alone.platform(), None);
        assert_eq!(alone.environment()["TEST_KITCHEN"], "1");
        let member = settings(&cx(Some("app"), json!({"image": "dokken/centos-7"}))).unwrap();
        assert_eq!(member.image("centos-7"), "dokken/centos-7");
        assert_eq!(
            member.host_name("web-centos-7"),
            "web-centos-7",
            "members have different names"
        );
        let own = settings(&cx(
            None,
            json!({"privileged": true, "network_mode": "host"}),
        ))
        .unwrap();
        assert!(own.userns_host && own.network.as_deref() == Some("host"));
    }

    #[test]
    fn chef_comes_from_the_image_that_the_product_has() {
        let image = |section: Value, provisioner: Value| {
            let mut cx = cx(None, section);
            cx.provisioner = std::sync::Arc::new(values(provisioner));
            cx.config::<Keys>().unwrap().image(&cx)
        };
        assert_eq!(image(json!({}), json!({})), "chef/chef:latest");
        assert_eq!(
            image(json!({"chef_version": 18}), json!({"product_name": "cinc"})),
            "cincproject/cinc:18"
        );
        assert_eq!(
            image(
                json!({"chef_image": "a/b", "chef_version": "stable"}),
                json!({})
            ),
            "a/b:latest"
        );
    }
}
