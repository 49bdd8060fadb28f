//! Who has which host of a pool: one file a host, whole from the moment it exists, which only one
//! can make. It outlives the kitchen that made it, as the instance does.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use banquet_sdk::{Context, Error, Identity, Orphan, Result};
use banquet_system::encoding::escape;
use banquet_system::{files, versioned};
use serde::{Deserialize, Serialize};
use serde_json::Value;

const ATTEMPTS: usize = 100;

/// The version of a lease's file. Releases without one ignore the key, so they can share the directory.
const FORMAT: u64 = 1;

/// A host in somebody's hands.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lease {
    /// The host, with its port where the pool gives one.
    pub host: String,
    /// Who has it.
    pub identity: Identity,
    /// Directory of that project, for people.
    #[serde(default)]
    pub directory: PathBuf,
    /// Since when, in seconds since 1970.
    pub since: u64,
}

impl Lease {
    /// A lease that begins now.
    pub fn new(host: &str, identity: &Identity, directory: &Path) -> Self {
        Self {
            host: host.to_owned(),
            identity: identity.clone(),
            directory: directory.to_owned(),
            since: now(),
        }
    }

    /// Whether it is that instance's, whichever run took it.
    pub fn is_of(&self, identity: &Identity) -> bool {
        self.identity.project == identity.project && self.identity.instance == identity.instance
    }

    /// Who has it and since when, for messages.
    pub fn holder(&self) -> String {
        let (instance, directory) = (&self.identity.instance, self.directory.display());
        format!("{instance} of {directory} for {} s", self.age())
    }

    /// Seconds since it was taken.
    pub fn age(&self) -> u64 {
        now().saturating_sub(self.since)
    }
}

/// The leases of one directory.
pub struct Leases(pub PathBuf);

impl Leases {
    /// The directory that the setting `lease_directory` names, or else that of the user.
    pub fn locate(cx: &Context, configured: Option<&Path>) -> Result<Self> {
        let usual = || Some(files::state_home()?.join("banquet/leases"));
        let directory = configured.map(|it| cx.root.join(it)).or_else(usual);
        directory.map(Self).ok_or_else(|| {
            Error::config("/lease_directory", "there is no home directory for leases")
                .hint("Set `lease_directory`.")
        })
    }

    /// Takes the host unless somebody has it; then gives that lease. Ours is taken already.
    pub fn take(&self, lease: &Lease) -> Result<Option<Lease>> {
        let file = self.file(&lease.host);
        // The holder may give the host back between the two calls. It is then not ours yet.
        for _ in 0..ATTEMPTS {
            let taken = fs::create_dir_all(&self.0)
                .and_then(|()| files::create_new(&file, &versioned::to_json(FORMAT, lease)?));
            if taken.map_err(|error| during("write", &file, &error))? {
                return Ok(None);
            }
            if let Some(held) = read(&file)? {
                return Ok(Some(held).filter(|held| !held.is_of(&lease.identity)));
            }
        }
        Err(during("read", &file, &io::ErrorKind::NotFound.into()))
    }

    /// `lease` as `kitchen gc` lists it. `host` is the name for people.
    pub fn orphan(&self, lease: &Lease, host: &str) -> Orphan {
        Orphan {
            age: Some(lease.age()),
            names: vec![self.file(&lease.host).display().to_string()],
            ..Orphan::new(lease.identity.clone(), format!("lease of host {host}"))
        }
    }

    /// Whether the lease that `orphan` stands for still exists.
    pub fn is_held(&self, orphan: &Orphan) -> Result<bool> {
        let file = self.of(&orphan.identity)?.map(|it| self.file(&it.host));
        Ok(file.is_some_and(|it| orphan.names.contains(&it.display().to_string())))
    }

    /// The lease of that instance.
    pub fn of(&self, identity: &Identity) -> Result<Option<Lease>> {
        Ok(self.all()?.into_iter().find(|lease| lease.is_of(identity)))
    }

    /// Gives back what that instance has.
    pub fn release(&self, identity: &Identity) -> Result<()> {
        for lease in self.all()? {
            if lease.is_of(identity) {
                let file = self.file(&lease.host);
                files::remove_if_exists(&file).map_err(|error| during("remove", &file, &error))?;
            }
        }
        Ok(())
    }

    /// Every lease of this directory.
    pub fn all(&self) -> Result<Vec<Lease>> {
        let paths = files::with_extension(&self.0, "lease");
        let mut leases = Vec::new();
        for path in paths.map_err(|error| during("read", &self.0, &error))? {
            leases.extend(read(&path)?);
        }
        Ok(leases)
    }

    /// Where the lease of `host` is: every character that may mean something to a file system as
    /// its number.
    pub fn file(&self, host: &str) -> PathBuf {
        let name = escape(host, '%', b"-.");
        self.0.join(format!("{name}.lease"))
    }
}

/// None if it was given back meanwhile. A newer format is an error, because its host may be in use.
fn read(file: &Path) -> Result<Option<Lease>> {
    let failed = |error| during("read", file, &error);
    let parsed = fs::read(file).and_then(|text| Ok(serde_json::from_slice::<Value>(&text)?));
    let Some(json) = files::if_exists(parsed).map_err(failed)? else {
        return Ok(None);
    };
    versioned::check_format(file, &json, FORMAT)?;
    let lease = serde_json::from_value(json).map_err(|error| failed(error.into()))?;
    Ok(Some(lease))
}

fn during(what: &str, path: &Path, error: &io::Error) -> Error {
    Error::machine(format!("{what} {}: {error}", path.display()))
}

fn now() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |since| since.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity(instance: &str) -> Identity {
        Identity {
            project: "p".into(),
            cluster: None,
            instance: instance.into(),
            suite: "s".into(),
            platform: "x".into(),
            run: "r".into(),
        }
    }

    fn lease(host: &str, identity: &Identity) -> Lease {
        Lease::new(host, identity, Path::new("/p"))
    }

    #[test]
    fn of_many_at_once_one_gets_the_host() {
        let directory = tempfile::tempdir().unwrap();
        let winners = std::thread::scope(|scope| {
            let race: Vec<_> = (0..16)
                .map(|i| {
                    let leases = Leases(directory.path().join("new"));
                    scope.spawn(move || {
                        let lease = lease("web:22", &identity(&format!("i{i}")));
                        leases.take(&lease).unwrap().is_none()
                    })
                })
                .collect();
            race.into_iter()
                .filter_map(|one| one.join().ok())
                .filter(|won| *won)
                .count()
        });
        assert_eq!(winners, 1);
    }

    #[test]
    fn ours_is_taken_again_and_given_back_only_by_us() {
        let directory = tempfile::tempdir().unwrap();
        let leases = Leases(directory.path().into());
        let (us, them) = (identity("us"), identity("them"));
        let mut later = us.clone();
        later.run = "another".into();
        assert_eq!(leases.take(&lease("web", &us)).unwrap(), None);
        assert_eq!(leases.take(&lease("web", &later)).unwrap(), None);
        let held = leases.take(&lease("web", &them)).unwrap();
        assert_eq!(held.unwrap().identity, us);
        leases.release(&them).unwrap();
        assert!(leases.of(&us).unwrap().is_some());
        leases.release(&later).unwrap();
        leases.release(&later).unwrap();
        assert!(leases.all().unwrap().is_empty());
    }

    #[test]
    fn a_lease_has_a_format_and_a_newer_one_is_left_alone() {
        let directory = tempfile::tempdir().unwrap();
        let leases = Leases(directory.path().into());
        let ours = lease("web", &identity("us"));
        leases.take(&ours).unwrap();
        let text = fs::read_to_string(leases.file("web")).unwrap();
        // This is how a release without the key reads the file.
        assert_eq!(serde_json::from_str::<Lease>(&text).unwrap(), ours);

        let newer = text.replace(r#""format":1"#, r#""format":2"#);
        for content in [&newer, r#"{"format":2}"#] {
            fs::write(leases.file("web"), content).unwrap();
            for result in [leases.take(&ours).map(drop), leases.release(&ours.identity)] {
                let message = result.unwrap_err().message;
                assert!(message.contains("web.lease: it has format 2"), "{message}");
            }
            assert_eq!(fs::read_to_string(leases.file("web")).unwrap(), content);
        }
    }

    #[test]
    fn no_name_leads_out_of_the_directory() {
        let leases = Leases("/leases".into());
        assert_eq!(leases.file("../x:1"), Path::new("/leases/..%2fx%3a1.lease"));
    }
}
