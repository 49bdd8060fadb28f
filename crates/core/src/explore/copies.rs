//! Decides how many copies of the cluster may take part. Without `--concurrency`, it first shows that they do not
//! disturb each other.

use std::fs::{File, Metadata};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use banquet_system::files::walk;
use banquet_system::os;
use banquet_system::process::check_redirection;
use futures::future::join_all;

use super::lab::capacity::{Capacity, Reading, guess_copies};
use super::lab::copy::Lab;
use super::lab::journal::Journal;
use super::lab::workspace::Workspace;
use super::scripts::writer::Writer;
use super::search::copy::Condition;
use crate::event::{Cause, Failure};
use crate::explore::model::{Concurrency, Observation};

const MAX_FIXED_COPIES: usize = 32;
/// Two copies run the check and so many writes side by side, for at least this time.
const JOINT_TIME: Duration = Duration::from_secs(2);
const JOINT_WRITES: usize = 6;
/// The search for files that the commands write looks at so many entries, and compares so many bytes of each.
const MAX_ENTRIES: usize = 200_000;
const COMPARED_BYTES: u64 = 1 << 20;
const ALLOW: &str = "If that does no harm, use `--concurrency=auto`";

pub(super) struct Copies {
    /// Of each copy that may take part.
    pub conditions: Vec<Condition>,
    /// Set if the number of busy copies follows the load.
    pub capacity: Option<Capacity>,
    /// The counters of the workstation before the first copy started.
    empty: Option<Reading>,
    started: SystemTime,
}

impl Copies {
    /// Call it before the first copy starts.
    pub fn new(journal: &Journal<'_>) -> Self {
        let count = match journal.workspace.stack.settings.concurrency {
            Some(Concurrency::Fixed(count)) => count.clamp(1, MAX_FIXED_COPIES),
            Some(Concurrency::Auto) | None => MAX_FIXED_COPIES,
        };
        let mut copies = Self {
            conditions: vec![Condition::Absent; count],
            capacity: None,
            empty: Reading::take(),
            started: SystemTime::now(),
        };
        if let Some(obstacle) = find_obstacle(journal.workspace) {
            copies.take_turns(journal, obstacle);
        }
        copies
    }

    /// Call it after the baseline. `outside` is a member that uses a server outside of the cluster, with the port.
    pub async fn prepare(
        &mut self,
        journal: &Journal<'_>,
        labs: &[Lab<'_>],
        writer: &Writer<'_>,
        outside: Option<(String, u16)>,
    ) -> Result<(), Failure> {
        let stack = &journal.workspace.stack;
        let settings = &stack.settings;
        // An upgrade needs the machines at the old release, which checks do not change.
        let ready = match stack.old {
            Some(_) => Condition::New,
            None => Condition::Used,
        };
        self.conditions[0] = ready;
        match (settings.concurrency, outside) {
            (Some(Concurrency::Fixed(_)), _) => return Ok(()),
            (None, Some((member, port))) => {
                let reason = format!(
                    "{member} uses a server outside of the cluster on port {port}, which copies would share. {ALLOW}"
                );
                self.take_turns(journal, &reason);
                return Ok(());
            }
            _ => {}
        }
        let readings = self.empty.zip(Reading::take());
        self.capacity = readings.map(|(empty, now)| Capacity::new(empty, now));
        match self
            .capacity
            .as_ref()
            .map_or_else(guess_copies, |own| own.max_copies)
        {
            1 => self.take_turns(journal, "the workstation has no room for a second copy"),
            count => self.conditions.truncate(count),
        }
        if self.conditions.len() > 1 && stack.host_ports().next().is_some() {
            self.make_ports_private(journal, &labs[0], writer).await?;
        }
        let may_disturb =
            stack.has_setup_commands() || settings.prepare.is_some() || stack.check.is_some();
        if self.conditions.len() > 1 && settings.concurrency.is_none() && may_disturb {
            self.conditions[1] = ready;
            if let Some(reason) = self.find_disturbance(labs, writer).await? {
                self.take_turns(journal, &format!("{reason}. {ALLOW}"));
                self.conditions[0] = Condition::Broken;
                labs[1].destroy().await?;
            }
        }
        if let count @ 2.. = self.conditions.len() {
            journal.note(format!("Up to {count} copies run, as the load allows."));
        }
        Ok(())
    }

    fn take_turns(&mut self, journal: &Journal<'_>, reason: &str) {
        if self.conditions.len() > 1 {
            journal.note(format!("The experiments run in turn, because {reason}."));
        }
        self.conditions.truncate(1);
        self.capacity = None;
    }

    /// Nothing listens on the real ports from now on, so a command that gets past the redirection fails.
    async fn make_ports_private(
        &mut self,
        journal: &Journal<'_>,
        first: &Lab<'_>,
        writer: &Writer<'_>,
    ) -> Result<(), Failure> {
        if let Err(reason) = check_redirection() {
            self.take_turns(journal, &reason.to_string());
            return Ok(());
        }
        journal.has_private_ports.set(true);
        let result = if writer.stack.has_engine_ports() {
            first.renew(writer.stack, &writer.setup()).await
        } else {
            let lines = writer.checks(1, Duration::ZERO);
            require_work(first.continue_with("private ports", writer, &lines).await)
        };
        if let Some(reason) = explain(result)? {
            journal.has_private_ports.set(false);
            self.conditions[0] = Condition::Broken;
            let reason =
                format!("a command fails if each copy has the host ports for itself: {reason}");
            self.take_turns(journal, &reason);
        }
        Ok(())
    }

    /// Starts a second copy, and runs the commands on both at once.
    async fn find_disturbance(
        &self,
        labs: &[Lab<'_>],
        writer: &Writer<'_>,
    ) -> Result<Option<String>, Failure> {
        let stack = writer.stack;
        let mut files = list_saved(&stack.root, self.started);
        if let Some(old) = &stack.release {
            files.extend(list_saved(&old.root, self.started));
        }
        let mut result = labs[1].renew(stack, &writer.setup()).await;
        if result.is_ok() {
            let mut lines = writer.checks(3, JOINT_TIME);
            lines.push(writer.work_control(JOINT_WRITES));
            let runs =
                [0, 1].map(|number| labs[number].continue_with("two copies", writer, &lines));
            result = join_all(runs).await.into_iter().try_for_each(require_work);
        }
        let failure = explain(result)?;
        let Some(SavedFile { path, .. }) = files.iter().find(|file| file.is_overwritten()) else {
            return Ok(
                failure.map(|reason| format!("two copies do not work side by side: {reason}"))
            );
        };
        let name = path.strip_prefix(&stack.root).unwrap_or(path).display();
        Ok(Some(format!(
            "the commands of all copies would write the same file, {name}"
        )))
    }
}

/// The reason why copies cannot run side by side.
fn find_obstacle(workspace: &Workspace) -> Option<&'static str> {
    let stack = &workspace.stack;
    let mut services = stack.outline.services.iter();
    let has_host_ports = stack.host_ports().next().is_some();
    Some(match stack.settings.concurrency {
        _ if !stack.foreign_members.is_empty() => "the kitchen cannot copy these machines",
        _ if services.any(|service| service.network_mode.as_deref() == Some("host")) => {
            "a service uses the network of its host"
        }
        _ if has_host_ports && !os::IS_LINUX => "the services have fixed host ports",
        Some(Concurrency::Fixed(_)) if has_host_ports => {
            "the services have fixed host ports. With `--concurrency=auto`, each copy has them for itself"
        }
        None if !workspace.is_local() => {
            "the machines are not containers or sandboxes on this workstation. `--concurrency` allows further copies"
        }
        None if stack.settings.upgrade_command.is_some() => {
            "the baseline cannot show that `--upgrade-command` may run several times at once. `--concurrency` allows that"
        }
        _ => return None,
    })
}

fn require_work(run: Result<Observation, Failure>) -> Result<(), Failure> {
    run?.trace.failure().cloned().map_or(Ok(()), Err)
}

/// The first line of a failure. Only an interruption stays one.
fn explain(result: Result<(), Failure>) -> Result<Option<String>, Failure> {
    match result {
        Err(failure) if failure.cause == Cause::Interrupted => Err(failure),
        Err(failure) => Ok(failure.message.lines().next().map(String::from)),
        Ok(()) => Ok(None),
    }
}

/// A file that has changed during the baseline.
struct SavedFile {
    path: PathBuf,
    modified: SystemTime,
    length: u64,
    start: Vec<u8>,
}

impl SavedFile {
    fn read(path: &Path, since: SystemTime) -> Option<Self> {
        let metadata = path.symlink_metadata().ok().filter(Metadata::is_file)?;
        let modified = metadata.modified().ok().filter(|time| *time >= since)?;
        let mut start = Vec::new();
        let mut head = File::open(path).ok()?.take(COMPARED_BYTES);
        head.read_to_end(&mut start).ok()?;
        Some(Self {
            path: path.into(),
            length: metadata.len(),
            modified,
            start,
        })
    }

    /// A log only grows, and so does the file to which the user has sent our own output.
    fn is_overwritten(&self) -> bool {
        Self::read(&self.path, self.modified).is_some_and(|now| {
            let has_grown = now.length > self.length && now.start.starts_with(&self.start);
            now.modified != self.modified && !has_grown
        })
    }
}

/// Caches, such as that of pytest, are made to be shared.
fn list_saved(root: &Path, since: SystemTime) -> Vec<SavedFile> {
    let entries = walk(root, |entry| {
        let is_own = entry.file_name() == ".kitchen" || entry.file_name() == ".git";
        !(is_own || (entry.file_type().is_dir() && entry.path().join("CACHEDIR.TAG").exists()))
    });
    let entries = entries.take(MAX_ENTRIES).flatten();
    let files = entries.filter_map(|entry| SavedFile::read(entry.path(), since));
    files.collect()
}
