//! Other servers, whose projects this one shows. It is only a client of their API, and stores
//! nothing that a site needs. `probe` watches each `site`; `commands` and `events` repeat what an
//! outage has interrupted; `project` and `mirror` keep copies for the page.

pub mod client;
mod commands;
pub mod events;
pub mod mirror;
pub mod probe;
pub mod project;
pub mod settings;
pub mod site;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use banquet_system::encoding::url_component;
use banquet_system::tasks::join_all;
use banquet_system::{files, scratch};
use tokio::sync::{Semaphore, watch};

use super::connections::MOST_STREAMS;
use super::model::SiteView;
use commands::Commands;
use project::{Copies, RemoteProject, is_path_segment};
use settings::SiteSettings;
use site::{SEPARATOR, Site};

/// The start of the server waits this long, so that its first list has the sites that answer.
const FIRST_ANSWERS: Duration = Duration::from_secs(1);

pub struct Sites {
    all: BTreeMap<String, (Arc<Site>, Copies)>,
    pub commands: Commands,
}

impl Sites {
    /// Checks the settings. No site is contacted.
    pub fn new(settings: BTreeMap<String, SiteSettings>) -> Result<Self, String> {
        let slots = Arc::new(Semaphore::new(MOST_STREAMS));
        let directory = files::cache_home()
            .unwrap_or_else(std::env::temp_dir)
            .join("banquet/sites");
        let mut all = BTreeMap::new();
        for (name, settings) in settings {
            let site = Site::new(&name, settings, slots.clone())
                .map_err(|it| format!("--config, site {name}: {it}"))?;
            all.insert(name, (Arc::new(site), Copies::new(directory.clone())));
        }
        if !all.is_empty() {
            // A copy that cannot be removed only takes space in the cache.
            drop(scratch::remove_left(&directory));
        }
        Ok(Self {
            all,
            commands: Commands::default(),
        })
    }

    pub fn iter(&self) -> impl Iterator<Item = &Arc<Site>> {
        self.all.values().map(|it| &it.0)
    }

    pub fn views(&self) -> Vec<SiteView> {
        self.iter().map(|it| it.view()).collect()
    }

    /// The project `NAME@SITE`, if there is such a site.
    pub fn project<'a>(&'a self, name: &'a str) -> Option<RemoteProject<'a>> {
        let (project, site) = name
            .rsplit_once(SEPARATOR)
            .filter(|it| is_path_segment(it.0))?;
        let (site, copies) = self.all.get(site)?;
        Some(RemoteProject {
            name,
            site,
            path: format!("projects/{}", url_component(project)),
            copies,
        })
    }

    /// Waits briefly for the first probe of each site. Call it before the probes begin.
    pub fn first_answers(&self) -> impl Future<Output = ()> + use<> {
        let mut states = Vec::from_iter(self.iter().map(|it| it.state.subscribe()));
        async move {
            let changes = join_all(states.iter_mut().map(watch::Receiver::changed));
            drop(tokio::time::timeout(FIRST_ANSWERS, changes).await);
        }
    }
}
