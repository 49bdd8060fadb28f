//! The driver: makes, switches and removes the machine of an instance.

use std::sync::Arc;

use aws_sdk_ec2::config::Credentials;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Context, Disk, DiskAction, Driver, Error, Finding, NetworkScope, Orphan,
    PluginInfo, Power, Result, Section, SnapshotControl, Snapshots, State, Status, WeakSetting,
    async_trait,
};
use banquet_sdk_tools::provider::cloud::ingress;
use banquet_sdk_tools::settings::weaker;

use crate::client::{Account, Accounts, ENDPOINT, REGION};
use crate::create::Creation;
use crate::errors::{Cause, Refusal};
use crate::machine::{self, ID, TOKEN};
use crate::settings::{Settings, Unneeded};
use crate::tags::Owner;
use crate::{group, key, orphans, power, snapshot, tags};

/// Makes machines of Amazon EC2. What it keeps are connections; all else is in the instance's state
/// and in the tags of what it made.
#[derive(Clone, Debug, Default)]
pub struct Ec2 {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    accounts: Accounts,
    /// Held while a cluster's security group is looked for and made.
    groups: tokio::sync::Mutex<()>,
}

/// What `kitchen doctor` reports.
const WEAKER: [WeakSetting; 2] = [
    WeakSetting {
        at: "/security_group_cidr_ip",
        when: weaker::is_whole_internet,
        means: "the whole Internet reaches the machine's ports 22, 3389, 5985 and 5986",
        instead: "Name the addresses of your own network, or a security group.",
    },
    WeakSetting {
        at: "/ssl_verify_peer",
        when: weaker::is_off,
        means: "any server is believed to be EC2's",
        instead: "Leave it out, and name a certificate authority of your own with `ssl_cert_file`.",
    },
];

#[async_trait]
impl Driver for Ec2 {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Settings>("ec2", "machines of Amazon EC2, through its API")
            .with::<Unneeded>()
            .weaker(&WEAKER)
    }

    fn check(&self, cx: &Context) -> Result<()> {
        if Settings::of(cx)?.own_group() {
            ingress::require_range(cx, "security_group_ids")?;
        }
        Ok(())
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        // `check` reports invalid settings.
        match cx.config::<Unneeded>() {
            Ok(unneeded) => unneeded.warnings(),
            Err(_) => Vec::new(),
        }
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

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        // A restore creates machines without a check of the settings.
        self.check(cx)?;
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, state).await?;
        let owner = owner(cx);
        let creation = Creation {
            cx,
            settings: &settings,
            account: &account,
            owner: &owner,
            turn: &self.shared.groups,
        };
        let doing = format!("creating the machine in {}", account.name);
        cx.bounded(&doing, creation.run(state)).await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, state).await?;
        let owner = owner(cx);
        let gone = async {
            machine::remove_all(&account, cx, &settings, &owner, state).await?;
            match cx.identity.cluster {
                // The other members need them; `dissolve` removes them.
                Some(_) => Ok(()),
                None => remove_shared(&account, cx, &owner, &settings).await,
            }
        };
        cx.bounded(&format!("removing the machine from {}", account.name), gone)
            .await?;
        for key in [
            ID,
            TOKEN,
            REGION,
            ENDPOINT,
            group::ID,
            key::NAME,
            "ssh_key",
            "username",
            "password",
            "hostname",
            "address",
            banquet_network::addresses::STATE_KEY,
        ] {
            state.remove(key);
        }
        state.checkpoint()
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        if cx.identity.cluster.is_none() {
            return Ok(());
        }
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, &State::in_memory()).await?;
        let owner = owner(cx);
        let gone = remove_shared(&account, cx, &owner, &settings);
        let doing = format!("removing what the members shared from {}", account.name);
        cx.bounded(&doing, gone).await
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let Some(id) = state.str(ID) else {
            return Ok(Status::Absent);
        };
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, state).await?;
        let found = account.answer(cx, machine::find(&account, id)).await?;
        Ok(found.as_ref().map_or(Status::Absent, machine::status))
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let reached = async {
            let settings = Settings::of(cx)?;
            let account = self.account(cx, &settings, &State::in_memory()).await?;
            let asking = async {
                let asked = account.client.describe_vpcs().send().await;
                match asked.map_err(Refusal::from) {
                    Ok(_) => Ok(()),
                    Err(refusal) if refusal.cause() == Cause::Throttled => Ok(()),
                    Err(refusal) => Err(account.error("ask EC2 for its networks", &refusal)),
                }
            };
            account.answer(cx, asking).await
        };
        Ok(reached.await.err().map(Finding::from).into_iter().collect())
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, &State::in_memory()).await?;
        let owner = owner(cx);
        account
            .answer(cx, orphans::list(&account, cx, &owner))
            .await
    }

    async fn reclaim(&self, cx: &Context, orphan: &Orphan) -> Result<bool> {
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, &State::in_memory()).await?;
        let owner = owner(cx);
        let gone = orphans::reclaim(&account, cx, &settings, &owner, orphan);
        cx.bounded(&format!("removing {}", orphan.resource), gone)
            .await?;
        Ok(true)
    }

    fn snapshots(&self) -> Option<&dyn SnapshotControl> {
        Some(self)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for Ec2 {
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
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, state).await?;
        let id = state.str(ID).map(String::from).ok_or_else(|| {
            Error::machine("find the machine: it was never created")
                .hint("Run kitchen create first.")
        })?;
        let word = format!("{power:?}").to_lowercase();
        let switching = power::switch(&account, cx, &settings, state, &id, power);
        let running = cx
            .bounded(&format!("the {word} of the machine"), switching)
            .await?;
        if let Some(machine) = running {
            machine::note_addresses(&machine, &settings, state)?;
        }
        Ok(None)
    }
}

#[async_trait]
impl SnapshotControl for Ec2 {
    fn kind(&self) -> Snapshots {
        Snapshots::Slow
    }

    async fn apply(
        &self,
        cx: &Context,
        state: &mut State,
        disk: &Disk,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let settings = Settings::of(cx)?;
        let account = self.account(cx, &settings, state).await?;
        match (action, snapshot::find(&account, cx, disk).await?) {
            (DiskAction::Save, _) => snapshot::save(&account, cx, &settings, state, disk).await?,
            (DiskAction::Find, Some(_)) => return Ok(Some(0)),
            (DiskAction::Remove, Some(image)) => {
                snapshot::remove(&account, image.image_id().unwrap_or_default()).await?;
            }
            (DiskAction::Find | DiskAction::Remove, None) => {}
            (DiskAction::Restore, Some(image)) => {
                let mut cx = cx.clone();
                Arc::make_mut(&mut cx.section)
                    .values
                    .insert("image_id".into(), image.image_id().into());
                if let Some(user) = tags::get(image.tags(), snapshot::USERNAME) {
                    state.set("username", user);
                }
                self.create(&cx, state).await?;
            }
            (DiskAction::Restore, None) => return Err(Error::machine("the saved image is gone")),
            (DiskAction::Export | DiskAction::Import, _) => {
                return Err(Error::unsupported("an image of EC2 stays in its account"));
            }
        }
        Ok(None)
    }
}

impl Ec2 {
    /// With these credentials, whatever the environment and the user's files have.
    pub fn with_credentials(access_key_id: &str, secret_access_key: &str) -> Self {
        let credentials = Credentials::new(access_key_id, secret_access_key, None, None, "given");
        Self {
            shared: Arc::new(Shared {
                accounts: Accounts::with_credentials(credentials),
                ..Shared::default()
            }),
        }
    }

    async fn account(&self, cx: &Context, settings: &Settings, state: &State) -> Result<Account> {
        let connecting = self.shared.accounts.get(settings, state);
        cx.bounded("finding credentials for AWS", connecting).await
    }
}

fn owner(cx: &Context) -> Owner {
    Owner(cx.identity.clone())
}

/// Removes security groups and key pairs, which no machine uses any more.
async fn remove_shared(
    account: &Account,
    cx: &Context,
    owner: &Owner,
    settings: &Settings,
) -> Result<()> {
    key::remove(account, cx, owner).await?;
    group::remove(account, cx, settings, owner.shared()).await
}
