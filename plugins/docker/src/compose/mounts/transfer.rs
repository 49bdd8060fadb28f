//! Runs the copier on the engine's machine: in a helper, or in this process if that is root there.

use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use banquet_helper::copy_protocol::{Report, Transfer};
use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::text::unquoted;
use bollard::container::LogOutput;
use bollard::models::{Mount, Volume};
use futures::{Stream, StreamExt, TryStreamExt};
use serde_json::{Value, json};
use tokio::io::AsyncBufReadExt;
use tokio::time::{Instant, timeout};
use tokio_util::io::StreamReader;

use super::policy::{Source, join};
use crate::compose::isolation::{entries, unescape};
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause};
use crate::helper::{Helpers, Task};

/// The copier reports several times a second while it advances.
const SILENCE_LIMIT: Duration = Duration::from_secs(300);
const NOTE_INTERVAL: Duration = Duration::from_secs(2);
/// The size in bytes from which even a quick copy shows its progress.
const LARGE: u64 = 50_000_000;
/// The places of the mounts in the helper.
const SOURCES: &str = "/from";
const COPIES: &str = "/to";

pub struct Transfers<'a> {
    pub engine: &'a Engine,
    pub cx: &'a Context,
    /// It takes the copies.
    pub volume: &'a Volume,
    /// The key `volumes` of the user's model.
    pub volumes: &'a Value,
    pub excluded: Vec<PathBuf>,
}

impl Transfers<'_> {
    /// Returns the sources that cannot be copied because they are sockets or devices.
    pub async fn run(&self, helpers: &Helpers, sources: &[Source]) -> Result<Vec<Source>> {
        let mut direct = Vec::new();
        for source in sources {
            let path = self.find_on_host(source).await?;
            direct.extend(path.map(|it| self.plan(source, &it, &self.volume.mountpoint)));
        }
        #[cfg(target_os = "linux")]
        if direct.len() == sources.len() && self.is_root_on_host() {
            let (sender, reports) = futures::channel::mpsc::unbounded();
            let mut report = move |it| sender.unbounded_send(it).map_err(std::io::Error::other);
            std::thread::spawn(move || banquet_helper::copier::copy(&direct, &mut report));
            return self.follow(reports, sources).await;
        }
        self.run_in_helper(helpers, sources.to_vec()).await
    }

    #[cfg(target_os = "linux")]
    fn is_root_on_host(&self) -> bool {
        let users = std::fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
        crate::networks::namespace::may_enter(&self.engine.endpoint)
            && users.split_whitespace().eq(["0", "0", "4294967295"])
            && tempfile::tempfile_in(&self.volume.mountpoint).is_ok()
    }

    /// None if only the engine can mount it.
    async fn find_on_host(&self, source: &Source) -> Result<Option<String>> {
        let Source::Volume(name) = source else {
            return Ok(source.path().map(|it| it.to_string_lossy().into()));
        };
        match self.engine.asked.inspect_volume(name).await {
            Ok(it) => Ok((it.driver == "local" && it.options.is_empty()).then_some(it.mountpoint)),
            Err(error) if cause(&error) == Cause::Absent => {
                let message = format!("the external volume {name} does not exist");
                Err(Error::new(ErrorKind::Config, message)
                    .hint("Create it with `docker volume create`."))
            }
            Err(error) => Err(self
                .engine
                .error(&format!("inspect the volume {name}"), error)),
        }
    }

    fn plan(&self, source: &Source, from: &str, copies: &str) -> Transfer {
        let below = self
            .excluded
            .iter()
            .filter_map(|it| it.strip_prefix(source.path()?).ok());
        Transfer {
            from: from.into(),
            to: source.copy_in(copies).into(),
            excluded: below.map(|it| join(from, it).into()).collect(),
        }
    }

    /// Unlike a bind of Compose, this kind of mount never creates its source.
    fn describe_mount(&self, source: &Source) -> Value {
        let mut mount = match source {
            Source::Path(path) => json!({"Type": "bind", "Source": path.to_string_lossy()}),
            Source::Volume(name) => json!({"Type": "volume", "Source": name}),
            Source::Device(key) => {
                let options = entries(&self.volumes[key]["driver_opts"]);
                let options: Value = options
                    .map(|(name, it)| (name, unescape(&unquoted(it))))
                    .collect();
                json!({"Type": "volume", "VolumeOptions": {"DriverConfig": {"Name": "local", "Options": options}}})
            }
        };
        mount["Target"] = source.copy_in(SOURCES).into();
        // Engines refuse an anonymous volume that is read-only.
        mount["ReadOnly"] = (!matches!(source, Source::Device(_))).into();
        mount
    }

    async fn run_in_helper(
        &self,
        helpers: &Helpers,
        mut sources: Vec<Source>,
    ) -> Result<Vec<Source>> {
        while !sources.is_empty() {
            let target = json!({"Type": "volume", "Source": self.volume.name, "Target": COPIES});
            let mounts = sources
                .iter()
                .map(|it| self.describe_mount(it))
                .chain([target]);
            let mounts: Vec<Mount> =
                serde_json::from_value(mounts.collect()).map_err(std::io::Error::from)?;
            let transfers = Vec::from_iter(
                sources
                    .iter()
                    .map(|it| self.plan(it, &it.copy_in(SOURCES), COPIES)),
            );
            let task = Task::Copy {
                mounts: &mounts,
                transfers: &transfers,
            };
            let helper = match helpers
                .start_attached(self.engine, &self.cx.identity, task)
                .await
            {
                Ok(helper) => helper,
                Err(error) => {
                    sources.remove(find_missing(&sources, &error.message).ok_or(error)?);
                    continue;
                }
            };
            let bytes = helper
                .output
                .map_ok(LogOutput::into_bytes)
                .map_err(std::io::Error::other);
            let reports =
                futures::stream::unfold(StreamReader::new(bytes).lines(), |mut lines| async {
                    Some((Report::parse(&lines.next_line().await.ok()??), lines))
                });
            return self.follow(reports, &sources).await;
        }
        Ok(Vec::new())
    }

    async fn follow(
        &self,
        reports: impl Stream<Item = Report>,
        sources: &[Source],
    ) -> Result<Vec<Source>> {
        let (mut reports, mut special) = (pin!(reports), Vec::new());
        let (mut noted_at, mut is_announced) = (Instant::now(), false);
        let name = |index: usize| {
            sources
                .get(index)
                .map(Source::to_string)
                .unwrap_or_default()
        };
        loop {
            let report = timeout(SILENCE_LIMIT, reports.next()).await;
            let report = report.map_err(|_| {
                Error::timeout("copying one file of a private mount", SILENCE_LIMIT)
            })?;
            match report.unwrap_or_else(|| Report::Failed("the helper has ended early".into())) {
                Report::Done => return Ok(special),
                Report::Special(index) => special.extend(sources.get(index).cloned()),
                Report::Skipped(index) => {
                    let text = format!(
                        "the copy of {} lacks its sockets and devices; list them in `shared` if a service needs them",
                        name(index)
                    );
                    self.cx.note(text).await;
                }
                Report::Progress { done, total } => {
                    if noted_at.elapsed() >= NOTE_INTERVAL || (!is_announced && total >= LARGE) {
                        (noted_at, is_announced) = (Instant::now(), true);
                        self.cx
                            .note(format!(
                                "copied {} of {}",
                                megabytes(done),
                                megabytes(total.max(done))
                            ))
                            .await;
                    }
                }
                Report::TooLarge {
                    total,
                    free,
                    largest,
                } => {
                    let (total, free, largest) = (megabytes(total), megabytes(free), name(largest));
                    let message = format!(
                        "the copies of the private mounts do not fit: they need {total}, and the engine has space for {free}"
                    );
                    return Err(Error::machine(message).hint(format!("The largest is {largest}. Free some space, mount it with `:ro`, or list it in `shared`.")));
                }
                Report::Failed(reason) => {
                    let reason = reason.replace(&Source::Path("/".into()).copy_in(SOURCES), "");
                    return Err(Error::machine(format!("copy the private mounts: {reason}")));
                }
            }
        }
    }
}

/// The index of the path that is missing according to the engine's `message`. One path can be the
/// beginning of another, so the longest counts.
fn find_missing(sources: &[Source], message: &str) -> Option<usize> {
    let is_missing = message.contains("source path does not exist") || message.contains("statfs ");
    let paths = sources
        .iter()
        .enumerate()
        .filter_map(|(index, it)| Some((index, it.path()?.to_str()?)));
    paths
        .filter(|(_, path)| is_missing && message.contains(path))
        .max_by_key(|(_, path)| path.len())
        .map(|it| it.0)
}

fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes / 1_000_000)
}
