//! Finds what a converge would refuse or ignore, for `validate` and `plan`.

use banquet_sdk::{Context, Error, Result};

use crate::settings::Config;
use crate::{install, minion, states};

/// Fails for settings that a converge would refuse. The kitchen checks the declared paths itself.
pub fn check(cx: &Context, config: &Config) -> Result<()> {
    cx.needs_posix("provisioner salt_solo")?;
    install::code(cx, config, "")?;
    minion::check_template(config)?;
    for (index, dependency) in config.dependencies.0.iter().enumerate() {
        if dependency.repo.as_deref() == Some("git") && dependency.source.is_none() {
            let message = format!("formula {} needs a `source` to clone", dependency.name);
            return Err(Error::config(format!("/dependencies/{index}"), message));
        }
    }
    states::check(cx, config)
}

/// Settings that are accepted and have no effect.
pub fn warnings(config: &Config) -> Vec<Error> {
    let mut warnings = Vec::new();
    for (index, repository) in config.vendor_repo.0.iter().enumerate() {
        let kind = &repository.kind;
        if !["apt", "ppa", "spm"].contains(&kind.as_str()) {
            let message =
                format!("a repository of type {kind:?} is not added; use apt, ppa or spm");
            warnings.push(Error::config(format!("/vendor_repo/{index}"), message));
        }
    }
    for (index, dependency) in config.dependencies.0.iter().enumerate() {
        if dependency.repo.is_none() && dependency.path.is_none() {
            let name = &dependency.name;
            let message = format!("formula {name} is not copied: it has no `path` and no `repo`");
            warnings.push(Error::config(format!("/dependencies/{index}"), message));
        }
    }
    warnings
}
