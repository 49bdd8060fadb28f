//! The keys: those of kitchen-salt (lib/kitchen/provisioner/salt_solo.rb), with its defaults.

use banquet_sdk::lenient::{List, Text};
use banquet_sdk_tools::settings::or_false;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

with_defaults! {
    /// Settings of the provisioner.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Name of the formula to test: a directory beside the configuration. Its Python code
        /// (`_modules`, `_states`, …) can be beside it.
        pub formula: Option<String>,
        /// Directory with states, below the configuration's.
        #[serde(deserialize_with = "or_false")]
        pub state_collection: Option<Text>,
        /// Name that the collection has among the states; default: `formula`, else none.
        pub collection_name: Option<String>,
        /// Whether the configuration's directory holds all states.
        pub is_file_root: bool,
        /// Directory with `salt` (states) and perhaps `pillar`.
        pub local_salt_root: Option<String>,
        /// Repository with states, which the workstation clones.
        pub remote_states: Option<RemoteStates>,
        /// Directory with more formulas.
        pub vendor_path: Option<String>,
        /// More formulas that are copied to the instance.
        pub dependencies: List<Dependency>,
        /// Repositories of packages with formulas.
        pub vendor_repo: Repositories,
        /// What is applied: the content of the top file.
        pub state_top: Map<String, Value>,
        /// Whether the states' own top file is used instead.
        pub state_top_from_file: bool,
        /// Files of pillars to write, each with its content.
        pub pillars: Option<Map<String, Value>>,
        /// Files of pillars, each with the file of the workstation that is copied there.
        pub pillars_from_files: Option<Map<String, Value>>,
        /// The older name of `pillars_from_files`.
        #[serde(rename = "pillars-from-files")]
        pub pillars_from_files_dashed: Option<Map<String, Value>>,
        /// Directories of pillars.
        pub pillars_from_directories: List<Directory>,
        /// Grains of the minion.
        pub grains: Option<Map<String, Value>>,
        /// Names of files and directories that stay on the workstation, beside `.kitchen`.
        pub salt_copy_filter: List<String>,
        /// Directory that arrives as `data`.
        pub data_path: Option<String>,
        /// Environment of states.
        pub salt_env: String = "base".into(),
        /// Environment of pillars; default: that of states.
        pub pillar_env: Option<String>,
        /// Directory of states, below `root_path`.
        pub salt_file_root: String = "/srv/salt".into(),
        /// Directory of pillars, below `root_path`.
        pub salt_pillar_root: String = "/srv/pillar".into(),
        /// Directory of packaged formulas, below `root_path`.
        pub salt_spm_root: String = "/srv/spm".into(),
        /// The top file, below `root_path`.
        pub salt_state_top: String = "/srv/salt/top.sls".into(),
        /// Directory of Salt's configuration, below `root_path`.
        pub salt_config: String = "/etc/salt".into(),
        /// The minion's configuration, below `root_path`.
        pub salt_minion_config: String = "/etc/salt/minion".into(),
        /// File that is the minion's configuration, without ERB; default: a generated one.
        pub salt_minion_config_template: Option<String>,
        /// More of the minion's configuration.
        pub salt_minion_extra_config: Map<String, Value>,
        /// Files with more of the minion's configuration.
        pub salt_minion_config_dropin_files: List<String>,
        /// Name of the minion; default: the instance's host name.
        pub salt_minion_id: Option<String>,
        /// Log level of Salt.
        pub log_level: Option<String>,
        /// Whether the converge only shows what it would change.
        pub dry_run: bool,
        /// Whether Salt runs.
        pub run_salt_call: bool = true,
        /// The command that starts Salt, with its first arguments; default: `salt-call`.
        pub salt_call_command: Option<String>,
        /// Code to run before Salt; it must succeed.
        pub pre_salt_command: Option<String>,
        /// Code to run before everything else.
        pub init_environment: Option<String>,
        /// Code to run before the installation.
        pub prepare_salt_environment: Option<String>,
        /// Commands of the workstation to run beforehand. `%{sandbox_path}` is the directory that is
        /// sent as `root_path`.
        pub cache_commands: List<String>,
        /// How a missing Salt is installed: `bootstrap`, `pip`, `apt`, `yum`, `ppa`,
        /// `distrib`; `none` or false: not at all.
        pub salt_install: Text = Text("bootstrap".into()),
        /// Version to install. The instance must have it afterwards; default: any.
        pub salt_version: Text = Text("latest".into()),
        /// The bootstrap script: a URL or a file.
        pub salt_bootstrap_url: String = BOOTSTRAP.into(),
        /// Arguments of the bootstrap script; `%s` is `salt_version`.
        pub salt_bootstrap_options: Text,
        /// Package repository for Debian's family. One whose path has no `saltproject-deb` is read as
        /// `REPO/VERSION CODENAME main`.
        pub salt_apt_repo: String =
            "https://packages.broadcom.com/artifactory/saltproject-deb".into(),
        /// Address of the key of the apt repository.
        pub salt_apt_repo_key: String = KEY.into(),
        /// Package repository for Ubuntu. The default is unmaintained.
        pub salt_ppa: String = "ppa:saltstack/salt".into(),
        /// Package repository for Red Hat's family; `%s` is `salt_version`.
        pub salt_yum_repo: String =
            "https://packages.broadcom.com/artifactory/saltproject-rpm/".into(),
        /// Key of `salt_yum_repo`; `%s` is `salt_version`.
        pub salt_yum_repo_key: String = KEY.into(),
        /// Key of its packages; `%s` is `salt_version`.
        pub salt_yum_rpm_key: String = KEY.into(),
        /// Package with a repository for Red Hat's family, used instead of `salt_yum_repo` for the
        /// latest version.
        pub salt_yum_repo_latest: String,
        /// The package for pip, `%s` is `salt_version`; or a file.
        pub pip_pkg: String = "salt==%s".into(),
        /// The program `pip` of the instance.
        pub pip_bin: String = "pip".into(),
        /// Whether pip links instead of copying.
        pub pip_editable: bool,
        /// Where pip finds packages.
        pub pip_index_url: Option<String> = Some("https://pypi.org/simple/".into()),
        /// Where pip finds more packages.
        pub pip_extra_index_url: List<String>,
        /// Id of a key for encrypted pillars, which GnuPG of the workstation has.
        pub gpg_key: Option<String>,
        /// Directory of GnuPG on the workstation.
        pub gpg_home: String = "~/.gnupg/".into(),
    }
}

const BOOTSTRAP: &str =
    "https://github.com/saltstack/salt-bootstrap/releases/latest/download/bootstrap-salt.sh";
const KEY: &str =
    "https://packages.broadcom.com/artifactory/api/security/keypair/SaltProjectKey/public";

/// Keys without effect here: nothing is installed for verifiers, the highstate is shown as it is.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WithoutEffect {
    /// Without effect: the verifiers here need no Chef.
    pub require_chef: Option<Value>,
    /// Without effect.
    pub chef_bootstrap_url: Option<Value>,
    /// Without effect: the verifiers here need no Ruby of their own.
    pub bootstrap_url: Option<Value>,
    /// Without effect.
    pub omnibus_cachier: Option<Value>,
    /// Without effect: Salt's answer is read and shown without colours.
    pub salt_force_color: Option<Value>,
    /// Without effect: see `salt_force_color`.
    pub salt_enable_color: Option<Value>,
    /// Without effect: files are always there before Salt is installed.
    pub install_after_init_environment: Option<Value>,
    /// Without effect.
    pub run_list: Option<Value>,
    /// Without effect.
    pub attributes: Option<Value>,
}

/// A repository with states.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RemoteStates {
    /// Kind of the repository; only `git` is known.
    pub repo: String,
    /// Name or address of the formula.
    pub name: String,
    /// Branch or tag.
    pub branch: Option<Text>,
    /// Directory below `root_path` for a copy of the project.
    pub testingdir: Option<String>,
}

/// A formula besides the one that is tested.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Dependency {
    /// Name or address of the formula.
    pub name: String,
    /// Directory of the workstation with the formula.
    pub path: Option<String>,
    /// Another source of the formula: `git`, `apt`, `yum` or `spm`.
    pub repo: Option<String>,
    /// Address of a git repository.
    pub source: Option<String>,
    /// Branch of the git repository; default: its own.
    pub branch: Option<Text>,
    /// Name of a package, or address of an spm package.
    pub package: Option<String>,
}

/// Repositories: a list, or nothing as an empty map.
#[derive(Debug, Default, JsonSchema)]
#[schemars(transparent)]
pub struct Repositories(pub Vec<Repository>);

impl<'de> Deserialize<'de> for Repositories {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::Object(map) if map.is_empty() => Ok(Self::default()),
            value => serde_json::from_value::<List<Repository>>(value)
                .map(|list| Self(list.0))
                .map_err(serde::de::Error::custom),
        }
    }
}

/// A repository of packages with formulas.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Repository {
    /// `apt`, `ppa` or `spm`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Address of the repository.
    pub url: String,
    /// Name of a ppa.
    pub name: String,
    /// Address of the key of the repository.
    pub key_url: Option<String>,
    /// Components of the apt repository; default: `main`.
    pub components: Option<String>,
    /// Distribution of the apt repository; default: the instance's.
    pub distribution: Option<String>,
    /// Options in square brackets; default: `[arch=amd64]`.
    pub arch: Option<String>,
}

/// A directory of pillars.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a directory, or `source` and `dest`")]
pub enum Directory {
    /// It goes to `/srv/pillar` below `root_path`.
    Plain(String),
    /// It goes to `dest` below `root_path`.
    Placed {
        /// Directory of the workstation.
        source: String,
        /// Directory below `root_path`.
        dest: String,
    },
}
