//! The releases that a job has looked up.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use banquet_sdk::releases::Release;
use banquet_stack::release::find_release;
use banquet_system::tasks::spawn_blocking;

use crate::config;
use crate::event::{Cause, Failure};
use crate::matrix::{Instance, Matrix};
use crate::run::kitchen::{Kitchen, Run};
use crate::run::mutex::locked;

/// The files of a release.
pub(crate) struct Checkout {
    pub release: Release,
    pub test_dir: PathBuf,
    /// The suites of its kitchen file. Only provisioners and verifiers need them, so an error waits for those.
    suites: Result<Vec<Arc<Instance>>, Failure>,
}

#[derive(Default)]
pub(crate) struct ReleaseTable {
    known: tokio::sync::Mutex<HashMap<Vec<String>, Arc<Checkout>>>,
    warnings: Mutex<HashSet<String>>,
}

impl ReleaseTable {
    pub async fn find(
        &self,
        run: &Run<'_>,
        platform: &str,
        words: &[String],
    ) -> Result<Arc<Checkout>, Failure> {
        let mut known = self.known.lock().await;
        if let Some(checkout) = known.get(words) {
            return Ok(checkout.clone());
        }
        let kitchen = run.kitchen.clone();
        let platform = platform.to_owned();
        let own_words = words.to_vec();
        let reading = spawn_blocking(move || {
            let release = find_release(&own_words, &kitchen.project.root)?;
            Ok::<_, Failure>(Checkout::read(release, &kitchen, &platform))
        });
        let checkout = Arc::new(reading.await??);
        known.insert(words.into(), checkout.clone());
        Ok(checkout)
    }

    pub fn is_new_warning(&self, message: &str) -> bool {
        locked(&self.warnings).insert(message.into())
    }
}

impl Checkout {
    fn read(release: Release, kitchen: &Kitchen, platform: &str) -> Self {
        let project = &kitchen.project;
        let tests = project.test_dir.strip_prefix(&project.root);
        let mut checkout = Self {
            test_dir: release.root.join(tests.unwrap_or(&project.test_dir)),
            suites: Ok(kitchen.matrix.instances.clone()),
            release,
        };
        if checkout.release.words.is_empty() {
            return checkout;
        }
        match config::load_release(&kitchen.config, &checkout.release, platform) {
            Ok(config) => {
                kitchen.secrets.learn(config.secrets());
                checkout.suites = Ok(Matrix::survey(&config, &kitchen.registry).0.instances);
                checkout.test_dir = config.test_base_path;
            }
            Err(error) => {
                let name = checkout.release.name();
                let message = format!("read the kitchen file of the release `{name}`: {error}");
                checkout.suites = Err(Failure::new(Cause::Config, message));
            }
        }
        checkout
    }

    /// The settings that it has for `member`, or for the service of that replica. Its platform may have another name.
    pub fn find_suite(&self, member: &Instance) -> Result<Option<&Instance>, Failure> {
        let suites = self.suites.as_ref().map_err(Failure::clone)?;
        let is_meant = |other: &&Arc<Instance>| {
            other.suite == member.suite
                || (member.is_compose_service() && member.roles.contains(&other.suite))
                || (member.service.base_suite.is_some()
                    && other.service.base_suite == member.service.base_suite)
        };
        let distance = |other: &&Arc<Instance>| {
            (
                other.suite != member.suite,
                other.platform != member.platform,
            )
        };
        let nearest = suites.iter().filter(is_meant).min_by_key(distance);
        Ok(nearest.map(AsRef::as_ref))
    }
}
