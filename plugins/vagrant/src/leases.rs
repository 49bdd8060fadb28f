//! The addresses of all clusters on this workstation, one file for each cluster.
//!
//! Providers of virtual machines attach every machine of a subnet to the same segment, and do not
//! notice duplicate addresses. So `up` chooses addresses while it holds the lock of the leases, and
//! `down` releases them with the cluster.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Error, Result};
use banquet_system::{files, os, versioned};
use serde::{Deserialize, Serialize};

use crate::environment::Environment;
use crate::network::Network;
use crate::settings::Settings;

const LOCK_INTERVAL: Duration = Duration::from_millis(20);
const LOCK_LIMIT: Duration = Duration::from_secs(120);
/// Machines keep running if somebody deletes `.kitchen`, so their lease stays valid for this long
/// after its last change.
const ABANDONED_LIMIT: Duration = Duration::from_secs(7 * 24 * 3600);

/// The version of a lease's file. A file without one has format 1.
const FORMAT: u64 = 1;

/// The addresses of one cluster.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Lease {
    /// Directory of the cluster's Vagrant environment.
    pub environment: PathBuf,
    pub addresses: BTreeSet<Ipv4Addr>,
}

/// Exclusive access to the leases, until it is dropped.
pub struct Leases {
    directory: PathBuf,
    _lock: File,
}

impl Leases {
    pub async fn lock(cx: &Context, settings: &Settings) -> Result<Self> {
        let directory = directory(cx, settings)?;
        let failed = |error| failure(&directory, &error);
        let lock = open_lock(&directory).map_err(failed)?;
        let attempt = || async { Ok(os::try_lock(&lock).map_err(failed)?.then_some(())) };
        let doing = format!("waiting for the lock of {}", directory.display());
        cx.poll(&doing, LOCK_INTERVAL, LOCK_LIMIT, attempt).await?;
        Ok(Self {
            directory,
            _lock: lock,
        })
    }

    /// The lease of the network `name`, which is empty if there is none.
    pub fn get(&self, name: &str) -> Result<Lease> {
        Ok(self.read(&file(&self.directory, name))?.unwrap_or_default())
    }

    /// The leases of all networks except `name`. Removes those that have expired.
    pub fn others(&self, name: &str, environment: &Environment) -> Result<Vec<Lease>> {
        let failed = |error| failure(&self.directory, &error);
        let own = file(&self.directory, name);
        let mut leases = project_leases(environment);
        for entry in fs::read_dir(&self.directory).map_err(failed)? {
            let path = entry.map_err(failed)?.path();
            if path == own || path.extension().is_none_or(|it| it != "json") {
                continue;
            }
            match self.read(&path)? {
                // In a shared directory, only the owner may be able to remove it.
                Some(lease) if has_expired(&path, &lease) => drop(fs::remove_file(&path)),
                lease => leases.extend(lease),
            }
        }
        Ok(leases)
    }

    /// Other users of a shared directory must be able to read the file, so it is not private.
    pub fn save(&self, name: &str, lease: &Lease) -> Result<()> {
        let path = file(&self.directory, name);
        let temporary = path.with_extension("new");
        versioned::to_json(FORMAT, lease)
            .map_err(io::Error::other)
            .and_then(|bytes| fs::write(&temporary, bytes))
            .and_then(|()| fs::rename(&temporary, &path))
            .map_err(|error| failure(&self.directory, &error))
    }

    fn read(&self, path: &Path) -> Result<Option<Lease>> {
        match fs::read(path) {
            Ok(bytes) => parse(path, &bytes),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(failure(path, &error)),
        }
    }
}

/// None if the file is damaged. Fails if its format is newer, because its addresses may be in use.
fn parse(path: &Path, bytes: &[u8]) -> Result<Option<Lease>> {
    let json: serde_json::Value = serde_json::from_slice(bytes).unwrap_or_default();
    versioned::check_format(path, &json, FORMAT)?;
    Ok(serde_json::from_value(json).ok())
}

/// Frees the addresses of a network whose machines are gone.
pub fn release(cx: &Context, settings: &Settings, network: &Network) -> Result<()> {
    // Without a directory, no lease was written.
    let Ok(directory) = directory(cx, settings) else {
        return Ok(());
    };
    let path = file(&directory, &network.name);
    if !path.exists() {
        return Ok(());
    }
    parse(&path, &fs::read(&path).unwrap_or_default())?;
    fs::remove_file(&path).map_err(|error| failure(&path, &error))
}

/// The other clusters of the project. Those that an earlier release created have no file.
fn project_leases(own: &Environment) -> Vec<Lease> {
    let entries = own.root.parent().and_then(|it| fs::read_dir(it).ok());
    let roots = entries.into_iter().flatten().flatten().map(|it| it.path());
    let leases = roots.filter(|root| *root != own.root).filter_map(|root| {
        let environment = Environment { root };
        let network = environment.network().ok()??;
        Some(Lease {
            environment: environment.root,
            addresses: network.addresses().collect(),
        })
    });
    leases.collect()
}

fn has_expired(path: &Path, lease: &Lease) -> bool {
    let modified = fs::metadata(path).and_then(|it| it.modified());
    let age = modified.ok().and_then(|time| time.elapsed().ok());
    if age.is_none_or(|age| age < ABANDONED_LIMIT) {
        return false;
    }
    let environment = Environment {
        root: lease.environment.clone(),
    };
    let is_this = |network: Network| path.file_stem().is_some_and(|it| *it == *network.name);
    // An environment that cannot be read is another user's, and may be in use.
    environment
        .network()
        .is_ok_and(|network| !network.is_some_and(is_this))
}

fn open_lock(directory: &Path) -> io::Result<File> {
    fs::create_dir_all(directory)?;
    let path = directory.join("lock");
    // Reading is enough for a lock, and is all that another user's file allows.
    File::open(&path).or_else(|_| File::options().create(true).append(true).open(&path))
}

fn file(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{name}.json"))
}

fn directory(cx: &Context, settings: &Settings) -> Result<PathBuf> {
    if let Some(directory) = &settings.lease_directory {
        return Ok(Settings::path(cx, directory).into());
    }
    files::state_home()
        .map(|state| state.join("banquet/vagrant-addresses"))
        .ok_or_else(|| {
            Error::config("/lease_directory", "there is no home directory for leases")
                .hint("Set `lease_directory`.")
        })
}

fn failure(path: &Path, error: &io::Error) -> Error {
    let path = path.display();
    Error::machine(format!("use the leases of addresses at {path}: {error}"))
        .hint("Set `lease_directory` to a directory that you can read and write.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_newer_lease_is_refused() {
        let read = |text: &str| parse(Path::new("web.json"), text.as_bytes());
        assert!(
            read(r#"{"environment":"/e","addresses":[]}"#)
                .unwrap()
                .is_some()
        );
        assert!(read("{").unwrap().is_none());
        let error = read(r#"{"format":2}"#).unwrap_err();
        assert!(
            error.to_string().contains("web.json: it has format 2"),
            "{error}"
        );
    }
}
