//! The driver's calls.

use std::sync::Arc;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Exec, Expand, Finding, Installer, Orphan, PluginInfo,
    Power, Result, State, Status,
};
use banquet_sdk_tools::settings::missing_of;
use banquet_system::files::if_exists;
use banquet_system::tasks::join_all;

use crate::bmc::{Checkup, Controller, RefusedLogins};
use crate::boot::{Boot, INSTALLED, OFF, READY, STAGE};
use crate::host::Host;
use crate::inventory::Inventory;
use crate::netboot::{self, Servers};
use crate::pool::{self, LEASE};
use crate::recipe::{self, Recipe};
use crate::settings::Settings;

/// A controller may still carry out the last request of a killed run for this long.
const LATE_START: Duration = Duration::from_secs(2);

/// The key of the state that is true while the host has a system that `wipe_command` can reach.
const USED: &str = "used";

#[derive(Default)]
pub struct Metal {
    servers: Servers,
    refused: RefusedLogins,
    inventory: Inventory,
    checkup: Checkup,
}

impl Metal {
    fn boot<'a>(
        &'a self,
        cx: &'a Context,
        settings: &'a Settings,
        host: &'a Host,
    ) -> Result<Boot<'a>> {
        let controller = Controller::new(cx, settings, host, &self.refused)?;
        Ok(Boot {
            cx,
            settings,
            host,
            controller,
            servers: &self.servers,
        })
    }

    async fn wipe(&self, boot: &Boot<'_>, command: &str, state: &mut State) -> Result<()> {
        let cx = boot.cx;
        if state.get(USED).is_none() {
            if state.get(STAGE).is_some() || boot.controller.is_on().await? {
                cx.note(format!(
                    "host {} is not wiped, because no system is known to run there",
                    boot.host.name
                ))
                .await;
            }
            return Ok(());
        }
        start(boot, state).await?;
        cx.note(format!("wiping host {}", boot.host.name)).await;
        let status = cx
            .connect(state)
            .await?
            .exec(&Exec::new(command), cx.output.as_ref())
            .await?;
        status.into_result("wipe_command")?;
        state.remove(USED);
        state.checkpoint()
    }

    async fn examine(&self, cx: &Context, settings: &Settings, host: &Host) -> Result<()> {
        let controller = Controller::new(cx, settings, host, &self.refused)?;
        let is_on = self.checkup.is_on(&controller).await?;
        let is_leased = settings.leases(cx)?.file(&host.mac).exists();
        cx.note(format!(
            "host {} is {}",
            host.name,
            if is_on { "on" } else { "off" }
        ))
        .await;
        if is_on && !is_leased && !host.take_over {
            return Err(Error::machine(format!(
                "host {} is switched on, and has no lease",
                host.name
            ))
            .hint("Switch it off, or allow its reinstallation with `take_over: true`."));
        }
        let interface = netboot::find_interface(&settings.boot.interface, host.address);
        interface
            .map(drop)
            .map_err(|it| it.while_doing(format!("host {}", host.name)))
    }
}

fn own_host(cx: &Context, settings: &Settings, inventory: &Inventory) -> Result<Arc<Host>> {
    let host = pool::leased_host(cx, settings, inventory)?;
    host.ok_or_else(|| Error::machine(format!("{} has no lease of a host", cx.identity.instance)))
}

async fn start(boot: &Boot<'_>, state: &mut State) -> Result<()> {
    if state.str(STAGE) == Some(READY) && boot.controller.is_on().await? {
        return Ok(());
    }
    boot.run(&Recipe::load(boot.cx)?, state).await
}

#[async_trait]
impl Driver for Metal {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("metal", "installs servers over the network")
            .paths(Settings::paths())
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    fn check(&self, cx: &Context) -> Result<()> {
        let settings: Settings = cx.config()?;
        pool::suitable(cx, &settings, &self.inventory)?;
        recipe::check_placeholders(&[&settings.boot.append])?;
        settings.boot.check()
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.install(cx, state, &|text| Ok(text.into())).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings: Settings = cx.config()?;
        if let Some(host) = pool::leased_host(cx, &settings, &self.inventory)? {
            let boot = self.boot(cx, &settings, &host)?;
            if let Some(command) = &settings.wipe_command {
                self.wipe(&boot, command, state).await.map_err(|error| {
                    let error = error.while_doing(format!("wipe host {}", host.name));
                    error.hint("The host keeps its lease. Correct or remove `wipe_command`, and destroy again.")
                })?;
            }
            let may_start_late = state.str(STAGE) == Some("power_on") || state.values().is_empty();
            if may_start_late && !boot.controller.is_on().await? {
                tokio::time::sleep(LATE_START).await;
            }
            boot.controller.cut_power().await?;
            cx.note(format!("host {} is off, and back in the pool", host.name))
                .await;
            settings.leases(cx)?.release(&cx.identity)?;
        }
        if_exists(std::fs::remove_dir_all(recipe::directory(cx)))?;
        for key in [
            LEASE,
            STAGE,
            INSTALLED,
            USED,
            "resource_id",
            "hostname",
            "address",
            "ssh_key",
        ] {
            state.remove(key);
        }
        state.checkpoint()
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let settings: Settings = cx.config()?;
        let Some(host) = pool::leased_host(cx, &settings, &self.inventory)?
            .filter(|_| state.get(STAGE).is_some())
        else {
            return Ok(Status::Absent);
        };
        let is_on = self.boot(cx, &settings, &host)?.controller.is_on().await?;
        Ok(if is_on {
            Status::Running
        } else {
            Status::Stopped
        })
    }

    fn installer(&self) -> Option<&dyn Installer> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let settings: Settings = cx.config()?;
        let hosts = pool::suitable(cx, &settings, &self.inventory)?;
        let mut results = join_all(hosts.iter().map(|it| self.examine(cx, &settings, it))).await;
        results.push(self.check(cx));
        results.extend(
            missing_of(&Settings::paths(), &cx.section, &cx.root)
                .into_iter()
                .map(Err),
        );
        results.push(netboot::find_program(cx, &settings).map(drop));
        results.push(netboot::find_loaders(cx, &settings.boot).map(drop));
        let errors = results.into_iter().filter_map(Result::err);
        Ok(errors.map(Finding::from).collect())
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let settings: Settings = cx.config()?;
        // Leases are listed even if the hosts cannot be read.
        let (leases, hosts) = (
            settings.leases(cx)?,
            self.inventory.hosts(cx, &settings).unwrap_or_default(),
        );
        let name = |mac: &String| {
            hosts
                .iter()
                .find(|it| it.mac == *mac)
                .map_or(mac, |it| &it.name)
                .clone()
        };
        Ok(leases
            .all()?
            .iter()
            .map(|it| leases.orphan(it, &name(&it.host)))
            .collect())
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        if cx.config::<Settings>()?.leases(cx)?.is_held(orphan)? {
            let mut cx = cx.clone();
            cx.identity = orphan.identity.clone();
            self.destroy(&cx, &mut State::in_memory()).await?;
        }
        Ok(true)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Metal {
    fn supports(&self, switch: Switch) -> bool {
        matches!(
            switch,
            Switch::Plain(Power::Stop | Power::Start | Power::Kill | Power::Reboot)
        )
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = switch.power();
        let settings: Settings = cx.config()?;
        let host = own_host(cx, &settings, &self.inventory)?;
        let boot = self.boot(cx, &settings, &host)?;
        if power != Power::Start {
            state.set(STAGE, OFF);
            state.checkpoint()?;
        }
        match power {
            Power::Kill => boot.controller.cut_power().await?,
            Power::Stop => boot.controller.shut_down(settings.stop_timeout.0).await?,
            Power::Reboot => {
                boot.controller.shut_down(settings.stop_timeout.0).await?;
                start(&boot, state).await?;
            }
            _ => start(&boot, state).await?,
        }
        Ok(None)
    }
}

#[async_trait]
impl Installer for Metal {
    fn preview(&self, members: &[Context]) -> Result<Vec<String>> {
        pool::preview(members, &self.inventory)
    }

    async fn reserve(&self, members: &mut [(State, Context)]) -> Result<()> {
        pool::reserve(
            members
                .iter_mut()
                .map(|(state, cx)| (state, &*cx))
                .collect(),
            &self.inventory,
            &self.refused,
        )
        .await
    }

    async fn install(&self, cx: &Context, state: &mut State, expand: Expand<'_>) -> Result<()> {
        self.check(cx)?;
        let settings: Settings = cx.config()?;
        if let Some(host) =
            pool::leased_host(cx, &settings, &self.inventory)?.filter(|_| state.get(USED).is_some())
        {
            return start(&self.boot(cx, &settings, &host)?, state).await;
        }
        pool::reserve(vec![(state, cx)], &self.inventory, &self.refused).await?;
        self.reinstall(cx, state, expand).await
    }

    async fn reinstall(&self, cx: &Context, state: &mut State, expand: Expand<'_>) -> Result<()> {
        let settings: Settings = cx.config()?;
        let host = own_host(cx, &settings, &self.inventory)?;
        let prepared = Recipe::prepare(cx, &settings.boot, &host, state, expand).await;
        let recipe = prepared.map_err(|it| it.while_doing(format!("host {}", host.name)))?;
        for key in [INSTALLED, USED] {
            state.remove(key);
        }
        self.boot(cx, &settings, &host)?.run(&recipe, state).await?;
        state.set(USED, true);
        state.checkpoint()
    }
}
