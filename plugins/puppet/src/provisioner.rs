//! The provisioner `puppet_apply`.

use banquet_sdk::{
    Alternative, Changes, Context, Error, LocalPath, PluginInfo, Result, async_trait,
};
use banquet_sdk_tools::impl_provisioner;
use banquet_sdk_tools::skeleton::{ToolProvisioner, run_steps};
use banquet_sdk_tools::tool::{Base, Guest};

use crate::preflight;
use crate::settings::{Config, WithoutEffect};
use crate::stage::{self, Files};

/// Applies manifests on the instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Puppet;

/// Settings that name files and directories of the workstation. Those that are not here are only
/// reported when they are missing: real files name directories that are not there.
const PATHS: [&str; 7] = [
    "/manifests_path",
    "/hiera_config_path",
    "/puppet_config_path",
    "/fileserver_config_path",
    "/puppet_enc",
    "/facter_file",
    "/spec_files_path",
];

impl_provisioner!(Puppet);

#[async_trait]
impl ToolProvisioner for Puppet {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        PluginInfo::of::<Config>("puppet_apply", "Puppet manifests, without a server")
            .with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .alternatives(const { &[Alternative::overriding("puppet_apply_command", "manifest")] })
            .paths(PATHS.map(LocalPath::any))
    }

    fn check_settings(&self, cx: &Context, config: &Config) -> Result<()> {
        preflight::check(cx, config)
    }

    fn ignored_settings(&self, _: &Context, config: &Config) -> Vec<Error> {
        preflight::warnings(config)
    }

    fn check_change_report(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        let key = match (config.puppet_apply_command.is_some(), config.puppet_noop) {
            (true, _) => "puppet_apply_command",
            (_, true) => "puppet_noop",
            (false, false) => return Ok(()),
        };
        let message = format!("with `{key}` Puppet does not report whether anything was changed");
        Err(Error::config(format!("/{key}"), message))
    }

    fn programs(&self, cx: &Context, config: &Config) -> Result<Vec<(String, String)>> {
        let program = stage::downloads(cx, config)?.map(|(_, it)| (it.into(), stage::advice(it)));
        Ok(Vec::from_iter(program))
    }

    async fn apply(&self, guest: Guest<'_>, config: &Config) -> Result<Changes> {
        run_steps::<Files, _>(guest, config).await
    }
}
