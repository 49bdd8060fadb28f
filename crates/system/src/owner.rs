//! The run for which a task works. It keeps what cannot be handed to every call: where commands of
//! the workstation look for programs and write temporary files, and what dropped calls still do. It
//! goes with the task and all that the task awaits, so that two runs in one process share nothing.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use banquet_sdk::ExitStatus;
use tokio_util::task::TaskTracker;

use crate::scratch::held::Held;

tokio::task_local! {
    static CURRENT: Owner;
}

/// A run, for its tasks.
#[derive(Clone, Debug)]
pub struct Owner(Arc<Belongings>);

#[derive(Debug)]
struct Belongings {
    /// The project's `.kitchen`.
    kitchen_dir: PathBuf,
    /// The directory in which commands look for programs first.
    programs: Option<PathBuf>,
    /// What dropped calls still do.
    left: TaskTracker,
    /// The directory for temporary files, while anything uses it.
    held: Mutex<Weak<Held>>,
    /// When SIGTERM last ended a command.
    terminated_at: Mutex<Option<Instant>>,
}

impl Owner {
    /// For a project with the directory `kitchen_dir` (`.kitchen`). Its commands look for programs in
    /// the directory `programs` before all that `PATH` names.
    pub fn new(kitchen_dir: &Path, programs: Option<PathBuf>) -> Self {
        Self(Arc::new(Belongings {
            kitchen_dir: kitchen_dir.into(),
            programs,
            left: TaskTracker::new(),
            held: Mutex::default(),
            terminated_at: Mutex::default(),
        }))
    }

    /// The one for which the current task works.
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Clone::clone).ok()
    }

    /// Does `work` for this owner.
    pub async fn own<T>(&self, work: impl Future<Output = T>) -> T {
        CURRENT.scope(self.clone(), work).await
    }

    /// As [`own`](Self::own), for work that awaits nothing.
    pub fn own_now<T>(&self, work: impl FnOnce() -> T) -> T {
        CURRENT.sync_scope(self.clone(), work)
    }

    /// `work` for the owner of the current task, if it has one, wherever it is spawned.
    pub fn kept<T>(work: impl Future<Output = T>) -> impl Future<Output = T> {
        let owner = Self::current();
        async move {
            match owner {
                Some(owner) => owner.own(work).await,
                None => work.await,
            }
        }
    }

    /// Tells the current run how one of its processes on the workstation has ended.
    pub fn record_exit(status: ExitStatus) {
        const BY_SIGTERM: ExitStatus = ExitStatus(128 + 15);
        if status == BY_SIGTERM
            && let Some(owner) = Self::current()
        {
            let slot = owner.0.terminated_at.lock();
            *slot.unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
    }

    /// Whether SIGTERM has ended a process of the current run `within` this time.
    pub fn was_command_terminated(within: Duration) -> bool {
        let last = Self::current().and_then(|it| *it.0.terminated_at.lock().ok()?);
        last.is_some_and(|it| it.elapsed() < within)
    }

    /// What dropped calls still do.
    pub(crate) fn left(&self) -> &TaskTracker {
        &self.0.left
    }

    /// `PATH` of commands; none where they simply inherit it.
    pub(crate) fn path(&self) -> Option<OsString> {
        let first = self.0.programs.as_ref()?;
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let rest = std::env::split_paths(&inherited).filter(|it| it != first);
        std::env::join_paths(std::iter::once(first.clone()).chain(rest)).ok()
    }

    /// The directory for temporary files below `kitchen_dir`, where that is this project's.
    pub(crate) fn held_in(&self, kitchen_dir: &Path) -> Option<std::io::Result<Arc<Held>>> {
        if self.0.kitchen_dir != kitchen_dir {
            return None;
        }
        let mut held = self.0.held.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(held) = held.upgrade() {
            return Some(Ok(held));
        }
        Some(Held::make(kitchen_dir).map(|made| {
            let made = Arc::new(made);
            *held = Arc::downgrade(&made);
            made
        }))
    }

    /// The directory for temporary files of commands; none where it cannot be made: `destroy` must
    /// work on a full disk. A command that only looks makes no `.kitchen`.
    pub(crate) fn held(&self) -> Option<Arc<Held>> {
        let kitchen_dir = &self.0.kitchen_dir;
        kitchen_dir
            .is_dir()
            .then(|| self.held_in(kitchen_dir))??
            .ok()
    }
}

#[cfg(all(test, unix))]
mod tests {
    use tokio::process::Command;

    use super::*;
    use crate::cleanup::{leave, settled};
    use crate::process::capture;

    fn owner(project: &tempfile::TempDir) -> Owner {
        let programs = project.path().join("bin");
        Owner::new(project.path(), Some(programs))
    }

    /// What a command has in a variable.
    async fn variable(name: &str) -> String {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("echo \"${name}\"")]);
        capture(command).await.unwrap().trim().to_owned()
    }

    #[tokio::test]
    async fn commands_have_the_directories_of_their_own_run() {
        let projects = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let own = projects.each_ref().map(|project| async move {
            let seen = async { (variable("KITCHEN_TMP").await, variable("PATH").await) };
            let (temporary, path) = owner(project).own(seen).await;
            let root = project.path().to_str().unwrap();
            assert!(
                temporary.starts_with(&format!("{root}/tmp/")),
                "{temporary}"
            );
            assert!(path.starts_with(&format!("{root}/bin:")), "{path}");
        });
        futures::future::join_all(own).await;
    }

    #[tokio::test]
    async fn a_run_waits_for_nothing_that_another_left() {
        let projects = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let [one, other] = projects.each_ref().map(owner);
        let (go, gone) = tokio::sync::oneshot::channel::<()>();
        let left = async {
            leave(async { drop(gone.await) });
        };
        one.own(left).await;
        other.own(settled()).await;
        let waits = one.own(settled());
        tokio::pin!(waits);
        assert!(futures::poll!(&mut waits).is_pending());
        go.send(()).unwrap();
        waits.await;
    }

    #[tokio::test]
    async fn a_spawned_task_can_keep_its_owner() {
        let project = tempfile::tempdir().unwrap();
        let spawned = async {
            let kept = tokio::spawn(Owner::kept(async { Owner::current().is_some() }));
            let lost = tokio::spawn(async { Owner::current().is_some() });
            (kept.await.unwrap(), lost.await.unwrap())
        };
        assert_eq!(owner(&project).own(spawned).await, (true, false));
    }
}
