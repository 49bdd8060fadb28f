//! The driver: makes, switches and removes the machine of an instance.

use banquet_macros::async_trait;
use banquet_network::links;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Disk, DiskAction, Driver, Error, Feature, Finding, LocalPath, Network,
    Orphan, Peers, PluginInfo, Power, Result, Routes, Section, SnapshotControl, Snapshots, State,
    Status, WeakSetting,
};
use banquet_sdk_tools::settings::weaker;
use banquet_system::os;
use serde_json::{Map, Value};

use crate::environment::Hold;
use crate::machine::{self, Place};
use crate::settings::Settings;
use crate::{command, docker, doctor, down, orphans, up, warnings};

/// Makes machines by the `vagrant` command line.
#[derive(Clone, Copy, Debug, Default)]
pub struct Vagrant;

/// What `kitchen doctor` reports.
const WEAKER: [WeakSetting; 1] = [WeakSetting {
    at: "/box_download_insecure",
    when: weaker::is_on,
    means: "whoever answers for the box's server says what runs",
    instead: "Give Vagrant the server's certificate with `box_download_ca_cert`.",
}];

#[async_trait]
impl Driver for Vagrant {
    fn info(&self) -> PluginInfo {
        let summary = "machines of Vagrant, one environment a cluster";
        PluginInfo::of::<Settings>("vagrant", summary)
            .weaker(&WEAKER)
            .paths([
                LocalPath::file("/vagrantfiles/*"),
                LocalPath::file("/vagrantfile_erb"),
                LocalPath::file("/vagrantfile_template"),
                LocalPath::command("/pre_create_command"),
            ])
    }

    fn check(&self, cx: &Context) -> Result<()> {
        Settings::of(cx).map(drop)
    }

    fn platform_defaults(&self, section: &Section, platform: &str) -> Map<String, Value> {
        let settings = section.written().parse::<Settings>().ok();
        let name = settings.filter(|it| it.box_name.is_none());
        let name = name.and_then(|it| it.the_box(platform));
        Map::from_iter(name.map(|it| ("box".into(), it.into())))
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        // `check` reports settings that cannot be read.
        let settings = Settings::of(cx);
        settings.map_or_else(|_| Vec::new(), |it| warnings::collect(cx, &it))
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("ssh".into()),
            ..Capabilities::default()
        }
    }

    async fn gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        let settings = Settings::of(cx)?;
        if cx.identity.cluster.is_none() {
            return Ok(());
        }
        let planned = up::plan(cx, &settings, peers, state);
        cx.bounded("planning the cluster", planned).await
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = Settings::of(cx)?;
        command::check_installed(&settings)?;
        let made = up::create(cx, &settings, state);
        cx.bounded("creating the machine", made).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = lenient(cx)?;
        let gone = down::destroy(cx, &settings, state);
        let doing = format!("removing the machine by {}", command::program(&settings));
        cx.bounded(&doing, gone).await
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let Some(cluster) = &cx.identity.cluster else {
            return Ok(());
        };
        down::dissolve(cx, &lenient(cx)?, cluster).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let place = Place::of(cx, state);
        let Some(id) = place.environment.id(&place.machine) else {
            return Ok(Status::Absent);
        };
        let settings = lenient(cx)?;
        if provider(cx, state)? == "docker" {
            return command::answer(cx, "docker", docker::status(&id)).await;
        }
        let (vagrant, words) = (vagrant(cx, &settings, &place), ["status", &place.machine]);
        let found = command::answer(cx, command::program(&settings), vagrant.ask(&words)).await?;
        let state = found.states.get(&place.machine);
        Ok(state.map_or(Status::Absent, |state| status(state)))
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        if !lenient(cx).ok()?.is_docker() {
            return None;
        }
        match feature {
            Feature::Link(fault) if os::IS_LINUX && os::is_root() => links::lacks(fault),
            Feature::Snapshots => Some(
                Error::unsupported("Vagrant's provider docker has no snapshots")
                    .hint("Use the driver docker."),
            ),
            _ => None,
        }
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        let settings = Settings::of(cx)?;
        let place = created(cx, state)?;
        let file = cx.root.join(format!("{}.box", cx.identity.instance));
        let path = file.display().to_string();
        let words = ["package", &place.machine, "--output", &path];
        let _held = place.environment.hold(cx, Hold::Shared).await?;
        vagrant(cx, &settings, &place).run(&words).await?;
        Ok(path)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        doctor::examine(cx).await
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        orphans::list(cx, &lenient(cx)?).await
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        orphans::reclaim(cx, orphan).await
    }

    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        Some(self)
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn network(&self) -> &dyn Network {
        self
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Vagrant {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        request: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = request.power();
        let word = format!("{power:?}").to_lowercase();
        let what = format!("the {word} of the machine");
        cx.bounded(&what, switch(cx, state, power)).await?;
        Ok(None)
    }
}

#[async_trait]
impl Network for Vagrant {
    async fn command_prefix(&self, cx: &Context, state: &State) -> Result<Option<Vec<String>>> {
        let place = Place::of(cx, state);
        match place.environment.id(&place.machine) {
            Some(id) if provider(cx, state)? == "docker" => docker::network(&id).await,
            _ => Ok(None),
        }
    }
}

#[async_trait]
impl Routes for Vagrant {
    async fn published_ports(&self, cx: &Context, _state: &State) -> Result<Vec<u16>> {
        Ok(crate::vagrantfile::forwarded_host_ports(&lenient(cx)?))
    }
}

#[async_trait]
impl SnapshotControl for Vagrant {
    fn kind(&self) -> Snapshots {
        Snapshots::InMachine
    }

    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let (settings, place) = (lenient(cx)?, Place::of(cx, state));
        // The file says which machine has the disk: a later one of the same name has not.
        let id = place.environment.id(&place.machine);
        let has_disk = id.is_some() && std::fs::read_to_string(&disk.file).ok() == id;
        let words: &[&str] = match action {
            DiskAction::Save => {
                std::fs::write(&disk.file, id.unwrap_or_default())?;
                &["save"]
            }
            DiskAction::Restore => &["restore", "--no-provision"],
            DiskAction::Find | DiskAction::Remove if !has_disk => return Ok(None),
            DiskAction::Find | DiskAction::Remove => &["delete"],
            DiskAction::Export | DiskAction::Import => {
                return Err(Error::unsupported(
                    "a snapshot of Vagrant stays in its machine",
                ));
            }
        };
        let (vagrant, name) = (
            vagrant(cx, &settings, &place),
            format!("banquet-{}", disk.snapshot),
        );
        let held = place.environment.hold(cx, Hold::Shared).await?;
        if matches!(action, DiskAction::Find | DiskAction::Remove) {
            let is_listed = vagrant
                .ask(&["snapshot", "list", &place.machine])
                .await?
                .snapshots
                .contains(&name);
            if action == DiskAction::Find || !is_listed {
                return Ok(is_listed.then_some(0));
            }
        }
        vagrant
            .run(&[&["snapshot"], words, &[&place.machine, &name]].concat())
            .await?;
        drop(held);
        // Providers bring the memory back too, and `start` expects a new boot.
        if action == DiskAction::Restore {
            switch(cx, state, Power::Reboot).await?;
        }
        Ok(None)
    }
}

/// The section for calls that make nothing: what only a new machine needs may be missing.
fn lenient(cx: &Context) -> Result<Settings> {
    Settings::of(cx).or_else(|_| cx.config())
}

fn vagrant<'a>(cx: &'a Context, settings: &'a Settings, place: &'a Place) -> command::Vagrant<'a> {
    command::Vagrant::new(cx, settings, &place.environment.root)
}

/// The provider of the machine, as it was made.
fn provider(cx: &Context, state: &State) -> Result<String> {
    match machine::provider(state) {
        Some(provider) => Ok(provider.to_owned()),
        None => Ok(lenient(cx)?.provider()),
    }
}

fn created(cx: &Context, state: &State) -> Result<Place> {
    let place = Place::of(cx, state);
    match place.environment.id(&place.machine) {
        Some(_) => Ok(place),
        None => Err(Error::machine("find the machine: it was never created")
            .hint("Run kitchen create first.")),
    }
}

/// What Vagrant's words for the state of a machine mean, over all providers.
fn status(state: &str) -> Status {
    match state {
        "running" | "on" | "up" => Status::Running,
        "saved" | "paused" | "suspended" | "frozen" => Status::Paused,
        "not_created" | "preparing" => Status::Absent,
        _ => Status::Stopped,
    }
}

async fn switch(cx: &Context, state: &mut State, power: Power) -> Result<()> {
    let settings = Settings::of(cx)?;
    let place = created(cx, state)?;
    let provider = provider(cx, state)?;
    let machine = place.machine.as_str();
    let _held = place.environment.hold(cx, Hold::Shared).await?;
    // Vagrant cannot freeze containers, and asks them before it kills them.
    let by_docker = match power {
        Power::Kill => Some("kill"),
        Power::Pause => Some("pause"),
        Power::Resume => Some("unpause"),
        _ => None,
    };
    if let (Some(word), "docker") = (by_docker, provider.as_str()) {
        let id = place.environment.id(machine).unwrap_or_default();
        return docker::switch(word, &id).await;
    }
    let vagrant = vagrant(cx, &settings, &place);
    let words: &[&str] = match power {
        Power::Stop => &["halt"],
        Power::Kill => &["halt", "--force"],
        Power::Start => &["up", "--no-provision", "--provider", &provider],
        Power::Reboot => &["reload", "--no-provision"],
        Power::Pause => &["suspend"],
        Power::Resume => &["resume"],
    };
    vagrant.run(&[words, &[machine]].concat()).await?;
    if matches!(power, Power::Start | Power::Reboot) {
        // Ports on the workstation are given anew at every start.
        let login = up::logins(&vagrant, up::uses_winrm(cx), &[machine])
            .await?
            .remove(machine);
        up::state_login(state, login.unwrap_or_default());
        state.checkpoint()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_of_providers() {
        for (word, wanted) in [
            ("running", Status::Running),
            ("poweroff", Status::Stopped),
            ("shutoff", Status::Stopped),
            ("aborted", Status::Stopped),
            ("saved", Status::Paused),
            ("not_created", Status::Absent),
        ] {
            assert_eq!(status(word), wanted, "{word}");
        }
    }
}
