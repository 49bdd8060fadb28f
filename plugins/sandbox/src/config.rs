//! The keys of the driver and of the transport.

use banquet_network::internet::Internet;
use banquet_sdk::lenient;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;

with_defaults! {
    /// Keys of the driver `sandbox`.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Config {
        /// What the instance's root directory is made of, below a writable layer: `host` (the
        /// workstation's own), a directory, or a tar archive (`.tar`, `.tar.gz`). Relative to the
        /// project.
        pub rootfs: String = "host".into(),
        /// Whether the instance reaches machines outside of its cluster. It does not reach the
        /// workstation itself or link-local addresses, unless `allow` names them
        /// (`ADDRESS[/BITS][:PORT]`).
        pub internet: Internet = Internet::Off,
        /// Host name; default: the instance's name.
        pub hostname: Option<String>,
        /// Seconds that processes have to end when the instance is stopped, before they are killed.
        #[serde(deserialize_with = "lenient::whole_seconds")]
        #[schemars(with = "lenient::Seconds")]
        pub stop_timeout: u64 = 10,
        /// Directories of the instance that the step `recreate` keeps, such as `/data`.
        pub volumes: Vec<String>,
    }
}

with_defaults! {
    /// Keys of the transport `sandbox`.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct TransportConfig {
        /// User that commands run as.
        pub username: String = "root".into(),
    }
}
