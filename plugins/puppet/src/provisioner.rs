//! The provisioner `puppet_apply`.

use banquet_sdk::{
    Alternative, Connection, Context, Converged, Error, Finding, LocalPath, PluginInfo,
    Provisioner, Result, State, async_trait,
};
use banquet_sdk_tools::tool::{self, Base, Guest};

use crate::settings::{Config, WithoutEffect};
use crate::{apply, preflight, stage};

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

#[async_trait]
impl Provisioner for Puppet {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("puppet_apply", "Puppet manifests, without a server")
            .with::<Base>()
            .paths(Base::paths())
            .with::<WithoutEffect>()
            .alternatives(const { &[Alternative::overriding("puppet_apply_command", "manifest")] })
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
            .map_or(Ok(()), |config| preflight::check_workstation(cx, &config))
    }

    fn reports_changes(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        let key = match (config.puppet_apply_command.is_some(), config.puppet_noop) {
            (true, _) => "puppet_apply_command",
            (_, true) => "puppet_noop",
            (false, false) => return Ok(()),
        };
        let message = format!("with `{key}` Puppet does not report whether anything was changed");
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
        let work = apply::converge(cx, &config, instance.clone());
        instance.converge(work).await
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        Ok(match stage::downloads(cx, &config)? {
            Some((_, program)) => tool::doctor(program, &stage::advice(program)),
            None => Vec::new(),
        })
    }
}
