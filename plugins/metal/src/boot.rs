//! One boot of one host, from the power button to a connection of the transport.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk::{Context, Discard, Error, ErrorKind, Result, State};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use crate::bmc::{Controller, Device};
use crate::host::Host;
use crate::netboot::{Admission, Progress, Servers};
use crate::recipe::Recipe;
use crate::settings::Settings;

/// The key of the state that has the word of a [`Stage`], or [`OFF`].
pub const STAGE: &str = "stage";
pub const OFF: &str = "off";
pub const READY: &str = "ready";

/// The key of the state that is true once an installer has put a system on the disk.
pub const INSTALLED: &str = "installed";

const POLL: Duration = Duration::from_millis(200);
const PORT_LIMIT: Duration = Duration::from_secs(1);
const LOGIN_LIMIT: Duration = Duration::from_secs(60);

/// How often the controller is asked whether an installer has switched the host off.
const POWER_POLL: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    PowerOn,
    Download,
    Install,
    /// The installer has reported, and may still answer on the transport's port.
    Reboot,
    Start,
}

impl Stage {
    /// Its word in the state, the note when it begins, what is missing if it lasts, and advice.
    fn texts(self) -> [&'static str; 4] {
        match self {
            Self::PowerOn => [
                "power_on",
                "is switched on",
                "no DHCP request",
                "Check its `mac`, `boot.interface`, the cable, and that its BIOS allows a network boot.",
            ],
            Self::Download => [
                "download",
                "has asked DHCP",
                "no download",
                "Check the firewall of this machine and Secure Boot. Without `boot.dhcp`, the lab's DHCP server must give it an address.",
            ],
            Self::Install => [
                "install",
                "runs the installer",
                "no report from the installer",
                "It must request `{{boot.done}}` as its last command.",
            ],
            Self::Reboot => [
                "reboot",
                "is installed",
                "no reboot after the installer's report",
                "The installer must reboot or switch off when it is done.",
            ],
            Self::Start => [
                "start",
                "starts its system",
                "no ssh",
                "Check that the system gets the host's `address`, starts its server, and has the key or password.",
            ],
        }
    }
}

pub struct Boot<'a> {
    pub cx: &'a Context,
    pub settings: &'a Settings,
    pub host: &'a Host,
    pub controller: Controller<'a>,
    pub servers: &'a Servers,
}

/// The stage in which an attempt has ended, and the last error of the transport.
type Stuck = (Stage, Option<Error>);

impl Boot<'_> {
    /// Boots the host, whatever it does now. If that does not finish, it cycles the power once.
    pub async fn run(&self, recipe: &Recipe, state: &mut State) -> Result<()> {
        let (name, limit) = (&self.host.name, time(self.settings.boot_timeout.0));
        let Some((first, _)) = self.attempt(recipe, state).await? else {
            return Ok(());
        };
        self.cx
            .note(format!(
                "host {name}: {} within {limit}; cycling its power",
                first.texts()[2]
            ))
            .await;
        let Some((stage, error)) = self.attempt(recipe, state).await? else {
            return Ok(());
        };
        let [.., missing, advice] = stage.texts();
        let reason = error
            .map(|it| format!(": {}", it.message))
            .unwrap_or_default();
        Err(Error::machine(format!(
            "host {name} has not booted, also after a power cycle: {missing} within {limit}{reason}"
        ))
        .hint(advice))
    }

    async fn attempt(&self, recipe: &Recipe, state: &mut State) -> Result<Option<Stuck>> {
        let is_installed = state.get(INSTALLED).is_some();
        // Prepare the boot first, so that an error leaves the old system running.
        let admission = if is_installed && self.settings.boot.dhcp.is_none() {
            None
        } else {
            let offered = (!is_installed).then(|| recipe.clone());
            offered.iter().try_for_each(Recipe::check_files)?;
            let admitted = self
                .servers
                .admit(self.cx, self.settings, self.host, offered)
                .await;
            Some(admitted.map_err(|it| it.while_doing(format!("host {}", self.host.name)))?)
        };
        state.set(STAGE, Stage::PowerOn.texts()[0]);
        state.checkpoint()?;
        self.controller.cut_power().await?;
        if let Some(admission) = &admission {
            admission.client.forget_progress();
        }
        self.controller
            .boot_once_from(if is_installed {
                Device::Disk
            } else {
                Device::Network
            })
            .await?;
        self.controller.switch_on().await?;
        let first = if is_installed {
            Stage::Start
        } else {
            Stage::PowerOn
        };
        let following = self.follow(first, recipe, admission.as_ref(), state);
        self.cx
            .bounded(&format!("the boot of host {}", self.host.name), following)
            .await
    }

    async fn follow(
        &self,
        mut stage: Stage,
        recipe: &Recipe,
        admission: Option<&Admission>,
        state: &mut State,
    ) -> Result<Option<Stuck>> {
        let (mut deadline, mut last_error, mut power_check) =
            (self.enter(stage, state).await?, None, Instant::now());
        while Instant::now() < deadline {
            admission.iter().try_for_each(|it| it.check())?;
            let progress = admission.map_or(Progress::Silent, |it| it.client.progress());
            // A shut-down installer leaves the power off, at a moment that nothing reports.
            if recipe.is_installer
                && matches!(stage, Stage::Reboot | Stage::Start)
                && power_check.elapsed() > POWER_POLL
            {
                power_check = Instant::now();
                if !self.controller.is_on().await? {
                    self.controller.boot_once_from(Device::Disk).await?;
                    self.controller.switch_on().await?;
                }
            }
            let next = match stage {
                Stage::PowerOn if progress >= Progress::AskedDhcp => Stage::Download,
                Stage::Download if progress >= Progress::Downloaded && recipe.is_installer => {
                    Stage::Install
                }
                Stage::Download if progress >= Progress::Downloaded => Stage::Start,
                Stage::Install if progress >= Progress::Installed => {
                    self.turn_to_disk(admission, state).await?;
                    Stage::Reboot
                }
                Stage::Reboot if !self.is_port_open().await => Stage::Start,
                Stage::Start if self.transport_port().is_none() || self.is_port_open().await => {
                    match self.log_in(state, deadline).await {
                        Ok(()) => return self.finish(state).await.map(|()| None),
                        Err(error) if error.kind == ErrorKind::Unsupported => return Err(error),
                        Err(error) => last_error = Some(error),
                    }
                    sleep(POLL * 5).await;
                    stage
                }
                _ => stage,
            };
            if next == stage {
                sleep(POLL).await;
            } else {
                (stage, deadline) = (next, self.enter(next, state).await?);
            }
        }
        Ok(Some((stage, last_error)))
    }

    /// Returns the deadline of the stage.
    async fn enter(&self, stage: Stage, state: &mut State) -> Result<Instant> {
        let [word, note, ..] = stage.texts();
        state.set(STAGE, word);
        state.checkpoint()?;
        self.cx
            .note(format!("host {} {note}", self.host.name))
            .await;
        Ok(Instant::now() + self.settings.boot_timeout.0)
    }

    async fn finish(&self, state: &mut State) -> Result<()> {
        state.set(STAGE, READY);
        state.checkpoint()?;
        self.cx
            .note(format!(
                "host {} answers at {}",
                self.host.name, self.host.address
            ))
            .await;
        Ok(())
    }

    async fn turn_to_disk(&self, admission: Option<&Admission>, state: &mut State) -> Result<()> {
        state.set(INSTALLED, true);
        state.checkpoint()?;
        self.controller.boot_once_from(Device::Disk).await?;
        admission.map_or(Ok(()), Admission::end_network_boot)
    }

    /// None for a transport that is not known to use TCP.
    fn transport_port(&self) -> Option<u16> {
        let usual = match self.cx.plugins.transport.as_str() {
            "" | "ssh" | "sftp" | "rsync" | "speedy_ssh" => Some(22),
            "winrm" => Some(5985),
            _ => None,
        };
        let configured = self
            .cx
            .transport_setting("port")
            .map(banquet_system::text::unquoted);
        configured.and_then(|it| it.parse().ok()).or(usual)
    }

    async fn is_port_open(&self) -> bool {
        let Some(port) = self.transport_port() else {
            return false;
        };
        matches!(
            timeout(PORT_LIMIT, TcpStream::connect((self.host.address, port))).await,
            Ok(Ok(_))
        )
    }

    async fn log_in(&self, state: &State, deadline: Instant) -> Result<()> {
        let mut cx = self.cx.clone();
        (cx.output, cx.after_crash) = (Arc::new(Discard), false);
        cx.deadline = Some(deadline.min(Instant::now() + LOGIN_LIMIT));
        cx.bounded("the login", cx.connect(state)).await.map(drop)
    }
}
