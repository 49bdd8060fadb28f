//! `kitchen login`: a Remote Desktop session.

use std::path::PathBuf;
use std::process::Command;

use banquet_sdk::{Context, Result};
use banquet_sdk_tools::tool;
use banquet_system::{os, private};

use crate::config::Config;

/// `printf` is built into the shell, so no list of processes shows the password.
const WITH_PASSWORD: &str = r#"printf '%s\n' "$KITCHEN_RDP_PASSWORD" | "$@" /from-stdin:force"#;

/// The program of this workstation that opens a desktop.
pub fn client() -> Result<PathBuf> {
    match std::env::consts::OS {
        "macos" => Ok("open".into()),
        "windows" => Ok("mstsc".into()),
        _ => os::on_path("xfreerdp3").map_or_else(
            || {
                tool::needs(
                    "xfreerdp",
                    "Install the package freerdp3-x11, freerdp2-x11 or freerdp.",
                )
            },
            Ok,
        ),
    }
}

pub fn command(cx: &Context, config: &Config) -> Result<Command> {
    let mut target = config.target()?;
    target.port = config.rdp_port.unwrap_or(3389);
    let (address, (domain, user)) = (target.authority(), config.account());
    let mut command = Command::new(client()?);
    if cfg!(any(windows, target_os = "macos")) {
        let file = cx.work_dir().join("login.rdp");
        private::directory(&cx.work_dir())?;
        std::fs::write(
            &file,
            format!(
                "full address:s:{address}\nprompt for credentials:i:1\nusername:s:{}\n",
                target.username
            ),
        )?;
        command.arg(file);
        return Ok(command);
    }
    if let Some(password) = target.password {
        command = Command::new("sh");
        command
            .args(["-c", WITH_PASSWORD, "sh"])
            .arg(client()?)
            .env("KITCHEN_RDP_PASSWORD", password);
    }
    // Without a domain, FreeRDP would read the password as one.
    let domain = if domain.is_empty() { "." } else { domain };
    command.args([
        format!("/u:{user}"),
        format!("/d:{domain}"),
        format!("/v:{address}"),
        "/cert:tofu".into(),
    ]);
    Ok(command)
}
