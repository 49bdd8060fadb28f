//! Gives a step access to the single messages of a member, and to what its programs use.

use std::net::IpAddr;

use banquet_network::addresses::parse_address;
use banquet_network::links::tap::Tap;
use banquet_sdk::monitor::{Monitor, Usage};

use super::handles::Machine;
use crate::event::Failure;
use crate::run::engine::context::quiet_context;

impl Machine<'_> {
    /// `None` if the member is off, shares the network of another, or has a driver without taps.
    pub(crate) async fn open_tap(&self) -> Result<Option<Tap>, Failure> {
        let driver = self.driver()?;
        let cx = quiet_context(self.job, self.member);
        match driver
            .network()
            .start_tap(&cx, &self.member.state())
            .await?
        {
            Some(stream) => Ok(Some(Tap::open(stream).await?)),
            None => Ok(None),
        }
    }

    /// `monitor` must be of its driver. `None` if the member is off.
    pub(crate) async fn read_usage(
        &self,
        monitor: &mut dyn Monitor,
    ) -> Result<Option<Usage>, Failure> {
        let cx = quiet_context(self.job, self.member);
        Ok(monitor.read_usage(&cx, &self.member.state()).await?)
    }

    /// The addresses that it has now. Empty if it is off, or is just restarting.
    pub(crate) async fn list_addresses(&self) -> Vec<IpAddr> {
        let state = self.member.state();
        let driver = self.driver().ok();
        let Some(driver) = driver.filter(|driver| driver.network().takes_peer_rules()) else {
            return state
                .address()
                .and_then(parse_address)
                .into_iter()
                .collect();
        };
        match driver
            .network()
            .interfaces(&quiet_context(self.job, self.member), &state)
            .await
        {
            Ok(Some(interfaces)) => [interfaces.assigned, interfaces.listed].concat(),
            _ => Vec::new(),
        }
    }
}
