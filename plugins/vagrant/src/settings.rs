//! The driver's section: the keys of kitchen-vagrant, and a few of its own.

use std::path::{Path, PathBuf};

use banquet_sdk::lenient::{self, List, Seconds, Text};
use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::shell::peer_files::to_one_name;
use banquet_system::files::locate;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::arithmetic;
use crate::subnet::Subnet;

/// Where packages of Chef go on a machine (kitchen-vagrant's `cache_directory`).
const CACHE: &str = "/tmp/omnibus/cache";

/// Schemars leaves out serde's aliases, and a key that the schema lacks is reported as unknown.
fn add_template_alias(schema: &mut schemars::Schema) {
    if let Some(properties) = schema.get_mut("properties") {
        properties["vagrantfile_template"] =
            json!({"description": "The same as `vagrantfile_erb`."});
    }
}

/// Settings of the driver `vagrant`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(transform = add_template_alias)]
pub struct Settings {
    /// Box; default: `bento/PLATFORM` where the Bento project makes boxes of that system, else the
    /// platform's name; with provider docker none.
    #[serde(rename = "box")]
    pub box_name: Option<String>,
    /// Where the box is, one or a list.
    pub box_url: List<String>,
    /// Version of the box.
    pub box_version: Option<Text>,
    /// Architecture of the box (Vagrant 2.4).
    pub box_arch: Option<String>,
    /// Whether Vagrant looks for a newer box.
    pub box_check_update: Option<bool>,
    /// Run `vagrant box update` before the machine is created.
    pub box_auto_update: Option<bool>,
    /// Run `vagrant box prune` before the machine is created.
    pub box_auto_prune: Option<bool>,
    /// Do not check the certificate of the box's server.
    pub box_download_insecure: Option<bool>,
    /// Certificates to check the box's server by.
    pub box_download_ca_cert: Option<PathBuf>,

    /// Provider; default: `VAGRANT_DEFAULT_PROVIDER`, else `virtualbox`.
    pub provider: Option<String>,
    /// Settings of the provider, by its own rules.
    #[schemars(extend("x-quantity" = "number"))]
    pub customize: Map<String, Value>,
    /// Whether a window is opened.
    pub gui: Option<bool>,
    /// Whether the disk is a linked clone.
    pub linked_clone: Option<bool>,
    /// Networks, each a kind and its options: `[private_network, {ip: 10.0.0.2}]`.
    #[schemars(extend("x-quantity" = "number"))]
    pub network: Vec<Value>,
    /// Private network of a cluster, `10.1.2.0/24`; false: none; default: chosen.
    #[schemars(with = "Option<Value>")]
    pub cluster_network: ClusterNetwork,
    /// Directories to share, each a source, a target and options.
    pub synced_folders: Vec<Value>,
    /// Host name; false: the box's own; default: `INSTANCE.vagrantup.com`.
    pub vm_hostname: Value,
    /// Kind of guest, if Vagrant cannot detect it.
    pub guest: Option<String>,
    /// How Vagrant itself reaches the machine: `ssh` or `winrm`; default: `winrm` with that transport.
    pub communicator: Option<String>,
    /// Seconds that a machine may take to boot; default: Vagrant's, 300.
    #[serde(deserialize_with = "arithmetic::read_seconds")]
    pub boot_timeout: Option<Seconds>,
    /// Variables for every login shell, `NAME=VALUE`, in `/etc/profile.d/kitchen.sh`.
    pub env: List<String>,

    /// User that Vagrant logs in as.
    pub username: Option<String>,
    /// Password of that user.
    pub password: Option<String>,
    /// Private key of that user.
    pub ssh_key: Option<String>,
    /// More of Vagrant's settings `config.ssh`.
    #[schemars(extend("x-quantity" = "number"))]
    pub ssh: Map<String, Value>,
    /// Vagrant's settings `config.winrm`.
    pub winrm: Map<String, Value>,

    /// The `vagrant` program, or a command such as `bundle exec vagrant`; default: `vagrant`.
    pub vagrant_binary: Option<String>,
    /// Vagrantfiles that are loaded before the generated one.
    pub vagrantfiles: List<PathBuf>,
    /// Template of the Vagrantfile, in ERB or Handlebars; default: a built-in one.
    #[serde(alias = "vagrantfile_template")]
    pub vagrantfile_erb: Option<PathBuf>,
    /// Command of the workstation that runs before the machine is created; `{{vagrant_root}}` is
    /// the directory of the Vagrantfile.
    pub pre_create_command: Option<String>,
    /// Whether provisioners of Vagrantfiles run.
    pub provision: bool,
    /// Share a directory for packages of Chef, whatever the box.
    pub use_cached_chef_client: bool,
    /// The directory for packages of Chef on the machine; false: none.
    pub cache_directory: Value,
    /// The directory for packages of Chef on the workstation; default: `~/.kitchen/cache`.
    pub kitchen_cache_directory: Option<PathBuf>,
    /// Seconds to wait for another Vagrant that holds a machine; default: 120.
    pub lock_timeout: Option<Seconds>,
    /// Scope of vagrant-cachier, if that plugin is installed: `:machine`, or `true` for the box.
    pub cachier: Value,
    /// Directory that records the addresses of all clusters on the workstation; default:
    /// `$XDG_STATE_HOME/banquet/vagrant-addresses`, otherwise the same below `~/.local/state`.
    pub lease_directory: Option<PathBuf>,
    /// Without effect: Vagrant runs as the user of the kitchen.
    pub use_sudo: Value,
    /// Without effect: use `kitchen plan`.
    pub dry_run: Value,
}

/// The private network of a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub enum ClusterNetwork {
    /// One that is free.
    #[default]
    Chosen,
    Given(Subnet),
    None,
}

impl TryFrom<Value> for ClusterNetwork {
    type Error = String;

    fn try_from(value: Value) -> Result<Self, String> {
        match lenient::as_bool(&value).map_or(value, Value::Bool) {
            Value::Null | Value::Bool(true) => Ok(Self::Chosen),
            Value::Bool(false) => Ok(Self::None),
            Value::String(text) => text.parse().map(Self::Given),
            other => Err(format!(
                "{other} is no network: write 10.1.2.0/24, or false"
            )),
        }
    }
}

impl Settings {
    /// The section of `cx`, checked as far as it can be without Vagrant.
    pub fn of(cx: &Context) -> Result<Self> {
        let mut settings: Self = cx.section.written().parse()?;
        arithmetic::compute_numeric_keys(&mut settings.customize);
        // As in kitchen-vagrant, a key without a value switches these defaults off.
        for (key, value) in [
            ("vm_hostname", &mut settings.vm_hostname),
            ("cache_directory", &mut settings.cache_directory),
        ] {
            if cx.section.values.get(key) == Some(&Value::Null) {
                *value = Value::Bool(false);
            }
        }
        if cx.plugins.transport == "winrm" {
            settings.communicator.get_or_insert_with(|| "winrm".into());
        }
        let provider = settings.provider();
        let sound = |name: &str| {
            name.chars()
                .all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-')
        };
        if provider.is_empty() || !sound(&provider) {
            let message = format!("{provider:?} is no name of a provider");
            return Err(Error::config("/provider", message));
        }
        settings.check_docker()?;
        Ok(settings)
    }

    fn check_docker(&self) -> Result<()> {
        let from = ["image", "build_dir", "git_repo", "compose"];
        let elsewhere = self.box_name.is_some()
            || !self.vagrantfiles.0.is_empty()
            || self.vagrantfile_erb.is_some();
        if !self.is_docker()
            || elsewhere
            || from.iter().any(|key| self.customize.contains_key(*key))
        {
            return Ok(());
        }
        let message = "provider docker has neither an image nor a box";
        Err(Error::config("/customize", message)
            .hint("Write `customize: {image: NAME}` (or `build_dir`), or `box` for a box that brings one."))
    }

    pub fn provider(&self) -> String {
        let default = || std::env::var("VAGRANT_DEFAULT_PROVIDER").ok();
        let named = self.provider.clone().or_else(default);
        named.unwrap_or_else(|| "virtualbox".into())
    }

    /// The Ruby symbol for `config.cache.scope`.
    pub fn cachier_scope(&self) -> Option<&'static str> {
        match &self.cachier {
            scope if scope.is_null() || lenient::as_bool(scope) == Some(false) => None,
            scope if scope == ":machine" => Some(":machine"),
            _ => Some(":box"),
        }
    }

    /// Whether machines are containers.
    pub fn is_docker(&self) -> bool {
        self.provider() == "docker"
    }

    /// The box of a platform (kitchen-vagrant, `default_box`).
    pub fn the_box(&self, platform: &str) -> Option<String> {
        let default = || match is_bento(platform) {
            _ if self.is_docker() => None,
            true => Some(format!("bento/{platform}")),
            false => Some(platform.to_owned()),
        };
        self.box_name.clone().or_else(default)
    }

    /// The host name of an instance; Windows knows no more than 15 characters.
    pub fn host_name(&self, cx: &Context) -> Option<String> {
        let windows = cx.platform.os == "windows";
        match &self.vm_hostname {
            Value::String(name) if windows && name.chars().count() > 15 => {
                let head: String = name.chars().take(12).collect();
                Some(format!("{head}-{}", name.chars().last().unwrap_or('0')))
            }
            Value::String(name) if !name.is_empty() => Some(name.clone()),
            Value::Null if !windows => {
                // With the domain, it must fit into the 64 bytes that Linux allows.
                let name = to_one_name(&cx.identity.instance);
                let name = name[..name.floor_char_boundary(50)].trim_end_matches('-');
                Some(format!("{name}.vagrantup.com"))
            }
            _ => None,
        }
    }

    /// The shared directory for packages of Chef: on the workstation, on the machine
    /// (kitchen-vagrant, `enable_cache?`).
    pub fn cache(&self, cx: &Context) -> Option<(PathBuf, String)> {
        let on_machine = match &self.cache_directory {
            Value::String(path) => path.clone(),
            Value::Bool(false) => return None,
            _ if cx.platform.os == "windows" => "/omnibus/cache".into(),
            _ => CACHE.into(),
        };
        if !self.use_cached_chef_client && !self.shares_safely(&cx.identity.platform) {
            return None;
        }
        // In WSL, VirtualBox can share only directories of Windows.
        let windows_home = std::env::var_os("VAGRANT_WSL_WINDOWS_ACCESS_USER_HOME_PATH");
        let home = windows_home.map(PathBuf::from).or_else(std::env::home_dir);
        let default = || Some(home?.join(".kitchen/cache"));
        let here = self
            .kitchen_cache_directory
            .as_ref()
            .map(|path| Self::path(cx, path).into());
        Some((here.or_else(default)?, on_machine))
    }

    /// Whether the box is known to have what sharing needs.
    fn shares_safely(&self, platform: &str) -> bool {
        let provider = self.provider();
        if ["hyperv", "libvirt", "qemu", "utm"]
            .iter()
            .any(|it| provider.contains(it))
        {
            return false;
        }
        let name = self.the_box(platform).unwrap_or_default();
        let bento = name.strip_prefix("bento/").filter(|it| is_bento(it));
        bento.is_some_and(|platform| !CLOSED.contains(&system(platform)))
    }

    /// A file of the project.
    pub fn path(cx: &Context, path: &Path) -> String {
        locate(&path.to_string_lossy(), &cx.root)
            .display()
            .to_string()
    }
}

/// Systems of which the Bento project makes boxes.
const BENTO: &[&str] = &[
    "centos",
    "debian",
    "fedora",
    "freebsd",
    "opensuse",
    "ubuntu",
    "oracle",
    "oraclelinux",
    "hardenedbsd",
    "amazonlinux",
    "almalinux",
    "rockylinux",
    "springdalelinux",
];
/// Those of them whose boxes cannot share directories.
const CLOSED: [&str; 2] = ["freebsd", "hardenedbsd"];

/// Whether the Bento project makes boxes of the system of `platform`.
fn is_bento(platform: &str) -> bool {
    BENTO.contains(&system(platform))
}

fn system(platform: &str) -> &str {
    platform.split_once('-').map_or("", |(system, _)| system)
}

#[cfg(test)]
mod tests {
    use banquet_sdk::ErrorKind;
    use banquet_sdk_testing::settings as section;
    use serde_json::json;

    use super::*;
    use crate::for_tests::cx;

    fn of(values: Value) -> Result<Settings> {
        Settings::of(&cx(section(values)))
    }

    #[test]
    fn boxes_of_platforms() {
        let settings = of(json!({"provider": "virtualbox"})).unwrap();
        assert_eq!(
            settings.the_box("ubuntu-22.04").unwrap(),
            "bento/ubuntu-22.04"
        );
        assert_eq!(settings.the_box("gentoo-1").unwrap(), "gentoo-1");
        let settings = of(json!({"box": "mine", "provider": "libvirt"})).unwrap();
        assert_eq!(settings.the_box("ubuntu-22.04").unwrap(), "mine");
        let docker = json!({"provider": "docker", "customize": {"image": "x"}});
        assert_eq!(of(docker).unwrap().the_box("ubuntu-22.04"), None);
    }

    #[test]
    fn docker_needs_an_image_or_a_box() {
        let error = of(json!({"provider": "docker"})).unwrap_err();
        assert_eq!(
            (error.kind, error.key.as_deref()),
            (ErrorKind::Config, Some("/customize"))
        );
        for values in [
            json!({"provider": "docker", "box": "b"}),
            json!({"provider": "docker", "customize": {"build_dir": "."}}),
            json!({"provider": "docker", "vagrantfiles": "Vagrantfile"}),
        ] {
            of(values).unwrap();
        }
    }

    #[test]
    fn a_provider_is_a_word() {
        assert_eq!(
            of(json!({"provider": "a b"})).unwrap_err().key.unwrap(),
            "/provider"
        );
    }

    #[test]
    fn host_names() {
        let name = |values: Value, os: &str| {
            let mut cx = cx(section(values));
            cx.platform.os = os.into();
            Settings::of(&cx).unwrap().host_name(&cx)
        };
        let unix = |values| name(values, "unix");
        assert_eq!(unix(json!({})).unwrap(), "web-linux.vagrantup.com");
        assert_eq!(unix(json!({"vm_hostname": "w.x"})).unwrap(), "w.x");
        assert_eq!(unix(json!({"vm_hostname": false})), None);
        assert_eq!(unix(json!({"vm_hostname": null})), None);
        assert_eq!(name(json!({}), "windows"), None);
        let mut cx = cx(section(json!({})));
        cx.identity.instance = "client-in-acceptance-server-ubuntu-2204-client-debian-12".into();
        let cut = Settings::of(&cx).unwrap().host_name(&cx).unwrap();
        assert_eq!(
            cut,
            "client-in-acceptance-server-ubuntu-2204-client-deb.vagrantup.com"
        );
        let long = json!({"vm_hostname": "a-long-name-of-7"});
        assert_eq!(name(long, "windows").unwrap(), "a-long-name--7");
    }

    #[test]
    fn packages_are_shared_with_boxes_that_can() {
        let shared = |values: Value| {
            let cx = cx(section(values));
            Settings::of(&cx)
                .unwrap()
                .cache(&cx)
                .map(|(_, there)| there)
        };
        let cache = Some("/tmp/omnibus/cache".to_owned());
        let vb = |more: Value| {
            let mut values = json!({"provider": "virtualbox"});
            values
                .as_object_mut()
                .unwrap()
                .extend(more.as_object().unwrap().clone());
            values
        };
        assert_eq!(shared(vb(json!({"box": "bento/ubuntu-22.04"}))), cache);
        assert_eq!(shared(vb(json!({"box": "bento/freebsd-14"}))), None);
        assert_eq!(shared(vb(json!({"box": "mine"}))), None);
        assert_eq!(
            shared(vb(json!({"box": "mine", "use_cached_chef_client": true}))),
            cache
        );
        let off = json!({"box": "bento/ubuntu-22.04", "cache_directory": false});
        assert_eq!(shared(vb(off)), None);
        let empty = json!({"box": "bento/ubuntu-22.04", "cache_directory": null});
        assert_eq!(shared(vb(empty)), None);
        assert_eq!(
            shared(json!({"provider": "libvirt", "box": "bento/ubuntu-22.04"})),
            None
        );
    }

    #[test]
    fn networks_of_clusters() {
        let network =
            |value: Value| of(json!({"cluster_network": value})).map(|it| it.cluster_network);
        assert_eq!(network(json!(false)).unwrap(), ClusterNetwork::None);
        assert_eq!(network(json!(null)).unwrap(), ClusterNetwork::Chosen);
        let given = ClusterNetwork::Given("10.1.2.0/24".parse().unwrap());
        assert_eq!(network(json!("10.1.2.0/24")).unwrap(), given);
        assert_eq!(
            network(json!("10.1.2.0")).unwrap_err().key.unwrap(),
            "/cluster_network"
        );
    }
}
