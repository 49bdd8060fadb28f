//! Runs the copier on the engine's machine: in a helper, or in this process if that is root there.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_helper::copy_protocol::{Report, Shape, Sharing, Transfer};
use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_stack::compose::model::{Named, Resource};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::copies::Place;
use super::file_helper::{FileHelper, Reports};
use super::policy::{Policy, Source, is_system, join};
use super::requests::Request;
use super::sharing::describe_source;

use crate::engine::errors::{Cause, cause};

const NOTE_INTERVAL: Duration = Duration::from_secs(2);
/// The size in bytes from which even a quick copy shows its progress.
const LARGE: u64 = 50_000_000;

/// A request with its destination.
pub struct Job {
    pub request: Request,
    pub place: Place,
    /// The path of that place on the engine's machine.
    pub directory: String,
}

#[derive(Clone)]
pub enum Outcome {
    /// With the shape of each part, before missing ones were created.
    Copied(Vec<Shape>),
    /// The source is a socket or a device.
    Special,
    Declined,
}

pub struct Transfers<'a> {
    pub helper: FileHelper<'a>,
    pub cx: &'a Context,
    pub policy: &'a Policy,
    /// The key `volumes` of the user's model.
    pub volumes: &'a Named<Resource>,
    pub jobs: &'a [Job],
    pub sharing: Sharing,
}

impl Transfers<'_> {
    /// Returns the outcome of each job, and whether a helper has written the copies.
    pub async fn run(&self) -> Result<(Vec<Outcome>, bool)> {
        let mut direct = Vec::new();
        for job in self.jobs {
            let from = self.find_on_host(&job.request).await?;
            direct.extend(from.map(|from| self.plan(job, &from, &job.directory)));
        }
        #[cfg(target_os = "linux")]
        if direct.len() == self.jobs.len() && self.is_root_on_host() {
            let (sender, reports) = futures::channel::mpsc::unbounded();
            let mut send =
                move |report| sender.unbounded_send(report).map_err(std::io::Error::other);
            std::thread::spawn(move || banquet_helper::copier::copy(&direct, &mut send));
            return Ok((self.follow(Reports(Box::pin(reports))).await?, false));
        }
        let reports = self.start_helper().await?;
        Ok((self.follow(reports).await?, true))
    }

    /// Only a writable volume shows that this process has the engine's view of the files.
    #[cfg(target_os = "linux")]
    fn is_root_on_host(&self) -> bool {
        let users = std::fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
        let is_writable = |job: &Job| {
            matches!(job.place, Place::Volume { .. })
                && tempfile::tempfile_in(&job.directory).is_ok()
        };
        crate::networks::namespace::may_enter(&self.helper.engine.endpoint)
            && users.split_whitespace().eq(["0", "0", "4294967295"])
            && self.jobs.iter().all(is_writable)
    }

    /// None if it needs a helper.
    async fn find_on_host(&self, request: &Request) -> Result<Option<String>> {
        let name = match &request.source {
            _ if request.exists => return Ok(None),
            Source::Volume(name) => name,
            other => return Ok(other.path().map(|path| path.to_string_lossy().into())),
        };
        let engine = self.helper.engine;
        match engine.asked.inspect_volume(name).await {
            Ok(volume) if volume.driver == "local" && volume.options.is_empty() => {
                Ok(Some(volume.mountpoint))
            }
            Ok(_) => Ok(None),
            Err(error) if cause(&error) == Cause::Absent => {
                let message = format!("the external volume {name} does not exist");
                Err(Error::new(ErrorKind::Config, message)
                    .hint("Create it with `docker volume create`."))
            }
            Err(error) => Err(engine.error(&format!("inspect the volume {name}"), error)),
        }
    }

    fn plan(&self, job: &Job, from: &str, to: &str) -> Transfer {
        Transfer {
            from: from.into(),
            to: to.into(),
            excluded: job.request.excluded.clone(),
            emptied: job.request.emptied.clone(),
            parts: job.request.parts.iter().map(PathBuf::from).collect(),
            sharing: self.sharing,
            user: job.request.user,
        }
    }

    fn describe_mount(&self, source: &Source, target: &str) -> Value {
        let mut mount = match source {
            Source::Path(path) => json!({"Type": "bind", "Source": path.to_string_lossy()}),
            Source::Volume(name) => json!({"Type": "volume", "Source": name}),
            Source::Device(key) => {
                let options = self.volumes.get(key).map(|volume| &volume.driver_opts);
                json!({"Type": "volume", "VolumeOptions": {"DriverConfig": {"Name": "local", "Options": options}}})
            }
        };
        mount["Target"] = target.into();
        // Engines refuse an anonymous volume that is read-only.
        mount["ReadOnly"] = (!matches!(source, Source::Device(_))).into();
        mount
    }

    /// In place of a missing path it mounts the parent, which shows how a new directory would behave.
    async fn start_helper(&self) -> Result<Reports> {
        let requests = self.jobs.iter().map(|job| &job.request);
        let mut mounted: Vec<Option<Source>> = requests
            .map(|request| (!request.exists).then(|| request.source.clone()))
            .collect();
        loop {
            let error = match self.start_with(&mounted).await {
                Ok(reports) => return Ok(reports),
                Err(error) => error,
            };
            let is_destination = self
                .jobs
                .iter()
                .any(|job| error.message.contains(&job.directory));
            let (Some(index), false) = (find_missing(&mounted, &error.message), is_destination)
            else {
                return Err(error);
            };
            let parent = mounted[index]
                .as_ref()
                .and_then(|source| source.path()?.parent());
            mounted[index] = parent
                .filter(|path| !is_system(path))
                .map(|path| Source::Path(path.into()));
        }
    }

    async fn start_with(&self, mounted: &[Option<Source>]) -> Result<Reports> {
        let mut arguments = vec!["copy".to_owned()];
        let mut mounts = Vec::new();
        for (job, source) in self.jobs.iter().zip(mounted) {
            let mut from = String::new();
            if let Some(source) = source {
                let target = name_mount_point(&job.request.source);
                let part = source.find_part(&job.request.source).unwrap_or_default();
                mounts.push(self.describe_mount(source, &target));
                from = join(&target, Path::new(&part));
            }
            let to = format!("/to/{}", job.request.source.copy_name());
            mounts.push(job.place.describe_mount(&to));
            arguments.extend(self.plan(job, &from, &to).to_arguments());
        }
        self.helper.start(mounts, &arguments).await
    }

    async fn follow(&self, mut reports: Reports) -> Result<Vec<Outcome>> {
        let mut outcomes = vec![Outcome::Copied(Vec::new()); self.jobs.len()];
        let mut noted_at = Instant::now();
        let mut is_announced = false;
        while let Some(report) = reports.next().await.map_err(|error| self.explain(error))? {
            match report {
                Report::Digest(..) | Report::File { .. } => {}
                Report::Special(index) => outcomes[index] = Outcome::Special,
                Report::Declined(index) => outcomes[index] = Outcome::Declined,
                Report::Part(index, shape) => {
                    if let Outcome::Copied(shapes) = &mut outcomes[index] {
                        shapes.push(shape);
                    }
                }
                Report::Skipped(index) => {
                    let lack = "lacks its sockets and devices; list them in `shared` if a service needs them";
                    self.cx
                        .note(format!("the copy of {} {lack}", self.name(index)))
                        .await;
                }
                Report::CaseMatters(index) => {
                    let lack = "tells upper from lower case, and the original does not; if MySQL refuses it, list it in `empty`";
                    self.cx
                        .note(format!("the copy of {} {lack}", self.name(index)))
                        .await;
                }
                Report::Progress { done, total }
                    if noted_at.elapsed() >= NOTE_INTERVAL || (!is_announced && total >= LARGE) =>
                {
                    noted_at = Instant::now();
                    is_announced = true;
                    let total = megabytes(total.max(done));
                    self.cx
                        .note(format!("copied {} of {total}", megabytes(done)))
                        .await;
                }
                Report::TooLarge {
                    total,
                    free,
                    largest,
                } => return Err(refuse_size(total, free, &self.name(largest))),
                Report::Progress { .. } | Report::Failed(_) | Report::Done => {}
            }
        }
        Ok(outcomes)
    }

    fn name(&self, index: usize) -> String {
        describe_source(self.policy, &self.jobs[index].request.source)
    }

    fn explain(&self, mut error: Error) -> Error {
        for source in self.jobs.iter().map(|job| &job.request.source) {
            error.message = error
                .message
                .replace(&name_mount_point(source), &source.to_string());
        }
        error.while_doing("copy the private mounts")
    }
}

fn name_mount_point(source: &Source) -> String {
    format!("/from/{}", source.copy_name())
}

/// The index of the path that is missing according to the engine's `message`. One path can be the
/// beginning of another, so the longest counts. Docker Desktop has its own spelling of a drive.
fn find_missing(sources: &[Option<Source>], message: &str) -> Option<usize> {
    if !message.contains("source path does not exist") && !message.contains("statfs ") {
        return None;
    }
    let message = message.replace('\\', "/");
    let paths = sources.iter().enumerate().filter_map(|(index, source)| {
        let path = source.as_ref()?.path()?.to_str()?.replace('\\', "/");
        let without_drive = &path[path.find('/')?..];
        message
            .contains(without_drive)
            .then_some((path.len(), index))
    });
    paths.max().map(|(_, index)| index)
}

fn refuse_size(total: u64, free: u64, largest: &str) -> Error {
    let message = format!(
        "the copies of the private mounts do not fit: they need {}, and the engine has space for {}",
        megabytes(total),
        megabytes(free)
    );
    Error::machine(message).hint(format!(
        "The largest is {largest}. List it in `empty` of `compose` to start without its content, mount it with `:ro`, or free some space."
    ))
}

fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes / 1_000_000)
}
