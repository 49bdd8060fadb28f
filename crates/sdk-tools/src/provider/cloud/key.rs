//! The temporary key pair of a run. The workstation makes it, so its private half never travels.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result, Shell};
use banquet_system::files;
use banquet_system::tasks::spawn_blocking;
use schemars::JsonSchema;
use serde::Deserialize;
use ssh_key::private::{Ed25519Keypair, RsaKeypair};
use ssh_key::{LineEnding, PrivateKey};

/// The end of the name of a key pair for Windows.
pub const WINDOWS: &str = "__rsa";

/// Kind of the temporary key pair.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum KeyType {
    /// Short and quick.
    #[default]
    Ed25519,
    /// 2048 bits, for Windows and for systems before OpenSSH 6.5.
    Rsa,
}

/// A key pair that the cloud may not know yet.
#[derive(Debug)]
pub struct KeyPair {
    /// Its name in the cloud.
    pub name: String,
    /// The file with the private key, which only its owner can read.
    pub file: PathBuf,
    /// The public key as a line of `authorized_keys`.
    pub public: String,
    /// Whether this call made it. Then a pair of the same name in the cloud is another one.
    pub fresh: bool,
}

impl KeyPair {
    /// Reads the key, or makes it. Members do this at the same time, and the first file counts.
    /// Windows takes only RSA, so its members share a second pair, whose name ends with [`WINDOWS`].
    pub async fn prepare(cx: &Context, name: &str, kind: KeyType) -> Result<Self> {
        let kind = if cx.shell() == Shell::PowerShell {
            KeyType::Rsa
        } else {
            kind
        };
        let name = name_for(cx, name);
        let file = file(cx, &name)?;
        Self::in_file(name, file, kind).await
    }

    /// Reads the private key in `file`, or generates it there.
    pub async fn in_file(name: String, file: PathBuf, kind: KeyType) -> Result<Self> {
        let made = spawn_blocking(move || {
            let fresh = !file.exists() && generate(&file, kind)?;
            let key = PrivateKey::read_openssh_file(&file).map_err(broken)?;
            let public = key.public_key().to_openssh().map_err(broken)?;
            Ok(Self {
                name,
                file,
                public,
                fresh,
            })
        });
        made.await
            .map_err(broken)?
            .map_err(|error: Error| error.while_doing("make a key pair"))
    }
}

/// The name that [`KeyPair::prepare`] gives to the pair `name` for this instance.
pub fn name_for(cx: &Context, name: &str) -> String {
    match cx.shell() {
        Shell::Posix => name.into(),
        Shell::PowerShell => format!("{name}{WINDOWS}"),
    }
}

/// The file of the private key `name`. Fails if the name, which may come from the cloud, is a path.
pub fn file(cx: &Context, name: &str) -> Result<PathBuf> {
    banquet_sdk::names::check_instance_name(name).map_err(broken)?;
    Ok(cx
        .cluster_dir()
        .unwrap_or_else(|| cx.work_dir())
        .join(format!("{name}.pem")))
}

/// Removes the private key `name` from the workstation, if it is there.
pub fn forget(cx: &Context, name: &str) -> Result<()> {
    let removed = file(cx, name).map_or(Ok(()), |file| files::remove_if_exists(&file));
    removed.map_err(|error| Error::from(error).while_doing("remove the private key"))
}

/// Returns false if another member has written the file first.
fn generate(file: &Path, kind: KeyType) -> Result<bool> {
    let key: PrivateKey = match kind {
        KeyType::Ed25519 => Ed25519Keypair::random(&mut rand::rng()).into(),
        KeyType::Rsa => RsaKeypair::random(&mut rand::rng(), 2048)
            .map_err(broken)?
            .into(),
    };
    let directory = file.parent().unwrap_or(file);
    banquet_system::private::directory(directory)?;
    let text = key.to_openssh(LineEnding::LF).map_err(broken)?;
    Ok(files::create_new(file, text.as_bytes())?)
}

fn broken(error: impl std::fmt::Display) -> Error {
    Error::machine(error.to_string())
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};

    use super::*;

    #[tokio::test]
    async fn members_get_the_same_key_and_no_name_leads_elsewhere() {
        let root = tempfile::tempdir().unwrap();
        let cx = Context::for_tests(
            Identity::for_tests(),
            root.path().into(),
            Section::default(),
        );
        let prepare = || KeyPair::prepare(&cx, "pair", KeyType::Ed25519);
        let (one, two) = tokio::try_join!(prepare(), prepare()).unwrap();
        assert_eq!((&one.public, one.fresh), (&two.public, !two.fresh));
        forget(&cx, "./pair").unwrap();
        assert!(one.file.exists());
        forget(&cx, "pair").unwrap();
        assert!(!one.file.exists());
    }
}
