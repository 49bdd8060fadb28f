//! Decides whether the key of a server is trusted.

use std::sync::{Arc, Mutex, PoisonError};

use banquet_sdk::Error;
use russh::client::{self, ChannelOpenHandle, DisconnectReason, Msg};
use russh::keys::{PublicKeyOrCertificate, known_hosts};
use russh::{Channel, Names};

use crate::agent::Forwarder;
use crate::algorithms;
use crate::config::HostKeys;
use crate::target::{Hop, Target, shown};

/// Checks host keys and remembers what the server says.
pub(crate) struct Guard {
    pub(crate) hop: Hop,
    pub(crate) target: Target,
    pub(crate) seen: Arc<Mutex<Seen>>,
    /// None if this host may not use the agent.
    pub(crate) forwarder: Option<Forwarder>,
}

impl Guard {
    pub(crate) fn seen(&self) -> std::sync::MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn check(&self, key: &russh::keys::PublicKey) -> Result<(), Error> {
        if self.target.host_keys == HostKeys::Any {
            return Ok(());
        }
        let (host, port) = (&self.hop.host, self.hop.port);
        let file = self.target.known_hosts.as_deref().ok_or_else(|| {
            Error::config(
                "/known_hosts",
                "there is no home directory with known hosts",
            )
        })?;
        let fingerprint = key.fingerprint(russh::keys::HashAlg::Sha256);
        let said = format!(
            "host key of {host}:{port} ({} {fingerprint})",
            key.algorithm()
        );
        match known_hosts::check_known_hosts_path(host, port, key, file) {
            Ok(true) => Ok(()),
            Ok(false) if self.target.host_keys == HostKeys::AcceptNew => {
                // Another kind of key of a host that is known is no new host.
                if !known_keys(&self.hop, &self.target).is_empty() {
                    return Err(Error::machine(format!("{said} is not in {}", shown(file))));
                }
                known_hosts::learn_known_hosts_path(host, port, key, file)
                    .map_err(|error| Error::machine(format!("note the {said}: {error}")))
            }
            Ok(false) => Err(Error::machine(format!("{said} is not in {}", shown(file)))
                .hint("Add it with ssh-keyscan, or set `verify_host_key: accept_new`.")),
            Err(russh::keys::Error::KeyChanged { line }) => Err(Error::machine(format!(
                "{said} is not the one in line {line} of {}",
                shown(file)
            ))
            .hint("Was the machine made anew? Then take its old key out with ssh-keygen -R.")
            .hint("If not, somebody may be listening in.")),
            Err(error) => Err(Error::machine(format!("read {}: {error}", shown(file)))),
        }
    }
}

impl client::Handler for Guard {
    type Error = russh::Error;

    async fn auth_banner(
        &mut self,
        banner: &str,
        _session: &mut client::Session,
    ) -> Result<(), Self::Error> {
        self.seen().banner.push_str(banner);
        Ok(())
    }

    async fn check_server_key(
        &mut self,
        key: &PublicKeyOrCertificate,
    ) -> Result<bool, Self::Error> {
        match self.check(&key.public_key()) {
            Ok(()) => Ok(true),
            Err(error) => {
                self.seen().refused = Some(error);
                Ok(false)
            }
        }
    }

    async fn kex_done(
        &mut self,
        _shared_secret: Option<&[u8]>,
        names: &Names,
        _session: &mut client::Session,
    ) -> Result<(), Self::Error> {
        self.seen().old_algorithms = algorithms::old_in_use(names);
        Ok(())
    }

    /// Dropping `reply` refuses the channel.
    async fn server_channel_open_agent_forward(
        &mut self,
        channel: Channel<Msg>,
        reply: ChannelOpenHandle,
        _session: &mut client::Session,
    ) -> Result<(), Self::Error> {
        if let Some(forwarder) = &mut self.forwarder {
            forwarder.relay(channel, reply);
        }
        Ok(())
    }

    async fn disconnected(
        &mut self,
        reason: DisconnectReason<Self::Error>,
    ) -> Result<(), Self::Error> {
        let (why, result) = match reason {
            DisconnectReason::ReceivedDisconnect(info) => (info.message, Ok(())),
            DisconnectReason::Error(error) => (error.to_string(), Err(error)),
        };
        self.seen().ended = Some(why);
        result
    }
}

pub(crate) fn known_keys(hop: &Hop, target: &Target) -> Vec<russh::keys::PublicKey> {
    match (&target.known_hosts, target.host_keys) {
        (_, HostKeys::Any) | (None, _) => Vec::new(),
        (Some(file), _) => known_hosts::known_host_keys_path(&hop.host, hop.port, file)
            .map(|keys| keys.into_iter().map(|(_, key)| key).collect())
            // An unreadable line is reported by the check itself.
            .unwrap_or_default(),
    }
}

/// What a connection noticed besides the answers to calls.
#[derive(Default)]
pub(crate) struct Seen {
    pub(crate) banner: String,
    pub(crate) refused: Option<Error>,
    pub(crate) old_algorithms: Vec<String>,
    pub(crate) ended: Option<String>,
}
