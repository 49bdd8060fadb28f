//! Finds QEMU, `qemu-img` and the UEFI firmware on the workstation.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool;
use banquet_system::files::locate;
use banquet_system::{os, process};
use tokio::process::Command;

use crate::settings::{Architecture, Settings};

/// The first version with `-netdev stream`.
const OLDEST: (u32, u32) = (7, 2);
const VERSION_LIMIT: Duration = Duration::from_secs(20);
/// The only name of QEMU on RHEL and its relatives.
const RHEL_BINARY: &str = "/usr/libexec/qemu-kvm";
/// Below `share`, as Debian, Fedora, Arch, SUSE and QEMU itself install them.
const X86_FIRMWARE: [&str; 6] = [
    "OVMF/OVMF_CODE_4M.fd",
    "OVMF/OVMF_CODE.fd",
    "edk2/ovmf/OVMF_CODE.fd",
    "edk2/x64/OVMF_CODE.4m.fd",
    "qemu/ovmf-x86_64-code.bin",
    "qemu/edk2-x86_64-code.fd",
];
const ARM_FIRMWARE: [&str; 5] = [
    "AAVMF/AAVMF_CODE.fd",
    "edk2/aarch64/QEMU_EFI-pflash.raw",
    "edk2/aarch64/QEMU_CODE.fd",
    "qemu/aavmf-aarch64-code.bin",
    "qemu/edk2-aarch64-code.fd",
];

pub struct Programs {
    pub qemu: PathBuf,
    qemu_img: PathBuf,
    architecture: Architecture,
}

impl Programs {
    pub fn find(cx: &Context, settings: &Settings, architecture: Architecture) -> Result<Self> {
        let package = match architecture {
            Architecture::X86 => "qemu-system-x86",
            Architecture::Arm => "qemu-system-arm",
        };
        let install = format!(
            "Install QEMU {}.{} or later: `apt install {package} qemu-utils`, `dnf install qemu-kvm qemu-img` \
             or `brew install qemu`.",
            OLDEST.0, OLDEST.1
        );
        let is_native = architecture == Architecture::of_workstation();
        let qemu = match settings.binary.as_deref() {
            Some(path) if path.contains('/') => {
                tool::needs(&locate(path, &cx.root).to_string_lossy(), &install)?
            }
            Some(name) => tool::needs(name, &install)?,
            None => tool::needs(&format!("qemu-system-{}", architecture.name()), &install)
                .or_else(|error| os::on_path(RHEL_BINARY).filter(|_| is_native).ok_or(error))?,
        };
        let beside = Some(qemu.with_file_name("qemu-img")).filter(|it| os::is_executable(it));
        let qemu_img = beside.map_or_else(|| tool::needs("qemu-img", &install), Ok)?;
        // Both run in the directory of a machine.
        Ok(Self {
            qemu: std::path::absolute(qemu)?,
            qemu_img: std::path::absolute(qemu_img)?,
            architecture,
        })
    }

    pub fn qemu_img(&self) -> Command {
        Command::new(&self.qemu_img)
    }

    /// Fails if QEMU does not run, or is too old.
    pub async fn check_version(&self) -> Result<()> {
        let mut command = Command::new(&self.qemu);
        command.arg("--version");
        let output = tokio::time::timeout(VERSION_LIMIT, process::capture(command))
            .await
            .map_err(|_| Error::timeout("`qemu --version`", VERSION_LIMIT))??;
        match parse_version(&output) {
            Some(version @ (major, minor)) if version < OLDEST => Err(Error::unsupported(format!(
                "QEMU {major}.{minor} is too old"
            ))
            .hint(format!(
                "Install version {}.{} or later.",
                OLDEST.0, OLDEST.1
            ))),
            _ => Ok(()),
        }
    }

    pub fn find_uefi(&self) -> Result<PathBuf> {
        let (names, package): (&[&str], _) = match self.architecture {
            Architecture::X86 => (&X86_FIRMWARE, "ovmf"),
            Architecture::Arm => (&ARM_FIRMWARE, "qemu-efi-aarch64"),
        };
        let real = self.qemu.canonicalize()?;
        let prefixes = real
            .ancestors()
            .nth(2)
            .into_iter()
            .chain([Path::new("/usr")]);
        let mut paths =
            prefixes.flat_map(|prefix| names.iter().map(|name| prefix.join("share").join(name)));
        paths.find(|path| path.is_file()).ok_or_else(|| {
            Error::unsupported(format!(
                "no UEFI firmware for {} is installed",
                self.architecture.name()
            ))
            .hint(format!(
                "Install the package {package} or edk2, or set `firmware` to its path."
            ))
        })
    }
}

fn parse_version(output: &str) -> Option<(u32, u32)> {
    let mut numbers = output
        .split_once("version ")?
        .1
        .split(|it: char| !it.is_ascii_digit());
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_compare_as_numbers() {
        let version = |text| parse_version(&format!("QEMU emulator version {text}\nCopyright"));
        assert!(version("6.2.0 (Debian 1:6.2+dfsg-2ubuntu6)").unwrap() < OLDEST);
        assert!(version("10.0.2").unwrap() > OLDEST);
        assert_eq!(version("unknown"), None);
    }
}
