//! Opens streams to a port of a member over its transport, for forwards.

use std::time::Duration;

use banquet_sdk::{Error, PortStream};

use super::error::{DialError, is_transport_failure};
use super::handle::{Dialer, wait_until};
use crate::run::engine::context::driver_context;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;

/// The limit for the connection to a member, for one dial, and for the driver's check.
const LIMIT: Duration = Duration::from_secs(30);

impl Dialer<'_> {
    /// Waits while the member is paused. A member that a step takes down has closed ports, whatever
    /// its transport says then.
    pub async fn dial_port(
        self,
        member: &Member,
        port: u16,
    ) -> Result<Box<dyn PortStream>, DialError> {
        loop {
            wait_until(|| self.is_down(member) || !self.is_paused(member)).await;
            let dialed = tokio::select! {
                biased;
                () = wait_until(|| !self.is_running(member)) => Err(DialError::Closed),
                dialed = self.dial_transport(member, port) => dialed,
            };
            match dialed {
                Err(_) if self.is_down(member) => return Err(DialError::Closed),
                // A command for an upgrade may have removed its container for a while.
                Err(_) if self.job.services.is_updating(&member.instance.suite) => {
                    return Err(DialError::Closed);
                }
                Err(_) if self.is_paused(member) => {}
                dialed => return dialed,
            }
        }
    }

    /// Dials for the kitchen itself, and closes the stream at once.
    pub async fn poll_port(self, member: &Member, port: u16) -> Result<(), DialError> {
        let dialed = self.dial_port(member, port).await;
        if matches!(dialed, Err(DialError::Closed)) {
            let monitor = &self.job.monitor;
            monitor.count_refused_poll(&member.instance.name, port);
        }
        dialed.map(drop)
    }

    /// Like a poll, but a paused member counts as open.
    pub async fn probe_port(self, member: &Member, port: u16) -> Result<(), DialError> {
        tokio::select! {
            biased;
            () = wait_until(|| self.is_paused(member) && !self.is_down(member)) => Ok(()),
            polled = self.poll_port(member, port) => polled,
        }
    }

    /// Uses the member's shared connection, which the kitchen replaces after a restart.
    async fn dial_transport(
        self,
        member: &Member,
        port: u16,
    ) -> Result<Box<dyn PortStream>, DialError> {
        let job = self.job;
        let scope = Scope::new(&job.run.stop.now);

        let connecting = tokio::time::timeout(LIMIT, connect_member(job, member, &scope));
        let connection = connecting
            .await
            .unwrap_or_else(|_| Err(Error::timeout("the connection to the member", LIMIT).into()))
            .map_err(DialError::Broken)?;
        match tokio::time::timeout(LIMIT, connection.dial(port)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) if is_transport_failure(&error) || !connection.is_open() => {
                return Err(DialError::Broken(error.into()));
            }
            _ => {}
        }
        let check = async {
            let (state, cx) = driver_context(job, member, &scope).await?;
            let driver = job.driver_of(member)?;
            Ok(driver.check_infrastructure(&cx, &state).await?)
        };
        match tokio::time::timeout(LIMIT, check).await {
            Ok(Ok(())) => Err(DialError::Closed),
            Ok(Err(failure)) => Err(DialError::Broken(failure)),
            Err(_) => Err(DialError::Broken(
                Error::timeout("the driver's check", LIMIT).into(),
            )),
        }
    }
}
