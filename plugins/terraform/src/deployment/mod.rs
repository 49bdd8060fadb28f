//! A deployment is a module with its own workspace and data directory, for one instance or for the
//! machines of a cluster. This file locks it; `calls` runs the tool and keeps the `record` true,
//! `init` prepares the workspace, `inputs` chooses the variables, and `apply` and `destroy` change the
//! resources. `backups` keeps the state if a `destroy` may have missed some.

mod apply;
mod backups;
mod calls;
mod destroy;
mod init;
mod inputs;
mod local_workspaces;
pub(crate) mod place;
pub(crate) mod record;
pub(crate) mod recovery;

use std::time::Duration;

use banquet_sdk::{Changes, Context, Error, Result};
use banquet_system::{files, private};

use crate::settings::Module;
use crate::tool::lock::{self, Access, try_lock};
use crate::tool::supervisor::Transcript;
pub(crate) use calls::{DATA_VARIABLE, WORKSPACE_VARIABLE};
pub(crate) use destroy::Current;
use place::Place;
use record::{Record, SharedResult};

/// The holder is another member of this run, and each of its calls has its own limit.
const LONGEST_WAIT: Duration = Duration::from_secs(24 * 60 * 60);

/// A deployment on which nobody else works.
pub(crate) struct Deployment<'a> {
    cx: &'a Context,
    place: &'a Place,
    record: Record,
    transcript: Transcript,
}

pub(crate) fn no_workspace() -> Error {
    Error::unsupported("the instance has no workspace").hint("Run `kitchen create` first.")
}

/// Does `work` on the deployment. Members that wait meanwhile with the same `request` get its result,
/// and do not repeat it. A missing deployment starts from `initial`; without that, nothing is done.
pub(crate) async fn work_on(
    cx: &Context,
    place: &Place,
    initial: Option<Record>,
    request: String,
    work: impl AsyncFnOnce(&mut Deployment<'_>) -> Result<Changes>,
) -> Result<Changes> {
    let number_of = |record: &Record| record.last_result.as_ref().map_or(0, |it| it.number);
    let number_before = Record::read(place)?.as_ref().map_or(0, number_of);
    let lock_file = place.lock_file();
    private::directory(lock_file.parent().unwrap_or(&lock_file))?;
    // The holder shows its progress, so this wait is silent.
    let locking = || async { try_lock(&lock_file, Access::Exclusive) };
    let _lock = cx
        .poll(
            "waiting for the module",
            lock::INTERVAL,
            LONGEST_WAIT,
            locking,
        )
        .await?;
    let Some(mut deployment) = Deployment::open(cx, place, initial).await? else {
        return Ok(Changes::Unchanged);
    };
    // The request has variables, which may be secrets.
    let request = blake3::hash(request.as_bytes()).to_hex().to_string();
    let last = deployment.record.last_result.as_ref();
    if let Some(last) = last.filter(|it| it.number > number_before && it.request == request) {
        return last.clone().into_result();
    }
    let result = work(&mut deployment).await;
    if place.exists() {
        let number = number_of(&deployment.record) + 1;
        deployment.record.last_result = Some(SharedResult::new(number, request, &result));
        deployment.save()?;
    }
    result
}

impl<'a> Deployment<'a> {
    async fn open(
        cx: &'a Context,
        place: &'a Place,
        initial: Option<Record>,
    ) -> Result<Option<Self>> {
        let stored = Record::read(place)?;
        let is_new = stored.is_none();
        let Some(record) = stored.or(initial) else {
            return Ok(None);
        };
        let mut deployment = Self {
            cx,
            place,
            record,
            transcript: Transcript::in_directory(&place.directory),
        };
        let time_to_save = deployment.record.module.options.interrupt_timeout;
        deployment.transcript.wait_for_end(cx, time_to_save).await?;
        if is_new {
            // A removal that was cut short may have left the settings of another backend.
            files::if_exists(std::fs::remove_dir_all(place.data_directory()))?;
            deployment.save()?;
            if deployment.record.is_applied {
                cx.note("warning: the workspace has no record of its last apply, so it gets today's variables").await;
            }
        }
        if deployment.record.running.is_some() {
            deployment.record_result(true)?;
        }
        Ok(Some(deployment))
    }

    fn save(&self) -> Result<()> {
        self.record.write(self.place)
    }

    /// Takes the current settings. The directory and the backend locate the state, so they stay.
    pub async fn configure(&mut self, module: &Module) -> Result<()> {
        let known = &mut self.record.module;
        if self.record.workspace.is_none() && known != module {
            known.clone_from(module);
            self.record.installation = None;
        }
        if known.directory != module.directory {
            let (name, was, is) = (&self.place.name, known.name(), module.name());
            let message = format!("{name} was created from the module in {was}, and not in {is}");
            return Err(
                Error::unsupported(message).hint(format!("Run `kitchen destroy {name}` first."))
            );
        }
        known.options.clone_from(&module.options);
        if known.backend != module.backend {
            let warning =
                "warning: the new `backend_configurations` take effect after `kitchen destroy`";
            self.cx.note(warning).await;
        }
        Ok(())
    }
}
