//! Settings that work in Test Kitchen and not here.

use banquet_sdk::{Context, Error};

use crate::config::Config;
use crate::key_file::{KeyFile, Unusable};
use crate::target::Target;

pub(crate) fn find(cx: &Context, mut config: Config) -> Vec<Error> {
    // Before the machine exists, only the settings for all hosts are known to apply.
    config.hostname.get_or_insert_with(|| "instance".into());
    let Ok(target) = Target::new(cx, &config) else {
        return Vec::new();
    };
    let credentials = &target.last().credentials;
    let can_decrypt = credentials.passphrase.is_some() || credentials.agent.is_some();
    let mut warnings = Vec::new();
    for path in &credentials.configured_keys {
        let warning = |reason: Unusable| Error::config("/ssh_key", reason.describe(path));
        match KeyFile::read(path, None).map(|file| file.private) {
            Ok(Err(reason @ Unusable::UnsupportedType)) => warnings.push(warning(reason)),
            Ok(Err(reason @ Unusable::NeedsPassphrase)) if !can_decrypt => {
                warnings.push(warning(reason).hint("The transport does not ask on the terminal."));
            }
            _ => {}
        }
    }
    if target.wants_hostbased_login {
        let message = "`HostbasedAuthentication` of the SSH client configuration has no effect";
        warnings.push(
            Error::config("/ssh_config_file", message).hint("Log in with a key or a password."),
        );
    }
    warnings
}
