//! Collects the keys and certificates that a login can offer, from files and from the agent.

use std::sync::Arc;

use banquet_sdk::Error;
use banquet_system::tasks::spawn_blocking;
use russh::keys::agent::AgentIdentity;
use russh::keys::signature::Signer as _;
use russh::keys::ssh_encoding::Encode;
use russh::keys::{self, Certificate, HashAlg, PrivateKey};
use russh::{AgentAuthError, Signer};

use crate::agent::{self, Agent};
use crate::credentials::Credentials;
use crate::key_file::KeyFile;

/// A public key or a certificate that can be offered to a server.
#[derive(Clone)]
pub(crate) struct Key {
    /// For messages: `key /home/me/.ssh/id_rsa`.
    pub name: String,
    pub identity: AgentIdentity,
    /// None if the agent signs.
    private: Option<Arc<PrivateKey>>,
    /// Whether it comes from `ssh_key`.
    pub is_configured: bool,
}

#[derive(Default)]
pub(crate) struct Keyring {
    /// The configured keys, then the other files, then the remaining keys of the agent.
    pub keys: Vec<Key>,
    /// Why a file or the agent could not be used.
    pub problems: Vec<String>,
    agent: Option<Agent>,
}

impl Keyring {
    /// Fails if a file of `ssh_key` cannot be read.
    pub async fn load(credentials: &Credentials) -> Result<Self, Error> {
        let owned = credentials.clone();
        let (files, certificates) = spawn_blocking(move || read_files(&owned))
            .await
            .map_err(|error| Error::machine(error.to_string()))??;
        let mut keyring = Self::default();
        let in_agent = keyring.connect_agent(credentials).await;
        for file in &files {
            let is_configured = credentials.configured_keys.contains(&file.path);
            keyring.add_file(file, is_configured, &certificates, &in_agent);
        }
        for identity in in_agent.iter().filter(|_| credentials.any_agent_key) {
            let key = Key {
                name: format!("key {} of the agent", identity.comment()),
                identity: identity.clone(),
                private: None,
                is_configured: false,
            };
            keyring.add(key, &certificates);
        }
        Ok(keyring)
    }

    async fn connect_agent(&mut self, credentials: &Credentials) -> Vec<AgentIdentity> {
        let Some(socket) = &credentials.agent else {
            return Vec::new();
        };
        let identities = match agent::connect(socket).await {
            Ok(agent) => self.agent.insert(agent).request_identities().await,
            Err(error) => Err(error),
        };
        identities.unwrap_or_else(|error| {
            let problem = format!("ask the agent at {}: {error}", socket.display());
            self.problems.push(problem);
            Vec::new()
        })
    }

    fn add_file(
        &mut self,
        file: &KeyFile,
        is_configured: bool,
        certificates: &[Certificate],
        in_agent: &[AgentIdentity],
    ) {
        let is_same_key = |identity: &&AgentIdentity| {
            let public = file.public.as_ref();
            public.is_some_and(|key| key.key_data() == identity.public_key().key_data())
        };
        let key = |identity, private| Key {
            name: format!("key {}", file.path.display()),
            identity,
            private,
            is_configured,
        };
        match &file.private {
            Ok(private) => {
                let identity = private.public_key().clone().into();
                self.add(key(identity, Some(private.clone())), certificates);
            }
            Err(reason) if !in_agent.iter().any(|identity| is_same_key(&identity)) => {
                self.problems.push(reason.describe(&file.path));
            }
            Err(_) => {}
        }
        for identity in in_agent.iter().filter(is_same_key) {
            self.add(key(identity.clone(), None), certificates);
        }
    }

    /// Adds `key` and those of `certificates` that belong to it, unless they are present.
    fn add(&mut self, key: Key, certificates: &[Certificate]) {
        let public = key.identity.public_key().into_owned();
        let certified: Vec<Key> = certificates
            .iter()
            .filter(|certificate| certificate.public_key() == public.key_data())
            .map(|certificate| Key {
                name: format!("the certificate of {}", key.name),
                identity: certificate.clone().into(),
                ..key.clone()
            })
            .collect();
        for key in certified.into_iter().chain([key]) {
            if !self.keys.iter().any(|known| known.is_same(&key)) {
                self.keys.push(key);
            }
        }
    }

    pub fn signer<'a>(&'a mut self, key: &'a Key) -> KeySigner<'a> {
        KeySigner {
            private: key.private.as_deref(),
            agent: self.agent.as_mut(),
        }
    }
}

impl Key {
    pub fn is_rsa(&self) -> bool {
        self.identity.public_key().algorithm().is_rsa()
    }

    fn is_same(&self, other: &Self) -> bool {
        use AgentIdentity::{Certificate, PublicKey};
        match (&self.identity, &other.identity) {
            (PublicKey { key: a, .. }, PublicKey { key: b, .. }) => a.key_data() == b.key_data(),
            (Certificate { certificate: a, .. }, Certificate { certificate: b, .. }) => {
                a.signature() == b.signature()
            }
            _ => false,
        }
    }
}

fn read_files(credentials: &Credentials) -> Result<(Vec<KeyFile>, Vec<Certificate>), Error> {
    let passphrase = credentials.passphrase.as_deref();
    let mut files = Vec::new();
    for path in &credentials.configured_keys {
        files.push(KeyFile::read(path, passphrase).map_err(|error| {
            Error::config("/ssh_key", format!("read key {}: {error}", path.display()))
        })?);
    }
    let others = credentials.other_keys.iter();
    files.extend(others.filter_map(|path| KeyFile::read(path, passphrase).ok()));
    let named = credentials.certificates.iter();
    let certificates = named
        .filter_map(|path| keys::load_openssh_certificate(path).ok())
        .chain(files.iter().filter_map(|file| file.certificate.clone()))
        .collect();
    Ok((files, certificates))
}

/// Signs with a private key or through the agent. russh's own signing cannot choose the hash for an
/// RSA certificate.
pub(crate) struct KeySigner<'a> {
    private: Option<&'a PrivateKey>,
    agent: Option<&'a mut Agent>,
}

impl Signer for KeySigner<'_> {
    type Error = AgentAuthError;

    /// Returns `request` with the signature appended.
    async fn auth_sign(
        &mut self,
        identity: &AgentIdentity,
        hash: Option<HashAlg>,
        mut request: Vec<u8>,
    ) -> Result<Vec<u8>, Self::Error> {
        let Some(private) = self.private else {
            let agent = self.agent.as_mut().ok_or(keys::Error::AgentFailure)?;
            return Ok(agent.sign_request(identity, hash, request).await?);
        };
        let signature = match private.key_data().rsa() {
            Some(pair) => (pair, hash).try_sign(&request),
            None => private.try_sign(&request),
        };
        signature
            .map_err(|_| keys::Error::InvalidSignature)?
            .encode_prefixed(&mut request)
            .map_err(keys::Error::from)?;
        Ok(request)
    }
}
