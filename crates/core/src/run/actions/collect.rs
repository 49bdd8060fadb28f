//! Brings files and output of members to the workstation: the step `fetch`, and `collect` of a suite.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Connection, Discard, Exec};
use banquet_sdk_tools::shell::Commands;
use banquet_system::private;
use banquet_system::process::Collect;
use banquet_system::tasks::spawn_blocking;
use futures::FutureExt;

use crate::event::{Cause, EventKind, Failure, Place};
use crate::matrix::{Collected, TimeLimit};
use crate::record::MaskedCopy;
use crate::record::collected::{self, ORIGINALS, UNRECORDED};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::logs::journal;
use crate::run::members::connect::connect_member;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;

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
    publish(job, member, &below, name, scope).await
}

/// Masks the file or directory `name` that has arrived in `below`, and adds it to the files of the run.
async fn publish(
    job: &Job<'_>,
    member: &Member,
    below: &Path,
    name: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    let arrival = originals_directory(job, below)?;
    let parent = directory(job, below)?;
    let (original, target) = (arrival.join(name), parent.join(name));
    let secrets = job.run.kitchen.secrets.clone();
    let published = spawn_blocking(move || collected::publish(&original, &target, &secrets)).await;
    published
        .map_err(std::io::Error::other)
        .and_then(|result| result)
        .map_err(|error| Failure::new(Cause::Infrastructure, format!("store {name}: {error}")))?;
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

/// What `collect` of `member` asks for after a run that has `passed` or not.
fn list_wanted(member: &Member, passed: bool) -> impl Iterator<Item = &Collected> {
    let collections = member.instance.service.collect.iter();
    collections
        .filter(move |collection| collection.is_always || !passed)
        .map(|collection| &collection.source)
}

/// The members whose `collect` applies to a run that has `passed` or not.
pub(crate) fn sources<'a>(job: &'a Job<'_>, passed: bool) -> Vec<(&'a Member, Vec<&'a Collected>)> {
    let instances = job.task.subject.members().iter();
    instances
        .filter_map(|instance| job.members.named(&instance.name))
        .map(|member| (member, list_wanted(member, passed).collect::<Vec<_>>()))
        .filter(|(member, wanted)| !wanted.is_empty() && member.lives())
        .collect()
}

/// What cannot be collected gives a warning.
pub(crate) async fn collect(job: &Job<'_>, sources: Vec<(&Member, Vec<&Collected>)>) {
    let _ = job
        .for_each(sources, |(member, wanted)| {
            collect_from(job, member, wanted).map(Ok)
        })
        .await;
}

async fn collect_from(job: &Job<'_>, member: &Member, wanted: Vec<&Collected>) {
    let limit = TimeLimit::new(Duration::from_secs(120), "that of `collect`");
    let mut commands = 0;
    for source in wanted {
        // Each has its own time, so that a command that hangs costs no other evidence.
        let scope = &Scope::new(&job.run.stop.soon).within(Some(&limit));
        let result = match source {
            Collected::Path(path) => {
                let copy = async {
                    let connection = connect_member(job, member, scope).await?;
                    collect_path(job, member, &*connection, path, scope).await
                };
                scope.limit(path, copy).await
            }
            Collected::Command(command) => {
                commands += 1;
                let name = format!("command-{commands}.txt");
                collect_command(job, member, command, &name, scope).await
            }
            Collected::Unit(unit) => collect_unit(job, member, unit, scope).await,
        };
        if let Err(failure) = result {
            let name = &member.instance.name;
            job.warn(&format!("`collect` of {name}: {}", failure.message))
                .await;
        }
    }
}

/// Stores its output whatever its exit code is, and also if it does not end: `systemctl status` fails
/// exactly when it is of interest.
async fn collect_command(
    job: &Job<'_>,
    member: &Member,
    command: &str,
    name: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    let output = Collect::default();
    let run = async {
        let runner = Runner::new(job, Some(member), scope).await?;
        let exec = Exec::new(runner.prepare(command)?);
        Ok(runner.exec(exec, &output).await?)
    };
    let status = scope.limit(command, run).await;
    let ending = match &status {
        Ok(status) => format!("exit code {}", status.0),
        Err(failure) => failure.message.clone(),
    };
    let (out, err) = output.into_parts();
    let text = format!("$ {}\n{out}{err}({ending})\n", command.trim_end());
    store_text(job, member, name, &text, scope).await?;
    status.map(drop)
}

async fn collect_unit(
    job: &Job<'_>,
    member: &Member,
    unit: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    let output = Collect::default();
    let read = async {
        let connection = connect_member(job, member, scope).await?;
        Ok(connection.exec(&journal::read_unit(unit), &output).await?)
    };
    let status = scope.limit(unit, read).await?;
    let (out, err) = output.into_parts();
    if out.is_empty() {
        let reason = if status.success() {
            "it has no lines of that unit. Check its name"
        } else {
            err.trim_end()
        };
        let message = format!(
            "nothing was read from the journal of {unit}: {reason}. Without systemd, collect a path or a `command`."
        );
        return Err(Failure::new(Cause::Verify, message));
    }
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "@.-".contains(letter);
    let name = format!("unit-{}.log", unit.replace(|letter| !is_plain(letter), "_"));
    store_text(job, member, &name, &out, scope).await
}

async fn store_text(
    job: &Job<'_>,
    member: &Member,
    name: &str,
    text: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    let below = Path::new(&member.instance.name);
    private::write(
        &originals_directory(job, below)?.join(name),
        text.as_bytes(),
    )?;
    publish(job, member, below, name, scope).await
}
