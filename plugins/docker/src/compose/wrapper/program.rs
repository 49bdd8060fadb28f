//! Installs the wrappers, and runs as one.

use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::{env, fs};

use banquet_sdk::project_copy::{EngineDetour, WRAPPER_CALLS};
use banquet_sdk::{Context, Result};
use banquet_stack::compose::Outline;
use banquet_system::os::{self, on_given_path, on_path};
use banquet_system::scratch::Scratch;
use banquet_system::{private, process};

use super::builds::Builds;
use super::redirection::{Caller, Redirection};
use super::steps::StepPlanner;
use super::sudo;
use super::translate::{Translation, Translator};
use crate::compose::secrets;
use crate::compose::stack::NO_ATTESTATIONS;
use crate::compose::stored_file::read_model;

const SUDO: &str = "sudo";
const PROGRAMS: [&str; 3] = ["docker", "docker-compose", SUDO];
const NO_SUDO: &str = "Linux gives no privileges to a command whose host ports are redirected to the copy. \
    Stop your own project or the other run that has these ports, or write `ports: none` in `compose` of kitchen.yml.";
/// A wrapper finds it through `PATH`, because tools such as tox remove other variables.
const REDIRECTION: &str = "kitchen-redirection.json";

/// A program that embeds the kitchen need not call [`wrapper_main`].
static CAN_WRAP: AtomicBool = AtomicBool::new(false);

/// Returns the directory with the wrappers, or None if `kitchen` cannot serve as one.
pub fn install(
    cx: &Context,
    outline: &Outline,
    detour: &EngineDetour,
    kitchen: &Path,
    has_redirected_ports: bool,
) -> Result<Option<Scratch>> {
    if !CAN_WRAP.load(Relaxed) && env::current_exe().is_ok_and(|it| os::is_same_file(&it, kitchen))
    {
        return Ok(None);
    }
    // PATH cannot have a directory with its separator in the name.
    let scratch = if env::join_paths([&cx.kitchen_dir]).is_ok() {
        Scratch::of(cx)?
    } else {
        Scratch::outside(&cx.kitchen_dir)?
    };
    let directory = scratch.path();
    let redirection = serde_json::to_vec(&Redirection {
        has_redirected_ports,
        ..Redirection::new(cx, outline, detour)?
    });
    private::write(
        &directory.join(REDIRECTION),
        &redirection.map_err(io::Error::from)?,
    )?;
    private::write(&directory.join(WRAPPER_CALLS), &[])?;
    for name in PROGRAMS.iter().filter(|it| on_path(it).is_some()) {
        os::create_alias(
            kitchen,
            &directory.join(format!("{name}{}", env::consts::EXE_SUFFIX)),
        )?;
    }
    Ok(Some(scratch))
}

/// Call it first in `main`, with the program's name and its arguments. It returns an exit code if a
/// test on a Compose cluster has called this program as `docker`, `docker-compose` or `sudo`.
pub fn wrapper_main(mut arguments: impl Iterator<Item = OsString>) -> Option<ExitCode> {
    CAN_WRAP.store(true, Relaxed);
    let called = PathBuf::from(arguments.next()?);
    let name = PROGRAMS
        .into_iter()
        .find(|it| called.file_stem().is_some_and(|stem| stem == *it))?;
    Some(
        run(name, &called, &Vec::from_iter(arguments)).unwrap_or_else(|error| {
            eprintln!("kitchen: {name}: {error}");
            ExitCode::FAILURE
        }),
    )
}

fn run(name: &str, called: &Path, arguments: &[OsString]) -> io::Result<ExitCode> {
    let (wrappers, path) = separate_wrappers(called)?;
    let program = on_given_path(name, Some(&path)).ok_or(io::ErrorKind::NotFound)?;
    let redirection: Redirection = serde_json::from_slice(&fs::read(wrappers.join(REDIRECTION))?)?;
    if name == SUDO {
        if redirection.has_redirected_ports && !os::is_root() {
            return Err(io::Error::other(NO_SUDO));
        }
        let arguments = sudo::add_variables(arguments, &wrappers, &path)?;
        return replace_process(Command::new(program).args(arguments));
    }
    let own_path = ("PATH".into(), path.to_string_lossy().into());
    let caller = Caller {
        directory: env::current_dir()?,
        variables: process::variables().chain([own_path]).collect(),
        program,
        is_standalone: name != "docker",
    };
    redirect(&redirection, &caller, arguments, &wrappers, &path)
}

/// Returns the directory of this test's wrappers, and the `PATH` without any wrappers.
fn separate_wrappers(called: &Path) -> io::Result<(PathBuf, OsString)> {
    let path = env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into());
    let own = called
        .parent()
        .filter(|it| it.is_absolute())
        .map(PathBuf::from);
    let (wrappers, others): (Vec<_>, Vec<_>) = own
        .into_iter()
        .chain(env::split_paths(&path))
        .partition(|it| it.join(REDIRECTION).is_file());
    let directory = wrappers
        .into_iter()
        .next()
        .ok_or_else(|| io::Error::other("the test has ended"))?;
    let path = env::join_paths(others).map_err(io::Error::other)?;
    Ok((directory, path))
}

/// Applies the call to the cluster if it concerns the user's project.
fn redirect(
    redirection: &Redirection,
    caller: &Caller,
    arguments: &[OsString],
    wrappers: &Path,
    path: &OsStr,
) -> io::Result<ExitCode> {
    let words: Vec<String> = arguments
        .iter()
        .map(|argument| argument.to_string_lossy().into_owned())
        .collect();
    let model = read_model(redirection.find_file(caller.is_upgrade())).map_err(io::Error::other)?;
    // Each test has a socket of its own.
    let test = blake3::hash(
        caller
            .variables
            .get("KITCHEN_STEP_SOCKET")
            .map_or(&[], |socket| socket.as_bytes()),
    );
    let translator = Translator {
        redirection,
        caller,
        model: model.as_ref(),
        steps: StepPlanner {
            redirection,
            caller,
            stopped: &wrappers.join(format!("stopped-{test}")),
        },
    };
    let scratch = &wrappers.join(format!("call-{}", std::process::id()));
    let translation = if caller.is_standalone {
        translator.compose(&words)
    } else {
        translator.docker(&words)
    };
    let mut command = Command::new(&caller.program);
    command.env("PATH", path);
    let mut model = model.unwrap_or_default();
    let words = match translation {
        Translation::Unchanged => {
            // Tools such as tox keep the `PATH`, and remove `DOCKER_HOST`.
            if env::var_os("DOCKER_CONTEXT").is_none() {
                let own_address = env::var_os("DOCKER_HOST");
                process::apply_engine_detour(
                    &mut command,
                    &redirection.detour,
                    own_address.as_deref(),
                );
            }
            let builds = Builds {
                caller,
                kitchen_dir: &redirection.kitchen_dir,
                scratch,
            };
            return match builds.redirect(&words)? {
                Some(words) => replace_process(command.args(words)),
                None => replace_process(command.args(arguments)),
            };
        }
        Translation::Refuse(reason) => return Err(io::Error::other(reason)),
        Translation::Skip(remark) => {
            return writeln!(io::stderr(), "kitchen: {remark}").map(|()| ExitCode::SUCCESS);
        }
        Translation::Call(words) => words,
        Translation::OnCopy(steps, call) => {
            let code = request_steps(&steps, path, call.is_none())?;
            match call {
                Some(call) if code == ExitCode::SUCCESS => {
                    call.prepare(redirection, &mut model, scratch)?
                }
                _ => return Ok(code),
            }
        }
    };
    let mut calls = fs::File::options()
        .append(true)
        .open(wrappers.join(WRAPPER_CALLS))?;
    calls.write_all(b".")?;
    command.args(words).envs([NO_ATTESTATIONS]);
    command
        .envs(secrets::list_variables(&model))
        .envs(&redirection.variables);
    process::apply_engine_detour(&mut command, &redirection.detour, None);
    replace_process(&mut command)
}

/// Stops at the first step that fails. With `is_all`, the last step replaces this process.
fn request_steps(steps: &[String], path: &OsStr, is_all: bool) -> io::Result<ExitCode> {
    let kitchen = env::var_os("KITCHEN_PROGRAM").unwrap_or_else(|| "kitchen".into());
    for (index, step) in steps.iter().enumerate() {
        let mut command = Command::new(&kitchen);
        command
            .arg("step")
            .args(env::var_os("KITCHEN_CLUSTER"))
            .arg(step);
        command.env("PATH", path).stdout(io::stderr());
        if is_all && index + 1 == steps.len() {
            return replace_process(&mut command);
        }
        let code = run_to_end(&mut command)?;
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(unix)]
fn replace_process(command: &mut Command) -> io::Result<ExitCode> {
    Err(std::os::unix::process::CommandExt::exec(command))
}

#[cfg(not(unix))]
fn replace_process(command: &mut Command) -> io::Result<ExitCode> {
    run_to_end(command)
}

fn run_to_end(command: &mut Command) -> io::Result<ExitCode> {
    let code = command
        .status()?
        .code()
        .and_then(|it| u8::try_from(it).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}
