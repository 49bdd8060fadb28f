//! Commands and files of the workstation.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;

use banquet_sdk::Shell;
use banquet_sdk::{
    Connection, Context, Error, Exec as Request, ExitStatus, LoginCommand, Output, Placement,
    PluginInfo, PortStream, Result, State, Target, Transport, async_trait,
};
use banquet_sdk_tools::shell::powershell;
use banquet_system::os;
use banquet_system::process::{self, unlisted};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::copy::copy_into;

const LOCALHOST: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Settings of the transport: it has none.
#[derive(Debug, Default, Deserialize, JsonSchema)]
pub struct Config {}

/// Runs local processes and copies local files (Test Kitchen's transport/exec.rb). Relative paths
/// count from the configuration's directory, where commands run as well.
#[derive(Clone, Copy, Debug, Default)]
pub struct Exec;

#[async_trait]
impl Transport for Exec {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("exec", "processes and files of the workstation")
            .placement(|_| Placement::LocalCommand)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        check_shell(cx, "transport exec")
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        let address = state.address().and_then(|text| text.parse().ok());
        Ok(Box::new(Local {
            root: cx.root.clone(),
            shell: cx.shell(),
            own_address: address.filter(|it: &IpAddr| it.is_loopback() && *it != LOCALHOST),
        }))
    }

    async fn login(&self, cx: &Context, _state: &State) -> Result<LoginCommand> {
        let mut command = Command::new(os::login_shell());
        command.current_dir(&cx.root).envs(&cx.environment);
        Ok(LoginCommand(command))
    }

    fn target(&self, _cx: &Context, _state: &State) -> Result<Target> {
        Ok(Target::Local)
    }
}

/// A platform with PowerShell can be the workstation only on Windows.
pub(crate) fn check_shell(cx: &Context, what: &str) -> Result<()> {
    if os::IS_WINDOWS {
        return Ok(());
    }
    cx.needs_posix(what)
}

struct Local {
    root: PathBuf,
    shell: Shell,
    /// A loopback address that the driver gave to this instance. `dial` tries it before [`LOCALHOST`].
    own_address: Option<IpAddr>,
}

#[async_trait]
impl Connection for Local {
    async fn exec(&self, exec: &Request, output: &dyn Output) -> Result<ExitStatus> {
        if self.shell == Shell::PowerShell {
            return powershell::exec(&powershell::Local(self.root.clone()), exec, output).await;
        }
        let alternative =
            "Give the platform `os_type: windows`, so that its commands run in PowerShell.";
        os::needs_unix("a POSIX shell for the transport exec", alternative)?;
        // `sudo` may forbid variables, so a command that has none does not get one.
        let may_have_variables = exec.user.is_none() || !exec.environment.is_empty();
        let exec = if may_have_variables {
            &unlisted::exec(exec)
        } else {
            exec
        };
        let mut command = process::shell(&become_user(exec), &exec.command);
        command.current_dir(&self.root).envs(&exec.environment);
        process::run(command, &exec.stdin, output).await
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        let sources = locals.iter().map(|local| self.root.join(local)).collect();
        copy_into(sources, self.root.join(remote)).await
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        let sources = remotes.iter().map(|path| self.root.join(path)).collect();
        copy_into(sources, self.root.join(local)).await
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let hosts = self.own_address.into_iter().chain([LOCALHOST]);
        let addresses: Vec<SocketAddr> = hosts.map(|host| (host, port).into()).collect();
        match tokio::net::TcpStream::connect(addresses.as_slice()).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => Err(Error::machine(format!("connect to port {port}: {error}"))),
        }
    }
}

/// Words that run a command as another user; the variables go by name, not to be seen in a list of
/// processes.
fn become_user(exec: &Request) -> Vec<String> {
    let Some(user) = &exec.user else {
        return Vec::new();
    };
    let names: Vec<&str> = exec.environment.iter().map(|it| it.0.as_str()).collect();
    let mut words = vec!["sudo".into(), "-n".into(), "-u".into(), user.clone()];
    if !names.is_empty() {
        words.push(format!("--preserve-env={}", names.join(",")));
    }
    words.push("--".into());
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_user_is_reached_through_sudo() {
        let mut exec = Request::new("id");
        assert!(become_user(&exec).is_empty());
        exec.user = Some("app".into());
        assert_eq!(become_user(&exec), ["sudo", "-n", "-u", "app", "--"]);
        exec.environment.insert("A", "1");
        exec.environment.insert("B", "2");
        assert_eq!(become_user(&exec)[4], "--preserve-env=A,B");
    }
}
