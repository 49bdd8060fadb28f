//! The keys of the driver and the transport, and the [`Module`] that they describe together.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::lenient::{List, Seconds, Text};
use banquet_sdk::{Context, Finding, LocalPath, PluginInfo, Power, Result};
use banquet_sdk_tools::provider::cloud::key::KeyType;
use banquet_sdk_tools::settings::{check, seconds};
use banquet_sdk_tools::with_defaults;
use banquet_system::files;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::NAME;
use crate::tool::client;
use crate::variables::unescape;

const COMMAND_TIMEOUT: Seconds = seconds(600);

/// The keys that kitchen-terraform 7 has moved from the driver to the transport.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct ClientSettings {
    /// Directory of the module; default: that of the configuration.
    root_module_directory: Option<String>,
    /// Name or path of the program; default: `terraform`, otherwise `tofu`.
    client: Option<String>,
    /// Seconds after which a call of the program is interrupted; default: 600.
    command_timeout: Option<Seconds>,
}

impl ClientSettings {
    pub fn paths() -> [LocalPath; 1] {
        [LocalPath::directory("/root_module_directory")]
    }

    /// The driver's keys, below those of the transport `terraform`.
    fn from_context(cx: &Context) -> Result<Self> {
        let driver: Self = cx.config()?;
        let transport: Self = match &cx.transport {
            Some((_, section)) if cx.plugins.transport == NAME => section.parse()?,
            _ => Self::default(),
        };
        Ok(Self {
            root_module_directory: transport
                .root_module_directory
                .or(driver.root_module_directory),
            client: transport.client.or(driver.client),
            command_timeout: transport.command_timeout.or(driver.command_timeout),
        })
    }
}

with_defaults! {
    /// The other keys of the driver.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub(crate) struct Settings {
        /// Settings of the module's backend, for `init -backend-config`.
        backend_configurations: BTreeMap<String, Text>,
        /// Directory with all providers. `init` then downloads none.
        plugin_directory: Option<String>,
        /// Whether the first `init` gets `-upgrade`, which may rewrite `.terraform.lock.hcl`; default:
        /// no in a cluster, otherwise yes.
        upgrade: Option<bool>,
        /// Whether the state is locked during each call.
        lock: bool = true,
        /// Seconds to wait for a locked state.
        lock_timeout: Seconds = seconds(0),
        /// Number of resources that are changed at the same time.
        parallelism: u32 = 10,
        /// Whether a version before 0.11.4, or from 2.0 on, is an error.
        verify_version: bool = true,
        /// Seconds that an interrupted program has to save its state, before it is killed.
        interrupt_timeout: Seconds = seconds(300),
        /// Variables for which `destroy` takes the current value, as it does for credentials.
        renewed_variables: List<String>,
        /// Kind of the key pair whose public half the module gets; default: `ed25519`.
        pub key_type: KeyType,
        /// Commands of the workstation that switch a member, by action: `stop`, `start`, `kill`,
        /// `reboot`, `pause` and `resume`.
        #[schemars(with = "BTreeMap<String, String>")]
        pub power: HashMap<Power, String>,
        /// Whether `start` is followed by `apply -refresh-only`, for machines that come back at another
        /// address.
        pub refresh_after_start: bool = false,
        /// Seconds that a reboot over the transport may take.
        pub reboot_timeout: Seconds = seconds(300),
        /// Without effect: the kitchen prints the progress itself.
        color: Option<bool>,
    }
}

impl Settings {
    pub fn power_command(&self, power: Power) -> Option<&str> {
        self.power.get(&power).map(String::as_str)
    }
}

/// A module, and the way to call the tool on it. Paths are relative to the project, which may move.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Module {
    pub directory: PathBuf,
    pub backend: Map<String, Value>,
    pub options: Options,
}

/// The settings that may change while the module is applied.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Options {
    pub client: Option<String>,
    pub plugin_directory: Option<String>,
    pub upgrade: bool,
    pub lock: bool,
    pub lock_timeout: Duration,
    pub parallelism: u32,
    pub verify_version: bool,
    pub command_timeout: Duration,
    pub interrupt_timeout: Duration,
    #[serde(default)]
    pub renewed_variables: Vec<String>,
}

impl Module {
    /// The module of the driver's context `cx`.
    pub fn from_context(cx: &Context) -> Result<Self> {
        let (client, settings) = (ClientSettings::from_context(cx)?, cx.config::<Settings>()?);
        let directory = client.root_module_directory.as_deref().unwrap_or(".");
        let directory: PathBuf = files::locate(directory, &cx.root).components().collect();
        let backend = settings.backend_configurations.into_iter();
        Ok(Self {
            directory: directory
                .strip_prefix(&cx.root)
                .unwrap_or(&directory)
                .into(),
            backend: backend
                .map(|(key, text)| (key, unescape(&text.0).into()))
                .collect(),
            options: Options {
                client: client.client,
                plugin_directory: settings.plugin_directory,
                upgrade: settings.upgrade.unwrap_or(cx.identity.cluster.is_none()),
                lock: settings.lock,
                lock_timeout: settings.lock_timeout.0,
                parallelism: settings.parallelism,
                verify_version: settings.verify_version,
                command_timeout: client.command_timeout.unwrap_or(COMMAND_TIMEOUT).0,
                interrupt_timeout: settings.interrupt_timeout.0,
                renewed_variables: settings.renewed_variables.0,
            },
        })
    }

    pub fn path(&self, root: &Path) -> PathBuf {
        root.join(&self.directory).components().collect()
    }

    /// The directory, for messages.
    pub fn name(&self) -> String {
        match self.directory.to_string_lossy() {
            text if text.is_empty() => "the project's directory".into(),
            text => text.into(),
        }
    }
}

/// The findings of `doctor` for the driver or the transport: wrong settings, and a missing program.
pub(crate) fn examine(
    info: &PluginInfo,
    cx: &Context,
    needs_program: bool,
) -> Result<Vec<Finding>> {
    let client = Module::from_context(cx)?.options.client;
    let missing = client::find(client.as_deref(), None, &cx.root).err();
    let errors = [missing.filter(|_| needs_program), check(info, cx).err()];
    Ok(errors.into_iter().flatten().map(Finding::from).collect())
}
