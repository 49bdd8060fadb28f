//! Runs the forwards of a job, over the transports of its members.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use banquet_sdk::{Error, ErrorKind, PortStream, async_trait};
use futures::StreamExt;
use futures::stream::FuturesUnordered;

use super::forward::{DialError, Dialer, TICK};
use crate::event::Failure;
use crate::plan::MemberPort;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::state::Damage;

/// The limit for the connection to a member, for one dial, and for the driver's check.
const LIMIT: Duration = Duration::from_secs(30);
/// All forwards of a job together probe at most once in this time, apart from the start of a command.
const PROBE_INTERVAL: Duration = Duration::from_millis(10);
/// Transports have one kind of error for a closed port and for their own failure. These words mark
/// the second.
const TRANSPORT_FAILURES: [&str; 3] = ["helper", "the server forbids it", "has no `grep`"];

/// Serves the job's forwards until `work` has ended.
pub(in crate::run) async fn with_forwards<T>(job: &Job<'_>, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    let mut forwards = FuturesUnordered::new();
    loop {
        // The forwards come first, so that a command's last connection is counted before its end.
        tokio::select! {
            biased;
            Some(()) = forwards.next() => {}
            added = job.ports.take_unserved() => {
                for ((suite, port), forward) in added {
                    forwards.push(async move {
                        if let Some(member) = job.members.of_suite(&suite) {
                            forward.serve(&MemberDialer { job, member, port }).await;
                        }
                    });
                }
            }
            ended = &mut work => return ended,
        }
    }
}

/// Fails if the transport or the engine of the port's member is broken.
pub(super) async fn check_transport(job: &Job<'_>, port: &MemberPort) -> Result<(), Failure> {
    let (Some(member), port) = (job.members.of_suite(&port.0), port.1) else {
        return Ok(());
    };
    match (MemberDialer { job, member, port }).probe().await {
        Err(DialError::Broken(failure)) => Err(failure),
        _ => Ok(()),
    }
}

struct MemberDialer<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    port: u16,
}

impl MemberDialer<'_> {
    fn has(&self, damage: &Damage) -> bool {
        let silences = self.job.ledger.silences(&self.member.instance.name);
        silences.iter().any(|it| it.what == *damage)
    }

    fn is_paused(&self) -> bool {
        self.has(&Damage::Frozen)
    }

    /// Uses the member's shared connection, which the kitchen replaces after a restart.
    async fn dial_member(&self) -> Result<Box<dyn PortStream>, DialError> {
        let Self { job, member, port } = *self;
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

#[async_trait]
impl Dialer for MemberDialer<'_> {
    /// Waits while the member is paused. A member that a step takes down has closed ports, whatever
    /// its transport says then.
    async fn dial(&self) -> Result<Box<dyn PortStream>, DialError> {
        loop {
            until(|| self.is_down() || !self.is_paused()).await;
            let dialed = tokio::select! {
                biased;
                () = until(|| self.is_down() || self.is_paused()) => Err(DialError::Closed),
                dialed = self.dial_member() => dialed,
            };
            match dialed {
                Err(_) if self.is_down() => return Err(DialError::Closed),
                Err(_) if self.is_paused() => {}
                dialed => return dialed,
            }
        }
    }

    async fn probe(&self) -> Result<(), DialError> {
        tokio::select! {
            biased;
            () = until(|| self.is_paused() && !self.is_down()) => Ok(()),
            dialed = self.dial() => dialed.map(drop),
        }
    }

    fn is_down(&self) -> bool {
        self.has(&Damage::Off)
            || !self.member.lives()
            || self.member.is_being_destroyed.load(Ordering::Relaxed)
    }

    fn is_connected(&self) -> bool {
        self.member.connection.is_established()
    }

    fn least_pause(&self) -> Duration {
        let count = self.job.ports.forward_count();
        PROBE_INTERVAL * u32::try_from(count).unwrap_or(u32::MAX)
    }
}

async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::time::sleep(TICK).await;
    }
}

fn is_transport_failure(error: &Error) -> bool {
    let has_marker = |marker: &&str| error.message.contains(marker);
    match error.kind {
        ErrorKind::Timeout => false,
        ErrorKind::Machine if error.message.contains("Connection refused") => false,
        ErrorKind::Machine => error.lost || TRANSPORT_FAILURES.iter().any(has_marker),
        _ => true,
    }
}
