//! The driver's section: its own keys and those of kitchen-docker and kitchen-dokken that mean the
//! same.

use std::collections::BTreeMap;

use banquet_sdk::lenient::{self, Text, Texts};
use banquet_sdk::{Error, Result, Section};
use banquet_sdk_tools::shell::container::default_image;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use crate::config::options;
use crate::config::options::{ALIASES, Fields};
use crate::config::values::{Command, Pairs, Size, Variables};
use crate::containers::labels;
use crate::engine::client::Patience;
use crate::images::prepare;

/// Settings of the driver `docker`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(transform = know_aliases)]
pub struct Settings {
    /// Image of the container; default: from the platform's name (`ubuntu-22.04` is `ubuntu:22.04`).
    pub image: Option<String>,
    /// Registry of the image; it is written before the name of the image.
    pub docker_registry: Option<String>,
    /// When to pull the image: `missing` (default), `always` or `never`.
    #[schemars(with = "Option<Pull>")]
    pub pull: Option<Pull>,
    /// kitchen-dokken's form of `pull`: true is `always`, false is `missing`.
    pub pull_platform_image: Option<bool>,

    /// Dockerfile to build the image from, relative to the configuration's directory.
    pub dockerfile: Option<String>,
    /// Directory that is sent with the Dockerfile; true: the configuration's own (default), false:
    /// nothing.
    pub build_context: Option<BuildContext>,
    /// Arguments (`ARG`) of the build.
    pub build_args: Variables,
    /// Stage of the Dockerfile to build; default: the last.
    pub build_target: Option<String>,
    /// Whether a build may use the layers of earlier builds; default: true.
    pub use_cache: Option<bool>,
    /// Commands to run on the image before it is used, each a `RUN` line.
    pub provision_command: Texts,
    /// Lines of a Dockerfile to build on the image before it is used.
    pub intermediate_instructions: Texts,
    /// Network of the commands of the build, e.g. `host`.
    pub build_network: Option<String>,
    /// kitchen-docker's options for `docker build`: a text, a list or a map. An option that the
    /// kitchen cannot translate is an error.
    pub build_options: Value,
    /// Whether `destroy` removes the built images, also older ones; default: false.
    pub remove_images: bool,

    /// Platform of the image (`linux/arm64`), or kitchen-docker's family of systems (`rhel`),
    /// which decides the default of `prepare`. Without a platform of the image,
    /// `DOCKER_DEFAULT_PLATFORM` applies, except for `dokken`.
    pub platform: Option<String>,
    /// Platform of the image (`linux/arm64`).
    pub docker_platform: Option<String>,

    /// Name of the container; default: one that is unique in the world.
    pub instance_name: Option<String>,
    /// Host name; default: the instance's name.
    pub hostname: Option<String>,
    /// More names under which the other members of a cluster reach it.
    pub hostname_aliases: Texts,
    /// Network to join; default: a private one for each cluster, the engine's own without a cluster.
    #[serde(alias = "network_mode")]
    pub network: Option<String>,
    /// Ports to publish on the workstation, `[[ADDRESS:]HOST:]CONTAINER[/PROTOCOL]`. In a file with
    /// multisuites, ADDRESS is 127.0.0.1 unless it is written.
    #[schemars(extend("x-quantity" = "port"))]
    pub ports: Texts,
    /// kitchen-docker's name for `ports`.
    #[schemars(extend("x-quantity" = "port"))]
    pub forward: Texts,
    /// Publish all ports that the image exposes.
    pub publish_all: bool,
    /// Name servers of the container.
    pub dns: Texts,
    /// Domains to search for names.
    pub dns_search: Texts,
    /// More entries for the hosts file, `NAME:ADDRESS`.
    #[serde(alias = "extra_hosts")]
    pub add_host: Pairs,
    /// Containers to link to, `NAME[:ALIAS]`.
    pub links: Texts,

    /// Command of the container; empty: that of the image; default: a shell that waits.
    #[serde(alias = "pid_one_command", alias = "command")]
    pub run_command: Option<Command>,
    /// Entry point of the container; default: none with the waiting command, else the image's.
    pub entrypoint: Option<Command>,
    /// Labels of the container, beside those of the kitchen.
    pub labels: Variables,
    /// kitchen-docker's options for `docker run`: a text, a list or a map. An option that the
    /// kitchen cannot translate is an error.
    pub run_options: Value,
    /// Variables of every process.
    pub env: Variables,
    /// kitchen-docker's name for `env`.
    pub env_variables: Variables,
    /// Proxy for HTTP, as a variable of every process and of the build.
    pub http_proxy: Option<String>,
    /// Proxy for HTTPS, set in the same way as `http_proxy`.
    pub https_proxy: Option<String>,
    /// Hosts without a proxy, set in the same way as `http_proxy`.
    pub no_proxy: Option<String>,
    /// Run a small init as first process, which forwards signals and reaps children.
    pub init: Option<bool>,
    /// Longest time to wait for systemd to boot, if it is the first process, in seconds; default: 60.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub boot_timeout: Option<u64>,
    /// Signal that stops the container (`SIGRTMIN+3` for systemd).
    #[serde(deserialize_with = "crate::config::values::signal")]
    #[schemars(with = "Option<Text>")]
    pub stop_signal: Option<String>,
    /// Allocate a terminal.
    pub tty: bool,
    /// Keep the standard input open.
    pub interactive: bool,

    /// Directories of the workstation or volumes to mount, `SOURCE:TARGET[:OPTIONS]`, or a target
    /// alone for a volume of its own.
    pub volume: Texts,
    /// The same as `volume`.
    pub volumes: Texts,
    /// The same as `volume`.
    pub binds: Texts,
    /// Containers whose volumes are mounted too.
    pub volumes_from: Texts,
    /// Directories in memory, `PATH[:OPTIONS]`.
    pub tmpfs: Pairs,
    /// Devices of the workstation.
    pub devices: Texts,
    /// Directories, volumes and memory to mount, as `docker run --mount` takes them:
    /// `type=bind,source=/a,target=/b,readonly`.
    pub mount: Texts,
    /// Graphics processors: `all`, a number, or `device=0,1`.
    pub gpus: Option<Text>,
    /// Size of `/dev/shm`.
    pub shm_size: Option<Size>,

    /// Limit of memory, in bytes or with `k`, `m`, `g`.
    #[serde(alias = "memory_limit")]
    pub memory: Option<Size>,
    /// Number of processors, e.g. 1.5.
    pub cpus: Option<f64>,
    /// Limits of the processes, `NAME=SOFT[:HARD]`, e.g. `nofile=1024:4096`.
    pub ulimits: Variables,
    /// How containers of Windows are kept apart: `default`, `process` or `hyperv`.
    pub isolation: Option<Isolation>,
    /// Relative share of the processors.
    pub cpu: Option<i64>,
    /// Capabilities to add.
    pub cap_add: Texts,
    /// Capabilities to drop.
    pub cap_drop: Texts,
    /// All capabilities and devices of the workstation.
    pub privileged: bool,
    /// Security options, e.g. `seccomp=unconfined`.
    pub security_opt: Texts,
    /// User namespace, e.g. `host`.
    #[serde(alias = "user_ns_mode")]
    pub userns_mode: Option<String>,
    /// Use the workstation's user namespace.
    pub userns_host: bool,
    /// Cgroup namespace: `private` or `host`.
    pub cgroupns: Option<String>,
    /// Use the workstation's cgroup namespace.
    pub cgroupns_host: bool,

    /// Address of the engine, `unix:///…`, `tcp://HOST:PORT` or `ssh://USER@HOST`; default:
    /// `DOCKER_HOST`, the current context, then the usual sockets of Docker and Podman.
    #[serde(alias = "docker_host_url")]
    pub socket: Option<String>,
    /// Encrypt the connection to an engine at `tcp://`. Its certificate is always verified.
    pub tls: bool,
    /// The same as `tls`.
    pub tls_verify: bool,
    /// Certificate of the authority that has signed the certificate of the engine; default:
    /// `ca.pem` in `DOCKER_CERT_PATH` or `~/.docker`.
    pub tls_cacert: Option<String>,
    /// The kitchen's own certificate; default: `cert.pem` there.
    pub tls_cert: Option<String>,
    /// The private key of `tls_cert`; default: `key.pem` there.
    pub tls_key: Option<String>,
    /// Longest time the engine may take to begin an answer, in seconds; default: 3600.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub read_timeout: Option<u64>,
    /// Time limit in seconds for simple requests to the engine: its version, a container, a list;
    /// default: 60.
    #[serde(deserialize_with = "lenient::whole_seconds")]
    #[schemars(with = "Option<lenient::Seconds>")]
    pub answer_timeout: Option<u64>,
    /// What `run_options` has that is no key here.
    #[serde(skip)]
    pub fields: Fields,
}

/// Keys of kitchen-docker that change nothing: there is no command line of Docker's.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Unneeded {
    /// Without effect: no command line is needed.
    pub binary: Value,
    /// Without effect, as `binary`.
    pub use_sudo: Value,
    /// Without effect: what is sent for a build is not written to disk.
    pub build_tempdir: Value,
    /// Without effect, as `build_tempdir`.
    pub temp_dir: Value,
    /// Without effect: containers run on their own.
    pub detach: Value,
    /// Without effect: the transport waits when it first connects.
    pub wait_for_transport: Value,
}

/// When an image is pulled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
#[schemars(rename_all = "lowercase")]
pub enum Pull {
    /// Where the engine does not have it.
    #[default]
    Missing,
    /// At every creation.
    Always,
    /// Not at all.
    Never,
}

impl<'de> Deserialize<'de> for Pull {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(from)?;
        let word = value.as_str().unwrap_or_default().to_ascii_lowercase();
        match (lenient::as_bool(&value), word.replace('-', "_").as_str()) {
            (Some(true), _) | (_, "always") => Ok(Self::Always),
            (Some(false), _) | (_, "missing" | "if_not_present" | "ifnotpresent") => {
                Ok(Self::Missing)
            }
            (_, "never") => Ok(Self::Never),
            _ => Err(serde::de::Error::custom(format!(
                "{value} is none of: missing, always, never"
            ))),
        }
    }
}

/// What is sent to the engine with the Dockerfile.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum BuildContext {
    /// The configuration's directory, or nothing.
    Whether(bool),
    /// This directory, relative to the configuration's.
    Directory(String),
}

/// How containers of Windows are kept apart.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Isolation {
    /// As the engine has it.
    Default,
    Process,
    /// By a small virtual machine.
    Hyperv,
}

/// Makes the other names of keys known too.
fn know_aliases(schema: &mut schemars::Schema) {
    if let Some(Value::Object(properties)) = schema.ensure_object().get_mut("properties") {
        for (alias, key) in ALIASES {
            properties.insert(
                alias.into(),
                json!({"description": format!("The same as `{key}`.")}),
            );
        }
    }
}

/// Whether the list `cap_add` has the capability `name`, in any spelling that engines accept.
pub(crate) fn grants_capability(cap_add: &[String], name: &str) -> bool {
    let grants =
        |cap: &String| [name, "ALL"].contains(&cap.to_uppercase().trim_start_matches("CAP_"));
    cap_add.iter().any(grants)
}

impl Settings {
    /// Whether the container gets a capability that it has not by default, such as `NET_ADMIN`.
    pub(crate) fn has_capability(&self, name: &str) -> bool {
        self.privileged || grants_capability(&self.cap_add.0, name)
    }

    /// How long the engine is waited for.
    pub fn patience(&self) -> Patience {
        Patience::of(self.read_timeout, self.answer_timeout)
    }

    /// Checks `section` as far as it can be without an engine, and moves the options of the command
    /// line into its keys.
    pub(crate) fn read(section: &mut Section) -> Result<Self> {
        let fields = options::unfold(section)?;
        let settings = Self {
            fields,
            ..section.parse()?
        };
        crate::config::values::ports(&settings.all_ports())
            .map_err(|message| Error::config("/ports", message))?;
        if let Some(name) = &settings.instance_name {
            let fits = |c: char| c.is_ascii_alphanumeric() || "_.-".contains(c);
            if name.len() < 2
                || !name.chars().all(fits)
                || !name.starts_with(|c: char| c.is_ascii_alphanumeric())
            {
                return Err(Error::config(
                    "/instance_name",
                    format!(
                        "'{name}' is no name for a container: letters, digits, '_', '.' and '-' only"
                    ),
                ));
            }
        }
        if let Some(name) = settings.hostname.as_ref().filter(|name| name.len() > 63) {
            return Err(Error::config(
                "/hostname",
                format!("'{name}' is longer than the 63 characters of a host name"),
            ));
        }
        if settings.cpus.is_some_and(|cpus| cpus <= 0.0) {
            return Err(Error::config("/cpus", "cpus must be above 0"));
        }
        Ok(settings)
    }

    /// The image's name, from the configuration or the platform's name.
    pub fn image(&self, platform: &str) -> String {
        let image = self
            .image
            .clone()
            .unwrap_or_else(|| default_image(platform));
        self.with_registry(image)
    }

    /// `image` with the prefix that `docker_registry` asks for.
    pub(crate) fn with_registry(&self, image: String) -> String {
        match &self.docker_registry {
            Some(registry) => format!("{}/{image}", registry.trim_end_matches('/')),
            None => image,
        }
    }

    pub(crate) fn has_entrypoint(&self) -> bool {
        self.entrypoint.as_ref().is_some_and(|it| !it.0.is_empty())
    }

    /// When to pull.
    pub fn pull(&self) -> Pull {
        match (self.pull, self.pull_platform_image) {
            (Some(pull), _) => pull,
            (None, Some(true)) => Pull::Always,
            (None, _) => Pull::Missing,
        }
    }

    /// Platform of the image as the engine has it (`os/arch[/variant]`), none for its own.
    pub fn platform(&self) -> Option<&str> {
        let own = self
            .platform
            .as_deref()
            .filter(|name| !prepare::is_family(name));
        self.docker_platform.as_deref().or(own)
    }

    /// Ports to publish.
    pub fn all_ports(&self) -> Vec<String> {
        [&self.ports.0[..], &self.forward.0[..]].concat()
    }

    /// Variables of every process.
    pub fn environment(&self) -> BTreeMap<String, String> {
        let mut all = self.proxies();
        all.extend(self.env_variables.0.clone());
        all.extend(self.env.0.clone());
        all
    }

    /// The proxies' variables, which programs know in small or in capital letters.
    pub fn proxies(&self) -> BTreeMap<String, String> {
        [
            ("http_proxy", &self.http_proxy),
            ("https_proxy", &self.https_proxy),
            ("no_proxy", &self.no_proxy),
        ]
        .into_iter()
        .filter_map(|(name, value)| Some((name, value.as_ref().filter(|it| !it.is_empty())?)))
        .flat_map(|(name, value)| {
            [name.to_owned(), name.to_uppercase()].map(|name| (name, value.clone()))
        })
        .collect()
    }

    /// The container's own name for itself.
    pub fn host_name(&self, instance: &str) -> String {
        self.hostname.as_deref().map_or_else(
            || labels::host_name(instance),
            banquet_sdk_tools::shell::peer_files::to_one_name,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(value: Value) -> Settings {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn a_section_for_kitchen_docker() {
        let settings = read(json!({
            "image": "centos:7", "platform": "rhel", "forward": ["8080:80"], "volume": "/ftp",
            "cap_add": "SYS_ADMIN", "run_command": "/sbin/init", "memory": 1024,
            "env_variables": {"A": "1"}, "tmpfs": ["/run", "/tmp:exec"], "dns": "8.8.8.8",
        }));
        assert_eq!(settings.image("centos-7"), "centos:7");
        assert_eq!(settings.platform(), None);
        assert_eq!(settings.all_ports(), ["8080:80"]);
        assert_eq!(
            settings.run_command,
            Some(Command(vec!["/sbin/init".into()]))
        );
        assert_eq!(settings.memory, Some(Size(1024)));
        assert_eq!(settings.environment()["A"], "1");
        assert_eq!(
            settings.tmpfs.0,
            [
                ("/run".into(), String::new()),
                ("/tmp".into(), "exec".into())
            ]
        );
    }

    #[test]
    fn a_section_for_kitchen_dokken() {
        let settings = read(json!({
            "docker_registry": "registry.test/", "image": "dokken/debian-12", "platform": "linux/arm64",
            "pid_one_command": "/lib/systemd/systemd", "memory_limit": "1g", "network_mode": "host",
            "pull_platform_image": false, "docker_host_url": "tcp://10.0.0.1:2375",
        }));
        assert_eq!(settings.image("x"), "registry.test/dokken/debian-12");
        assert_eq!(settings.platform(), Some("linux/arm64"));
        assert_eq!(settings.memory, Some(Size(1 << 30)));
        assert_eq!(settings.network.as_deref(), Some("host"));
        assert_eq!(settings.pull(), Pull::Missing);
        assert_eq!(settings.socket.as_deref(), Some("tcp://10.0.0.1:2375"));
    }

    #[test]
    fn pull_policies() {
        for (value, pull) in [
            (json!("always"), Pull::Always),
            (json!("if-not-present"), Pull::Missing),
            (json!("Never"), Pull::Never),
            (json!(true), Pull::Always),
        ] {
            assert_eq!(read(json!({ "pull": value })).pull(), pull, "{value}");
        }
        assert!(serde_json::from_value::<Settings>(json!({"pull": "sometimes"})).is_err());
    }

    #[test]
    fn every_other_name_of_a_key_is_known_and_read() {
        let keys = banquet_sdk::PluginInfo::of::<Settings>("docker", "").keys();
        for (alias, key) in ALIASES {
            assert!(
                keys.iter().any(|known| known == alias) && keys.iter().any(|known| known == key),
                "{alias}"
            );
        }
        let values = json!({
            "network_mode": "n", "extra_hosts": ["a:1.1.1.1"], "pid_one_command": "c",
            "memory_limit": 1, "user_ns_mode": "host", "docker_host_url": "unix:///s",
        });
        let settings = read(values);
        assert_eq!(settings.add_host.0, [("a".into(), "1.1.1.1".into())]);
        assert_eq!(settings.userns_mode.as_deref(), Some("host"));
        assert!(settings.network.is_some() && settings.run_command.is_some());
        assert!(settings.memory.is_some() && settings.socket.is_some());
    }
}
