//! Connects to one hop of a target: the stream, the SSH handshake and the login. It also decides
//! which of their failures are permanent.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banquet_sdk::{Error, ErrorKind, PortStream};
use russh::client::{self, GexParams, Handle};
use russh::{AlgorithmKind, ChannelOpenFailure};

use crate::agent::Forwarder;
use crate::algorithms;
use crate::auth::{Login, Outcome};
use crate::failure::{Failure, Retry};
use crate::greeting::Greeting;
use crate::host_key::{Guard, Seen, known_keys};
use crate::proxy_command::ProxyCommand;
use crate::route::{self, within};
use crate::target::{Hop, Target};

/// Messages of one channel that may wait before the connection stops reading.
const CHANNEL_BUFFER: usize = 64;
/// A gateway's channel is a whole connection: it must not stand still while that one writes.
const GATEWAY_BUFFER: usize = 1024;
/// `pam_nologin` shows one of these while systemd starts or stops the machine.
const BOOT_BANNERS: [&str; 2] = ["System is booting up", "System is going down"];

/// An SSH connection to one host.
pub(crate) struct Link {
    pub handle: Handle<Guard>,
    /// For people: `root@10.0.0.1:22`.
    pub name: String,
    seen: Arc<Mutex<Seen>>,
    _proxy: Option<ProxyCommand>,
}

impl Link {
    /// Logs in to the hop of `target` that follows `gateways`.
    pub async fn open(target: &Target, gateways: &[Self]) -> Result<Self, Failure> {
        let mut dialer = Dialer {
            target,
            hop: &target.hops[gateways.len()],
            gateway: gateways.last(),
            is_instance: gateways.len() + 1 == target.hops.len(),
            accepts_host_certificates: false,
        };
        let mut link = dialer.connect().await?;
        let what = || format!("log in to {}", target.hops[gateways.len()].name());
        let preparing = Login::prepare(dialer.hop, !dialer.is_instance);
        let mut login = within(target.timeout, what, preparing).await?;
        // Each round uses up at least one key or password.
        loop {
            match within(target.timeout, what, login.run(&mut link.handle)).await {
                Ok(Outcome::LoggedIn) => break,
                Ok(Outcome::Reconnect) if !link.is_booting() => link = dialer.connect().await?,
                Ok(Outcome::Reconnect) => {
                    let error = Error::machine(format!("{}: the server hung up", what()));
                    return Err(link.add_banner(Failure::again(error)));
                }
                Err(failure) => return Err(link.add_banner(failure)),
            }
        }
        if login.signed_with_sha1 {
            let name = "ssh-rsa for the user's key".into();
            link.seen().old_algorithms.push(name);
        }
        Ok(link)
    }

    pub fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_booting(&self) -> bool {
        let banner = &self.seen().banner;
        BOOT_BANNERS.iter().any(|text| banner.contains(text))
    }

    fn add_banner(&self, mut failure: Failure) -> Failure {
        if self.is_booting() {
            failure.retry = Retry::Booting;
        }
        let banner = &self.seen().banner;
        if !banner.is_empty() {
            let text = format!("; the server says: {}", banner.trim());
            failure.error.message.push_str(&text);
        }
        failure
    }
}

struct Dialer<'a> {
    target: &'a Target,
    hop: &'a Hop,
    gateway: Option<&'a Link>,
    is_instance: bool,
    /// russh would prefer certificates to plain host keys, so they are only a second attempt.
    accepts_host_certificates: bool,
}

impl Dialer<'_> {
    /// A connection that is ready for the login.
    async fn connect(&mut self) -> Result<Link, Failure> {
        loop {
            let (stream, proxy) = self.open_stream().await?;
            let (greeting, seen) = (Greeting::default(), Arc::default());
            let config = Arc::new(self.client_config());
            let shaking =
                client::connect_stream(config, greeting.record(stream), self.guard(&seen));
            let name = self.hop.name();
            let failure = match tokio::time::timeout(self.target.timeout, shaking).await {
                Ok(Ok(handle)) => {
                    return Ok(Link {
                        handle,
                        name,
                        seen,
                        _proxy: proxy,
                    });
                }
                Ok(Err(error)) if !self.accepts_host_certificates && needs_certificate(&error) => {
                    self.accepts_host_certificates = true;
                    continue;
                }
                Ok(Err(error)) => classify(&seen, &name, &error),
                Err(_) => Failure::again(Error::timeout(
                    format!("wait for the SSH handshake of {name}"),
                    self.target.timeout,
                )),
            };
            let failure = greeting.explain(failure);
            let was_cut =
                failure.retry == Retry::Booting && failure.error.kind != ErrorKind::Timeout;
            return Err(match proxy {
                Some(proxy) if was_cut => proxy.explain(failure).await,
                _ => failure,
            });
        }
    }

    async fn open_stream(&self) -> Result<(Box<dyn PortStream>, Option<ProxyCommand>), Failure> {
        let (hop, limit) = (self.hop, self.target.timeout);
        let Some(gateway) = self.gateway else {
            let what = || format!("connect to {}:{}", hop.host, hop.port);
            return within(limit, what, route::open(hop, self.target.proxy.as_ref())).await;
        };
        let what = || format!("reach {}:{} through {}", hop.host, hop.port, gateway.name);
        let opening = async {
            let (host, port) = (hop.host.as_str(), u32::from(hop.port));
            let handle = &gateway.handle;
            let opened = handle.channel_open_direct_tcpip(host, port, "127.0.0.1", 0);
            opened
                .await
                .map_err(|error| gateway_failure(&what(), &error))
        };
        let channel = within(limit, what, opening).await?;
        Ok((Box::new(channel.into_stream()), None))
    }

    fn guard(&self, seen: &Arc<Mutex<Seen>>) -> Guard {
        let agent = self.target.forwarded_agent.clone();
        Guard {
            hop: self.hop.clone(),
            target: self.target.clone(),
            seen: seen.clone(),
            forwarder: agent.filter(|_| self.is_instance).map(Forwarder::new),
        }
    }

    fn client_config(&self) -> client::Config {
        let target = self.target;
        let mut preferred = algorithms::offer(target.compression, &known_keys(self.hop, target));
        if self.accepts_host_certificates {
            preferred.host_key_certificates = preferred.key.clone();
        }
        client::Config {
            preferred,
            // In bits. Older servers have no group above 2048 bits.
            gex: GexParams::new(2048, 3072, 8192).unwrap_or_default(),
            keepalive_interval: target.keepalive,
            keepalive_max: target.keepalive_max,
            channel_buffer_size: if self.is_instance {
                CHANNEL_BUFFER
            } else {
                GATEWAY_BUFFER
            },
            ..client::Config::default()
        }
    }
}

fn needs_certificate(error: &russh::Error) -> bool {
    matches!(
        error,
        russh::Error::NoCommonAlgo { kind: AlgorithmKind::Key, theirs, .. }
            if theirs.iter().any(|name| name.contains("-cert-"))
    )
}

/// Turns the error of a handshake with the host `name` into a failure.
fn classify(seen: &Mutex<Seen>, name: &str, error: &russh::Error) -> Failure {
    use russh::Error::{Disconnect, HUP, Kex, KexInit, NoCommonAlgo, UnknownAlgo, WrongServerSig};
    let refused = &seen.lock().unwrap_or_else(PoisonError::into_inner).refused;
    if let Some(error) = refused {
        return Failure::never(error.clone());
    }
    let with_reason = |reason: &str| Error::machine(format!("shake hands with {name}: {reason}"));
    match error {
        NoCommonAlgo { kind, ours, theirs } => {
            let [reason, hint] = algorithms::mismatch(kind, ours, theirs);
            let error = with_reason(&reason).hint(hint);
            // A server that is still generating its host keys offers none.
            if theirs.iter().all(String::is_empty) {
                return Failure::again(error);
            }
            Failure::never(error)
        }
        Kex | KexInit | UnknownAlgo | WrongServerSig => {
            Failure::never(with_reason(&error.to_string()))
        }
        Disconnect | HUP => Failure::again(with_reason("the server hung up")),
        _ => Failure::again(with_reason(&error.to_string())),
    }
}

fn gateway_failure(what: &str, error: &russh::Error) -> Failure {
    let russh::Error::ChannelOpenFailure(reason) = error else {
        return Failure::again(Error::machine(format!("{what}: {error}")));
    };
    let error = Error::machine(format!("{what}: {}", no_channel(reason)));
    match reason {
        ChannelOpenFailure::AdministrativelyProhibited | ChannelOpenFailure::UnknownChannelType => {
            let hint = "Check `AllowTcpForwarding` and `PermitOpen` in the gateway's sshd_config.";
            Failure::never(error.hint(hint))
        }
        _ => Failure::again(error),
    }
}

/// Why a server opens no channel (RFC 4254, 5.1).
pub(crate) fn no_channel(reason: &ChannelOpenFailure) -> String {
    use russh::ChannelOpenFailure::{
        AdministrativelyProhibited, ConnectFailed, Other, ResourceShortage, UnknownChannelType,
    };
    match reason {
        AdministrativelyProhibited => "its settings forbid it",
        ConnectFailed => "it does not reach the address",
        ResourceShortage => "it has too little room",
        UnknownChannelType => "it does not know such channels",
        Other { reason, .. } if !reason.is_empty() => reason,
        Other { .. } => "it gives no reason",
    }
    .to_owned()
}
