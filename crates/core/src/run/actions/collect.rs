//! Brings files of members to the workstation: the step `fetch`, and `collect` of a suite.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Connection, Discard};
use banquet_sdk_tools::shell::Commands;
use banquet_system::private;
use banquet_system::tasks::spawn_blocking;
use futures::FutureExt;

use crate::event::{Cause, EventKind, Failure, Place};
use crate::matrix::TimeLimit;
use crate::record::MaskedCopy;
use crate::record::collected::{self, ORIGINALS, UNRECORDED};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;

/// Reports link so many files of one path. For more, they link the directory.
const LINKED: usize = 20;

fn record_directory(job: &Job<'_>) -> Option<PathBuf> {
    let run = job.run;
    run.kitchen
        .record_directory(&run.id, run.options, run.control)
}

/// Makes the directory `below` in the files of this run.
pub(crate) fn directory(job: &Job<'_>, below: impl AsRef<Path>) -> Result<PathBuf, Failure> {
    let run =
        record_directory(job).unwrap_or_else(|| job.run.kitchen.project.kitchen().join("logs"));
    make_directory(run.join("files").join(below))
}

/// Makes the directory `below` in the place where files arrive with their secrets.
fn originals_directory(job: &Job<'_>, below: &Path) -> Result<PathBuf, Failure> {
    let run = record_directory(job).map_or(UNRECORDED, |_| job.run.id.as_str());
    let originals = job.run.kitchen.project.kitchen().join(ORIGINALS);
    make_directory(originals.join(run).join(below))
}

fn make_directory(directory: PathBuf) -> Result<PathBuf, Failure> {
    private::directory(&directory).map_err(|error| {
        Failure::new(
            Cause::Infrastructure,
            format!("make {}: {error}", directory.display()),
        )
    })?;
    Ok(directory)
}

pub(crate) async fn report(job: &Job<'_>, place: &Place, path: &Path) {
    if let Some(run) = record_directory(job) {
        let (source, secrets) = (path.to_owned(), job.run.kitchen.secrets.clone());
        let copy = spawn_blocking(move || MaskedCopy::store(&run, &source, &secrets));
        if let Ok(Err(error)) = copy.await {
            job.warn(&format!(
                "make a masked copy of {}: {error}",
                path.display()
            ))
            .await;
        }
    }
    job.send(EventKind::Collected {
        place: place.clone(),
        path: path.display().to_string(),
    })
    .await;
}

/// Copies `path` to the same path below the directory of the member.
pub(crate) async fn collect_path(
    job: &Job<'_>,
    member: &Member,
    connection: &dyn Connection,
    path: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    let mut names: Vec<_> = path
        .split(['/', '\\', ':'])
        .filter(|it| !matches!(*it, "" | "." | ".."))
        .collect();
    let name = names.pop().unwrap_or_default();
    let below = Path::new(&member.instance.name).join(names.join("/"));
    let arrival = originals_directory(job, &below)?;
    if let Err(error) = connection.download(&[path], &arrival).await {
        // A file that the service never wrote is no fault of the infrastructure.
        let exists = connection
            .exec(&member.instance.shell().exists(path), &Discard)
            .await;
        let is_missing = exists.is_ok_and(|status| status.0 == 1);
        let mut failure = Failure::from(error);
        if is_missing {
            failure.cause = Cause::Verify;
        }
        return Err(failure);
    }
    let parent = directory(job, below)?;
    let (original, target) = (arrival.join(name), parent.join(name));
    let secrets = job.run.kitchen.secrets.clone();
    let published = spawn_blocking(move || collected::publish(&original, &target, &secrets)).await;
    published
        .map_err(std::io::Error::other)
        .and_then(|result| result)
        .map_err(|error| Failure::new(Cause::Infrastructure, format!("store {path}: {error}")))?;
    let mut files = Vec::new();
    list(&parent.join(name), &mut files);
    if files.len() > LINKED {
        files = vec![parent.join(name)];
    }
    files.sort();
    for file in files {
        report(job, &job.place(&member.instance, scope), &file).await;
    }
    Ok(())
}

/// The plain files at `path`, until there are too many. Links are not followed.
fn list(path: &Path, files: &mut Vec<PathBuf>) {
    match path.symlink_metadata() {
        Ok(it) if it.is_file() => files.push(path.into()),
        Ok(it) if it.is_dir() && files.len() <= LINKED => path
            .read_dir()
            .into_iter()
            .flatten()
            .flatten()
            .for_each(|it| list(&it.path(), files)),
        _ => {}
    }
}

/// The members whose `collect` applies to a run that has `passed` or not.
pub(crate) fn sources<'a>(job: &'a Job<'_>, passed: bool) -> Vec<&'a Member> {
    let wanted = job
        .task
        .subject
        .members()
        .iter()
        .filter(|it| !it.service.collect.is_empty() && (it.service.collects_always || !passed));
    wanted
        .filter_map(|it| job.members.named(&it.name))
        .filter(|it| it.lives())
        .collect()
}

/// A path that cannot be copied gives a warning.
pub(crate) async fn collect(job: &Job<'_>, members: Vec<&Member>) {
    let _ = job
        .for_each(members, |member| collect_one(job, member).map(Ok))
        .await;
}

async fn collect_one(job: &Job<'_>, member: &Member) {
    let scope = Scope::new(&job.run.stop.soon).within(Some(&TimeLimit::new(
        Duration::from_secs(120),
        "that of `collect`",
    )));
    for path in &member.instance.service.collect {
        let copy = async {
            let connection = connect_member(job, member, &scope).await?;
            collect_path(job, member, &*connection, path, &scope).await
        };
        if let Err(failure) = scope.limit(path, copy).await {
            job.warn(&format!(
                "`collect` of {}: {}",
                member.instance.name, failure.message
            ))
            .await;
        }
    }
}
