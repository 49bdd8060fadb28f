//! The provisioner `salt_solo`.

use banquet_sdk::{
    Alternative, Changes, Context, Error, LocalPath, PluginInfo, Result, async_trait,
};
use banquet_sdk_tools::impl_provisioner;
use banquet_sdk_tools::skeleton::{ToolProvisioner, run_steps};
use banquet_sdk_tools::tool::{Base, Guest};

use crate::settings::{Config, WithoutEffect};
use crate::{preflight, solo, states};

/// Applies states on the instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Salt;

/// Settings that name files and directories of the workstation.
const PATHS: [&str; 8] = [
    "/data_path",
    "/vendor_path",
    "/pillars_from_directories/*",
    "/pillars_from_directories/*/source",
    "/pillars_from_files/*",
    "/pillars-from-files/*",
    "/salt_minion_config_template",
    "/salt_minion_config_dropin_files/*",
];

const ALTERNATIVES: &[Alternative] = &[
    Alternative::overriding("state_top_from_file", "state_top"),
    Alternative::overriding("pillars-from-files", "pillars_from_files"),
];

impl_provisioner!(Salt);

#[async_trait]
impl ToolProvisioner for Salt {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        PluginInfo::of::<Config>("salt_solo", "Salt states, without a master")
            .with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .alternatives(ALTERNATIVES)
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
        let (key, value) = match (config.run_salt_call, config.dry_run) {
            (false, _) => ("run_salt_call", "false"),
            (true, true) => ("dry_run", "true"),
            (true, false) => return Ok(()),
        };
        let message =
            format!("with `{key}: {value}` Salt does not report whether anything was changed");
        Err(Error::config(format!("/{key}"), message))
    }

    fn programs(&self, _: &Context, config: &Config) -> Result<Vec<(String, String)>> {
        let git = states::remote(config).map(|_| "git");
        let names = git
            .into_iter()
            .chain(config.gpg_key.as_ref().map(|_| "gpg"));
        Ok(names.map(|it| (it.into(), states::advice(it))).collect())
    }

    async fn apply(&self, guest: Guest<'_>, config: &Config) -> Result<Changes> {
        run_steps::<solo::Files, _>(guest, config).await
    }
}
