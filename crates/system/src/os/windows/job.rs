//! Job objects. Windows ends the processes of a job when its last handle is closed, so they end
//! with this process, however it ends.

use std::collections::BTreeMap;
use std::io;
use std::os::windows::io::{AsRawHandle, OwnedHandle};
use std::ptr::null;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use windows_sys::Win32::Foundation::HANDLE;
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_BREAKAWAY_OK,
    JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, JOBOBJECT_EXTENDED_LIMIT_INFORMATION,
    JobObjectExtendedLimitInformation, SetInformationJobObject, TerminateJobObject,
};
use windows_sys::Win32::System::Threading::{OpenProcess, PROCESS_ALL_ACCESS};

use super::{check, own};

/// The exit code of killed processes, as a POSIX shell reports SIGKILL.
const KILLED: u32 = 137;

/// The job of each guarded command, by the id of its first process.
static JOBS: Mutex<BTreeMap<u32, Weak<OwnedHandle>>> = Mutex::new(BTreeMap::new());

#[link(name = "ntdll")]
unsafe extern "system" {
    /// The standard library keeps the handle of the first thread to itself.
    fn NtResumeProcess(process: HANDLE) -> i32;
}

/// The fate of the remaining processes when a [`Guarded`] is dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnDrop {
    Release,
    Kill,
}

/// A command that ends with this process, until this is dropped.
#[derive(Debug)]
pub struct Guarded {
    id: u32,
    job: Arc<OwnedHandle>,
    /// An open handle keeps Windows from giving `id` to another process.
    _process: OwnedHandle,
    on_drop: OnDrop,
}

impl Guarded {
    /// Puts the suspended process `id` into a new job, and lets it run.
    pub(super) fn adopt(id: u32, on_drop: OnDrop) -> io::Result<Self> {
        // SAFETY: both calls return new handles, and null is allowed for the job's attributes.
        let (job, process) = unsafe {
            let job = own(CreateJobObjectW(null(), null()))?;
            (job, own(OpenProcess(PROCESS_ALL_ACCESS, 0, id))?)
        };
        set_limits(&job, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)?;
        // SAFETY: both handles are open.
        let status = unsafe {
            check(AssignProcessToJobObject(
                job.as_raw_handle(),
                process.as_raw_handle(),
            ))?;
            NtResumeProcess(process.as_raw_handle())
        };
        if status < 0 {
            return Err(io::Error::other(format!(
                "resume the process: status {status:#x}"
            )));
        }
        let job = Arc::new(job);
        jobs().insert(id, Arc::downgrade(&job));
        Ok(Self {
            id,
            job,
            _process: process,
            on_drop,
        })
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        jobs().remove(&self.id);
        if self.on_drop == OnDrop::Release
            && let Err(error) = set_limits(&self.job, 0)
        {
            tracing::warn!(id = self.id, %error, "background processes end with their command");
        }
    }
}

/// Ends all processes of the guarded command `id`.
pub fn terminate(id: u32) -> io::Result<()> {
    let job = jobs().get(&id).and_then(Weak::upgrade);
    let job = job.ok_or_else(|| io::Error::other("this process has not started it"))?;
    // SAFETY: the handle is open.
    check(unsafe { TerminateJobObject(job.as_raw_handle(), KILLED) })
}

/// A process may always leave the job on purpose, as a virtual machine or a daemon must.
fn set_limits(job: &OwnedHandle, flags: u32) -> io::Result<()> {
    let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
    limits.BasicLimitInformation.LimitFlags = flags | JOB_OBJECT_LIMIT_BREAKAWAY_OK;
    // SAFETY: the class, the structure and its size belong together.
    check(unsafe {
        SetInformationJobObject(
            job.as_raw_handle(),
            JobObjectExtendedLimitInformation,
            (&raw const limits).cast(),
            size_of_val(&limits) as u32,
        )
    })
}

fn jobs() -> MutexGuard<'static, BTreeMap<u32, Weak<OwnedHandle>>> {
    JOBS.lock().unwrap_or_else(PoisonError::into_inner)
}
