//! The keys: those of kitchen-puppet (lib/kitchen/provisioner/puppet_apply.rb), with its defaults.

use std::collections::BTreeMap;

use banquet_sdk::lenient::{List, Text};
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

with_defaults! {
    /// Settings of the provisioner.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Directory with manifests; default: `manifests` of the suite's tests, of all tests or beside
        /// the configuration.
        pub manifests_path: Option<String>,
        /// Manifest below `manifests_path` to apply; default: all that are in it.
        pub manifest: String,
        /// Directories with modules, with colons between them. If two have the same module, the first
        /// one wins; default: `modules`, looked up likewise.
        pub modules_path: Option<String>,
        /// `metadata.json` that makes the project a module; default: the one that is looked up.
        pub metadata_json_path: Option<String>,
        /// Names of files and directories at the top of each module that are not copied.
        pub ignored_paths_from_root: List<String> = List(vec!["spec".into()]),
        /// File that names modules to download; default: `Puppetfile`, looked up.
        pub puppetfile_path: Option<String>,
        /// Whether librarian-puppet downloads the modules on the workstation.
        pub resolve_with_librarian_puppet: bool = true,
        /// Whether r10k downloads the modules on the workstation, if librarian-puppet does not.
        pub resolve_with_r10k: bool,
        /// File with certificates for librarian-puppet.
        pub librarian_puppet_ssl_file: Option<String>,
        /// File with certificates for r10k.
        pub r10k_ssl_file: Option<String>,
        /// Directory that arrives as `files`; default: `files`, looked up.
        pub files_path: Option<String>,
        /// Hiera configuration; default: `hiera.global.yaml` or `hiera.yaml`, looked up.
        pub hiera_config_path: Option<String>,
        /// Directory with Hiera data; default: `hiera`, looked up.
        pub hiera_data_path: Option<String>,
        /// Directory of the instance for Hiera data; default: `hieradata` of the production
        /// environment, without collections `/var/lib/hiera`.
        pub hiera_data_remote_path: Option<String>,
        /// Files of Hiera data to write, each with its content.
        pub hiera_writer_files: List<Map<String, Value>>,
        /// Whether hiera-eyaml is installed and its keys copied.
        pub hiera_eyaml: bool,
        /// Directory with keys for hiera-eyaml; default: `hiera_keys`, looked up.
        pub hiera_eyaml_key_path: Option<String>,
        /// Directory of the instance for these keys.
        pub hiera_eyaml_key_remote_path: String = "/etc/puppet/secure/keys".into(),
        /// Whether hiera-eyaml-gpg is installed and its files copied.
        pub hiera_eyaml_gpg: bool,
        /// The recipients for hiera-eyaml-gpg, a file below `root_path`.
        pub hiera_eyaml_gpg_recipients: Option<Value>,
        /// The secret keys for hiera-eyaml-gpg, a file below `root_path`.
        pub hiera_eyaml_gpg_secring: Option<Value>,
        /// The public keys for hiera-eyaml-gpg, a file below `root_path`.
        pub hiera_eyaml_gpg_pubring: Option<Value>,
        /// Directory of the instance for these keys.
        pub hiera_eyaml_gpg_remote_path: String = "/home/vagrant/.gnupg".into(),
        /// Whether the gem deep_merge is installed.
        pub hiera_deep_merge: bool,
        /// Configuration of Puppet; default: `puppet.conf`, looked up.
        pub puppet_config_path: Option<String>,
        /// Configuration of its file server; default: `fileserver.conf`, looked up.
        pub fileserver_config_path: Option<String>,
        /// Script that classifies nodes.
        pub puppet_enc: Option<String>,
        /// Environment to apply in.
        pub puppet_environment: Option<String>,
        /// Configuration of `puppet_environment`; default: `environment.conf`, looked up.
        pub puppet_environment_config_path: Option<String>,
        /// Hiera configuration of `puppet_environment`; default: `hiera.yaml`, looked up.
        pub puppet_environment_hiera_config_path: Option<String>,
        /// Name of the environment's directory of modules on the instance.
        pub puppet_environment_remote_modules_path: String = "modules".into(),
        /// Name of the environment's directory of manifests on the instance.
        pub puppet_environment_remote_manifests_path: String = "manifests".into(),
        /// Name of the environment's directory of Hiera data on the instance.
        pub puppet_environment_remote_hieradata_path: String = "hieradata".into(),
        /// Directory of environments on the instance; default: `/etc/puppetlabs/code/environments`.
        pub puppet_environmentpath_remote_path: Option<String>,
        /// Facts that Facter adds to its own.
        pub custom_facts: BTreeMap<String, Value>,
        /// Whether `custom_facts` are a Ruby file on the instance instead of variables.
        pub install_custom_facts: bool,
        /// File of Ruby with facts.
        pub facter_file: Option<String>,
        /// More directories of the instance with facts.
        pub facterlib: Option<String>,
        /// With `true`, exit code 2 (Puppet changed something) is a failure, unless
        /// `puppet_whitelist_exit_code` has it. With `false`, a failed resource is no failure.
        pub puppet_detailed_exitcodes: Option<bool>,
        /// Exit codes that are success.
        pub puppet_whitelist_exit_code: List<i32>,
        /// Whether the converge only shows what it would change.
        pub puppet_noop: bool,
        /// Whether Puppet runs with `--debug`.
        pub puppet_debug: bool,
        /// Whether Puppet runs with `--verbose`.
        pub puppet_verbose: bool,
        /// Whether differences of files are shown.
        pub puppet_show_diff: bool,
        /// Whether Puppet 3 uses its future parser.
        pub puppet_future_parser: bool,
        /// Where Puppet's log goes.
        pub puppet_logdest: List<String>,
        /// More arguments for `puppet apply`.
        pub custom_options: Option<String>,
        /// Command to run instead of `puppet apply` and all its arguments.
        pub puppet_apply_command: Option<String>,
        /// Whether Puppet runs as the connection's user.
        pub puppet_no_sudo: bool,
        /// The program, if Puppet is not one of the collections.
        pub puppet_binary: String = "puppet".into(),
        /// Whether Puppet is, or is installed as, one of Puppet's collections.
        pub require_puppet_collections: bool = true,
        /// Directory of collections on the instance. If it exists, nothing is installed.
        pub puppet_coll_remote_path: String = "/opt/puppetlabs".into(),
        /// Package with the repository of collections for Debian's family.
        pub puppet_apt_collections_repo: String = APT_RELEASE.into(),
        /// Package with the repository of collections for Red Hat's family.
        pub puppet_yum_collections_repo: String = YUM_RELEASE.into(),
        /// Whether a missing Puppet is installed from packages.
        pub require_puppet_repo: bool = true,
        /// Package with a repository for Debian's family; default: the distribution's own packages.
        pub puppet_apt_repo: Option<String>,
        /// Package with a repository for Red Hat's family; default: the distribution's own packages.
        pub puppet_yum_repo: Option<String>,
        /// Whether Puppet is installed by a script.
        pub require_puppet_omnibus: bool,
        /// Address of the script that installs Puppet.
        pub puppet_omnibus_url: String = OMNIBUS_SCRIPT.into(),
        /// Version to install; default: the latest.
        pub puppet_version: Option<Text>,
        /// Version of Facter to install; default: the latest.
        pub facter_version: Option<Text>,
        /// Whether `hiera_package` is installed.
        pub install_hiera: bool,
        /// Package of Hiera.
        pub hiera_package: String = "hiera-puppet".into(),
        /// Version of `hiera_package`; default: the latest.
        pub hiera_version: Option<Text>,
        /// Whether the lists of packages are read anew before an installation.
        pub update_package_repos: bool = true,
        /// Code to run before the installation.
        pub custom_pre_install_command: Option<String>,
        /// Code to run after the installation.
        pub custom_install_command: Option<String>,
        /// Code to run before Puppet.
        pub custom_pre_apply_command: Option<String>,
        /// Code to run after Puppet, also after a failure.
        pub custom_post_apply_command: Option<String>,
        /// Git repository to clone to /etc/puppet.
        pub puppet_git_init: Option<String>,
        /// Number of a pull request of `puppet_git_init` to check out.
        pub puppet_git_pr: Option<Text>,
        /// Directory of specs to copy to the instance; default: `spec`, looked up.
        pub spec_files_path: Option<String>,
        /// Directory of the instance for the specs.
        pub spec_files_remote_path: String = "/etc/puppet/spec".into(),
        /// Whether `fixtures` of the specs stay on the workstation.
        pub ignore_spec_fixtures: bool,
        /// Whether everything is removed from the instance after the converge.
        pub remove_puppet_repo: bool,
    }
}

// The default addresses of kitchen-puppet.
pub(crate) const APT_RELEASE: &str = "http://apt.puppetlabs.com/puppet5-release-wheezy.deb";
pub(crate) const YUM_RELEASE: &str =
    "https://yum.puppetlabs.com/puppet5/puppet5-release-el-6.noarch.rpm";
pub(crate) const OMNIBUS_SCRIPT: &str = "https://raw.githubusercontent.com/petems/puppet-install-shell/master/install_puppet_6_agent.sh";

/// Keys without effect here: nothing is installed for verifiers, platforms are detected on the instance.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WithoutEffect {
    /// Without effect: the verifiers here need no Chef.
    pub require_chef_for_busser: Option<Value>,
    /// Without effect.
    pub chef_bootstrap_url: Option<Value>,
    /// Without effect: the platform is detected on the instance.
    pub platform: Option<Value>,
    /// Without effect: Puppet is not installed on Windows.
    pub puppet_windows_msi_url: Option<Value>,
    /// Without effect: Puppet no longer reads a Modulefile.
    pub modulefile_path: Option<Value>,
    /// Without effect.
    pub run_list: Option<Value>,
    /// Without effect.
    pub attributes: Option<Value>,
}

impl Config {
    /// Where Puppet's own configuration is on the instance.
    pub(crate) fn puppet_dir(&self) -> &'static str {
        if self.require_puppet_collections {
            "/etc/puppetlabs/puppet"
        } else {
            "/etc/puppet"
        }
    }

    /// The program on the instance.
    pub fn program(&self) -> String {
        if self.require_puppet_collections {
            format!("{}/bin/puppet", self.puppet_coll_remote_path)
        } else {
            self.puppet_binary.clone()
        }
    }

    /// Where Hiera data goes on the instance.
    pub(crate) fn hiera_data_remote(&self) -> &str {
        match (
            &self.hiera_data_remote_path,
            self.require_puppet_collections,
        ) {
            (Some(path), _) => path,
            (None, true) => "/etc/puppetlabs/code/environments/production/hieradata",
            (None, false) => "/var/lib/hiera",
        }
    }

    /// Directory of environments on the instance.
    pub(crate) fn environments(&self) -> &str {
        let old = self.puppet_version.as_ref();
        match &self.puppet_environmentpath_remote_path {
            Some(path) => path,
            None if old.is_some_and(|it| it.0.starts_with('3')) => "/etc/puppet/environments",
            None => "/etc/puppetlabs/code/environments",
        }
    }
}
