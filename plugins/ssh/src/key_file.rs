//! Reads a key file, with its public half and its certificates.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use russh::keys::{self, Algorithm, Certificate, PrivateKey, PublicKey};

pub(crate) struct KeyFile {
    pub path: PathBuf,
    /// Usually known even if the private key is unusable, so the agent can sign instead.
    pub public: Option<PublicKey>,
    pub private: Result<Arc<PrivateKey>, Unusable>,
    /// The content of `PATH-cert.pub`.
    pub certificate: Option<Certificate>,
}

/// Why the transport cannot sign with a key file.
pub(crate) enum Unusable {
    NeedsPassphrase,
    WrongPassphrase(keys::Error),
    /// A DSA key, or a key on a hardware token.
    UnsupportedType,
    PublicOnly,
    Malformed(keys::Error),
}

impl KeyFile {
    /// Blocks: decrypting a key is slow on purpose.
    pub fn read(path: &Path, passphrase: Option<&str>) -> std::io::Result<Self> {
        let text = std::fs::read_to_string(path)?;
        let private = decode(&text, passphrase).map(Arc::new);
        let public = match &private {
            Ok(key) => Some(key.public_key().clone()),
            Err(_) => PrivateKey::from_openssh(&text)
                .map(|key| key.public_key().clone())
                .or_else(|_| PublicKey::from_openssh(&text))
                .or_else(|_| keys::load_public_key(with_suffix(path, ".pub")))
                .or_else(|_| keys::load_public_key(path.with_extension("pub")))
                .ok(),
        };
        Ok(Self {
            path: path.into(),
            public,
            private,
            certificate: keys::load_openssh_certificate(with_suffix(path, "-cert.pub")).ok(),
        })
    }
}

impl Unusable {
    pub fn describe(&self, path: &Path) -> String {
        let path = path.display();
        match self {
            Self::NeedsPassphrase => format!(
                "key {path} has a passphrase: add it to the agent (ssh-add) or set `ssh_key_passphrase`"
            ),
            Self::WrongPassphrase(error) => {
                format!("open key {path} with `ssh_key_passphrase`: {error}")
            }
            Self::UnsupportedType => format!(
                "key {path} is not an ed25519, ECDSA or RSA key: add it to the agent (ssh-add)"
            ),
            Self::PublicOnly => {
                format!("{path} is a public key, and the agent does not have its private key")
            }
            Self::Malformed(error) => format!("read key {path}: {error}"),
        }
    }
}

fn decode(text: &str, passphrase: Option<&str>) -> Result<PrivateKey, Unusable> {
    let is_encrypted = text.contains("ENCRYPTED PRIVATE KEY-----")
        || text.contains("Proc-Type: 4,ENCRYPTED")
        || text.contains("\nEncryption: aes")
        || PrivateKey::from_openssh(text).is_ok_and(|key| key.is_encrypted());
    match keys::decode_secret_key(text, passphrase.filter(|_| is_encrypted)) {
        Ok(key) => match key.algorithm() {
            Algorithm::Ed25519 | Algorithm::Ecdsa { .. } | Algorithm::Rsa { .. } => Ok(key),
            _ => Err(Unusable::UnsupportedType),
        },
        Err(_) if text.contains("BEGIN DSA PRIVATE KEY") => Err(Unusable::UnsupportedType),
        Err(_) if is_encrypted && passphrase.is_none() => Err(Unusable::NeedsPassphrase),
        Err(error) if is_encrypted => Err(Unusable::WrongPassphrase(error)),
        Err(_) if PublicKey::from_openssh(text).is_ok() => Err(Unusable::PublicOnly),
        Err(error) => Err(Unusable::Malformed(error)),
    }
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}
