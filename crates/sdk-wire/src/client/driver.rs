//! A driver in another process.

use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::link_control::PeerRule;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Disk, DiskAction, Driver, Error, Feature, Finding, LinkFault, Links,
    Network, Orphan, Peers, PluginInfo, Result, Routes, SnapshotControl, Snapshots, State, Status,
};

use super::call::Uses;
use super::params::{plain, with_peers, with_state};
use super::plugin::Plugin;
use crate::message::{
    DiffResult, Done, ImageVersionResult, LacksInsideParams, LacksParams, LacksPowerParams,
    LacksResult, LinksParams, Method, Nothing, OrphansResult, PackageResult, PowerParams,
    PrefixResult, ReclaimParams, ReclaimResult, Request, SnapshotParams, SnapshotResult,
    StatusResult,
};

pub(super) struct Remote(pub Arc<Plugin>);

impl Remote {
    async fn change(&self, cx: &Context, state: &mut State, request: Request) -> Result<()> {
        let Done { .. } = self.0.call(cx, request, Uses::state(state)).await?;
        Ok(())
    }

    /// Asks why a fault cannot be set. A plugin without the method has no objection.
    fn lack(&self, cx: &Context, request: Request) -> Option<Error> {
        if !self.0.has(request.kind()) {
            return None;
        }
        match self.0.question::<LacksResult>(cx, request) {
            Ok(answer) => answer.lacks.map(Into::into),
            Err(error) => Some(error),
        }
    }

    fn cannot(&self, what: &str) -> Error {
        Error::unsupported(format!("driver {} cannot {what}", self.0.program.name))
    }

    fn lacks_link(&self, cx: &Context, fault: LinkFault) -> Option<Error> {
        let fault = match fault {
            LinkFault::Filter if self.0.hello().is_ok_and(|it| it.capabilities.filters) => fault,
            LinkFault::Filter if self.0.has(Method::Links) => {
                return Some(Error::unsupported(
                    "this plugin sets links by itself, and can only cut, delay and drop",
                ));
            }
            // The kitchen sets filters in the same way as it drops packets.
            LinkFault::Filter => LinkFault::Drop,
            other => other,
        };
        let context = Box::new(cx.into());
        self.lack(cx, Request::Lacks(LacksParams { context, fault }))
    }
}

#[async_trait]
impl Driver for Remote {
    fn info(&self) -> PluginInfo {
        self.0.info()
    }

    fn capabilities(&self) -> Capabilities {
        let Ok(hello) = self.0.hello() else {
            return Capabilities::default();
        };
        let can = &hello.capabilities;
        Capabilities {
            names_resolve: can.names_resolve,
            workstation: can.workstation,
            transport: can.transport.clone().map(Into::into),
            diff: self.0.has(Method::Diff),
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, _: &banquet_sdk::Section) -> banquet_sdk::NetworkScope {
        let hello = self.0.hello();
        hello
            .map(|hello| hello.capabilities.network_scope.clone())
            .unwrap_or_default()
    }

    fn check(&self, cx: &Context) -> Result<()> {
        self.0.check(cx, Request::CheckDriver(plain(cx)))
    }

    async fn gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        let request = Request::Gossip(with_peers(cx, peers, state));
        let uses = Uses::state(state);
        let Done { .. } = self.0.call_optional(cx, request, uses).await?;
        Ok(())
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let request = Request::Create(with_state(cx, state));
        self.change(cx, state, request).await
    }

    async fn late_gossip(&self, cx: &Context, peers: &Peers, state: &mut State) -> Result<()> {
        let request = Request::LateGossip(with_peers(cx, peers, state));
        let uses = Uses::state(state);
        let Done { .. } = self.0.call_optional(cx, request, uses).await?;
        Ok(())
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let request = Request::Destroy(with_state(cx, state));
        self.change(cx, state, request).await
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let request = Request::Dissolve(plain(cx));
        let Nothing {} = self.0.call_optional(cx, request, Uses::default()).await?;
        Ok(())
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let request = Request::Status(with_state(cx, state));
        let StatusResult { status } = self.0.call(cx, request, Uses::default()).await?;
        Ok(status)
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        let context = Box::new(cx.into());
        let request = match feature {
            Feature::Power(Switch::Plain(power)) => {
                Request::LacksPower(LacksPowerParams { context, power })
            }
            Feature::Link(fault) => return self.lacks_link(cx, fault),
            Feature::Inside(fault) => {
                let fault = fault.clone();
                Request::LacksInside(LacksInsideParams { context, fault })
            }
            Feature::Power(_) | Feature::PeerRules | Feature::Snapshots => return None,
        };
        self.lack(cx, request)
    }

    async fn diff(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        let request = Request::Diff(with_state(cx, state));
        let DiffResult { paths } = self.0.call(cx, request, Uses::default()).await?;
        Ok(paths)
    }

    async fn image_version(&self, cx: &Context) -> Result<String> {
        let request = Request::ImageVersion(plain(cx));
        let result: ImageVersionResult = self.0.call_optional(cx, request, Uses::default()).await?;
        Ok(result.version)
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        if !self.0.has(Method::Package) {
            return Err(self.cannot("package"));
        }
        let request = Request::Package(with_state(cx, state));
        let PackageResult { image, .. } = self.0.call(cx, request, Uses::state(state)).await?;
        Ok(image)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        self.0.findings(cx, Request::DriverDoctor(plain(cx))).await
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let request = Request::Orphans(plain(cx));
        let orphans: OrphansResult = self.0.call_optional(cx, request, Uses::default()).await?;
        let orphans = orphans.orphans.into_iter();
        Ok(orphans.filter_map(|it| it.try_into().ok()).collect())
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let request = Request::Reclaim(ReclaimParams {
            context: Box::new(cx.into()),
            orphan: orphan.into(),
        });
        let ReclaimResult { reclaimed } =
            self.0.call_optional(cx, request, Uses::default()).await?;
        Ok(reclaimed)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }

    fn network(&self) -> &dyn Network {
        self
    }

    fn routes(&self) -> &dyn Routes {
        self
    }

    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        (self.kind() != Snapshots::Unsupported).then_some(self)
    }
}

#[async_trait]
impl PowerControl for Remote {
    fn supports(&self, switch: Switch) -> bool {
        let Switch::Plain(power) = switch else {
            return false;
        };
        self.0
            .hello()
            .is_ok_and(|hello| hello.capabilities.power.contains(&power))
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = switch.power();
        if !self.0.has(Method::Power) {
            return Err(self.cannot(&format!("{power:?}").to_lowercase()));
        }
        let request = Request::Power(PowerParams {
            context: Box::new(cx.into()),
            state: state.values().clone(),
            power,
        });
        self.change(cx, state, request).await?;
        Ok(None)
    }
}

#[async_trait]
impl Network for Remote {
    async fn set(
        &self,
        cx: &Context,
        state: &mut State,
        wanted: &Links,
        _rules: &[PeerRule],
    ) -> Result<bool> {
        if !self.0.has(Method::Links) {
            return Ok(false);
        }
        let request = Request::Links(LinksParams {
            context: Box::new(cx.into()),
            state: state.values().clone(),
            links: wanted.into(),
        });
        self.change(cx, state, request).await.map(|()| true)
    }

    async fn command_prefix(&self, cx: &Context, state: &State) -> Result<Option<Vec<String>>> {
        let request = Request::Network(with_state(cx, state));
        let PrefixResult { prefix } = self.0.call_optional(cx, request, Uses::default()).await?;
        Ok(prefix)
    }
}

#[async_trait]
impl Routes for Remote {
    async fn local_prefix(&self, cx: &Context, state: &State) -> Result<Vec<String>> {
        let request = Request::LocalPrefix(with_state(cx, state));
        let PrefixResult { prefix } = self.0.call_optional(cx, request, Uses::default()).await?;
        Ok(prefix.unwrap_or_default())
    }
}

#[async_trait]
impl SnapshotControl for Remote {
    fn kind(&self) -> Snapshots {
        self.0
            .hello()
            .map_or(Snapshots::Unsupported, |hello| hello.capabilities.snapshots)
    }

    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let params = SnapshotParams {
            context: plain(cx).context,
            state: state.values().clone(),
            disk: disk.clone(),
            action,
        };
        let request = Request::Snapshot(params);
        let SnapshotResult { bytes, .. } = self.0.call(cx, request, Uses::state(state)).await?;
        Ok(bytes)
    }
}
