//! IPMI 2.0, through `ipmitool`.

use banquet_macros::async_trait;
use banquet_sdk::{Error, Result, Stdin};
use banquet_sdk_tools::provider::http::Uri;
use banquet_sdk_tools::tool;
use banquet_system::process::{self, Collect};
use tokio::process::Command;
use tokio::sync::OnceCell;

use super::protocol::{Device, PowerState, Protocol, Switch, wrong_login};
use crate::host::Bmc;

/// With `-v`, ipmitool prints one of these for a wrong login. Without it, a silent controller gives
/// the same message.
const WRONG_LOGIN: [&str; 6] = [
    "rakp 2 hmac is invalid",
    "unauthorized name",
    "unauthorized role",
    "invalid role",
    "invalid integrity check value",
    "insufficient privilege",
];

pub const PORT: u16 = 623;

/// Supermicro's enterprise numbers, as ipmitool knows them.
const SUPERMICRO_IDS: [&str; 2] = ["10876", "47488"];

/// Sets the boot flags to "once, UEFI" and the device 0x24. That is remote media in the standard, but
/// the UEFI disk for Supermicro.
const SET_SUPERMICRO_DISK: [&str; 8] = [
    "0x00", "0x08", "0x05", "0xa0", "0x24", "0x00", "0x00", "0x00",
];

pub struct Ipmi {
    program: String,
    url: Uri,
    bmc: Bmc,
    is_supermicro: OnceCell<bool>,
}

impl Ipmi {
    pub fn new(url: Uri, bmc: &Bmc) -> Self {
        Self {
            program: "ipmitool".into(),
            url,
            bmc: bmc.clone(),
            is_supermicro: OnceCell::new(),
        }
    }

    async fn is_supermicro_with_uefi(&self) -> Result<bool> {
        let ask = || async {
            match self.run("mc", &["info"]).await {
                Err(error) if is_unsupported(&error) => Ok(false),
                result => result.map(|info| names_supermicro(&info)),
            }
        };
        Ok(self.bmc.uefi && *self.is_supermicro.get_or_try_init(ask).await?)
    }

    async fn chassis(&self, arguments: &[&str]) -> Result<String> {
        self.run("chassis", arguments).await
    }

    async fn run(&self, subcommand: &str, arguments: &[&str]) -> Result<String> {
        let mut command =
            Command::new(tool::needs(&self.program, "Install the package ipmitool.")?);
        let host = self.url.host().unwrap_or_default().trim_matches(['[', ']']);
        command.args([
            "-v",
            "-I",
            "lanplus",
            "-R",
            "1",
            "-N",
            "3",
            "-H",
            host,
            "-U",
            &self.bmc.username,
        ]);
        command.args(["-p", &self.url.port_u16().unwrap_or(PORT).to_string()]);
        command.args(
            self.bmc
                .cipher
                .iter()
                .flat_map(|it| ["-C".into(), it.to_string()]),
        );
        command
            .arg("-E")
            .env("IPMITOOL_PASSWORD", &self.bmc.password.0);
        command.arg(subcommand).args(arguments);
        let output = Collect::default();
        let status = process::run(command, &Stdin::Empty, &output).await?;
        let (out, err) = output.into_parts();
        if status.success() {
            return Ok(out);
        }
        let all = format!("{out}{err}").to_lowercase();
        if let Some(answer) = WRONG_LOGIN.iter().find(|it| all.contains(*it)) {
            return Err(wrong_login(&self.bmc.username, answer));
        }
        let last = err
            .lines()
            .rfind(|it| !it.trim().is_empty())
            .unwrap_or("no answer");
        Err(Error::lost(format!("ipmitool: {last}"))
            .hint("If the controller is reachable, try `cipher: 3` or `cipher: 17`."))
    }
}

#[async_trait]
impl Protocol for Ipmi {
    async fn power_state(&self) -> Result<PowerState> {
        let answer = self.chassis(&["power", "status"]).await?;
        match answer
            .lines()
            .find_map(|it| it.strip_prefix("Chassis Power is "))
        {
            Some("on") => Ok(PowerState::On),
            Some("off") => Ok(PowerState::Off),
            _ => Err(Error::lost(format!(
                "ipmitool reports no power state: {}",
                answer.trim()
            ))),
        }
    }

    async fn switch(&self, switch: Switch) -> Result<()> {
        let word = match switch {
            Switch::On => "on",
            Switch::Cut => "off",
            Switch::ShutDown => "soft",
        };
        self.chassis(&["power", word]).await.map(drop)
    }

    async fn boot_device(&self) -> Result<Option<Device>> {
        let flags = self.chassis(&["bootparam", "get", "5"]).await?;
        let selector = read_field(&flags, "Boot parameter data").and_then(|it| it.get(2..4));
        if selector == Some("24") && self.is_supermicro_with_uefi().await? {
            return Ok(Some(Device::Disk));
        }
        let devices = [
            ("Force PXE", Device::Network),
            ("from default Hard-Drive", Device::Disk),
        ];
        Ok(devices
            .into_iter()
            .find(|(text, _)| flags.contains(text))
            .map(|it| it.1))
    }

    async fn set_boot_device(&self, device: Device) -> Result<()> {
        if device == Device::Disk && self.is_supermicro_with_uefi().await? {
            match self.run("raw", &SET_SUPERMICRO_DISK).await {
                // This firmware follows the standard.
                Err(error) if is_unsupported(&error) => {}
                result => return result.map(drop),
            }
        }
        let word = if device == Device::Network {
            "pxe"
        } else {
            "disk"
        };
        let mut arguments = vec!["bootdev", word];
        arguments.extend(self.bmc.uefi.then_some("options=efiboot"));
        self.chassis(&arguments).await.map(drop)
    }
}

/// Whether ipmitool reports a completion code that rejects the request itself.
fn is_unsupported(error: &Error) -> bool {
    [
        "Invalid command",
        "Invalid data field",
        "Parameter out of range",
        "Unspecified error",
    ]
    .iter()
    .any(|it| error.message.contains(it))
}

/// `info` is the output of `mc info`. The spelling of the name depends on the version of ipmitool.
fn names_supermicro(info: &str) -> bool {
    let name = read_field(info, "Manufacturer Name").unwrap_or_default();
    read_field(info, "Manufacturer ID").is_some_and(|id| SUPERMICRO_IDS.contains(&id))
        || name
            .to_lowercase()
            .replace(' ', "")
            .starts_with("supermicro")
}

fn read_field<'a>(output: &'a str, name: &str) -> Option<&'a str> {
    let mut fields = output.lines().filter_map(|it| it.split_once(':'));
    Some(fields.find(|it| it.0.trim() == name)?.1.trim())
}

#[cfg(test)]
mod tests {
    use banquet_sdk::lenient;
    use banquet_test_kit::Directory;
    use serde_json::json;

    use super::*;

    /// A stand-in for ipmitool. The manufacturer 47488 rejects Supermicro's device here.
    const IPMITOOL: &str = r#"#!/bin/sh
case "$*" in
*"mc info") echo "Manufacturer ID           : VENDOR" ;;
*"raw 0x00 0x08 0x05 0xa0 0x24 0x00 0x00 0x00")
    [ VENDOR != 47488 ] || { echo "rsp=0xff): Unspecified error" >&2; exit 1; }
    echo "Boot parameter data: a024000000" >"$0.flags" ;;
*"bootdev disk"*) echo "Force Boot from default Hard-Drive" >"$0.flags" ;;
*"bootdev pxe"*) echo "Force PXE" >"$0.flags" ;;
*"bootparam get 5") cat "$0.flags" ;;
esac
"#;

    #[tokio::test]
    async fn only_the_uefi_disk_of_supermicro_is_device_0x24() {
        for (vendor, uefi, device, flags) in [
            ("10876", true, Device::Disk, "a024"),
            ("10876", true, Device::Network, "PXE"),
            ("10876", false, Device::Disk, "Hard-Drive"),
            ("47488", true, Device::Disk, "Hard-Drive"),
            ("674", true, Device::Disk, "Hard-Drive"),
        ] {
            let directory = Directory::with_prefix("ipmi");
            directory.write_script("ipmitool", &IPMITOOL.replace("VENDOR", vendor));
            let bmc =
                json!({"url": "ipmi://127.0.0.1", "username": "u", "password": "p", "uefi": uefi});
            let bmc: Bmc = lenient::from_value(bmc).unwrap();
            let mut ipmi = Ipmi::new(bmc.parsed_url().unwrap(), &bmc);
            ipmi.program = directory.path().join("ipmitool").display().to_string();
            ipmi.set_boot_device(device).await.unwrap();
            assert_eq!(ipmi.boot_device().await.unwrap(), Some(device));
            assert!(directory.read("ipmitool.flags").contains(flags), "{vendor}");
        }
    }
}
