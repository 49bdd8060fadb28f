//! Starts and ends processes. Each command has a job object, and ctrl-C does not reach it.

use std::ffi::OsStr;
use std::io::{self, Read};
use std::os::windows::io::AsRawHandle;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

use process_wrap::tokio::ChildWrapper;
use tokio::process::{Child, Command};
use windows_sys::Win32::Foundation::{ERROR_INVALID_PARAMETER, WAIT_OBJECT_0};
use windows_sys::Win32::System::Console::{CTRL_BREAK_EVENT, GenerateConsoleCtrlEvent};
use windows_sys::Win32::System::Threading::{
    CREATE_NEW_PROCESS_GROUP, CREATE_SUSPENDED, OpenProcess, PROCESS_SYNCHRONIZE,
    WaitForSingleObject,
};

pub use super::job::Guarded;
use super::job::{self, OnDrop};
use super::{check, own};
use crate::os::interpreter::{self, Interpreter, NATIVE_EXTENSIONS, SCRIPT_EXTENSIONS};
use crate::process::Ends;

/// No start-up commands from the registry, and only the outer quotes of the line are removed.
const CMD_OPTIONS: [&str; 3] = ["/D", "/S", "/C"];

/// A command that runs `line` in `cmd.exe`, as Test Kitchen does, behind the words of `prefix`.
pub fn shell(prefix: &[String], line: &str) -> Command {
    let cmd = std::env::var_os("ComSpec").unwrap_or_else(|| "cmd.exe".into());
    let mut words = prefix.iter().map(OsStr::new).chain([cmd.as_os_str()]);
    let mut command = Command::new(words.next().unwrap_or_default());
    command.args(words).args(CMD_OPTIONS);
    command.env(crate::os::cmd::PERCENT_VARIABLE, "%");
    command.raw_arg(format!("\"{}\"", line.trim()));
    command
}

/// A command that runs a program or script, given by its path or by its name on the `PATH`.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let program = program.as_ref();
    let Some(file) = find_program(Path::new(program)) else {
        return Command::new(program);
    };
    let Some(Interpreter { names, arguments }) = interpreter_of(&file) else {
        return Command::new(file);
    };
    let found = names.iter().find_map(|name| find_interpreter(name));
    let mut command = Command::new(found.unwrap_or_else(|| names[0].clone().into()));
    command.args(arguments).arg(file);
    command
}

/// Creates a [`command`] that runs in `directory`. A relative `program` is resolved from there.
pub fn command_in(directory: &Path, program: &OsStr) -> Command {
    let mut command = match Path::new(program).components().count() {
        0 | 1 => command(program),
        _ => command(crate::files::normalize(&directory.join(program))),
    };
    command.current_dir(directory);
    command
}

fn find_program(program: &Path) -> Option<PathBuf> {
    let (directory, name) = (program.parent()?, program.file_name()?.to_str()?);
    if directory.as_os_str().is_empty() {
        // Honours PATHEXT, and does not look into the working directory.
        return which::which_global(program).ok();
    }
    let mut files = program_files(directory, name).into_iter();
    files.find(|file| file.is_file())
}

fn interpreter_of(file: &Path) -> Option<Interpreter> {
    let mut head = Vec::new();
    let opened = std::fs::File::open(file).ok()?;
    opened.take(512).read_to_end(&mut head).ok()?;
    interpreter::of_script(file, &head)
}

/// Git for Windows has `sh` and `bash`, but not on the `PATH`, where `bash` starts WSL.
fn find_interpreter(name: &str) -> Option<PathBuf> {
    let of_git = || {
        let git = which::which_global("git").ok()?;
        let file = git.parent()?.parent()?.join("bin").join(name);
        Some(file.with_extension("exe")).filter(|it| it.is_file())
    };
    of_git().or_else(|| which::which_global(name).ok())
}

fn known_extensions() -> impl Iterator<Item = &'static str> {
    let of_scripts = SCRIPT_EXTENSIONS.map(|(extension, _)| extension);
    NATIVE_EXTENSIONS.into_iter().chain(of_scripts)
}

/// The files that may be the program `name` in `directory`, the preferred one first.
pub fn program_files(directory: &Path, name: &str) -> Vec<PathBuf> {
    let extended = known_extensions().map(|extension| format!("{name}.{extension}"));
    let names = extended.chain([name.to_owned()]);
    names.map(|name| directory.join(name)).collect()
}

/// The name of the program in a file with this name.
pub fn program_name(file_name: &str) -> &str {
    let is_known =
        |extension: &str| known_extensions().any(|it| it.eq_ignore_ascii_case(extension));
    match file_name.rsplit_once('.') {
        Some((name, extension)) if is_known(extension) => name,
        _ => file_name,
    }
}

/// Whether [`command`] can run `file`.
pub fn is_executable(file: &Path) -> bool {
    let name = file
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned();
    file.is_file() && (program_name(&name) != name || interpreter_of(file).is_some())
}

/// Starts `command` so that it ends if this process is killed. If the guard is dropped first,
/// processes that the command has left behind keep running. `Ends` makes no difference, because a
/// process leaves a job only with `CREATE_BREAKAWAY_FROM_JOB`.
pub fn start(command: Command, _ends: Ends) -> io::Result<(Box<dyn ChildWrapper>, Guarded)> {
    let (child, guarded) = start_in_job(command, OnDrop::Release)?;
    Ok((Box::new(child), guarded))
}

/// Starts a command that leaves no process behind. It ends if this process is killed.
pub fn spawn(command: Command) -> io::Result<(Child, Guarded)> {
    start_in_job(command, OnDrop::Kill)
}

fn start_in_job(mut command: Command, on_drop: OnDrop) -> io::Result<(Child, Guarded)> {
    refuse_misread_line(&command)?;
    // Suspended, it cannot start a process before it is in the job.
    command.creation_flags(CREATE_NEW_PROCESS_GROUP | CREATE_SUSPENDED);
    let child = command.kill_on_drop(true).spawn()?;
    let guarded = Guarded::adopt(child.id().unwrap_or_default(), on_drop)?;
    Ok((child, guarded))
}

/// Checks the line of a command that [`shell`] has made.
fn refuse_misread_line(command: &Command) -> io::Result<()> {
    let arguments: Vec<&OsStr> = command.as_std().get_args().collect();
    let line = arguments.split_last().and_then(|(line, options)| {
        let line = line.to_str()?.strip_prefix('"')?.strip_suffix('"');
        line.filter(|_| options.ends_with(&CMD_OPTIONS.map(OsStr::new)))
    });
    let problem = line.and_then(crate::os::cmd::find_problem);
    problem.map_or(Ok(()), |text| Err(io::Error::other(text)))
}

/// Kills the command `id` of [`start`] or [`spawn`], and all processes of its job.
pub fn kill(id: u32, _ends: Ends) {
    if let Err(error) = job::terminate(id) {
        tracing::warn!(id, %error, "the command could not be killed");
    }
}

/// Returns 0: no process of a job outlives the kitchen.
pub fn kill_leftovers(_argument: &str, _variable: &OsStr) -> io::Result<usize> {
    Ok(0)
}

/// Keeps ctrl-C on the terminal from reaching `command`, so that only [`interrupt`] does.
pub fn shield_from_interrupts(command: &mut Command) {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
}

/// Asks the kitchen with this process id to clean up and end. It must have been started with
/// [`shield_from_interrupts`], on this console.
pub fn interrupt(id: u32) -> io::Result<()> {
    // SAFETY: the call takes no pointers.
    check(unsafe { GenerateConsoleCtrlEvent(CTRL_BREAK_EVENT, id) })
}

/// Whether it is certain that no process has this id.
pub fn has_ended(id: u32) -> bool {
    // SAFETY: the handle is new, and open while it is waited for.
    unsafe {
        match own(OpenProcess(PROCESS_SYNCHRONIZE, 0, id)) {
            Ok(process) => WaitForSingleObject(process.as_raw_handle(), 0) == WAIT_OBJECT_0,
            Err(error) => error.raw_os_error() == Some(ERROR_INVALID_PARAMETER.cast_signed()),
        }
    }
}

/// Returns `None`: every process ends with an exit code.
pub fn ending_signal(_status: ExitStatus) -> Option<i32> {
    None
}
