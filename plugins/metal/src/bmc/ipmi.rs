//! IPMI 2.0, through `ipmitool`.

use banquet_sdk::{Error, Result, Stdin, async_trait};
use banquet_sdk_tools::http::Uri;
use banquet_sdk_tools::process::{self, Collect};
use banquet_sdk_tools::tool;
use tokio::process::Command;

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

pub struct Ipmi {
    pub url: Uri,
    pub bmc: Bmc,
}

impl Ipmi {
    async fn chassis(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(tool::needs("ipmitool", "Install the package ipmitool.")?);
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
        command.args(["-p", &self.url.port_u16().unwrap_or(623).to_string()]);
        command.args(
            self.bmc
                .cipher
                .iter()
                .flat_map(|it| ["-C".into(), it.to_string()]),
        );
        command
            .arg("-E")
            .env("IPMITOOL_PASSWORD", &self.bmc.password.0);
        command.arg("chassis").args(arguments);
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
