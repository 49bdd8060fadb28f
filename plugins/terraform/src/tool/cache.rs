//! The cache of providers that all deployments of a user share.
//!
//! The tool does not protect its cache: two `init` calls write the same files, and an `init` unpacks a
//! provider again over the one that another call is running. So one lock lets only one `init` run,
//! and a second one tells it whether any provider is in use.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Result};
use banquet_system::{files, private};

use super::lock::{Access, try_lock, wait_for};

const DIRECTORY_VARIABLE: &str = "TF_PLUGIN_CACHE_DIR";
/// Makes the tool link a cached provider even if the module's lock file has no checksum for it.
const REUSE_VARIABLE: &str = "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE";
/// A provider is in `HOST/NAMESPACE/TYPE/VERSION/PLATFORM`.
const PROVIDER_DEPTH: usize = 5;
const WAITING: &str = "waiting for another init to fill the cache of providers";

#[derive(Debug)]
pub(crate) struct Cache(PathBuf);

/// The right to write to the cache.
#[derive(Debug)]
pub(crate) struct Writing {
    _init: File,
    /// None if providers are in use.
    exclusive: Option<File>,
    directory: PathBuf,
    /// Exists while an `init` may leave an incomplete provider.
    marker: PathBuf,
}

impl Cache {
    /// The user's cache, or one in `.kitchen` if the home directory cannot be written.
    pub fn open(cx: &Context) -> Result<Self> {
        let of_user = files::cache_home().map(|it| it.join("banquet").join("terraform"));
        let of_user = of_user.filter(|it| private::directory(&it.join("providers")).is_ok());
        let directory = of_user.unwrap_or_else(|| cx.kitchen_dir.join("terraform-cache"));
        private::directory(&directory.join("providers"))?;
        Ok(Self(directory))
    }

    /// Keep the file open while providers run.
    pub async fn lock_for_use(&self, cx: &Context, limit: Duration) -> Result<File> {
        let path = self.0.join("use.lock");
        wait_for(cx, limit, WAITING, || try_lock(&path, Access::Shared)).await
    }

    pub async fn lock_for_init(&self, cx: &Context, limit: Duration) -> Result<Writing> {
        let path = self.0.join("init.lock");
        let init = wait_for(cx, limit, WAITING, || try_lock(&path, Access::Exclusive)).await?;
        let (own, marker) = (self.0.join("providers"), self.0.join("incomplete"));
        remove_incomplete(&own, &marker)?;
        private::write(&marker, b"")?;
        let of_user = std::env::var_os(DIRECTORY_VARIABLE).filter(|it| !it.is_empty());
        Ok(Writing {
            _init: init,
            exclusive: try_lock(&self.0.join("use.lock"), Access::Exclusive)?,
            directory: of_user.map_or(own, PathBuf::from),
            marker,
        })
    }
}

impl Writing {
    /// Whether cached providers are linked as they are, which fails if the lock file has other checksums.
    pub fn is_reusing(&self) -> bool {
        self.exclusive.is_none()
    }

    pub fn environment(&self) -> Vec<(String, Option<String>)> {
        let directory = (DIRECTORY_VARIABLE, self.directory.display().to_string());
        let reuse = self.is_reusing().then(|| (REUSE_VARIABLE, "true".into()));
        let all = [directory].into_iter().chain(reuse);
        all.map(|(name, value)| (name.into(), Some(value)))
            .collect()
    }

    /// Call it after an `init` that has succeeded.
    pub fn finish(self) -> Result<()> {
        Ok(files::remove_if_exists(&self.marker)?)
    }
}

/// The environment of an `init` that installs into its own data directory.
pub(crate) fn without_cache() -> Vec<(String, Option<String>)> {
    vec![(DIRECTORY_VARIABLE.into(), None)]
}

/// Removes the providers that an `init` has written to since it made `marker`.
fn remove_incomplete(providers: &Path, marker: &Path) -> std::io::Result<()> {
    let Some(began) = files::if_exists(marker.metadata().and_then(|it| it.modified()))? else {
        return Ok(());
    };
    let mut written = Vec::new();
    for entry in files::walk(providers, |_| true) {
        let entry = entry?;
        let is_new = || {
            entry
                .path()
                .symlink_metadata()?
                .modified()
                .map(|it| it >= began)
        };
        if entry.depth() >= PROVIDER_DEPTH && is_new()? {
            let provider = entry.path().ancestors().nth(entry.depth() - PROVIDER_DEPTH);
            written.extend(provider.filter(|it| it.is_dir()).map(Path::to_path_buf));
        }
    }
    written.dedup();
    written.iter().try_for_each(std::fs::remove_dir_all)
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use banquet_sdk::{Identity, Section};

    use super::*;

    const LIMIT: Duration = Duration::from_millis(50);

    fn cache() -> (tempfile::TempDir, Cache, Context) {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("providers")).unwrap();
        let cx = Context::for_tests(
            Identity::for_tests(),
            root.path().into(),
            Section::default(),
        );
        let cache = Cache(root.path().into());
        (root, cache, cx)
    }

    #[tokio::test]
    async fn an_init_overwrites_no_provider_that_is_in_use() {
        let (_root, cache, cx) = cache();
        let alone = cache.lock_for_init(&cx, LIMIT).await.unwrap();
        assert!(!alone.is_reusing());
        assert!(cache.lock_for_init(&cx, LIMIT).await.is_err());
        assert!(cache.lock_for_use(&cx, LIMIT).await.is_err());
        alone.finish().unwrap();
        let _in_use = cache
            .lock_for_use(&cx, Duration::from_secs(10))
            .await
            .unwrap();
        let beside = cache
            .lock_for_init(&cx, Duration::from_secs(10))
            .await
            .unwrap();
        assert!(beside.is_reusing());
    }

    #[tokio::test]
    async fn providers_of_an_unfinished_init_are_removed() {
        let (root, cache, cx) = cache();
        let install = |name: &str| {
            let directory = root
                .path()
                .join(format!("providers/host/space/{name}/1.0/linux_amd64"));
            std::fs::create_dir_all(&directory).unwrap();
            std::fs::write(directory.join("program"), "").unwrap();
            directory
        };
        let complete = install("complete");
        drop(cache.lock_for_init(&cx, LIMIT).await.unwrap());
        let later = |path: &Path, seconds| {
            let file = File::options().write(true).open(path).unwrap();
            file.set_modified(SystemTime::now() + Duration::from_secs(seconds))
                .unwrap();
        };
        later(&root.path().join("incomplete"), 10);
        let incomplete = install("incomplete");
        later(&incomplete.join("program"), 20);
        cache
            .lock_for_init(&cx, Duration::from_secs(10))
            .await
            .unwrap();
        assert!(complete.exists() && !incomplete.exists());
    }
}
