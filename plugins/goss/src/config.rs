//! The settings of the verifier.

use std::collections::BTreeMap;
use std::path::Path;

use banquet_sdk::lenient::{Seconds, Text};
use banquet_sdk::{Error, Result};
use banquet_sdk_tools::tool::lookup::files_in;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

pub(crate) const GOSS: &str = "goss";

with_defaults! {
    /// Settings of the verifier, those of kitchen-goss.
    #[derive(Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// Seconds before the tests.
        pub sleep: Seconds,
        /// Whether Goss runs as root even if `sudo` is false.
        pub use_sudo: bool,
        /// Variables of the tests.
        pub env_vars: BTreeMap<String, Text>,
        /// Version that is fetched.
        pub goss_version: String = "v0.3.6".into(),
        /// Without effect: the report is read, and each case shown.
        pub validate_output: String = "documentation".into(),
        /// Command that installs Goss, instead of fetching it.
        pub custom_install_command: Option<String>,
        /// Address from which Goss is downloaded, with `VERSION`, `DISTRO` and `ARCH` as a shell writes
        /// variables.
        pub goss_link: String =
            "https://github.com/goss-org/goss/releases/download/$VERSION/goss-${DISTRO}-${ARCH}".into(),
        /// Where the program is put on the instance, with the same variables.
        pub goss_download_path: String = "/tmp/goss-${VERSION}-${DISTRO}-${ARCH}".into(),
        /// File of the suite's tests with variables for the other files.
        pub goss_var_path: Option<String>,
    }
}

impl Config {
    /// The tests below `directory`, by their paths there; what holds variables is none.
    pub(crate) fn tests(&self, directory: &Path) -> Result<Vec<String>> {
        let vars = self.goss_var_path.as_deref();
        let found = files_in(directory, |path| {
            (path.ends_with(".yml") || path.ends_with(".yaml")) && Some(path) != vars
        })?;
        if let Some(vars) = vars
            && !found.is_empty()
            && !directory.join(vars).is_file()
        {
            let message = format!("{}: no such file", directory.join(vars).display());
            return Err(Error::missing("/goss_var_path", message));
        }
        let inner = found
            .iter()
            .filter_map(|path| path.strip_prefix(directory).ok());
        Ok(inner.map(banquet_system::os::slashed).collect())
    }
}
