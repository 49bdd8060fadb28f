//! The provisioner `salt_solo`.

use banquet_sdk::{
    Alternative, Connection, Context, Converged, Error, Finding, LocalPath, PluginInfo,
    Provisioner, Result, State, async_trait,
};
use banquet_sdk_tools::tool::{self, Base, Guest};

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

#[async_trait]
impl Provisioner for Salt {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("salt_solo", "Salt states, without a master")
            .with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .alternatives(
                const {
                    &[
                        Alternative::overriding("state_top_from_file", "state_top"),
                        Alternative::overriding("pillars-from-files", "pillars_from_files"),
                    ]
                },
            )
            .paths(PATHS.map(LocalPath::any))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        preflight::check(cx, &cx.config()?)
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        // `check` reports invalid settings.
        cx.config()
            .map(|config| preflight::warnings(&config))
            .unwrap_or_default()
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        cx.config()
            .map_or(Ok(()), |config| preflight::check_workstation(&config))
    }

    fn reports_changes(&self, cx: &Context) -> Result<()> {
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
        let (config, base): (Config, Base) = (cx.config()?, cx.config()?);
        let instance = Guest::new(cx, connection, &base);
        let work = solo::converge(cx, &config, &instance);
        instance.converge(work).await
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        Ok(preflight::programs(&config)
            .flat_map(|program| tool::doctor(program, &states::advice(program)))
            .collect())
    }
}
