//! The helpers that this process has started.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

use banquet_sdk::{Identity, Result};
use bollard::container::AttachContainerResults;

use super::image;
use super::launch::{Site, launch, new_name, start};
use super::session::{Interruption, Session};
use super::task::Task;
use crate::engine::client::{Engine, lock};

/// With the value `off`, no helper uses the network of the engine's machine.
const HOST_HELPER_VARIABLE: &str = "BANQUET_HOST_HELPER";

#[derive(Debug, Default)]
pub struct Helpers {
    /// By the tag of their image.
    owners: Mutex<HashMap<String, Arc<Owner>>>,
}

/// The helpers of one cluster, or of one instance outside of clusters.
#[derive(Debug, Default)]
struct Owner {
    slots: Mutex<HashMap<Key, Arc<tokio::sync::Mutex<Slot>>>>,
    /// The processors of engines, by address. Held while the image is imported.
    architectures: tokio::sync::Mutex<HashMap<String, String>>,
    interruption: Interruption,
    is_host_refused: AtomicBool,
}

#[derive(Debug, PartialEq, Eq, Hash)]
enum Key {
    /// The engine's address.
    Host(String),
    /// The engine's address and the network.
    Network(String, String),
    Instance(String),
}

#[derive(Debug, Default)]
struct Slot {
    site: Option<Site>,
    session: Weak<Session>,
    /// Keeps the helper running between its uses.
    kept: Option<Arc<Session>>,
}

impl Helpers {
    /// The helper at `site`, which is started unless it runs.
    pub async fn get(
        &self,
        engine: &Engine,
        identity: &Identity,
        site: Site,
    ) -> Result<Arc<Session>> {
        let owner = self.owner(identity);
        let key = match &site {
            Site::Host => Key::Host(engine.endpoint.host.clone()),
            Site::Network(name) => Key::Network(engine.endpoint.host.clone(), name.clone()),
            Site::Member { .. } => Key::Instance(identity.instance.clone()),
        };
        let slot = lock(&owner.slots).entry(key).or_default().clone();
        let mut slot = slot.lock().await;
        let running = slot.session.upgrade();
        let session = match running.filter(|it| it.is_open() && slot.site.as_ref() == Some(&site)) {
            Some(session) => session,
            None => {
                let image = self.ensure_image(engine, identity).await?;
                let interruption = owner.interruption.clone();
                Arc::new(launch(engine, identity, &image, &site, interruption).await?)
            }
        };
        *slot = Slot {
            site: Some(site),
            session: Arc::downgrade(&session),
            kept: Some(session.clone()),
        };
        Ok(session)
    }

    /// The helper in the network stack of the engine's machine, unless that is forbidden. A policy
    /// or user namespaces can forbid it. The helper that replaces it reports any other failure.
    pub async fn try_host(&self, engine: &Engine, identity: &Identity) -> Option<Arc<Session>> {
        let owner = self.owner(identity);
        let is_off = std::env::var(HOST_HELPER_VARIABLE).is_ok_and(|value| value == "off");
        if is_off || owner.is_host_refused.load(Ordering::Relaxed) {
            return None;
        }
        let helper = self.get(engine, identity, Site::Host).await.ok();
        if helper.is_none() {
            owner.is_host_refused.store(true, Ordering::Relaxed);
        }
        helper
    }

    /// Starts a helper of the instance that only the caller uses.
    pub async fn start_for(
        &self,
        engine: &Engine,
        identity: &Identity,
        name: String,
        task: Task<'_>,
    ) -> Result<Session> {
        let image = self.ensure_image(engine, identity).await?;
        let attached = start(engine, identity, &image, &name, task.body()).await?;
        let interruption = Interruption::default();
        Session::open(name, attached.output, attached.input, interruption).await
    }

    /// Starts a helper of the cluster whose input and output the caller handles.
    pub async fn start_attached(
        &self,
        engine: &Engine,
        identity: &Identity,
        task: Task<'_>,
    ) -> Result<AttachContainerResults> {
        let image = self.ensure_image(engine, identity).await?;
        start(
            engine,
            &image::owner(identity),
            &image,
            &new_name(),
            task.body(),
        )
        .await
    }

    /// Imports the image if necessary, and returns its name.
    pub async fn ensure_image(&self, engine: &Engine, identity: &Identity) -> Result<String> {
        let owner = self.owner(identity);
        let mut architectures = owner.architectures.lock().await;
        let architecture = match architectures.entry(engine.endpoint.host.clone()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(entry) => entry.insert(image::read_architecture(engine).await?),
        };
        image::ensure(engine, identity, architecture).await
    }

    /// Lets the instance's helper and the shared ones exit as soon as nobody uses them.
    pub fn release(&self, identity: &Identity) {
        let own = Key::Instance(identity.instance.clone());
        self.release_where(identity, |key| {
            matches!(key, Key::Host(_) | Key::Network(..)) || *key == own
        });
    }

    /// Lets the helper in the network stack of the engine's machine exit as soon as nobody uses it.
    pub fn release_host(&self, identity: &Identity) {
        self.release_where(identity, |key| matches!(key, Key::Host(_)));
    }

    fn release_where(&self, identity: &Identity, is_released: impl Fn(&Key) -> bool) {
        for (key, slot) in &*lock(&self.owner(identity).slots) {
            if is_released(key)
                && let Ok(mut slot) = slot.try_lock()
            {
                slot.kept = None;
            }
        }
    }

    /// Fails if a helper has ended while it was in use, once for each such end.
    pub fn check(&self, identity: &Identity) -> Result<()> {
        self.owner(identity).interruption.take().map_or(Ok(()), Err)
    }

    fn owner(&self, identity: &Identity) -> Arc<Owner> {
        let mut owners = lock(&self.owners);
        owners.entry(image::tag(identity)).or_default().clone()
    }
}
