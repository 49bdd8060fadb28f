//! Logs in to one host. The order is: no authentication, the configured keys, the password, all
//! other keys. A method that the server does not offer waits until it does, as it may after a
//! partial success.

use std::collections::VecDeque;

use banquet_sdk::Error;
use russh::client::{AuthResult, Handle, KeyboardInteractiveAuthResponse as Prompted};
use russh::keys::HashAlg;
use russh::keys::agent::AgentIdentity;
use russh::{AgentAuthError, MethodKind, MethodSet};

use crate::failure::Failure;
use crate::host_key::Guard;
use crate::keyring::{Key, Keyring};
use crate::target::Hop;

/// The hashes of RSA signatures, best first. `None` is SHA-1.
const RSA_HASHES: [Option<HashAlg>; 3] = [Some(HashAlg::Sha512), Some(HashAlg::Sha256), None];
/// A server that prompts more often wants something other than the password.
const MAX_PROMPT_ROUNDS: usize = 8;

enum Attempt {
    /// With the index in [`RSA_HASHES`] of the best hash that has not been tried.
    Key(Box<Key>, usize),
    Password,
    Prompts,
}

impl Attempt {
    fn method(&self) -> MethodKind {
        match self {
            Self::Key(..) => MethodKind::PublicKey,
            Self::Password => MethodKind::Password,
            Self::Prompts => MethodKind::KeyboardInteractive,
        }
    }

    fn name(&self) -> &str {
        match self {
            Self::Key(key, _) => &key.name,
            Self::Password => "the password",
            Self::Prompts => "the password at a prompt",
        }
    }
}

enum Reply {
    Success,
    /// Accepted, but the server requires another method as well.
    Partial,
    Refused,
    HungUp,
    /// The agent or the key could not sign.
    NotSigned,
}

pub(crate) enum Outcome {
    LoggedIn,
    /// The server hung up (`MaxAuthTries`). The remaining attempts need a new connection.
    Reconnect,
}

/// The progress of a login, which may span several connections.
pub(crate) struct Login<'a> {
    hop: &'a Hop,
    keyring: Keyring,
    pending: VecDeque<Attempt>,
    has_credentials: bool,
    refused: Vec<String>,
    /// The methods that the server offers at this point.
    offered: MethodSet,
    /// The best RSA hash that the server announces, if any. Asked for at the first RSA key.
    announced_hash: Option<Option<Option<HashAlg>>>,
    /// Whether the server accepted an RSA key only with SHA-1.
    pub signed_with_sha1: bool,
}

impl<'a> Login<'a> {
    /// The password is that of the instance, so a gateway gets it only after all keys have failed.
    pub async fn prepare(hop: &'a Hop, is_gateway: bool) -> Result<Self, Failure> {
        let mut keyring = Keyring::load(&hop.credentials)
            .await
            .map_err(Failure::never)?;
        let (first, last): (Vec<_>, Vec<_>) = std::mem::take(&mut keyring.keys)
            .into_iter()
            .partition(|key| key.is_configured || is_gateway);
        let attempt = |key| Attempt::Key(Box::new(key), 0);
        let mut pending: VecDeque<_> = first.into_iter().map(attempt).collect();
        if hop.credentials.password.is_some() {
            pending.extend([Attempt::Password, Attempt::Prompts]);
        }
        pending.extend(last.into_iter().map(attempt));
        Ok(Self {
            hop,
            keyring,
            has_credentials: !pending.is_empty(),
            pending,
            refused: Vec::new(),
            offered: MethodSet::empty(),
            announced_hash: None,
            signed_with_sha1: false,
        })
    }

    /// The error lists what was tried and what the server would take.
    pub async fn run(&mut self, handle: &mut Handle<Guard>) -> Result<Outcome, Failure> {
        let result = handle.authenticate_none(&self.hop.user).await;
        match self.read_reply(result.ok()) {
            Reply::Success => return Ok(Outcome::LoggedIn),
            Reply::HungUp => {
                let message = format!("log in to {}: the server hung up", self.hop.name());
                return Err(Failure::refused(Error::machine(message)));
            }
            _ => {}
        }
        let mut accepted = Vec::new();
        while let Some(attempt) = self.next_index().and_then(|at| self.pending.remove(at)) {
            let reply = match &attempt {
                Attempt::Key(key, hash) => self.offer_key(handle, key, *hash).await,
                Attempt::Password => self.offer_password(handle).await,
                Attempt::Prompts => self.answer_prompts(handle).await?,
            };
            let name = attempt.name().to_owned();
            if matches!(reply, Reply::Refused | Reply::HungUp) && !self.refused.contains(&name) {
                self.refused.push(name);
            }
            match reply {
                Reply::Success => return Ok(Outcome::LoggedIn),
                Reply::Partial => accepted.push(attempt),
                Reply::Refused | Reply::NotSigned => {}
                Reply::HungUp if self.next_index().is_some() => {
                    self.pending = accepted.into_iter().chain(self.pending.drain(..)).collect();
                    return Ok(Outcome::Reconnect);
                }
                Reply::HungUp => self.keyring.problems.push("the server hung up".into()),
            }
        }
        Err(self.failure(&accepted))
    }

    fn next_index(&self) -> Option<usize> {
        let mut pending = self.pending.iter();
        pending.position(|attempt| self.offered.contains(&attempt.method()))
    }

    /// `result` is none if the connection is gone.
    fn read_reply(&mut self, result: Option<AuthResult>) -> Reply {
        match result {
            Some(AuthResult::Success) => Reply::Success,
            Some(AuthResult::Failure {
                remaining_methods,
                partial_success,
            }) if !remaining_methods.is_empty() => {
                self.offered = remaining_methods;
                if partial_success {
                    Reply::Partial
                } else {
                    Reply::Refused
                }
            }
            _ => Reply::HungUp,
        }
    }

    /// Servers before OpenSSH 7.2 announce no RSA hashes, and later ones announce hashes that they
    /// are configured to refuse. So a refused RSA key is offered again with the next weaker hash.
    async fn offer_key(&mut self, handle: &mut Handle<Guard>, key: &Key, first: usize) -> Reply {
        if !key.is_rsa() {
            return self.sign_in(handle, key, None).await;
        }
        if self.announced_hash.is_none() {
            self.announced_hash = Some(handle.best_supported_rsa_hash().await.ok().flatten());
        }
        let announced = self.announced_hash.flatten();
        let best = announced.unwrap_or(Some(HashAlg::Sha256));
        let best = RSA_HASHES.iter().position(|hash| *hash == best);
        let index = first.max(best.unwrap_or_default());
        let reply = self.sign_in(handle, key, RSA_HASHES[index]).await;
        let is_weakest = index + 1 == RSA_HASHES.len();
        match reply {
            Reply::Success | Reply::Partial => self.signed_with_sha1 |= is_weakest,
            _ if !is_weakest && (key.is_configured || announced.is_none()) => {
                let again = Attempt::Key(Box::new(key.clone()), index + 1);
                self.pending.push_front(again);
            }
            _ => {}
        }
        reply
    }

    async fn sign_in(
        &mut self,
        handle: &mut Handle<Guard>,
        key: &Key,
        hash: Option<HashAlg>,
    ) -> Reply {
        let (user, signer) = (self.hop.user.clone(), &mut self.keyring.signer(key));
        let result = match key.identity.clone() {
            AgentIdentity::PublicKey { key, .. } => {
                let request = handle.authenticate_publickey_with(user, key, hash, signer);
                request.await
            }
            AgentIdentity::Certificate { certificate, .. } => {
                let request = handle.authenticate_certificate_with(user, certificate, hash, signer);
                request.await
            }
        };
        if let Err(AgentAuthError::Key(error)) = &result {
            let problem = format!("sign with {}: {error}", key.name);
            self.keyring.problems.push(problem);
            return Reply::NotSigned;
        }
        self.read_reply(result.ok())
    }

    fn password(&self) -> &'a str {
        self.hop.credentials.password.as_deref().unwrap_or_default()
    }

    async fn offer_password(&mut self, handle: &mut Handle<Guard>) -> Reply {
        let request = handle.authenticate_password(&self.hop.user, self.password());
        let result = request.await;
        self.read_reply(result.ok())
    }

    /// Answers every prompt that hides its input with the password.
    async fn answer_prompts(&mut self, handle: &mut Handle<Guard>) -> Result<Reply, Failure> {
        let mut response = handle
            .authenticate_keyboard_interactive_start(&self.hop.user, None)
            .await;
        let mut rounds = 0;
        while let Ok(Prompted::InfoRequest { prompts, .. }) = &response {
            rounds += 1;
            let texts: Vec<&str> = prompts.iter().map(|it| it.prompt.trim()).collect();
            let text = texts.join(" ");
            if rounds > MAX_PROMPT_ROUNDS || text.to_lowercase().contains("new password") {
                let message = format!("log in to {}: the server asks {text:?}", self.hop.name());
                return Err(Failure::never(Error::machine(message).hint(
                    "The transport answers only with `password`. If that has expired, renew it.",
                )));
            }
            let answers = prompts
                .iter()
                .map(|prompt| if prompt.echo { "" } else { self.password() }.to_owned())
                .collect();
            response = handle
                .authenticate_keyboard_interactive_respond(answers)
                .await;
        }
        Ok(self.read_reply(match response {
            Ok(Prompted::Success) => Some(AuthResult::Success),
            Ok(Prompted::Failure {
                remaining_methods,
                partial_success,
            }) => Some(AuthResult::Failure {
                remaining_methods,
                partial_success,
            }),
            _ => None,
        }))
    }

    fn failure(&self, accepted: &[Attempt]) -> Failure {
        let mut parts: Vec<String> = accepted
            .iter()
            .map(|attempt| format!("{} is accepted, but not enough", attempt.name()))
            .collect();
        if !self.refused.is_empty() {
            parts.push(format!("refused {}", self.refused.join(", ")));
        }
        if parts.is_empty() {
            parts.push("there is nothing to try".into());
        }
        parts.extend(self.keyring.problems.iter().cloned());
        let methods: Vec<String> = self.offered.iter().map(String::from).collect();
        parts.push(format!("the server takes {}", methods.join(", ")));
        let error = Error::machine(format!(
            "log in to {}: {}",
            self.hop.name(),
            parts.join("; ")
        ))
        .hint("Check `username`, `ssh_key` and `password` of the transport.");
        // A new machine may still install the key, or switch passwords on.
        let may_change = !self.refused.is_empty() || (accepted.is_empty() && self.has_credentials);
        if may_change {
            Failure::refused(error)
        } else {
            Failure::never(error)
        }
    }
}
