//! The hosts that a boot server answers, and what it has seen of each.

use std::collections::HashSet;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio_util::sync::CancellationToken;

use crate::host::Host;
use crate::recipe::{KERNEL, Recipe};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Progress {
    #[default]
    Silent,
    AskedDhcp,
    /// It has the kernel and all initrds.
    Downloaded,
    /// Its installer has requested `done`.
    Installed,
}

#[derive(Default)]
pub struct Clients(Mutex<Vec<Arc<Client>>>);

pub struct Client {
    pub mac: String,
    pub address: Ipv4Addr,
    /// The first part of the path of its files.
    pub token: String,
    pub recipe: Option<Recipe>,
    /// Cancelled when its next boot is from the disk. The answer to `done` waits for that.
    pub on_disk: CancellationToken,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    progress: Progress,
    files: HashSet<String>,
}

pub fn new_token() -> String {
    hex::encode(rand::random::<[u8; 16]>())
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Clients {
    pub fn add(&self, host: &Host, recipe: Option<Recipe>) -> Arc<Client> {
        let client = Arc::new(Client {
            mac: host.mac.clone(),
            address: host.address,
            token: new_token(),
            recipe,
            on_disk: CancellationToken::new(),
            seen: Mutex::default(),
        });
        self.all().push(client.clone());
        client
    }

    pub fn remove(&self, client: &Arc<Client>) {
        self.all().retain(|it| !Arc::ptr_eq(it, client));
    }

    pub fn find(&self, is_wanted: impl Fn(&Client) -> bool) -> Option<Arc<Client>> {
        self.all().iter().find(|it| is_wanted(it)).cloned()
    }

    pub fn all(&self) -> MutexGuard<'_, Vec<Arc<Client>>> {
        locked(&self.0)
    }
}

impl Client {
    pub fn boots_from_network(&self) -> bool {
        self.recipe.is_some() && !self.on_disk.is_cancelled()
    }

    pub(super) fn end_network_boot(&self) {
        self.on_disk.cancel();
    }

    pub fn progress(&self) -> Progress {
        locked(&self.seen).progress
    }

    /// The requests of the host's previous boot do not count.
    pub fn forget_progress(&self) {
        *locked(&self.seen) = Seen::default();
    }

    pub(super) fn advance(&self, progress: Progress) {
        let mut seen = locked(&self.seen);
        seen.progress = seen.progress.max(progress);
    }

    /// Notes that the file `name` was sent to its end.
    pub(super) fn note_download(&self, name: &str) {
        let mut seen = locked(&self.seen);
        seen.files.insert(name.into());
        let mut initrds = self.recipe.iter().flat_map(|it| &it.initrds);
        if seen.files.contains(KERNEL) && initrds.all(|it| seen.files.contains(it)) {
            seen.progress = seen.progress.max(Progress::Downloaded);
        }
    }
}
