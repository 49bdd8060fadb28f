//! Installs the wrappers, and runs as one.

use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::{env, fs, iter};

use banquet_sdk::project_copy::WRAPPER_CALLS;
use banquet_sdk_tools::tool::{on_given_path, on_path};
use banquet_sdk_tools::{os, private, process};

use super::redirection::{Caller, Redirection};
use super::sudo::{self, Call, Route};
use super::translate::{Translation, Translator};
use crate::compose::secrets;

const SUDO: &str = "sudo";
const PROGRAMS: [&str; 3] = ["docker", "docker-compose", SUDO];
/// A wrapper finds it through `PATH`, because tools such as tox remove other variables.
const REDIRECTION: &str = "kitchen-redirection.json";

/// `kitchen step` finds the running kitchen through these. None is a secret, so `sudo` may log them.
const STEP_VARIABLES: [&str; 3] = ["KITCHEN_CLUSTER", "KITCHEN_PROGRAM", "KITCHEN_STEP_SOCKET"];

/// A program that embeds the kitchen need not call [`wrapper_main`].
static CAN_WRAP: AtomicBool = AtomicBool::new(false);

pub fn install(redirection: &Redirection, directory: &Path, kitchen: &Path) -> io::Result<()> {
    if !CAN_WRAP.load(Relaxed) && env::current_exe().is_ok_and(|it| os::is_same_file(&it, kitchen))
    {
        return Ok(());
    }
    private::write(
        &directory.join(REDIRECTION),
        &serde_json::to_vec(redirection)?,
    )?;
    private::write(&directory.join(WRAPPER_CALLS), &[])?;
    for name in PROGRAMS.iter().filter(|it| on_path(it).is_some()) {
        os::create_alias(
            kitchen,
            &directory.join(format!("{name}{}", env::consts::EXE_SUFFIX)),
        )?;
    }
    Ok(())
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
    let find_program = |name: &str| on_given_path(name, Some(&path));
    let program = find_program(name).ok_or(io::ErrorKind::NotFound)?;
    let mut unchanged = Command::new(&program);
    unchanged.args(arguments);
    let words: Vec<String> = arguments
        .iter()
        .map(|argument| argument.to_string_lossy().into_owned())
        .collect();
    if name != SUDO {
        let call = Call {
            name,
            words: &words,
            variables: Vec::new(),
            inherits_variables: true,
        };
        unchanged.env("PATH", &path);
        return redirect(call, program, &mut unchanged, &wrappers, &path);
    }
    match sudo::choose_route(&words) {
        Route::Direct(call) => match find_program(call.name) {
            Some(docker) => redirect(call, docker, &mut unchanged, &wrappers, &path),
            None => replace_process(&mut unchanged),
        },
        Route::ThroughSudo {
            position,
            program: inner_program,
        } => replace_process(
            Command::new(program)
                .args(&arguments[..position])
                .args(restore_wrappers(&wrappers, &path)?)
                .arg(inner_program)
                .args(&arguments[position + 1..]),
        ),
        // The wrappers stay in the `PATH`, in case `sudo` passes it on to a script.
        Route::Unchanged => replace_process(&mut unchanged),
    }
}

/// A call of `env` that gives a command behind `sudo` the wrappers, and the variables that they need.
fn restore_wrappers(wrappers: &Path, path: &OsStr) -> io::Result<Vec<OsString>> {
    let programs_of_root = ["/usr/local/sbin", "/usr/sbin", "/sbin"].map(PathBuf::from);
    let directories = iter::once(wrappers.to_path_buf())
        .chain(env::split_paths(path))
        .chain(programs_of_root);
    let path = env::join_paths(directories).map_err(io::Error::other)?;
    let step_variables = STEP_VARIABLES
        .into_iter()
        .filter_map(|name| Some((name, env::var_os(name)?)));
    let mut words = vec![OsString::from("env")];
    for (name, value) in step_variables.chain([("PATH", path)]) {
        let mut assignment = OsString::from(format!("{name}="));
        assignment.push(value);
        words.push(assignment);
    }
    Ok(words)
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

/// Applies `call` to the cluster if it concerns the user's project, and otherwise runs `unchanged`.
fn redirect(
    call: Call<'_>,
    program: PathBuf,
    unchanged: &mut Command,
    wrappers: &Path,
    path: &OsStr,
) -> io::Result<ExitCode> {
    let redirection: &Redirection =
        &serde_json::from_slice(&fs::read(wrappers.join(REDIRECTION))?)?;
    let own_path = ("PATH".into(), path.to_string_lossy().into());
    let variables = process::variables().chain(call.variables.clone());
    let caller = &Caller {
        directory: env::current_dir()?,
        variables: variables.chain([own_path]).collect(),
        program,
        is_standalone: call.name != "docker",
    };
    match translate(&call, redirection, caller) {
        Translation::Unchanged => replace_process(unchanged),
        Translation::Refuse(reason) => Err(io::Error::other(reason)),
        Translation::Call(words) => {
            fs::File::options()
                .append(true)
                .open(wrappers.join(WRAPPER_CALLS))?
                .write_all(b".")?;
            let model = serde_json::from_slice(&fs::read(&redirection.copy_file)?)?;
            // The kitchen reaches the engine as this user, so a call for the cluster needs no `sudo`.
            let mut command = Command::new(&caller.program);
            command
                .args(words)
                .envs(call.variables)
                .env_remove("DOCKER_CONTEXT")
                .envs(secrets::list_variables(&model))
                .envs(redirection.variables.clone())
                .env("PATH", path);
            replace_process(&mut command)
        }
        Translation::Steps(steps) => request_steps(&steps, path),
        Translation::Print(text) => writeln!(io::stdout(), "{text}").map(|()| ExitCode::SUCCESS),
        Translation::Skip(remark) => {
            writeln!(io::stderr(), "kitchen: {remark}").map(|()| ExitCode::SUCCESS)
        }
    }
}

fn translate(call: &Call<'_>, redirection: &Redirection, caller: &Caller) -> Translation {
    let translate_for = |caller: &Caller| {
        let translator = Translator {
            redirection,
            caller,
        };
        if caller.is_standalone {
            translator.compose(call.words)
        } else {
            translator.docker(call.words)
        }
    };
    let translation = translate_for(caller);
    if call.inherits_variables || translation != Translation::Unchanged {
        return translation;
    }
    // A variable such as COMPOSE_PROJECT_NAME may name another project. `sudo` would drop it, and
    // Compose would then choose the user's project.
    let mut behind_sudo = caller.clone();
    behind_sudo
        .variables
        .retain(|name, _| !name.starts_with("COMPOSE_"));
    behind_sudo.variables.extend(call.variables.clone());
    translate_for(&behind_sudo)
}

/// Stops at the first step that fails.
fn request_steps(steps: &[String], path: &OsStr) -> io::Result<ExitCode> {
    let kitchen = env::var_os("KITCHEN_PROGRAM").unwrap_or_else(|| "kitchen".into());
    for (index, step) in steps.iter().enumerate() {
        let mut command = Command::new(&kitchen);
        command
            .arg("step")
            .args(env::var_os("KITCHEN_CLUSTER"))
            .arg(step);
        command.env("PATH", path).stdout(io::stderr());
        if index + 1 == steps.len() {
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
