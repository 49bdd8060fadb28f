//! The provisioner, under both of its names.

use banquet_macros::async_trait;
use banquet_sdk::{
    Alternative, Changes, Context, Error, Finding, LocalPath, Placement, PluginInfo, Result,
    WeakSetting,
};
use banquet_sdk_tools::impl_provisioner;
use banquet_sdk_tools::settings::weaker;
use banquet_sdk_tools::skeleton::{ToolProvisioner, run_steps};
use banquet_sdk_tools::tool::{Base, Guest};

use crate::settings::{Config, Place, WithoutEffect};
use crate::{guest, play, preflight, workstation};

/// Runs a playbook.
#[derive(Clone, Copy, Debug)]
pub struct Ansible {
    push: bool,
}

impl Ansible {
    /// `ansible_playbook`: on the instance, unless it is configured otherwise.
    pub fn playbook() -> Self {
        Self { push: false }
    }

    /// `ansible_push`: from the workstation, unless it is configured otherwise.
    pub fn push() -> Self {
        Self { push: true }
    }

    fn place(self, config: &Config) -> Place {
        config.run_from.unwrap_or(if self.push {
            Place::Workstation
        } else {
            Place::Instance
        })
    }
}

/// What `kitchen doctor` reports.
const WEAKER: [WeakSetting; 1] = [WeakSetting {
    at: "/ansible_host_key_checking",
    when: weaker::is_off,
    means: "any machine that answers is believed",
    instead: "Leave it out; the playbook connects to the machine of the kitchen.",
}];

/// Settings that name files and directories of the workstation. Those that are not here are only
/// reported when they are missing: real files name directories that are not there.
const PATHS: [&str; 12] = [
    "/playbook",
    "/roles_path",
    "/ansible_inventory",
    "/ansible_config",
    "/requirements_path",
    "/requirements_collection_path",
    "/additional_copy_role_path/*",
    "/additional_copy_path/*",
    "/recursive_additional_copy_path/*",
    "/additional_ssh_private_keys/*",
    "/vault_password_file",
    "/ansible_vault_password_file/*",
];

const ALTERNATIVES: &[Alternative] = &[
    Alternative::overriding("ansible_playbook_command", "playbook"),
    Alternative::overriding("ansible_inventory", "ansible_inventory_file"),
];

impl_provisioner!(Ansible);

#[async_trait]
impl ToolProvisioner for Ansible {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        let info = if self.push {
            PluginInfo::of::<Config>("ansible_push", "an Ansible playbook, from here")
                .placement(|_| Placement::LocalController)
        } else {
            PluginInfo::of::<Config>("ansible_playbook", "an Ansible playbook")
        };
        info.with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .weaker(&WEAKER)
            .alternatives(ALTERNATIVES)
            .paths(PATHS.map(LocalPath::any))
    }

    fn check_settings(&self, cx: &Context, config: &Config) -> Result<()> {
        preflight::check(cx, config, self.place(config))
    }

    fn ignored_settings(&self, cx: &Context, config: &Config) -> Vec<Error> {
        preflight::warnings(cx, config)
    }

    fn programs(&self, cx: &Context, config: &Config) -> Result<Vec<(String, String)>> {
        Ok(match self.place(config) {
            Place::Instance => Vec::new(),
            Place::Workstation => {
                vec![(workstation::name(cx, config), workstation::INSTALL.into())]
            }
        })
    }

    fn other_findings(&self, cx: &Context, config: &Config) -> Vec<Finding> {
        match self.place(config) {
            Place::Instance => Vec::new(),
            Place::Workstation => workstation::missing_sshpass(cx),
        }
    }

    async fn before_converge(&self, cx: &Context, config: &Config) {
        play::warn_of_reserved_groups(cx, config).await;
    }

    async fn apply(&self, guest: Guest<'_>, config: &Config) -> Result<Changes> {
        match self.place(config) {
            Place::Instance => run_steps::<guest::Files, _>(guest, config).await,
            Place::Workstation => workstation::converge(guest, config, self.push).await,
        }
    }
}
