//! A host's management controller. `redfish` and `ipmi` send single requests. This module repeats
//! those that get no answer, and reads back what it has asked for.

mod checkup;
mod connector;
mod ipmi;
mod protocol;
mod redfish;
mod refusal;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk::{Context, Error, ErrorKind, Result};
use tokio::time::{Instant, sleep, timeout};

use crate::host::Host;
use crate::settings::Settings;
pub use checkup::Checkup;
pub use protocol::Device;
use protocol::{PowerState, Protocol, Switch};

const POLL: Duration = Duration::from_millis(500);

/// A request that has had no effect is sent again after this part of `bmc_timeout`.
const RESEND_FRACTION: u32 = 4;

/// The logins that controllers have refused, by URL, user and password. None is tried a second time,
/// because controllers lock the account.
#[derive(Default)]
pub struct RefusedLogins(Mutex<HashMap<[String; 3], Error>>);

pub struct Controller<'a> {
    cx: &'a Context,
    host: &'a Host,
    protocol: Box<dyn Protocol>,
    limit: Duration,
    refused: &'a RefusedLogins,
}

impl<'a> Controller<'a> {
    pub fn new(
        cx: &'a Context,
        settings: &Settings,
        host: &'a Host,
        refused: &'a RefusedLogins,
    ) -> Result<Self> {
        let limit = settings.bmc_timeout.0;
        let url = host
            .bmc
            .parsed_url()
            .map_err(|it| Error::config("/hosts", it))?;
        let protocol: Box<dyn Protocol> = match url.scheme_str() {
            Some("ipmi") => Box::new(ipmi::Ipmi::new(url, &host.bmc)),
            _ => Box::new(redfish::Redfish::new(cx, url, &host.bmc, limit / 3)?),
        };
        Ok(Self {
            cx,
            host,
            protocol,
            limit,
            refused,
        })
    }

    /// A host whose power is changing counts as on.
    pub async fn is_on(&self) -> Result<bool> {
        Ok(self.power_state().await? != PowerState::Off)
    }

    pub async fn switch_on(&self) -> Result<()> {
        self.require(Switch::On, PowerState::On, "on").await
    }

    pub async fn cut_power(&self) -> Result<()> {
        self.require(Switch::Cut, PowerState::Off, "off").await
    }

    /// Asks the system to shut down, and cuts the power after `limit`.
    pub async fn shut_down(&self, limit: Duration) -> Result<()> {
        if self
            .reach(Switch::ShutDown, PowerState::Off, limit)
            .await?
            .is_err()
        {
            let (name, limit) = (&self.host.name, time(limit));
            self.cx
                .note(format!(
                    "host {name} has not shut down within {limit}; cutting its power"
                ))
                .await;
        }
        self.cut_power().await
    }

    /// Sets the device for the next start.
    pub async fn boot_once_from(&self, device: Device) -> Result<()> {
        let deadline = Instant::now() + self.limit;
        loop {
            self.call(|| self.protocol.set_boot_device(device)).await?;
            let resend = deadline.min(Instant::now() + self.limit / RESEND_FRACTION);
            loop {
                if self.call(|| self.protocol.boot_device()).await? == Some(device) {
                    return Ok(());
                }
                if Instant::now() >= resend {
                    break;
                }
                sleep(POLL).await;
            }
            if Instant::now() >= deadline {
                let error = Error::machine(
                    "it accepts the boot device, and then ignores the setting",
                )
                .hint(
                    "Check that its BIOS allows a boot override, and that no job is pending there.",
                );
                return Err(self.named(error));
            }
        }
    }

    async fn power_state(&self) -> Result<PowerState> {
        self.call(|| self.protocol.power_state()).await
    }

    async fn require(&self, switch: Switch, wanted: PowerState, word: &str) -> Result<()> {
        self.reach(switch, wanted, self.limit)
            .await?
            .map_err(|refusal| {
                let reason = refusal
                    .map(|it| format!(": {}", it.message))
                    .unwrap_or_default();
                self.named(Error::machine(format!(
                    "the host is not {word} after {}{reason}",
                    time(self.limit)
                )))
            })
    }

    /// Requests `switch` until the state is `wanted`. The inner error has the last refusal, if any.
    async fn reach(
        &self,
        switch: Switch,
        wanted: PowerState,
        limit: Duration,
    ) -> Result<Result<(), Option<Error>>> {
        let deadline = Instant::now() + limit;
        let (mut next_request, mut refusal) = (Instant::now(), None);
        while self.power_state().await? != wanted {
            if Instant::now() >= deadline {
                return Ok(Err(refusal));
            }
            if Instant::now() < next_request {
                sleep(POLL).await;
                continue;
            }
            // Whatever the answer is, the request may have worked. The state tells.
            refusal = match self.attempt(self.protocol.switch(switch)).await {
                Err(error) if error.kind != ErrorKind::Machine => return Err(self.named(error)),
                result => result.err(),
            };
            let is_busy = refusal.as_ref().is_some_and(|it| it.lost);
            next_request = Instant::now()
                + if is_busy {
                    POLL
                } else {
                    self.limit / RESEND_FRACTION
                };
        }
        Ok(Ok(()))
    }

    /// Repeats a request while the controller is busy or silent.
    async fn call<T, F: Future<Output = Result<T>>>(&self, request: impl Fn() -> F) -> Result<T> {
        self.retry_for(self.limit, request).await
    }

    async fn retry_for<T, F: Future<Output = Result<T>>>(
        &self,
        limit: Duration,
        request: impl Fn() -> F,
    ) -> Result<T> {
        let deadline = Instant::now() + limit;
        let mut pause = POLL;
        loop {
            match self.attempt(request()).await {
                Err(error) if error.lost && Instant::now() + pause < deadline => {
                    if pause == POLL {
                        self.cx
                            .note(format!("{}; trying again", self.named(error).message))
                            .await;
                    }
                    sleep(pause).await;
                    pause = (pause * 2).min(POLL * 8);
                }
                result => return result.map_err(|error| self.named(error)),
            }
        }
    }

    async fn attempt<T>(&self, request: impl Future<Output = Result<T>>) -> Result<T> {
        let bmc = &self.host.bmc;
        let login = [&bmc.url, &bmc.username, &bmc.password.0].map(String::clone);
        let refused = || {
            self.refused
                .0
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        if let Some(error) = refused().get(&login) {
            return Err(error.clone());
        }
        let silent = |_| {
            Err(Error::lost(format!(
                "no answer within {}",
                time(self.limit)
            )))
        };
        let limited = async { timeout(self.limit, request).await.unwrap_or_else(silent) };
        let result = self.cx.bounded("the request", limited).await;
        if let Some(error) = result
            .as_ref()
            .err()
            .filter(|it| it.kind == ErrorKind::Config)
        {
            refused().insert(login, error.clone());
        }
        result
    }

    fn named(&self, mut error: Error) -> Error {
        error.lost = false;
        error.while_doing(format!(
            "host {}, controller {}",
            self.host.name, self.host.bmc.url
        ))
    }
}
