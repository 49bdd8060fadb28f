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

/// The hosts that Salt's makers retired in 2024.
const RETIRED: [&str; 4] = [
    "//bootstrap.saltproject.io",
    "//bootstrap.saltstack.com",
    "//repo.saltproject.io",
    "//repo.saltstack.com",
];

/// Hints for a failed installation, one for each retired address that it has asked.
pub fn retired_addresses(config: &Config) -> Vec<String> {
    let addresses = [
        (
            "bootstrap",
            "salt_bootstrap_url",
            &config.salt_bootstrap_url,
        ),
        ("apt", "salt_apt_repo", &config.salt_apt_repo),
        ("apt", "salt_apt_repo_key", &config.salt_apt_repo_key),
        ("yum", "salt_yum_repo", &config.salt_yum_repo),
        ("yum", "salt_yum_repo_key", &config.salt_yum_repo_key),
        ("yum", "salt_yum_rpm_key", &config.salt_yum_rpm_key),
        ("yum", "salt_yum_repo_latest", &config.salt_yum_repo_latest),
    ];
    let is_retired = |address: &str| RETIRED.iter().any(|host| address.contains(host));
    let used = addresses
        .into_iter()
        .filter(|it| it.0 == config.salt_install.0);
    used.filter(|it| is_retired(it.2))
        .map(|(_, key, _)| {
            format!(
                "`{key}` names a host that Salt's makers retired in 2024. Remove the key: its \
                 default is the current address, which has Salt 3006 and later."
            )
        })
        .collect()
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
