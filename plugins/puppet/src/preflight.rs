//! Finds what a converge would refuse or ignore, for `validate` and `plan`.

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool;

use crate::settings::Config;
use crate::stage;

/// Fails for settings that a converge would refuse. The kitchen checks the declared paths itself.
pub fn check(cx: &Context, config: &Config) -> Result<()> {
    cx.needs_posix("provisioner puppet_apply")?;
    stage::manifest(cx, config)?;
    stage::own_module(cx, config)?;
    stage::downloads(cx, config)?;
    if config.puppet_environment.is_some() {
        for (key, configured) in environment_files(config) {
            tool::required(cx, key, configured)?;
        }
    }
    Ok(())
}

/// Settings that do not have the effect that they have in kitchen-puppet.
pub fn warnings(config: &Config) -> Vec<Error> {
    let mut warnings = Vec::new();
    if config.puppet_environment.is_none() {
        let message = "the file is not used without `puppet_environment`";
        let keys = environment_files(config).map(|(key, _)| format!("/{key}"));
        warnings.extend(keys.map(|key| Error::config(key, message)));
    }
    for (name, value) in &config.custom_facts {
        let expands = value.as_str().is_some_and(|it| it.contains(['$', '`']));
        if expands && !config.install_custom_facts {
            let message = "the value is passed as written; kitchen-puppet lets a shell expand it";
            warnings.push(Error::config(format!("/custom_facts/{name}"), message));
        }
    }
    warnings
}

/// The configured files of the Puppet environment, each with its key.
fn environment_files(config: &Config) -> impl Iterator<Item = (&'static str, &String)> {
    let files = [
        (
            "puppet_environment_config_path",
            &config.puppet_environment_config_path,
        ),
        (
            "puppet_environment_hiera_config_path",
            &config.puppet_environment_hiera_config_path,
        ),
    ];
    files
        .into_iter()
        .filter_map(|(key, path)| Some((key, path.as_ref()?)))
}
