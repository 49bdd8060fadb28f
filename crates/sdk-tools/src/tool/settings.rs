//! Keys that every provisioner of a tool knows.

use std::collections::BTreeMap;

use banquet_sdk::{Context, LocalPath, Result};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::shell::Commands;
use crate::with_defaults;

with_defaults! {
    /// Keys of Test Kitchen's base class (provisioner/base.rb); [`Retry`](banquet_sdk::Retry) has the others.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Base {
        /// Directory of the instance for all files.
        pub root_path: String = "/tmp/kitchen".into(),
        /// Whether commands that need root run with `sudo_command`.
        pub sudo: bool = true,
        /// Words that give root rights; default: `sudo -E`, and nothing for a user who is root.
        pub sudo_command: Option<String>,
        /// Words before every command line on the instance.
        pub command_prefix: Option<String>,
        /// Proxy for HTTP; default: the workstation's; empty: none.
        pub http_proxy: Option<String>,
        /// Proxy for HTTPS; default: the workstation's; empty: none.
        pub https_proxy: Option<String>,
        /// Proxy for FTP; default: the workstation's; empty: none.
        pub ftp_proxy: Option<String>,
        /// Hosts without a proxy; default: the workstation's; empty: none.
        pub no_proxy: Option<String>,
        /// Files and directories to copy from the instance afterwards, also after a failure: the path
        /// on the instance, and the path on the workstation. If that is a directory or ends with `/`,
        /// they go into it.
        pub downloads: BTreeMap<String, String>,
        /// Files and directories to copy to the instance beforehand: the path on the workstation, and
        /// the path on the instance. If that is a directory, they go into it.
        pub uploads: BTreeMap<String, String>,
    }
}

impl Base {
    /// The settings in `cx`. The default of `root_path` is `name` in the machine's temporary directory.
    pub fn of(cx: &Context, name: &str) -> Result<Self> {
        let section = cx.section.written();
        let mut base: Self = section.parse()?;
        if !section.values.contains_key("root_path") {
            base.root_path = cx.shell().temporary(name);
        }
        Ok(base)
    }

    /// Settings that name something of the workstation.
    pub fn paths() -> [LocalPath; 1] {
        [LocalPath::any("/uploads/#")]
    }
}
