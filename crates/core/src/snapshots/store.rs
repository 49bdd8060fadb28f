//! The snapshots of a project.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{DiskAction, Error, ErrorKind, Identity, Peer, Result, State};

use super::manifest::Snapshot;
use super::retention;
use crate::matrix::Matrix;
use crate::plan::{Subject, context, context_of};
use crate::registry::Registry;
use crate::state::Project;

/// No driver may take longer for one disk.
const DISK_WITHIN: Duration = Duration::from_secs(3600);

/// The snapshots of a project, and the drivers that have their disks.
#[derive(Clone, Copy, Debug)]
pub struct Store<'a> {
    pub project: &'a Project,
    pub matrix: &'a Matrix,
    pub registry: &'a Registry,
}

impl Store<'_> {
    fn directory(&self) -> PathBuf {
        self.project.kitchen().join("snapshots")
    }

    /// The clusters and instances that have snapshots, sorted.
    pub fn subjects(&self) -> Vec<String> {
        let mut names: Vec<String> = directories(&self.directory())
            .filter_map(|it| Some(it.file_name()?.to_str()?.into()))
            .collect();
        names.sort();
        names
    }

    /// The cluster or instance `name`, if the configuration has it.
    pub fn subject(&self, name: &str) -> Option<Subject> {
        let cluster = self
            .matrix
            .clusters
            .iter()
            .find(|it| it.name == name)
            .cloned()
            .map(Subject::Cluster);
        cluster.or_else(|| {
            self.matrix
                .instances
                .iter()
                .find(|it| it.name == name)
                .cloned()
                .map(Subject::Instance)
        })
    }

    /// The snapshots of `subject`, also incomplete ones, the newest first. Those of a newer format
    /// are left out, so that nothing restores or removes them.
    pub fn of(&self, subject: &str) -> Vec<Snapshot> {
        let known = self
            .read_all(subject)
            .filter(|it| it.check_format().is_ok());
        let mut all: Vec<_> = known.collect();
        all.sort_by_key(|it| std::cmp::Reverse(it.saved));
        all
    }

    /// The refusal of each snapshot of `subject` that has a newer format.
    pub fn refusals(&self, subject: &str) -> Vec<Error> {
        let all = self.read_all(subject);
        all.filter_map(|it| it.check_format().err()).collect()
    }

    fn read_all(&self, subject: &str) -> impl Iterator<Item = Snapshot> + use<> {
        directories(&self.directory().join(subject)).map(Snapshot::read)
    }

    /// The complete snapshot `name`. The error lists the others.
    pub fn named(&self, subject: &str, name: &str) -> Result<Snapshot> {
        let all: Vec<_> = self
            .of(subject)
            .into_iter()
            .filter(Snapshot::is_complete)
            .collect();
        let hint = match Vec::from_iter(all.iter().map(|it| &*it.name))
            .join(", ")
            .as_str()
        {
            "" => "`kitchen snapshot create` saves one.".into(),
            names => format!("It has: {names}."),
        };
        all.into_iter().find(|it| it.name == name).ok_or_else(|| {
            let missing = format!("{subject} has no snapshot {name}");
            let refusal = self.refusals(subject).pop();
            refusal.unwrap_or_else(|| Error::new(ErrorKind::Config, missing).hint(hint))
        })
    }

    /// A new snapshot without members, not written yet.
    pub fn begin(&self, subject: &str, name: &str) -> Snapshot {
        Snapshot::new(&self.directory(), subject, name)
    }

    /// Completes a snapshot whose disks are saved. Only then an older one of its name goes.
    pub async fn finish(&self, snapshot: &mut Snapshot) -> Result<()> {
        snapshot.bytes = self.size(snapshot).await?;
        snapshot.write()?;
        snapshot.set_complete(true)?;
        for old in self.of(&snapshot.subject) {
            if old.name == snapshot.name && old.directory != snapshot.directory {
                self.remove(&old).await?;
            }
        }
        Ok(())
    }

    /// The size of its disks in bytes. Fails if one is gone.
    pub async fn size(&self, snapshot: &Snapshot) -> Result<u64> {
        let mut bytes = 0_u64;
        for member in &snapshot.members {
            let gone = || {
                Error::machine(format!(
                    "the disk of {} in snapshot {} is gone",
                    member.peer.instance, snapshot.name
                ))
                .hint("Create the snapshot again.")
            };
            bytes = bytes.saturating_add(
                self.ask(snapshot, &member.peer, DiskAction::Find)
                    .await?
                    .ok_or_else(gone)?,
            );
        }
        Ok(bytes)
    }

    /// Needs no free space. After a crash or an error, another call finishes the work.
    pub async fn remove(&self, snapshot: &Snapshot) -> Result<()> {
        snapshot.set_complete(false)?;
        for member in &snapshot.members {
            self.ask(snapshot, &member.peer, DiskAction::Remove).await?;
        }
        std::fs::remove_dir_all(&snapshot.directory)?;
        // It stays while it has other snapshots.
        let _ = snapshot.directory.parent().map(std::fs::remove_dir);
        Ok(())
    }

    /// The snapshots of `subject` that are incomplete or over a limit. Those in `spared` are never.
    pub(crate) fn surplus(&self, subject: &str, spared: &[String]) -> Vec<Snapshot> {
        let (complete, mut surplus): (Vec<_>, Vec<_>) = self
            .of(subject)
            .into_iter()
            .partition(Snapshot::is_complete);
        surplus.extend(retention::over_limits(
            complete,
            &self.matrix.keeping,
            spared,
        ));
        surplus
    }

    /// Asks the driver that saved the disk, with the settings of the instance or of one like it.
    pub(super) async fn ask(
        &self,
        snapshot: &Snapshot,
        peer: &Peer,
        action: DiskAction,
    ) -> Result<Option<u64>> {
        let driver = self
            .registry
            .driver(&peer.driver)
            .map_err(|it| Error::unsupported(it.to_string()))?;
        let identity = Identity {
            project: self.project.id.clone(),
            cluster: Some(snapshot.subject.clone()).filter(|it| *it != peer.instance),
            instance: peer.instance.clone(),
            suite: peer.suite.clone(),
            platform: peer.platform.clone(),
            run: String::new(),
        };
        let alike = self
            .matrix
            .instances
            .iter()
            .filter(|it| it.driver.name == peer.driver)
            .min_by_key(|it| it.name != peer.instance);
        let mut cx = match alike {
            Some(it) => banquet_sdk::Context {
                identity,
                ..context(self.project, it, it.driver.section.shared(), "")
            },
            None => context_of(self.project, identity, Default::default()),
        };
        cx.deadline = Some(tokio::time::Instant::now() + DISK_WITHIN);
        cx.bounded(
            "the driver",
            driver.snapshot(
                &cx,
                &mut State::in_memory(),
                &snapshot.disk(&peer.instance),
                action,
            ),
        )
        .await
    }
}

/// Links are left out.
fn directories(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    entries
        .filter(|it| it.file_type().is_ok_and(|it| it.is_dir()))
        .map(|it| it.path())
}
