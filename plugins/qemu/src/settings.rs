//! The keys of the driver.

use std::collections::BTreeSet;

use banquet_network::internet::Internet;
use banquet_sdk::lenient::{List, Seconds, Text};
use banquet_sdk::values::{SizeBase, parse_size};
use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::provider::cloud::platform::Platform;
use banquet_sdk_tools::settings::seconds;
use banquet_sdk_tools::with_defaults;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::mke2fs::find_mke2fs;

const MEBIBYTE: u64 = 1 << 20;
const GIBIBYTE: u64 = 1 << 30;
/// The longest label of a host name.
const HOST_NAME_LENGTH: usize = 63;

with_defaults! {
    /// Keys of the driver `qemu`.
    #[derive(Clone, Debug, Deserialize, JsonSchema)]
    #[serde(default)]
    pub struct Settings {
        /// A disk image in the format qcow2 or raw: a path, or a URL with `sha256`; default: the
        /// cloud image that the platform's name stands for.
        pub image: Option<String>,
        /// The checksum of `image`.
        pub sha256: Option<Text>,
        /// A URL that replaces the scheme and host of the distribution's server.
        pub mirror: Option<String>,
        /// A Linux kernel that is booted directly. Without `image`, the disk is empty.
        pub kernel: Option<String>,
        /// The initial RAM disk of `kernel`.
        pub initrd: Option<String>,
        /// Arguments of `kernel`, after the one for the serial console.
        pub append: Option<String>,
        /// Size of the memory. A plain number counts MiB.
        memory: Text = Text("1G".into()),
        /// Number of processors.
        pub cpus: u8 = 1,
        /// Size of the disk, unless the image is larger. A plain number counts GiB.
        disk: Text = Text("20G".into()),
        /// Directories of the guest that survive `recreate`. They share a data disk of the size `disk`.
        volumes: List<String>,
        /// `x86_64` or `aarch64`; default: the end of the platform's name, or the workstation's.
        architecture: Option<Architecture>,
        /// `bios`, `uefi`, or the path of a UEFI firmware; default: `bios` on x86-64.
        pub firmware: Option<String>,
        /// `tcg` emulates. Of a list, the next is tried if the guest hangs;
        /// default: the workstation's own, then `tcg`.
        pub accelerator: List<Accelerator>,
        /// Whether the machine reaches others outside of its cluster. It does not reach the
        /// workstation itself or link-local addresses, unless `allow` names them.
        pub internet: Internet = Internet::Off,
        /// Host name; default: the instance's name.
        hostname: Option<String>,
        /// Whether a booted state is cached, from which a later `create` continues.
        pub boot_cache: bool = true,
        /// Seconds that the guest has to boot.
        pub boot_timeout: Seconds = seconds(900),
        /// Seconds that the guest has to shut down, before its power is cut.
        pub stop_timeout: Seconds = seconds(120),
        /// The program QEMU; default: `qemu-system-ARCHITECTURE`.
        pub binary: Option<String>,
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, with = "String")]
pub enum Architecture {
    #[serde(rename = "x86_64", alias = "amd64", alias = "x86-64")]
    X86,
    #[serde(rename = "aarch64", alias = "arm64")]
    Arm,
}

impl Architecture {
    pub fn of_workstation() -> Self {
        if cfg!(target_arch = "aarch64") {
            Self::Arm
        } else {
            Self::X86
        }
    }

    /// The name that QEMU and the RPM distributions use.
    pub fn name(self) -> &'static str {
        match self {
            Self::X86 => "x86_64",
            Self::Arm => "aarch64",
        }
    }

    pub fn debian_name(self) -> &'static str {
        match self {
            Self::X86 => "amd64",
            Self::Arm => "arm64",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub enum Accelerator {
    Kvm,
    Hvf,
    Tcg,
}

impl Accelerator {
    pub fn name(self) -> &'static str {
        match self {
            Self::Kvm => "kvm",
            Self::Hvf => "hvf",
            Self::Tcg => "tcg",
        }
    }
}

impl Settings {
    /// Reads and checks the settings for a new machine.
    pub fn of(cx: &Context) -> Result<Self> {
        let settings: Self = cx.config()?;
        settings.memory_mebibytes()?;
        settings.disk_bytes()?;
        if !settings.volumes()?.is_empty() {
            find_mke2fs()?;
        }
        if settings.cpus == 0 {
            return Err(Error::config("/cpus", "`cpus` must be at least 1"));
        }
        for (key, value) in [("initrd", &settings.initrd), ("append", &settings.append)] {
            if value.is_some() && settings.kernel.is_none() {
                let message = format!("`{key}` has no effect without `kernel`");
                return Err(Error::config(format!("/{key}"), message));
            }
        }
        if settings.firmware.as_deref() == Some("bios")
            && settings.architecture(cx) == Architecture::Arm
        {
            return Err(Error::config("/firmware", "aarch64 has no BIOS").hint("Write `uefi`."));
        }
        Ok(settings)
    }

    pub fn memory_mebibytes(&self) -> Result<u64> {
        let bytes = size("memory", &self.memory, MEBIBYTE)?;
        if bytes < 32 * MEBIBYTE {
            let message = format!("`memory` of {} MiB is too small", bytes / MEBIBYTE);
            return Err(Error::config("/memory", message).hint("Write a unit, as in `2G`."));
        }
        Ok(bytes / MEBIBYTE)
    }

    pub fn disk_bytes(&self) -> Result<u64> {
        let bytes = size("disk", &self.disk, GIBIBYTE)?.max(1);
        Ok(bytes.div_ceil(MEBIBYTE).saturating_mul(MEBIBYTE))
    }

    /// The paths in their shortest form. Each comes before those below it.
    pub fn volumes(&self) -> Result<Vec<String>> {
        let paths = self.volumes.0.iter().map(|path| normalize_volume(path));
        Ok(Vec::from_iter(paths.collect::<Result<BTreeSet<_>>>()?))
    }

    pub fn architecture(&self, cx: &Context) -> Architecture {
        let named = Platform::of_name(&cx.identity.platform).and_then(|it| it.architecture);
        self.architecture.unwrap_or_else(|| match named.as_deref() {
            Some("arm64") => Architecture::Arm,
            Some(_) => Architecture::X86,
            None => Architecture::of_workstation(),
        })
    }

    /// The host name, with only the characters that every system accepts.
    pub fn host_name(&self, cx: &Context) -> String {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || it == '.';
        let name = self.hostname.as_ref().unwrap_or(&cx.identity.instance);
        let name = name.replace(|it| !is_allowed(it), "-");
        match name[..name.len().min(HOST_NAME_LENGTH)].trim_matches(['-', '.']) {
            "" => "member".into(),
            name => name.into(),
        }
    }
}

fn normalize_volume(path: &str) -> Result<String> {
    let parts: Vec<_> = path
        .split('/')
        .filter(|it| !["", "."].contains(it))
        .collect();
    let problem = match parts.first().copied() {
        _ if path.contains(|it: char| it == ':' || it == '\\' || it.is_control()) => {
            "has a colon, a backslash or a control character"
        }
        _ if !path.starts_with('/') || parts.contains(&"..") => {
            "is not an absolute path without `..`"
        }
        None | Some("dev" | "proc" | "sys") => "belongs to the system",
        Some(_) => return Ok(format!("/{}", parts.join("/"))),
    };
    Err(
        Error::config("/volumes", format!("the volume {path:?} {problem}"))
            .hint("Name a directory of the guest, as in `volumes: [/data]`."),
    )
}

/// The bytes of a size, where a plain number counts `unit`.
fn size(key: &str, Text(text): &Text, unit: u64) -> Result<u64> {
    let size = parse_size(text, SizeBase::Binary)
        .map_err(|error| Error::config(format!("/{key}"), format!("`{key}`: {error}")))?;
    let has_unit = text.contains(char::is_alphabetic);
    Ok(size.saturating_mul(if has_unit { 1 } else { unit }))
}

#[cfg(test)]
pub mod tests {
    use banquet_sdk::Identity;
    use serde_json::{Value, json};

    use super::*;

    pub fn context(platform: &str, values: Value) -> Context {
        let identity = Identity {
            platform: platform.into(),
            ..Identity::for_tests()
        };
        Context::for_tests(identity, "/".into(), banquet_sdk_testing::settings(values))
    }

    #[test]
    fn plain_numbers_count_mebibytes_of_memory_and_gibibytes_of_disk() {
        for (memory, disk) in [(json!(2048), json!(3)), (json!("2 GB"), json!("3072M"))] {
            let cx = context("p", json!({"memory": memory, "disk": disk}));
            let settings = Settings::of(&cx).unwrap();
            assert_eq!(settings.memory_mebibytes().unwrap(), 2048);
            assert_eq!(settings.disk_bytes().unwrap(), 3 << 30);
        }
    }

    #[test]
    fn each_volume_is_listed_once_and_before_those_below_it() {
        let cx = context("p", json!({"volumes": ["/a//b", "/a/", "/./a"]}));
        let settings: Settings = cx.config().unwrap();
        assert_eq!(settings.volumes().unwrap(), ["/a", "/a/b"]);
    }

    #[test]
    fn wrong_settings_name_their_key() {
        for (values, key) in [
            (json!({"memory": 2}), "/memory"),
            (json!({"disk": "big"}), "/disk"),
            (json!({"cpus": 0}), "/cpus"),
            (json!({"volumes": ["data"]}), "/volumes"),
            (json!({"volumes": ["//"]}), "/volumes"),
            (json!({"volumes": ["/data/.."]}), "/volumes"),
            (json!({"volumes": ["/host:/data"]}), "/volumes"),
            (json!({"initrd": "initrd"}), "/initrd"),
            (json!({"architecture": "mips"}), "/architecture"),
            (
                json!({"architecture": "arm64", "firmware": "bios"}),
                "/firmware",
            ),
        ] {
            let error = Settings::of(&context("p", values)).unwrap_err();
            assert_eq!(error.key.as_deref(), Some(key), "{error}");
        }
    }

    #[test]
    fn host_names_have_no_characters_of_a_shell_or_of_yaml() {
        for (given, expected) in [
            ("a_b $(c)\"", "a-b---c"),
            ("é", "member"),
            ("db.lab", "db.lab"),
        ] {
            let cx = context("p", json!({"hostname": given}));
            assert_eq!(Settings::of(&cx).unwrap().host_name(&cx), expected);
        }
    }
}
