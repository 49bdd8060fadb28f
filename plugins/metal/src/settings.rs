//! The keys of the driver.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use banquet_sdk::lenient::{List, Seconds, Texts};
use banquet_sdk::{Context, Error, LocalPath, Result};
use banquet_sdk_tools::provider::lease::Leases;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::host::Host;

with_defaults! {
    /// Settings of the driver.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Settings {
        /// The hosts of the pool, or a YAML file with that list.
        #[schemars(with = "Hosts")]
        pub hosts: Value,
        /// The name of the host that the member needs.
        pub host: Option<String>,
        /// Labels that the member's host must have.
        pub labels: Texts,
        /// What the hosts boot, and on which network.
        pub boot: Boot,
        /// A command that runs on the member before `destroy` switches it off.
        pub wipe_command: Option<String>,
        /// The time for one stage of a boot, before the power is cycled once.
        pub boot_timeout: Seconds = Seconds(Duration::from_secs(900)),
        /// The time for a controller to answer, and to carry out a request.
        pub bmc_timeout: Seconds = Seconds(Duration::from_secs(90)),
        /// The time for `stop` and `reboot` to shut down in order, before the power is cut.
        pub stop_timeout: Seconds = Seconds(Duration::from_secs(120)),
        /// The time to wait for free hosts.
        pub lease_timeout: Seconds,
        /// The directory of the leases, the same for all who use the hosts; default:
        /// `~/.local/state/banquet/leases`.
        pub lease_directory: Option<PathBuf>,
        /// The program dnsmasq, such as a copy that has capabilities.
        pub dnsmasq_command: Option<String>,
    }
}

#[derive(JsonSchema)]
#[serde(untagged)]
#[expect(dead_code, reason = "only its schema is used")]
enum Hosts {
    List(Vec<Host>),
    File(String),
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Boot {
    /// The workstation's interface in the network of the hosts.
    pub interface: String,
    /// The file of the kernel.
    pub kernel: String,
    /// One file, or a list of files that the kernel joins.
    pub initrd: Texts,
    /// The command line of the kernel, with expressions.
    pub append: String,
    /// A file with expressions for cloud-init, kickstart, preseed or Ignition.
    pub config: Option<String>,
    /// More files to serve, by their names below `{{boot.url}}`.
    pub images: BTreeMap<String, String>,
    /// Whether the kernel installs a system, requests `{{boot.done}}`, and reboots from the disk.
    pub installer: bool,
    /// Makes the kitchen the DHCP server of its hosts. Without it, the lab needs its own.
    pub dhcp: Option<Dhcp>,
    /// The TCP port for HTTP, if it must not be any free one.
    pub http_port: u16,
    /// The directory with `undionly.kpxe` and `snponly.efi` of iPXE, if they are not installed.
    pub ipxe: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Dhcp {
    /// The default gateway.
    pub router: Option<Ipv4Addr>,
    /// The name servers.
    pub dns: List<Ipv4Addr>,
    /// The time servers.
    pub ntp: List<Ipv4Addr>,
}

impl Settings {
    pub fn paths() -> [LocalPath; 5] {
        [
            LocalPath::file("/boot/kernel"),
            LocalPath::file("/boot/initrd/*"),
            LocalPath::file("/boot/config"),
            LocalPath::file("/boot/images/*"),
            LocalPath::directory("/boot/ipxe"),
        ]
    }

    /// They have a directory of their own, because `gc` of the driver `proxy` switches nothing off.
    pub fn leases(&self, cx: &Context) -> Result<Leases> {
        let common = Leases::locate(cx, self.lease_directory.as_deref())?;
        Ok(Leases(common.0.join("metal")))
    }
}

impl Boot {
    pub fn check(&self) -> Result<()> {
        let hint =
            "Write `boot: {interface: eth1, kernel: images/vmlinuz, initrd: images/initrd}`.";
        if !is_plain_name(&self.interface) {
            return Err(
                Error::config("/boot/interface", "it needs the name of one interface").hint(hint),
            );
        }
        if self.kernel.is_empty() {
            return Err(Error::config("/boot/kernel", "it needs a file").hint(hint));
        }
        if let Some(name) = self.images.keys().find(|it| !is_plain_name(it)) {
            let message =
                format!("the name `{name}` may have only letters, digits, `.`, `_` and `-`");
            return Err(Error::config("/boot/images", message));
        }
        Ok(())
    }
}

/// Whether `name` means nothing special in a URL, or in a file of dnsmasq.
pub fn is_plain_name(name: &str) -> bool {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
    name.starts_with(|it: char| it.is_ascii_alphanumeric()) && name.chars().all(is_plain)
}
