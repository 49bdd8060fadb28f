//! What `kitchen doctor` says: whether Vagrant and what the provider needs are there.

use banquet_sdk::{Context, Finding, Result};
use banquet_system::process;
use tokio::process::Command;

use crate::settings::Settings;
use crate::{command, docker, errors};

/// The oldest Vagrant that this driver was tried with.
const OLDEST: (u32, u32) = (2, 3);

/// Every lack that can be found without making a machine.
pub async fn examine(cx: &Context) -> Result<Vec<Finding>> {
    let settings = match Settings::of(cx) {
        Ok(settings) => settings,
        Err(error) => return Ok(vec![Finding::from(error)]),
    };
    let program = command::program(&settings);
    let version = match command::answer(cx, program, version(&settings)).await {
        Ok(version) => version,
        Err(error) => return Ok(vec![Finding::from(error)]),
    };
    let mut findings = Vec::new();
    if numbers(&version).is_some_and(|it| it < OLDEST) {
        findings.push(Finding {
            message: format!("Vagrant is {version}"),
            advice: format!("Install Vagrant {}.{} or newer.", OLDEST.0, OLDEST.1),
        });
    }
    findings.extend(provider(cx, &settings).await?);
    Ok(findings)
}

async fn version(settings: &Settings) -> Result<String> {
    let program = command::program(settings);
    let mut asked = command::new(settings);
    asked.arg("--version");
    let said = process::capture(asked).await;
    let said = said.map_err(|error| errors::not_started(program, error))?;
    Ok(said.trim().trim_start_matches("Vagrant ").to_owned())
}

fn numbers(version: &str) -> Option<(u32, u32)> {
    let mut parts = version.split('.').map(|part| part.parse().ok());
    Some((parts.next()??, parts.next()??))
}

/// What the provider lacks.
async fn provider(cx: &Context, settings: &Settings) -> Result<Option<Finding>> {
    let provider = settings.provider();
    let plugin = match provider.as_str() {
        "docker" => {
            let version = command::answer(cx, "docker", docker::version()).await;
            return Ok(version.err().map(Finding::from));
        }
        "virtualbox" => return Ok(virtualbox(cx).await),
        "hyperv" if cfg!(windows) => return Ok(None),
        "hyperv" => {
            return Ok(Some(Finding {
                message: "provider hyperv is for Windows workstations".into(),
                advice: "Set `provider` to one that this workstation can use.".into(),
            }));
        }
        "vmware_desktop" | "vmware_fusion" | "vmware_workstation" => "vagrant-vmware-desktop",
        other => &format!("vagrant-{other}"),
    };
    let program = command::program(settings);
    let mut asked = command::new(settings);
    asked.args(["plugin", "list"]);
    let listed = command::answer(cx, program, process::capture(asked)).await?;
    let has = listed
        .lines()
        .any(|line| line.split_whitespace().next() == Some(plugin));
    Ok((!has).then(|| Finding {
        message: format!("Vagrant has no plugin {plugin} for provider {provider}"),
        advice: format!("Run `vagrant plugin install {plugin}`, or set `provider`."),
    }))
}

async fn virtualbox(cx: &Context) -> Option<Finding> {
    let mut asked = Command::new("VBoxManage");
    asked.arg("--version");
    let version = command::answer(cx, "VBoxManage", process::capture(asked)).await;
    let error = version.err()?;
    Some(Finding {
        message: error.message,
        advice: "Install VirtualBox, or set `provider`.".into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions() {
        assert_eq!(numbers("2.3.4"), Some((2, 3)));
        assert!(numbers("2.2.19").unwrap() < OLDEST);
        assert!(numbers("2.10.0").unwrap() > OLDEST);
        assert_eq!(numbers("unknown"), None);
    }
}
