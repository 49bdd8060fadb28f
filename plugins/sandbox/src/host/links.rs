//! Network faults of a sandbox. The kitchen sends netlink messages into its network namespace.

use banquet_macros::async_trait;
use banquet_network::addresses::parse_address;
use banquet_network::links::rules::derive_rules;
use banquet_network::links::{holders, kernel, shared_limits};
use banquet_network::monitor::{LocalStack, Sockets, open_sockets_of};
use banquet_sdk::link_control::{Interfaces, PeerRule};
use banquet_sdk::{Context, Error, Links, Network, PortStream, Result, State};

use super::client::{Helper, UNEXPECTED};
use super::holders::{HolderProcesses, check};
use super::keys;
use super::state::{live_init, running};
use crate::labels::Labels;
use crate::wire::{Request, Target};

#[async_trait]
impl Network for Helper {
    async fn command_prefix(&self, _cx: &Context, state: &State) -> Result<Option<Vec<String>>> {
        Ok(Some(self.entering("inside", running(state)?)))
    }

    fn takes_peer_rules(&self) -> bool {
        true
    }

    async fn interfaces(&self, cx: &Context, state: &State) -> Result<Option<Interfaces>> {
        let stack = self.open_stack(cx, state).await?;
        Ok(holders::read_interfaces(&stack)
            .await?
            .map(|mut interfaces| {
                interfaces
                    .assigned
                    .extend(state.address().and_then(parse_address));
                interfaces
            }))
    }

    async fn set(
        &self,
        cx: &Context,
        state: &mut State,
        links: &Links,
        peer_rules: &[PeerRule],
    ) -> Result<bool> {
        let rules = derive_rules(links, &shared_limits(cx, links), peer_rules);
        let launcher = HolderProcesses {
            helper: self,
            cx,
            init: live_init(state),
        };
        if rules.is_empty() && launcher.init.is_none() {
            holders::remove_all(&launcher, state).await?;
            return Ok(true);
        }
        let stack = self.open_stack(cx, state).await?;
        match holders::apply(&stack, &launcher, state, &rules).await {
            // Without a table, the script may have used iptables, and must then heal too.
            Ok(had_table) => Ok(had_table || !rules.is_empty()),
            Err(error) if kernel::can_fall_back(&error, peer_rules) => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn is_local(&self, _cx: &Context) -> bool {
        true
    }

    fn has_taps(&self) -> bool {
        true
    }

    async fn start_tap(&self, cx: &Context, state: &State) -> Result<Option<Box<dyn PortStream>>> {
        let Some(init) = live_init(state) else {
            return Ok(None);
        };
        let id = state.str(keys::ID).unwrap_or_default();
        let labels = Labels::of_instance("tap", &cx.identity, id);
        let mut call = self.ask(&labels, &Request::Tap(init), true).await?;
        cx.bounded("starting the tap", call.answer()).await?;
        Ok(Some(Box::new(call.socket)))
    }

    async fn check_rules(&self, cx: &Context, state: &State) -> Result<()> {
        let Some(init) = state.get(holders::STATE_KEY).and_then(|_| live_init(state)) else {
            return Ok(());
        };
        let checked = async { check(&self.open_stack(cx, state).await?, state, init).await }.await;
        // The sandbox may have stopped meanwhile.
        live_init(state).map_or(Ok(()), |_| checked)
    }
}

impl Helper {
    async fn open_stack(&self, cx: &Context, state: &State) -> Result<LocalStack> {
        let init = running(state)?;
        let sockets = self.open_netlink(cx, state, init).await?;
        Ok(LocalStack::for_one_call(init.process.pid, sockets)?)
    }

    /// Opens netlink sockets in the network namespace of `target`.
    pub async fn open_netlink(
        &self,
        cx: &Context,
        state: &State,
        target: Target,
    ) -> Result<Sockets> {
        let opening = async {
            if !target.own_users {
                let sockets = open_sockets_of(target.process.pid).await?;
                let sockets = target.process.open().map(|_| sockets);
                return sockets.ok_or_else(|| Error::machine("the sandbox is not running"));
            }
            // A thread cannot enter a user namespace, but the namespace's owner may use its sockets.
            let id = state.str(keys::ID).unwrap_or_default();
            let labels = Labels::of_instance("monitor", &cx.identity, id);
            let mut call = self
                .ask(&labels, &Request::OpenNetlink(target), false)
                .await?;
            Sockets::try_from(call.answer().await?.1).map_err(|_| Error::machine(UNEXPECTED))
        };
        cx.bounded("entering the sandbox's network", opening).await
    }
}
