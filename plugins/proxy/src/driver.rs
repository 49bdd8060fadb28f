//! Gives out hosts and takes them back.

use std::time::Duration;

use banquet_macros::async_trait;
use banquet_network::links;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Exec, Feature, Finding, Links, Orphan, PluginInfo, Power,
    Result, State, Status,
};
use banquet_sdk_tools::provider::lease::{Lease, Leases};
use banquet_sdk_tools::provider::power_commands::{self, POWER};

use crate::settings::{Host, Settings};

/// How often a pool without a free host is asked again.
const INTERVAL: Duration = Duration::from_millis(500);

/// How long `destroy` tries to clean a host after a crash.
const RECOVERY: Duration = Duration::from_secs(20);

/// Key of the state that is there until the host was reset after create.
const RESET: &str = "reset";

#[derive(Clone, Copy, Debug, Default)]
pub struct Proxy;

#[async_trait]
impl Driver for Proxy {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("proxy", "uses hosts that exist already")
    }

    fn check(&self, cx: &Context) -> Result<()> {
        Settings::of(cx).map(drop)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            borrows_machines: true,
            ..Capabilities::default()
        }
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        let Feature::Power(Switch::Plain(power)) = feature else {
            return None;
        };
        // Whoever uses wrong settings reports them.
        let commands = Settings::of(cx).ok()?.commands();
        commands
            .iter()
            .find_map(|it| power_commands::lacks("proxy", it.of(power), power))
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = Settings::of(cx)?;
        if self.status(cx, state).await? == Status::Absent {
            let host = match &settings.host {
                Some(host) => Host::Name(host.clone()),
                None => lease(cx, &settings, state).await?,
            };
            settings.note(&host, state);
            state.set(RESET, "due");
            state.checkpoint()?;
        }
        if state.get(RESET).is_some() {
            reset(cx, &settings, state).await?;
            state.remove(RESET);
            state.checkpoint()?;
        }
        Ok(())
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        // The configuration may have another driver by now: the state knows the host.
        let settings: Settings = cx.config()?;
        let leases = settings.leases(cx)?;
        let is_lost = state.str("hostname").is_none();
        if settings.host.is_none()
            && let Some(lease) = leases.of(&cx.identity)?
        {
            // After a crash the lease alone knows the host.
            if is_lost {
                let known = settings.hosts.iter().find(|host| host.id() == lease.host);
                let host = known.cloned().unwrap_or(Host::Name(lease.host));
                settings.note(&host, state);
            }
        }
        if state.str("hostname").is_some() {
            restore_power(cx, &settings, state).await?;
            if is_lost || cx.after_crash {
                recover(cx, state, is_lost).await;
            }
            reset(cx, &settings, state).await?;
        }
        leases.release(&cx.identity)?;
        for key in [
            "hostname", "port", "username", "password", "lease", RESET, POWER,
        ] {
            state.remove(key);
        }
        state.checkpoint()
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let settings = Settings::of(cx)?;
        let is_ours = match (&settings.host, state.str("hostname")) {
            (_, None) => false,
            (Some(_), Some(_)) => true,
            (None, Some(_)) => settings.leases(cx)?.of(&cx.identity)?.is_some(),
        };
        Ok(if is_ours {
            power_commands::status(state)
        } else {
            Status::Absent
        })
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let settings = Settings::of(cx)?;
        let mut findings = Vec::new();
        if settings.host.is_none()
            && let Err(error) = settings.leases(cx)?.all()
        {
            findings.push(Finding {
                message: error.message,
                advice: "Set `lease_directory` of the driver to a directory that you own.".into(),
            });
        }
        Ok(findings)
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let settings: Settings = cx.config()?;
        let leases = settings.leases(cx)?;
        let all = leases.all()?.into_iter();
        Ok(all.map(|it| leases.orphan(&it, &it.host)).collect())
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let settings: Settings = cx.config()?;
        let leases = settings.leases(cx)?;
        if leases.is_held(orphan)? {
            leases.release(&orphan.identity)?;
        }
        Ok(true)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Proxy {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        request: Switch,
    ) -> Result<Option<Shutdown>> {
        switch(cx, &Settings::of(cx)?, state, request.power()).await?;
        Ok(None)
    }
}

async fn switch(cx: &Context, settings: &Settings, state: &mut State, power: Power) -> Result<()> {
    let commands = settings.commands_of(state);
    let reboot_timeout = Duration::from_secs(settings.reboot_timeout);
    power_commands::switch(
        cx,
        "proxy",
        commands.of(power),
        reboot_timeout,
        state,
        power,
    )
    .await
}

/// Before the host is given back: on, and thawed.
async fn restore_power(cx: &Context, settings: &Settings, state: &mut State) -> Result<()> {
    let power = match power_commands::status(state) {
        Status::Paused => Power::Resume,
        Status::Stopped => Power::Start,
        Status::Running | Status::Absent => return Ok(()),
    };
    let restored = switch(cx, settings, state, power).await;
    restored.map_err(|error| error.while_doing("give the host back as it was"))
}

/// A host of the pool that nobody else has; waits for one as long as the settings say.
async fn lease(cx: &Context, settings: &Settings, state: &mut State) -> Result<Host> {
    let leases = settings.leases(cx)?;
    let limit = cx.within(Duration::from_secs(settings.lease_timeout));
    let started = tokio::time::Instant::now();
    let mut has_announced_wait = false;
    loop {
        let mut holders = Vec::new();
        for host in &settings.hosts {
            let wanted = Lease::new(&host.id(), &cx.identity, &cx.root);
            state.set("lease", leases.file(&wanted.host).display().to_string());
            state.checkpoint()?;
            match leases.take(&wanted)? {
                None => return Ok(host.clone()),
                Some(held) => holders.push(held),
            }
        }
        state.remove("lease");
        state.checkpoint()?;
        if started.elapsed() + INTERVAL > limit {
            return Err(none_free(&holders, &leases, settings.lease_timeout));
        }
        if !has_announced_wait {
            has_announced_wait = true;
            cx.note("every host of the pool is in use; waiting for one")
                .await;
        }
        cx.bounded("waiting for a host of the pool", async {
            tokio::time::sleep(INTERVAL).await;
            Ok(())
        })
        .await?;
    }
}

fn none_free(holders: &[Lease], leases: &Leases, waited: u64) -> Error {
    let who: Vec<String> = holders
        .iter()
        .map(|lease| format!("{} by {}", lease.host, lease.holder()))
        .collect();
    Error::machine(format!(
        "every host of the pool is in use after {waited} s: {}",
        who.join(", ")
    ))
    .hint("Destroy an instance that has one (`kitchen destroy` in its project), add hosts, or raise `lease_timeout`.")
    .hint(format!(
        "The leases are in {}; one whose project is gone may be removed by hand.",
        leases.0.display()
    ))
}

/// Takes from the host what a killed run left there. The transport ends that run's commands when it
/// connects. Where the state `is_lost`, the record of network faults may be lost too. A host that
/// does not answer is given back all the same.
async fn recover(cx: &Context, state: &mut State, is_lost: bool) {
    let mut cx = cx.clone();
    cx.after_crash = true;
    cx.deadline = Some(tokio::time::Instant::now() + cx.within(RECOVERY));
    let recovering = async {
        if is_lost && cx.identity.cluster.is_some() {
            links::set(&Proxy, &cx, state, &Links::default(), &[]).await
        } else {
            cx.connect(state).await.map(drop)
        }
    };
    if let Err(error) = cx.bounded("cleaning the host", recovering).await {
        cx.note(format!(
            "commands and network faults of a killed run may remain: {error}"
        ))
        .await;
    }
}

/// Brings the host back to its first state.
async fn reset(cx: &Context, settings: &Settings, state: &State) -> Result<()> {
    let Some(command) = &settings.reset_command else {
        return Ok(());
    };
    cx.note(format!("Resetting instance state with command: {command}"))
        .await;
    let resetting = async {
        let connection = cx.connect(state).await?;
        let status = connection
            .exec(&Exec::new(command), cx.output.as_ref())
            .await?;
        status.into_result("reset_command")
    };
    resetting
        .await
        .map_err(|error| error.while_doing("reset the host"))
}
