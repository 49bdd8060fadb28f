//! The contracts of a driver for the network of its machines: its faults, and the ways into it.

use std::net::IpAddr;
use std::sync::Arc;

use crate::link_control::{Interfaces, PeerRule};
use crate::{Context, Links, PortStream, Relay, RelayPlace, Result, State, async_trait};

/// See [`Driver::network`](crate::Driver::network). With the defaults, the kitchen sets network faults
/// by a script on the machine.
#[async_trait]
pub trait Network: Send + Sync {
    /// Replaces the network faults of the machine by `links` and `rules`. The kitchen must still reach
    /// the machine. Returns false if the driver leaves this to the kitchen, which then runs a script
    /// behind [`Network::command_prefix`] or on the machine.
    async fn set(
        &self,
        _cx: &Context,
        _state: &mut State,
        _links: &Links,
        _rules: &[PeerRule],
    ) -> Result<bool> {
        Ok(false)
    }

    /// Words to put before a command of the workstation so that it runs in the network of the
    /// machine itself and may change it; none if only commands on the machine can do that.
    async fn command_prefix(&self, _cx: &Context, _state: &State) -> Result<Option<Vec<String>>> {
        Ok(None)
    }

    /// The addresses that lead to the machine, in all families and networks. Network faults cover
    /// them in addition to the `address` of the state.
    async fn addresses(&self, _cx: &Context, _state: &State) -> Result<Vec<IpAddr>> {
        Ok(Vec::new())
    }

    /// Whether faults can single out links and ports. If not, [`Network::set`] gets no [`PeerRule`].
    fn takes_peer_rules(&self) -> bool {
        false
    }

    /// The interfaces of a machine that runs or is paused. `None` if it takes no [`PeerRule`].
    async fn interfaces(&self, _cx: &Context, _state: &State) -> Result<Option<Interfaces>> {
        Ok(None)
    }

    /// Fails if the rules of a machine that is on no longer act, because a process that held its
    /// packets has ended.
    async fn check_rules(&self, _cx: &Context, _state: &State) -> Result<()> {
        Ok(())
    }

    /// Whether the machine is a container or sandbox on this workstation, so that a further copy of it costs nothing
    /// but load. It must not contact a machine.
    fn is_local(&self, _cx: &Context) -> bool {
        false
    }

    /// Whether [`Network::start_tap`] works.
    fn has_taps(&self) -> bool {
        false
    }

    /// Starts the tap of banquet-helper in the machine's network, and returns its input and output. `None` if the
    /// machine is off, or has no network of its own.
    async fn start_tap(
        &self,
        _cx: &Context,
        _state: &State,
    ) -> Result<Option<Box<dyn PortStream>>> {
        Ok(None)
    }
}

/// See [`Driver::routes`](crate::Driver::routes). With the defaults, the kitchen finds a way by itself.
#[async_trait]
pub trait Routes: Send + Sync {
    /// Words to put before a command of the workstation so that it reaches the members' addresses;
    /// empty if it reaches them directly.
    async fn local_prefix(&self, _cx: &Context, _state: &State) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    /// Whether a command of the workstation, behind [`Routes::local_prefix`], reaches the `address`
    /// of the machine. None if the driver does not know.
    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(None)
    }

    /// Fails with [`Error::unsupported`](crate::Error::unsupported) if the kitchen will be unable to connect to ports of the
    /// machine. It is called before a cluster is created, and must create nothing.
    async fn check_port_access(&self, _cx: &Context) -> Result<()> {
        Ok(())
    }

    /// A relay that sends requests from `place`. None if the kitchen gets there by itself, or if
    /// the driver has no relay.
    async fn relay(
        &self,
        _cx: &Context,
        _state: &State,
        _place: RelayPlace,
    ) -> Result<Option<Arc<dyn Relay>>> {
        Ok(None)
    }

    /// The TCP ports of the workstation that lead to this machine.
    async fn published_ports(&self, _cx: &Context, _state: &State) -> Result<Vec<u16>> {
        Ok(Vec::new())
    }
}

/// The network of a driver that leaves everything to the kitchen.
pub(crate) struct PlainNetwork;

impl Network for PlainNetwork {}

impl Routes for PlainNetwork {}
