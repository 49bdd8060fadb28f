//! The key pair that logs in to prepared containers. All instances of a project share it.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use banquet_system::files::locate;
use banquet_system::private;
use rsa::RsaPrivateKey;
use rsa::pkcs1::{DecodeRsaPrivateKey, EncodeRsaPrivateKey, LineEnding};
use ssh_key::private::RsaKeypair;
use ssh_key::{PrivateKey, PublicKey};

#[derive(Clone, Debug)]
pub struct KeyFiles {
    pub private: PathBuf,
    pub public: PathBuf,
    kitchen_dir: PathBuf,
}

impl KeyFiles {
    /// The files that the keys `private_key` and `public_key` name, or those of kitchen-docker.
    pub fn of(cx: &Context) -> Self {
        let path = |key: &str| Some(locate(cx.section.values.get(key)?.as_str()?, &cx.root));
        let private = path("private_key").unwrap_or_else(|| cx.kitchen_dir.join("docker_id_rsa"));
        Self {
            public: path("public_key")
                .unwrap_or_else(|| format!("{}.pub", private.display()).into()),
            private,
            kitchen_dir: cx.kitchen_dir.clone(),
        }
    }

    /// Creates the files that are missing, and returns the line for `authorized_keys`. It blocks.
    pub fn ensure(&self) -> Result<String> {
        if !self.private.exists() || !self.public.exists() {
            let doing = format!("create the key pair {}", self.private.display());
            self.create().map_err(|error| error.while_doing(doing))?;
        }
        let line = std::fs::read_to_string(&self.public).map_err(|error| {
            Error::config(
                "/public_key",
                format!("read {}: {error}", self.public.display()),
            )
        })?;
        Ok(line.trim().to_owned())
    }

    fn create(&self) -> Result<()> {
        let locks = self.kitchen_dir.join("locks");
        private::directory(&self.kitchen_dir)?;
        private::directory(&locks)?;
        let lock = private::create(&locks.join("docker-key"))?;
        lock.lock()?;
        if !self.private.exists() {
            if self.public.exists() && !self.public.starts_with(&self.kitchen_dir) {
                let message =
                    "the private key is missing, and a new one would not match `public_key`";
                return Err(Error::config("/private_key", message));
            }
            // If the process dies now, an old public key must not pass for that of the new pair.
            if self.public.exists() {
                std::fs::remove_file(&self.public)?;
            }
            // RSA in PEM is the one format that net-ssh reads without further gems.
            let key = RsaPrivateKey::new(&mut rand::rng(), 2048).map_err(key_error)?;
            let pem = key.to_pkcs1_pem(LineEnding::LF).map_err(key_error)?;
            private::replace(&self.private, pem.as_bytes())?;
        }
        if !self.public.exists() {
            let line = public_key(&self.private)?.to_openssh().map_err(key_error)?;
            private::replace(&self.public, format!("{line}\n").as_bytes())?;
        }
        Ok(())
    }
}

fn public_key(private: &Path) -> Result<PublicKey> {
    let text = std::fs::read_to_string(private)?;
    let key = match RsaPrivateKey::from_pkcs1_pem(&text) {
        Ok(key) => RsaKeypair::try_from(key).map(PrivateKey::from),
        Err(_) => PrivateKey::from_openssh(&text),
    };
    Ok(key.map_err(key_error)?.public_key().clone())
}

fn key_error(error: impl std::fmt::Display) -> Error {
    Error::machine(error.to_string())
}
