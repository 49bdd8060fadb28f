//! The directories of networks and their members: `ROOT/NETWORK/MEMBER`.
//!
//! They are outside of the project, so that `destroy` and `gc` find the machines if `.kitchen` is lost.
//! Their names are hashes, which keeps the paths of sockets short. Each has a label with its owner.

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Identity, Orphan, Result, State};
use banquet_system::files::{remove_if_exists, state_home};
use banquet_system::private;
use serde::{Deserialize, Serialize};

use super::files::{age, digest, failed_to, lock, read_json, remove_directory, write_json};
use crate::daemon::Daemon;
use crate::network::addresses::{MOST_MEMBERS, member_address};

/// Key of the state: the directory of the member.
pub const DIRECTORY_KEY: &str = "qemu_directory";
pub const LABEL: &str = "owner.json";
/// The record and the overlay of a machine. A member that only reserves an address has neither.
pub const RECORD: &str = "machine.json";
pub const DISK: &str = "disk.qcow2";
/// The disk with the volumes, if the machine has any.
pub const DATA_DISK: &str = "volumes.qcow2";
const LOCK_LIMIT: Duration = Duration::from_secs(120);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Label {
    identity: Identity,
    /// None for a network.
    address: Option<Ipv4Addr>,
    /// No other member gets these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    former_addresses: Vec<Ipv4Addr>,
}

/// The directory of one member, which need not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub directory: PathBuf,
}

impl Member {
    /// The directory that the state names if it is this instance's, and otherwise the usual one.
    pub fn of(cx: &Context, state: &State) -> Self {
        let recorded = state.str(DIRECTORY_KEY).map(|path| Self {
            directory: path.into(),
        });
        recorded
            .filter(|member| member.belongs_to(&cx.identity))
            .unwrap_or_else(|| Self {
                directory: network_directory(cx).join(digest(&cx.identity.instance, 10)),
            })
    }

    fn belongs_to(&self, identity: &Identity) -> bool {
        self.identity()
            .is_some_and(|it| it.project == identity.project && it.instance == identity.instance)
    }

    pub fn identity(&self) -> Option<Identity> {
        Some(read_label(&self.directory)?.identity)
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// Its name on the switch.
    pub fn name(&self) -> String {
        let name = self.directory.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }

    pub fn network(&self) -> &Path {
        self.directory.parent().unwrap_or(&self.directory)
    }

    pub fn qemu(&self) -> Daemon<'_> {
        Daemon {
            directory: &self.directory,
            name: "qemu",
        }
    }

    pub fn switch(&self) -> Daemon<'_> {
        switch_of(self.network())
    }

    /// All members of its network, including itself.
    pub fn neighbours(&self) -> Vec<Self> {
        members_in(self.network())
    }

    /// Records the directory in the state, creates it, and returns the member's address. A new member
    /// gets the address number `preferred` if that is free.
    pub async fn reserve(
        &self,
        cx: &Context,
        state: &mut State,
        preferred: usize,
    ) -> Result<Ipv4Addr> {
        state.set(DIRECTORY_KEY, self.directory.to_string_lossy());
        state.checkpoint()?;
        let _lock = lock_root(cx, self.network()).await?;
        let address = match self.address() {
            Some(address) => address,
            None => self
                .free_addresses(preferred)
                .next()
                .ok_or_else(no_free_address)?,
        };
        let former = read_label(&self.directory).map(|label| label.former_addresses);
        private::directory(&self.directory).map_err(failed_to("create", &self.directory))?;
        if read_label(self.network()).is_none() {
            write_json(&self.network().join(LABEL), &network_label(&cx.identity))?;
        }
        self.set_address(cx, address, &former.unwrap_or_default())?;
        state.set("address", address.to_string());
        Ok(address)
    }

    /// Reserves an address above the `former` ones. A guest may ask for its last address again, and
    /// QEMU's DHCP server would grant one that is slightly above the new one.
    pub async fn reserve_next(&self, cx: &Context, former: &[Ipv4Addr]) -> Result<Ipv4Addr> {
        let _lock = lock_root(cx, self.network()).await?;
        let address = self
            .free_addresses(0)
            .find(|it| former.iter().all(|old| it > old));
        let address = address.ok_or_else(no_free_address)?;
        self.set_address(cx, address, former)?;
        Ok(address)
    }

    pub fn address(&self) -> Option<Ipv4Addr> {
        read_label(&self.directory)?.address
    }

    pub fn set_address(&self, cx: &Context, address: Ipv4Addr, former: &[Ipv4Addr]) -> Result<()> {
        let label = Label {
            identity: cx.identity.clone(),
            address: Some(address),
            former_addresses: former.to_vec(),
        };
        write_json(&self.file(LABEL), &label)
    }

    fn free_addresses(&self, preferred: usize) -> impl Iterator<Item = Ipv4Addr> {
        let members = self.neighbours().into_iter();
        let taken: Vec<_> = members
            .filter_map(|it| read_label(&it.directory))
            .flat_map(|label| label.former_addresses.into_iter().chain(label.address))
            .collect();
        let numbers = [preferred].into_iter().chain(0..MOST_MEMBERS);
        let addresses = numbers.filter_map(member_address);
        addresses.filter(move |it| !taken.contains(it))
    }

    /// Ends QEMU and removes all files but the label, which `gc` needs if this is interrupted.
    pub async fn clear(&self, cx: &Context) -> Result<()> {
        // Without its record, the end of QEMU is not taken for a crash.
        remove_if_exists(&self.file(RECORD))?;
        self.qemu().kill(cx).await?;
        for entry in self.directory.read_dir().into_iter().flatten().flatten() {
            if entry.file_name() != LABEL {
                remove_if_exists(&entry.path()).map_err(failed_to("remove", &entry.path()))?;
            }
        }
        Ok(())
    }

    /// Removes the member, and its network if it was the last one.
    pub async fn remove(&self, cx: &Context) -> Result<()> {
        if !self.network().exists() {
            return Ok(());
        }
        // A damaged label does not protect a machine, but that of a newer kitchen does.
        if let Err(error) = read_json::<Label>(&self.file(LABEL))
            && error.kind == ErrorKind::Config
        {
            return Err(error);
        }
        self.clear(cx).await?;
        let _lock = lock_root(cx, self.network()).await?;
        remove_directory(&self.directory)?;
        remove_if_empty(cx, self.network()).await
    }
}

fn no_free_address() -> Error {
    Error::unsupported(format!("a cluster has at most {MOST_MEMBERS} addresses"))
        .hint("Each machine and each `new_address` takes one, until the machine is destroyed.")
}

/// All members with the project and instance of `cx`, whatever their cluster.
pub fn find_members(cx: &Context) -> Vec<Member> {
    let networks = subdirectories(&root(cx));
    let members = networks.iter().flat_map(|network| members_in(network));
    members.filter(|it| it.belongs_to(&cx.identity)).collect()
}

/// Removes the network of `cx`, with the members that have only reserved an address.
pub async fn dissolve(cx: &Context) -> Result<()> {
    let network = network_directory(cx);
    for member in members_in(&network) {
        if !member.qemu().is_running() && !member.file(DISK).exists() {
            member.remove(cx).await?;
        }
    }
    remove_network(cx, &network).await
}

/// The members of all projects, and the networks that have none.
pub fn orphans(cx: &Context) -> Vec<Orphan> {
    let mut orphans = Vec::new();
    for network in subdirectories(&root(cx)) {
        let members = subdirectories(&network).into_iter();
        let mut found: Vec<_> = members.filter_map(|it| orphan("machine", &it)).collect();
        if found.is_empty() {
            found.extend(orphan("network", &network));
        }
        orphans.append(&mut found);
    }
    orphans
}

fn orphan(kind: &str, directory: &Path) -> Option<Orphan> {
    let (identity, name) = (read_label(directory)?.identity, directory.to_string_lossy());
    Some(Orphan {
        age: age(&directory.join(LABEL)).map(|age| age.as_secs()),
        names: vec![name.clone().into_owned()],
        ..Orphan::new(identity, format!("QEMU {kind} {name}"))
    })
}

/// Removes what [`orphans`] has listed, if it still has the same owner.
pub async fn reclaim(cx: &Context, orphan: &Orphan) -> Result<()> {
    for directory in orphan.names.iter().map(PathBuf::from) {
        match read_label(&directory).filter(|it| it.identity == orphan.identity) {
            Some(label) if label.address.is_some() => Member { directory }.remove(cx).await?,
            Some(_) => remove_network(cx, &directory).await?,
            None => {}
        }
    }
    Ok(())
}

async fn remove_network(cx: &Context, network: &Path) -> Result<()> {
    if !network.exists() {
        return Ok(());
    }
    let _lock = lock_root(cx, network).await?;
    remove_if_empty(cx, network).await
}

/// The caller holds the lock. A directory without a label is the rest of an interrupted call.
async fn remove_if_empty(cx: &Context, network: &Path) -> Result<()> {
    if members_in(network).iter().any(|it| it.file(LABEL).exists()) {
        return Ok(());
    }
    switch_of(network).kill(cx).await?;
    remove_directory(network)
}

fn switch_of(directory: &Path) -> Daemon<'_> {
    Daemon {
        directory,
        name: "switch",
    }
}

fn network_label(member: &Identity) -> Label {
    let mut identity = member.clone();
    if identity.cluster.is_some() {
        identity.instance.clear();
        identity.suite.clear();
    }
    Label {
        identity,
        address: None,
        former_addresses: Vec::new(),
    }
}

fn read_label(directory: &Path) -> Option<Label> {
    read_json(&directory.join(LABEL)).ok().flatten()
}

pub fn members_in(network: &Path) -> Vec<Member> {
    let directories = subdirectories(network).into_iter();
    directories.map(|directory| Member { directory }).collect()
}

fn subdirectories(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let directories = entries.filter(|it| it.file_type().is_ok_and(|kind| kind.is_dir()));
    directories.map(|entry| entry.path()).collect()
}

/// The directory of all networks of this user.
pub fn root(cx: &Context) -> PathBuf {
    let home = state_home().filter(|home| is_usable(home));
    home.map_or_else(|| cx.kitchen_dir.join("qemu"), |it| it.join("banquet/qemu"))
}

/// Whether this user may create `path` or write to it. Users of build jobs often have no home.
pub fn is_usable(path: &Path) -> bool {
    let existing = path.ancestors().find(|it| it.exists());
    existing.is_some_and(|it| rustix::fs::access(it, rustix::fs::Access::WRITE_OK).is_ok())
}

fn network_directory(cx: &Context) -> PathBuf {
    root(cx).join(digest(&(&cx.identity.project, cx.identity.group()), 12))
}

/// One lock guards the creation and removal of all networks. A lock in each would be removed with it.
async fn lock_root(cx: &Context, network: &Path) -> Result<File> {
    let root = network.parent().unwrap_or(network);
    private::directory(root).map_err(failed_to("create", root))?;
    lock(cx, &root.join("lock"), LOCK_LIMIT).await
}

#[cfg(test)]
mod tests {
    use banquet_test_kit::Fixture;

    use super::*;

    #[tokio::test]
    async fn former_addresses_stay_reserved_and_new_ones_are_higher() {
        let fixture = Fixture::new("vm");
        let cx = fixture.context(None, "a", serde_json::json!({}));
        let [a, b] = ["a", "b"].map(|name| Member {
            directory: fixture.root().join("network").join(name),
        });
        let mut state = State::in_memory();
        let first = a.reserve(&cx, &mut state, 1).await.unwrap();
        let second = a.reserve_next(&cx, &[first]).await.unwrap();
        assert_eq!(Some(second), member_address(2));
        assert_eq!(a.reserve(&cx, &mut state, 1).await.unwrap(), second);
        assert_eq!(b.reserve(&cx, &mut state, 1).await.ok(), member_address(0));

        let last = member_address(MOST_MEMBERS - 1).unwrap();
        let error = a.reserve_next(&cx, &[last]).await.unwrap_err();
        assert!(error.message.contains("at most 190"), "{error}");
        assert_eq!(a.address(), Some(second));
    }
}
