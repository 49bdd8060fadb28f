//! Switches hosts: by commands of the user's, for nothing else switches a host on that is off. A
//! reboot needs none: it goes over the transport and is over once the host has another boot id.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banquet_sdk::{Context, Error, Power, Result, Shell, State, Status, Stdin};
use banquet_system::os;
use banquet_system::process::{self, Collect};

use crate::shell::{Commands as _, powershell, script};

/// Key of the state that is there while the host is off or frozen.
pub const POWER: &str = "power";

/// Key of the state with the name of the machine at its provider, if the driver knows one.
pub const MACHINE_ID: &str = "machine_id";

/// How often a host that reboots is asked whether it has.
const INTERVAL: Duration = Duration::from_secs(1);

/// As a step has it.
fn word(power: Power) -> String {
    format!("{power:?}").to_lowercase()
}

/// Why a host cannot be switched with the `command` that its settings have for `power`; none if it can.
pub fn lacks(driver: &str, command: Option<&str>, power: Power) -> Option<Error> {
    if power == Power::Reboot || command.is_some() {
        return None;
    }
    let word = word(power);
    let error = Error::unsupported(format!(
        "driver {driver} cannot {word}: its setting `power` has no command `{word}`"
    ));
    let back = match power {
        Power::Stop | Power::Kill => ", start: COMMAND",
        Power::Pause => ", resume: COMMAND",
        Power::Start | Power::Reboot | Power::Resume => "",
    };
    Some(error.hint(format!(
        "Write `power: {{{word}: COMMAND{back}}}` with commands of the workstation that switch the host (IPMI, a hypervisor); `reboot` and `partition` need none."
    )))
}

/// Switches the host of `state`. What keeps it from answering is in the state before it is done.
pub async fn switch(
    cx: &Context,
    driver: &str,
    command: Option<&str>,
    reboot_timeout: Duration,
    state: &mut State,
    power: Power,
) -> Result<()> {
    let command = match (command, lacks(driver, command, power)) {
        (Some(command), _) => command,
        (None, Some(error)) => return Err(error),
        (None, None) => return reboot(cx, state, reboot_timeout).await,
    };
    let silent = match power {
        Power::Stop | Power::Kill => Some("stopped"),
        Power::Pause => Some("paused"),
        Power::Start | Power::Reboot | Power::Resume => None,
    };
    if let Some(silent) = silent {
        state.set(POWER, silent);
        state.checkpoint()?;
    }
    run(cx, state, power, command).await?;
    if silent.is_none() && state.remove(POWER).is_some() {
        state.checkpoint()?;
    }
    Ok(())
}

/// The status of a host that exists.
pub fn status(state: &State) -> Status {
    match state.str(POWER) {
        Some("paused") => Status::Paused,
        Some(_) => Status::Stopped,
        None => Status::Running,
    }
}

/// Runs a command of the workstation that is informed which host it is about.
async fn run(cx: &Context, state: &State, power: Power, line: &str) -> Result<()> {
    let mut command = script::local_command(cx, line)?;
    command.env(
        "KITCHEN_INSTANCE_HOSTNAME",
        state.str("hostname").unwrap_or_default(),
    );
    if let Some(port) = state.u64("port") {
        command.env("KITCHEN_INSTANCE_PORT", port.to_string());
    }
    if let Some(id) = state.str(MACHINE_ID) {
        command.env("KITCHEN_MACHINE_ID", id);
    }
    let status = process::run(command, &Stdin::Empty, cx.output.as_ref()).await?;
    if status.success() {
        Ok(())
    } else {
        Err(Error::machine(format!(
            "`power.{}`: exit code {}: {line}",
            word(power),
            status.0
        )))
    }
}

async fn reboot(cx: &Context, state: &State, limit: Duration) -> Result<()> {
    let before = boot(cx, state).await?;
    if own_boot(cx).await? == before {
        return Err(Error::unsupported(
            "it has the boot id of this workstation: it is the workstation itself or a container on it, and is not rebooted",
        )
        .hint("Give a command that reboots it: `power: {reboot: COMMAND}` of the driver."));
    }
    go_down(cx, state).await?;
    let last = Mutex::new(String::new());
    let rebooted = cx.poll("the reboot", INTERVAL, limit, || async {
        let seen = match boot(cx, state).await {
            Ok(id) if id != before => return Ok(Some(())),
            Ok(_) => "it has not gone down: its boot id is still the same".into(),
            Err(error) => error.message,
        };
        *last.lock().unwrap_or_else(PoisonError::into_inner) = seen;
        Ok(None)
    });
    let rebooted = rebooted.await;
    let last = last.into_inner().unwrap_or_else(PoisonError::into_inner);
    rebooted.map_err(|error| {
        if last.is_empty() {
            error
        } else {
            error.hint(format!(
                "Last: {last}. `reboot_timeout` says how long to wait."
            ))
        }
    })
}

/// What [`boot`] would return for this workstation.
async fn own_boot(cx: &Context) -> Result<String> {
    if !os::IS_WINDOWS {
        let command = process::shell(&[], &Shell::Posix.boot_id().command);
        return Ok(process::capture(command).await?.trim().into());
    }
    let (local, output) = (powershell::Local(cx.root.clone()), Collect::default());
    let status = powershell::exec(&local, &Shell::PowerShell.boot_id(), &output).await?;
    status.into_result("reading the boot time of the workstation")?;
    Ok(output.into_parts().0.trim().into())
}

/// What another boot changes.
async fn boot(cx: &Context, state: &State) -> Result<String> {
    let said = Collect::default();
    let status = cx
        .connect(state)
        .await?
        .exec(&cx.shell().boot_id(), &said)
        .await?;
    let (out, err) = said.into_parts();
    let id = out.trim().to_owned();
    if status.success() && !id.is_empty() {
        return Ok(id);
    }
    Err(Error::machine(format!(
        "read the boot id of the host: {}",
        err.trim()
    )))
}

/// Runs the command that reboots the host. A lost connection is no error.
async fn go_down(cx: &Context, state: &State) -> Result<()> {
    let said = Collect::default();
    let exec = cx.shell().reboot();
    let ended = cx.connect(state).await?.exec(&exec, &said).await;
    let (_, err) = said.into_parts();
    match ended {
        Err(error) if !error.lost => Err(error),
        // Left out: the signals of a system that goes down, and 1115, by which Windows says so.
        Ok(status) if matches!(status.0, 1..128 | 256..=1114 | 1116..65536) => Err(Error::machine(
            format!("reboot the host: exit code {}: {}", status.0, err.trim()),
        )),
        _ => Ok(()),
    }
}
