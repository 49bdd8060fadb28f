//! The provisioner, under both of its names.

use banquet_sdk::{
    Alternative, Connection, Context, Converged, Error, Finding, LocalPath, PluginInfo,
    Provisioner, Result, State, WeakSetting, async_trait,
};
use banquet_sdk_tools::tool::{Base, Guest};
use banquet_sdk_tools::weaker;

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

#[async_trait]
impl Provisioner for Ansible {
    fn info(&self) -> PluginInfo {
        let info = if self.push {
            PluginInfo::of::<Config>("ansible_push", "an Ansible playbook, from here")
        } else {
            PluginInfo::of::<Config>("ansible_playbook", "an Ansible playbook")
        };
        info.with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .weaker(&WEAKER)
            .alternatives(
                const {
                    &[
                        Alternative::overriding("ansible_playbook_command", "playbook"),
                        Alternative::overriding("ansible_inventory", "ansible_inventory_file"),
                    ]
                },
            )
            .paths(PATHS.map(LocalPath::any))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        preflight::check(cx, &config, self.place(&config))
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        match (cx.config(), cx.config()) {
            (Ok(config), Ok(ignored)) => preflight::warnings(cx, &config, &ignored),
            // `check` reports invalid settings.
            _ => Vec::new(),
        }
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        match cx.config() {
            Ok(config) if self.place(&config) == Place::Workstation => {
                workstation::check_program(cx, &config)
            }
            _ => Ok(()),
        }
    }

    /// The recap of Ansible lists the changes.
    fn reports_changes(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// The tool can include any file.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        Ok(Some(vec![cx.root.clone()]))
    }

    async fn converge(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        _state: &mut State,
    ) -> Result<Converged> {
        let (config, base): (Config, Base) = (cx.config()?, Base::of(cx, "kitchen")?);
        let instance = Guest::new(cx, connection, &base);
        play::warn_of_reserved_groups(cx, &config).await;
        let work = async {
            match self.place(&config) {
                Place::Instance => guest::converge(cx, &config, instance.clone()).await,
                Place::Workstation => workstation::converge(cx, &config, &base, self.push).await,
            }
        };
        instance.converge(work).await
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        Ok(match self.place(&config) {
            Place::Instance => Vec::new(),
            Place::Workstation => workstation::findings(cx, &config),
        })
    }
}
