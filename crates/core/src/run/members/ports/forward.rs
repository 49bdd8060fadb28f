//! One port on the workstation's loopback that leads to one port of a member.
//!
//! A listener accepts before it can know whether the member does, so `nc -z` would always pass.
//! The port therefore is reserved for the whole run, but listens only while probes reach the member.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::PortStream;
use banquet_system::os::ports::{Listener, Reservation};
use futures::StreamExt;
use futures::future::select_all;
use futures::stream::FuturesUnordered;
use tokio::net::TcpStream;
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::event::Failure;
use crate::run::members::dialer::DialError;
use crate::run::mutex::locked;

/// The pause between probes of a closed port while a command runs.
const TICK: Duration = Duration::from_millis(100);
/// The pause between probes of an open port while a command runs.
const OPEN_PAUSE: Duration = Duration::from_millis(500);
/// The pause between probes of a closed port between commands, for processes that a command left.
const IDLE_PAUSE: Duration = Duration::from_secs(1);

/// The member's side of a forward.
#[async_trait]
pub(super) trait Upstream: Sync {
    async fn dial(&self) -> Result<Box<dyn PortStream>, DialError>;
    /// Whether the member is destroyed or off.
    fn is_down(&self) -> bool;
    /// Like a dial that is closed at once. A paused member counts as open: its clients wait.
    async fn probe(&self) -> Result<(), DialError> {
        self.dial().await.map(drop)
    }
    /// Whether the kitchen has a connection to the member.
    fn is_connected(&self) -> bool;
    /// The least pause between probes, which limits the load of many forwards.
    fn least_pause(&self) -> Duration;
}

pub(in crate::run) struct Forward {
    pub address: SocketAddr,
    reservations: Vec<Reservation>,
    /// Whether an open port is probed only on demand. Servers log empty connections, and some ban
    /// their client.
    pub(super) is_quiet: bool,
    /// The number of running commands that may use the port.
    users: AtomicUsize,
    probe_requested: Notify,
    probe_waiters: Mutex<Vec<oneshot::Sender<()>>>,
    clients: AtomicUsize,
    /// The number of clients that were lost to a broken transport, and the last reason.
    failures: Mutex<(usize, Option<Failure>)>,
}

/// The use of a forward by one command.
pub(super) struct Lease {
    pub forward: Arc<Forward>,
    clients_before: usize,
    failures_before: usize,
}

impl Lease {
    pub fn new(forward: Arc<Forward>) -> Self {
        forward.users.fetch_add(1, Relaxed);
        let failures_before = locked(&forward.failures).0;
        Self {
            clients_before: forward.clients.load(Relaxed),
            failures_before,
            forward,
        }
    }

    pub fn had_clients(&self) -> bool {
        self.forward.clients.load(Relaxed) > self.clients_before
    }

    /// Why a connection could not be forwarded during the lease, if the member is not the cause.
    pub fn failure(&self) -> Option<Failure> {
        let (count, last) = locked(&self.forward.failures).clone();
        last.filter(|_| count > self.failures_before)
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.forward.users.fetch_sub(1, Relaxed);
    }
}

impl Forward {
    pub(super) fn bind() -> io::Result<Self> {
        Self::bind_to(&[(Ipv4Addr::LOCALHOST, 0).into()])
    }

    /// Only the first address is required, because the workstation may lack IPv6.
    pub(super) fn bind_to(addresses: &[SocketAddr]) -> io::Result<Self> {
        let mut reservations = addresses.iter().copied().map(Reservation::take);
        let first = reservations
            .next()
            .ok_or(io::ErrorKind::AddrNotAvailable)??;
        Ok(Self {
            address: first.address(),
            reservations: [first].into_iter().chain(reservations.flatten()).collect(),
            is_quiet: false,
            users: AtomicUsize::new(0),
            probe_requested: Notify::new(),
            probe_waiters: Mutex::default(),
            clients: AtomicUsize::new(0),
            failures: Mutex::default(),
        })
    }

    /// Returns when a new probe has opened or closed the local port.
    pub(super) async fn refresh(&self) {
        let (sender, done) = oneshot::channel();
        locked(&self.probe_waiters).push(sender);
        self.probe_requested.notify_one();
        // It fails only if the run has ended.
        let _ = done.await;
    }

    /// Forwards connections until it is dropped, which ends them.
    pub(super) async fn serve(&self, upstream: &dyn Upstream) {
        let probes =
            futures::stream::unfold((false, Duration::ZERO), |(is_open, took)| async move {
                self.wait_until_probe_is_due(upstream, is_open, took).await;
                let waiters = std::mem::take(&mut *locked(&self.probe_waiters));
                let started = Instant::now();
                let result = upstream.probe().await;
                let state = (result.is_ok(), started.elapsed());
                Some(((result, waiters), state))
            });
        let mut probes = pin!(probes);
        let (mut listener, mut broken) = (None, None);
        let (mut dials, mut copies) = (FuturesUnordered::new(), JoinSet::new());
        loop {
            tokio::select! {
                biased;
                Some((result, waiters)) = probes.next() => {
                    broken = self.apply_probe(result, &mut listener);
                    for waiter in waiters {
                        let _ = waiter.send(());
                    }
                }
                Some((client, dialed)) = dials.next() => match dialed {
                    Ok(stream) => drop(copies.spawn(copy(client, stream))),
                    Err(error) => {
                        if let DialError::Broken(failure) = error {
                            self.record_failure(failure);
                        }
                        reset(client);
                        self.probe_requested.notify_one();
                    }
                },
                accepted = accept(listener.as_deref()) => match accepted {
                    Ok(client) => {
                        self.clients.fetch_add(1, Relaxed);
                        if let Some(failure) = &broken {
                            self.record_failure(failure.clone());
                            reset(client);
                        } else {
                            dials.push(async move { (client, upstream.dial().await) });
                        }
                    }
                    Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {}
                    Err(error) => {
                        self.record_failure(error.into());
                        sleep(TICK).await;
                    }
                },
                Some(_) = copies.join_next() => {}
            }
        }
    }

    /// Opens or closes the local port, and returns the failure of a broken transport. In that case
    /// the port listens: only a client that comes shows that the failure matters to the test.
    fn apply_probe(
        &self,
        result: Result<(), DialError>,
        listener: &mut Option<Vec<Listener>>,
    ) -> Option<Failure> {
        let broken = match result {
            Ok(()) => None,
            Err(DialError::Broken(failure)) => Some(failure),
            Err(DialError::Closed) => {
                *listener = None;
                return None;
            }
        };
        if listener.is_none() {
            match self.reservations.iter().map(Reservation::listen).collect() {
                Ok(opened) => *listener = Some(opened),
                Err(error) => self.record_failure(error.into()),
            }
        }
        broken
    }

    async fn wait_until_probe_is_due(
        &self,
        upstream: &dyn Upstream,
        is_open: bool,
        took: Duration,
    ) {
        let started = Instant::now();
        loop {
            tokio::select! {
                () = self.probe_requested.notified() => return,
                () = sleep(TICK) => {}
            }
            let pause = match (self.users.load(Relaxed) > 0, is_open) {
                (_, true) if upstream.is_down() => return,
                (_, true) if self.is_quiet => continue,
                (true, true) => OPEN_PAUSE,
                (true, false) => TICK,
                (false, false) if self.is_quiet || upstream.is_connected() => IDLE_PAUSE,
                (false, _) => continue,
            };
            if started.elapsed() >= pause.max(took.min(IDLE_PAUSE)).max(upstream.least_pause()) {
                return;
            }
        }
    }

    fn record_failure(&self, failure: Failure) {
        let mut failures = locked(&self.failures);
        *failures = (failures.0 + 1, Some(failure));
    }
}

async fn accept(listeners: Option<&[Listener]>) -> io::Result<TcpStream> {
    let Some(listeners) = listeners else {
        return std::future::pending().await;
    };
    let accepting = listeners.iter().map(|listener| Box::pin(listener.accept()));
    select_all(accepting).await.0
}

async fn copy(mut client: TcpStream, mut member: Box<dyn PortStream>) {
    let _ = client.set_nodelay(true);
    let copied = tokio::io::copy_bidirectional(&mut client, &mut member).await;
    if copied.is_err() {
        reset(client);
    }
}

/// An orderly close would look like an empty answer.
fn reset(client: TcpStream) {
    let _ = client.set_zero_linger();
    drop(client);
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;
    use crate::event::Cause;

    /// A service that reads its input to the end, and then sends it back.
    #[derive(Default)]
    struct Echo {
        is_closed: AtomicBool,
        is_broken: AtomicBool,
    }

    #[async_trait]
    impl Upstream for Echo {
        async fn dial(&self) -> Result<Box<dyn PortStream>, DialError> {
            if self.is_broken.load(Relaxed) {
                let failure = Failure::new(Cause::Infrastructure, "the helper is gone");
                return Err(DialError::Broken(failure));
            }
            if self.is_closed.load(Relaxed) {
                return Err(DialError::Closed);
            }
            let (near, mut far) = tokio::io::duplex(64);
            tokio::spawn(async move {
                let mut input = Vec::new();
                far.read_to_end(&mut input).await?;
                far.write_all(&input).await
            });
            Ok(Box::new(near))
        }

        fn is_down(&self) -> bool {
            false
        }

        fn is_connected(&self) -> bool {
            false
        }

        fn least_pause(&self) -> Duration {
            Duration::ZERO
        }
    }

    async fn with_forward(test: impl AsyncFnOnce(&Arc<Forward>, &Echo)) {
        let (forward, echo) = (Arc::new(Forward::bind().unwrap()), Echo::default());
        let test = tokio::time::timeout(Duration::from_secs(120), test(&forward, &echo));
        tokio::select! {
            () = forward.serve(&echo) => unreachable!(),
            ended = test => ended.unwrap(),
        }
    }

    async fn exchange(address: SocketAddr, text: &str) -> io::Result<String> {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(text.as_bytes()).await?;
        stream.shutdown().await?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await?;
        Ok(answer)
    }

    #[tokio::test]
    async fn forwards_many_half_closed_connections_at_once() {
        with_forward(async |forward, _| {
            forward.refresh().await;
            let texts: Vec<_> = (0..100).map(|it| it.to_string().repeat(1000)).collect();
            let answers = texts.iter().map(|it| exchange(forward.address, it));
            assert_eq!(futures::future::try_join_all(answers).await.unwrap(), texts);
        })
        .await;
    }

    #[tokio::test]
    async fn port_follows_the_service_while_a_command_runs() {
        with_forward(async |forward, echo| {
            let lease = Lease::new(forward.clone());
            for is_closed in [true, false, true, false] {
                echo.is_closed.store(is_closed, Relaxed);
                while TcpStream::connect(forward.address).await.is_err() != is_closed {
                    sleep(TICK).await;
                }
            }
            assert_eq!(exchange(forward.address, "a").await.unwrap(), "a");
            assert!(lease.failure().is_none());
        })
        .await;
    }

    #[tokio::test]
    async fn failed_dial_resets_the_connection() {
        with_forward(async |forward, echo| {
            forward.refresh().await;
            echo.is_closed.store(true, Relaxed);
            let read = async { TcpStream::connect(forward.address).await?.read_u8().await };
            let error = read.await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::ConnectionReset);
        })
        .await;
    }

    #[tokio::test]
    async fn broken_transport_counts_only_if_a_client_comes() {
        with_forward(async |forward, echo| {
            echo.is_broken.store(true, Relaxed);
            let lease = Lease::new(forward.clone());
            forward.refresh().await;
            assert!(lease.failure().is_none());
            assert!(exchange(forward.address, "a").await.is_err());
            assert_eq!(lease.failure().unwrap().message, "the helper is gone");
            assert!(Lease::new(forward.clone()).failure().is_none());
        })
        .await;
    }
}
