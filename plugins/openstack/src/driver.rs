//! The calls of the contract.

use std::net::IpAddr;

use banquet_macros::async_trait;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Driver, Error, Finding, LocalPath, Network, NetworkScope, Orphan, Peers,
    PluginInfo, Power, Result, Section, State, Status, WeakSetting,
};
use banquet_sdk_tools::provider::cloud::ingress;
use banquet_sdk_tools::settings::weaker;
use banquet_system::tasks::try_join_all;

use crate::api::{Api, Clouds};
use crate::resource::{KINDS, Resource};
use crate::settings::Settings;
use crate::{create, credentials, doctor, mark, remove, server};

/// Key of the state: the project and the region of the instance.
const SCOPE: &str = "openstack_scope";
const ANSWER: &str = "an answer of OpenStack";

const WEAKER: [WeakSetting; 2] = [
    WeakSetting {
        at: "/disable_ssl_validation",
        when: weaker::is_on,
        means: "any server that answers gets the credentials",
        instead: "Name the certificate authority in `ssl_ca_file`.",
    },
    WeakSetting {
        at: "/security_group_cidr_ip",
        when: weaker::is_whole_internet,
        means: "the whole Internet reaches the port of the transport",
        instead: "Name the addresses of your own network.",
    },
];

/// Creates servers of OpenStack. It keeps only tokens, and answers that the members of a run share.
#[derive(Default)]
pub struct OpenStack(Clouds);

impl OpenStack {
    /// The cloud of an instance. With other credentials, `destroy` would find nothing and forget the server.
    async fn open<'a>(&self, cx: &'a Context, state: &mut State) -> Result<Api<'a>> {
        let api = self.0.open(cx).await?;
        let now = cx.bounded(ANSWER, api.scope()).await?;
        if let Some(before) = state.str(SCOPE).filter(|it| *it != now) {
            return Err(Error::config(
                "/name",
                format!("the instance is in {before}, but the credentials are for {now}"),
            )
            .hint("Use the credentials with which it was created."));
        }
        state.set(SCOPE, now);
        Ok(api)
    }
}

#[async_trait]
impl Driver for OpenStack {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("openstack", "servers of OpenStack, through its API")
            .with::<credentials::Keys>()
            .paths(["/user_data", "/ssl_ca_file"].map(LocalPath::file))
            .private_keys(&["/private_key_path"])
            .weaker(&WEAKER)
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            transport: Some("ssh".into()),
            ..Capabilities::default()
        }
    }

    fn network_scope(&self, _: &Section) -> NetworkScope {
        NetworkScope::Cloud
    }

    fn check(&self, cx: &Context) -> Result<()> {
        mark::check(&cx.identity)?;
        let settings = Settings::of(cx)?;
        settings.check(cx)?;
        if settings.security_groups.0.is_empty() {
            ingress::require_range(cx, "security_groups")?;
        }
        Ok(())
    }

    async fn gossip(&self, cx: &Context, _: &Peers, state: &mut State) -> Result<()> {
        let api = self.open(cx, state).await?;
        let prepared = cx
            .bounded("creating the ports", create::prepare(&api, state))
            .await;
        prepared.and(state.checkpoint())
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        let api = self.open(cx, state).await?;
        cx.bounded("creating the server", create::create(&api, state))
            .await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let known = state.get(SCOPE).is_some();
        if let (false, Some(id)) = (known, state.str(create::ID)) {
            return Err(Error::machine(format!("the server {id} was not created by this program"))
                .hint("Destroy it with Test Kitchen, or delete the server and its state file in .kitchen."));
        }
        let api = self.open(cx, &mut state.clone()).await?;
        cx.bounded("removing the server", remove::instance(&api, state, known))
            .await?;
        let mut rest = state.values().clone();
        let own = [
            create::ID,
            "hostname",
            "address",
            "port",
            "username",
            "password",
            "ssh_key",
        ];
        rest.retain(|key, _| !key.starts_with("openstack_") && !own.contains(&key.as_str()));
        state.replace(rest);
        state.checkpoint()
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        if cx.identity.cluster.is_none() {
            return Ok(());
        }
        cx.bounded(
            "removing what the members shared",
            remove::cluster(&self.0.open(cx).await?),
        )
        .await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let api = self.open(cx, &mut state.clone()).await?;
        cx.bounded(ANSWER, server::find(&api))
            .await?
            .as_ref()
            .map_or(Ok(Status::Absent), server::status)
    }

    async fn package(&self, cx: &Context, state: &mut State) -> Result<String> {
        cx.bounded(
            "saving the image",
            server::package(&self.open(cx, state).await?),
        )
        .await
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let examined = cx
            .bounded(ANSWER, async {
                doctor::examine(&self.0.open(cx).await?).await
            })
            .await;
        Ok(examined.unwrap_or_else(|error| vec![error.into()]))
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let api = self.0.open(cx).await?;
        // `gc` also asks the drivers that the project does not use.
        if cx.section.values.is_empty() && !api.has_credentials() {
            return Ok(Vec::new());
        }
        let all = cx
            .bounded(
                ANSWER,
                try_join_all(KINDS.map(|kind| kind.of_project(&api, None))),
            )
            .await?;
        Ok(all.iter().flatten().map(Resource::orphan).collect())
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let api = self.0.open(cx).await?;
        cx.bounded(
            &format!("removing the {}", orphan.resource),
            remove::orphan(&api, orphan),
        )
        .await?;
        Ok(true)
    }

    fn network(&self) -> &dyn Network {
        self
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for OpenStack {
    /// Nova has no power cut: it always asks the server to shut down first.
    fn supports(&self, switch: Switch) -> bool {
        matches!(switch, Switch::Plain(power) if power != Power::Kill)
    }

    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        cx.bounded(
            "switching the server",
            server::switch(&self.open(cx, state).await?, switch.power()),
        )
        .await?;
        Ok(None)
    }
}

#[async_trait]
impl Network for OpenStack {
    async fn addresses(&self, cx: &Context, state: &State) -> Result<Vec<IpAddr>> {
        let api = self.open(cx, &mut state.clone()).await?;
        let found = cx.bounded(ANSWER, server::find(&api)).await?;
        let mut addresses = found.as_ref().map(server::addresses).unwrap_or_default();
        // Nova lists a new floating address only after a while.
        addresses.extend(
            state
                .str("hostname")
                .and_then(|it| it.parse::<IpAddr>().ok()),
        );
        // Loopback would tell the kitchen that the server need not be asked.
        addresses.retain(|address| !address.is_loopback());
        Ok(addresses)
    }
}
